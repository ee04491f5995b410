package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.FlakyDatabase.Operation;
import org.hatask.integration.FlakyDatabase.Phase;
import org.hatask.integration.Operator;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.MemberInfo;
import org.hatask.internal.actuator.report.HaReport.RemainingWork;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests when a drained node is safe to stop. Work starts on n1 while that node is alone, and n2 is asked about n1. */
@Extended
@Timeout(120)
class SafeToStopTest {

    private static final String EXPOSED = "management.endpoints.web.exposure.include=ha";
    private static final Set<String> STARTED = ConcurrentHashMap.newKeySet();
    private static final Map<String, CompletableFuture<Void>> GATES = new ConcurrentHashMap<>();

    private HaTestNode n1;
    private HaTestNode n2;

    private static CompletableFuture<Void> gate(String name) {
        return GATES.computeIfAbsent(name, any -> new CompletableFuture<>());
    }

    private static void pass(String name) throws InterruptedException, ExecutionException {
        STARTED.add(name);
        gate(name).get();
    }

    static class Desk {

        @HaTask(timeout = "2m")
        public CompletableFuture<Void> pending(String name) {
            STARTED.add(name);
            return gate(name).copy();
        }

        @HaTask(role = Role.ALL, timeout = "2m")
        public void everywhere() throws InterruptedException, ExecutionException {
            pass("everywhere");
        }

        @HaTask(role = Role.MASTER, group = "imports", timeout = "2m")
        public void load() throws InterruptedException, ExecutionException {
            pass("load");
        }
    }

    @EnableScheduling
    static class Nightly {

        @Scheduled(fixedDelay = 100)
        @HaTask(name = "nightly")
        public void run() throws InterruptedException, ExecutionException {
            pass("nightly");
        }
    }

    static class Jobs {

        @HaTask(name = "index", delivery = DURABLE, bulk = 10, retry = @Retry(maxAttempts = 2))
        public void index(List<Integer> ids) throws InterruptedException, ExecutionException {
            pass("index");
        }

        @HaTask(name = "close", delivery = DURABLE, role = Role.MASTER)
        public void closeBooks() throws InterruptedException, ExecutionException {
            pass("close");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaEndpointAutoConfiguration.class)
    static class Application {}

    @AfterEach
    void reset() {
        GATES.values().forEach(gate -> gate.complete(null));
    }

    private void startN1(HaTestCluster cluster) {
        STARTED.clear();
        GATES.clear();
        n1 = cluster.add("n1");
        cluster.master();
    }

    private void drainN1(HaTestCluster cluster) {
        n2 = cluster.add("n2");
        Operator.execute(n2.context(), CommandKind.DRAIN, "n1");
    }

    private static HaReport report(HaTestNode node) {
        return node.bean(HaEndpoint.class).report();
    }

    private static MemberInfo n1SeenFrom(HaTestNode node) {
        return report(node).members().getFirst();
    }

    private void awaitRemaining(RemainingWork expected) {
        boolean safe = expected.equals(RemainingWork.NONE);
        for (HaTestNode node : List.of(n1, n2)) {
            await().untilAsserted(() -> assertThat(n1SeenFrom(node))
                    .extracting(MemberInfo::remaining, MemberInfo::safeToStop)
                    .containsExactly(expected, safe));
        }
        assertThat(report(n1).node().safeToStop()).isEqualTo(safe);
    }

    private static RemainingWork tasks(int count) {
        return new RemainingWork(count, 0, false, 0, 0);
    }

    @Nested
    @HaClusterTest(
            nodes = 0,
            classes = {Application.class, Desk.class},
            properties = {EXPOSED, "spring.lifecycle.timeout-per-shutdown-phase=2m"})
    class Calls {

        @Test
        void callsAndMastershipsCountUnlessTheyGoToAllNodesOrStartAfterTheDrain(HaTestCluster cluster) {
            startN1(cluster);
            await().until(() -> n1.bean(HaCluster.class).isMaster("imports", null));
            Desk desk = n1.bean(Desk.class);
            desk.pending("before");
            n1.run(Desk.class, Desk::load);
            n1.run(Desk.class, Desk::everywhere);
            await().until(() -> STARTED.containsAll(Set.of("before", "load", "everywhere")));
            assertThat(n1SeenFrom(n1).safeToStop()).isFalse();

            drainN1(cluster);
            awaitRemaining(new RemainingWork(2, 2, false, 1, 0));
            desk.pending("after");
            gate("load").complete(null);
            awaitRemaining(new RemainingWork(1, 1, false, 0, 0));
            gate("before").complete(null);
            awaitRemaining(RemainingWork.NONE);

            n1.bean(Engine.class).transport().setStatisticsSupplier(() -> new byte[0]);
            await().until(() -> n1SeenFrom(n2).remaining() == null);
            assertThat(n1SeenFrom(n2).safeToStop()).as("without a report").isFalse();
        }
    }

    @Nested
    @HaClusterTest(
            nodes = 0,
            classes = {Application.class, Nightly.class},
            properties = EXPOSED)
    class WithoutTaskStore {

        @Test
        void aScheduledRunCounts(HaTestCluster cluster) {
            startN1(cluster);
            await().until(() -> STARTED.contains("nightly"));

            drainN1(cluster);
            awaitRemaining(tasks(1));
            gate("nightly").complete(null);
            awaitRemaining(RemainingWork.NONE);
        }
    }

    @Nested
    @TasksInH2
    @HaClusterTest(
            nodes = 0,
            classes = {Application.class, Jobs.class, FlakyDatabase.class},
            properties = "spring.lifecycle.timeout-per-shutdown-phase=2s")
    class DurableTasks {

        private void submit(int count) {
            HaTasks tasks = n1.bean(HaTasks.class);
            tasks.submitAll(IntStream.range(0, count)
                    .mapToObj(id -> tasks.prepare("index", List.of(id)))
                    .toList());
        }

        @Test
        void theTasksOfARunCountUntilTheirOutcomesAreStored(HaTestCluster cluster) {
            startN1(cluster);
            submit(5);
            await().until(() -> n1.bean(Engine.class).executor().attempts().started().stream()
                            .mapToInt(run -> run.attempt().tasks())
                            .sum()
                    == 5);
            drainN1(cluster);
            awaitRemaining(tasks(5));

            n1.bean(FlakyDatabase.class).loseRequests(Operation.CHANGE_TASK::equals);
            gate("index").complete(null);
            await().until(() -> n1.bean(Engine.class).executor().inFlight() == 0);
            awaitRemaining(tasks(5));

            n1.bean(FlakyDatabase.class).reconnect();
            awaitRemaining(RemainingWork.NONE);
            assertThat(n2.bean(HaTasks.class).list("index", Set.of(TaskState.RUNNING), 10))
                    .isEmpty();
        }

        @Test
        void aClaimWhoseResponseIsOnItsWayCounts(HaTestCluster cluster) {
            startN1(cluster);
            gate("index").complete(null);
            n1.bean(FlakyDatabase.class).intercept((operation, phase) -> {
                if (operation == Operation.CLAIM && phase == Phase.AFTER_WRITE) {
                    STARTED.add("claim");
                    gate("claim").join();
                }
            });
            submit(1);
            await().until(() -> STARTED.contains("claim"));

            drainN1(cluster);
            awaitRemaining(tasks(1));
            gate("claim").complete(null);
            awaitRemaining(RemainingWork.NONE);
        }

        @Test
        void eachNodeReportsTheTaskThatTheHandOverInterrupts(HaTestCluster cluster) {
            startN1(cluster);
            n1.bean(HaTasks.class).prepare("close").submit();
            await().until(() -> STARTED.contains("close"));

            drainN1(cluster);

            for (HaTestNode node : List.of(n1, n2)) {
                await().untilAsserted(() -> assertThat(
                                Operator.read(node.context(), "events").path("events"))
                        .filteredOn(event -> event.path("kind").asText().equals("TASK_INTERRUPTED"))
                        .map(event -> event.path("node").asText() + " "
                                + event.path("text").asText())
                        .singleElement()
                        .asString()
                        .startsWith("n1 interrupted a running task named close"));
            }
        }
    }
}

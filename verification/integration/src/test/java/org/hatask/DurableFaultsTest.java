package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.actuator.HaEndpoint;
import org.hatask.internal.actuator.HaReport;
import org.hatask.internal.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.internal.durable.FlakyStore;
import org.hatask.internal.durable.FlakyStore.NetworkState;
import org.hatask.internal.durable.MemoryTaskStore;
import org.hatask.internal.durable.TaskManager;
import org.hatask.spi.TaskAttempt;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskStore;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Tests nodes that lose their connection to the task store while they execute durable tasks. */
@ExtendWith(OutputCaptureExtension.class)
@HaClusterTest(
        classes = DurableFaultsTest.Application.class,
        properties = {
            "ha.durable.poll-interval=50ms",
            "ha.durable.lease=5s",
            "ha.durable.concurrency=2",
            "management.endpoints.web.exposure.include=ha"
        })
@Timeout(120)
class DurableFaultsTest {

    private static final TaskStore STORE = new MemoryTaskStore(Clock.systemUTC(), 10_000);
    private static final Map<String, FlakyStore> LINES = new ConcurrentHashMap<>();
    private static final Map<String, List<String>> RAN_ON = new ConcurrentHashMap<>();
    private static final Map<String, CountDownLatch> GATES = new ConcurrentHashMap<>();
    private static final List<String> INTERRUPTED = new CopyOnWriteArrayList<>();
    private static final List<TaskReassignedEvent> REASSIGNED = new CopyOnWriteArrayList<>();
    private static HaTestCluster nodes;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaEndpointAutoConfiguration.class)
    @Import(Desk.class)
    static class Application {

        @Bean(destroyMethod = "")
        @Primary
        TaskStore store(Environment environment) {
            FlakyStore line = new FlakyStore(STORE);
            LINES.put(environment.getRequiredProperty("ha.node.id"), line);
            return line.store();
        }

        @EventListener
        void reassigned(TaskReassignedEvent event) {
            REASSIGNED.add(event);
        }
    }

    @Component("desk")
    static class Desk {

        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once(String trade) throws InterruptedException {
            run(trade);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 5, delay = "10ms"))
        public void again(String trade) throws InterruptedException {
            run(trade);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 5, delay = "10ms"))
        public void quick() {}

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "10ms"))
        public void second() {
            if (TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("not yet");
            }
        }

        private void run(String trade) throws InterruptedException {
            // Register the gate and the node first, so that the test finds both once the run is visible.
            CountDownLatch gate = GATES.computeIfAbsent(trade, id -> new CountDownLatch(1));
            List<String> ranOn = RAN_ON.merge(
                    trade, List.of(cluster.self().id()), (before, now) -> Stream.concat(before.stream(), now.stream())
                            .toList());
            if (ranOn.size() > 1) {
                return;
            }
            try {
                gate.await();
            } catch (InterruptedException e) {
                INTERRUPTED.add(trade);
                throw e;
            }
        }
    }

    @BeforeAll
    static void start(HaTestCluster forAll) {
        nodes = forAll;
    }

    @AfterEach
    void mend() {
        LINES.values().forEach(line -> line.set(NetworkState.CONNECTED));
        GATES.values().forEach(CountDownLatch::countDown);
    }

    private static String submit(String task, String trade) {
        String id = nodes.node("n1").bean(HaTasks.class).submit(task, trade).id();
        await().until(() -> RAN_ON.containsKey(trade));
        return id;
    }

    private static TaskState state(String id) {
        return STORE.find(List.of(id)).get(0).state();
    }

    private static String nodeOf(String trade) {
        return RAN_ON.get(trade).get(0);
    }

    @Test
    void disconnectedNodeStopsTheTaskThatAnotherNodeRestarts() {
        String id = submit("desk.again", "t1");

        LINES.get(nodeOf("t1")).set(NetworkState.DISCONNECTED);

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        await().until(() -> INTERRUPTED.contains("t1"));
        assertThat(RAN_ON.get("t1")).hasSize(2).doesNotHaveDuplicates();
        await().until(() -> REASSIGNED.stream()
                .anyMatch(event -> event.taskId().equals(id)
                        && event.fromNode().equals(nodeOf("t1"))
                        && event.state() == TaskState.PENDING));
    }

    @Test
    void aScheduledRunStartsLaterIfTheStoreFailsBetweenItsClaimAndItsStart() {
        AtomicBoolean failed = new AtomicBoolean();
        LINES.values()
                .forEach(line -> line.set(
                        NetworkState.DISCONNECTED,
                        method -> StackWalker.getInstance()
                                        .walk(frames -> frames.anyMatch(
                                                frame -> frame.getMethodName().equals("replacementStep")))
                                && failed.compareAndSet(false, true)));
        HaSchedules schedules = nodes.node("n1").bean(HaSchedules.class);

        schedules.put("desk.again", "s", Timing.atRate(Duration.ofSeconds(1)), "t-schedule");

        await().until(() -> RAN_ON.containsKey("t-schedule"));
        assertThat(failed).isTrue();
        GATES.get("t-schedule").countDown();
        schedules.remove("desk.again", "s");
    }

    @Test
    void housekeepingThatHangsDoesNotDelayATakeover() {
        String id = submit("desk.again", "t-hanging");
        CompletableFuture<Void> released = new CompletableFuture<>();
        Set<String> hanging = ConcurrentHashMap.newKeySet();
        LINES.forEach((node, line) -> line.set(NetworkState.CONNECTED, method -> {
            if (Set.of("outdated", "prune", "runMaintenance", "waiting").contains(method)) {
                hanging.add(node + " " + method);
                released.join();
            }
            return true;
        }));
        try {
            await().until(() -> LINES.keySet().stream().allMatch(node -> hanging.contains(node + " outdated")));
            LINES.get(nodeOf("t-hanging")).set(NetworkState.DISCONNECTED);

            await().until(() -> state(id) == TaskState.SUCCEEDED);
        } finally {
            released.complete(null);
        }
    }

    @Test
    void taskThatFailsOnNodeLossIsNotStartedAgainAndItsLateResultIsDropped() {
        String id = submit("desk.once", "t2");
        String node = nodeOf("t2");
        long before = nodes.node(node).bean(TaskManager.class).supersededOutcomes();

        LINES.get(node).set(NetworkState.DISCONNECTED);
        await().until(() -> state(id) == TaskState.FAILED);
        GATES.get("t2").countDown();
        LINES.get(node).set(NetworkState.CONNECTED);

        await().until(() -> nodes.node(node).bean(TaskManager.class).supersededOutcomes() == before + 1);
        assertThat(state(id)).isEqualTo(TaskState.FAILED);
        assertThat(STORE.find(List.of(id)).get(0).failure().message()).contains(node);
        assertThat(RAN_ON.get("t2")).hasSize(1);
        assertThat(INTERRUPTED).doesNotContain("t2");
    }

    @Test
    void noTaskIsReassignedAfterAStoreOutageOfAllNodes() {
        String id = submit("desk.once", "t3");

        LINES.values().forEach(line -> line.set(NetworkState.DISCONNECTED));
        // Wait for longer than a lease.
        await().pollDelay(Duration.ofSeconds(6)).until(() -> true);
        LINES.values().forEach(line -> line.set(NetworkState.CONNECTED));
        await().during(Duration.ofMillis(1500)).until(() -> state(id) == TaskState.RUNNING);
        GATES.get("t3").countDown();

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        assertThat(REASSIGNED).noneMatch(event -> event.taskId().equals(id));
        assertThat(RAN_ON.get("t3")).hasSize(1);
    }

    @Test
    void nodeReportsThatDurableTasksCannotRunDuringAStoreOutage(CapturedOutput output) {
        HaEndpoint endpoint = nodes.node("n1").bean(HaEndpoint.class);
        // All nodes share one log. Wait until they have logged their recovery from earlier tests.
        await().until(() -> LINES.keySet().stream().allMatch(node -> nodes.node(node)
                .bean(HaEndpoint.class)
                .report()
                .status()
                .canRun()
                .get(HaReport.TaskCategory.DURABLE)));
        for (FlakyStore line : LINES.values()) {
            // A node logs its recovery after the first successful claim, so wait for the second claim.
            ClaimFaults.set(line, NetworkState.CONNECTED);
            ClaimFaults.set(line, NetworkState.CONNECTED);
        }
        int before = output.toString().length();

        LINES.get("n1").set(NetworkState.DISCONNECTED);
        // Wait for longer than a lease, because a node without a lease stops polling.
        await().during(Duration.ofSeconds(6))
                .until(() -> !endpoint.report().status().canRun().get(HaReport.TaskCategory.DURABLE));
        String whileAway = output.toString().substring(before);
        assertThat(endpoint.report().status().level()).isEqualTo(HaReport.StatusLevel.OUTAGE);
        LINES.get("n1").set(NetworkState.CONNECTED);

        assertThat(whileAway)
                .containsOnlyOnce("The task store does not respond: cut off")
                .doesNotContain("responds again", "background job");
        await().until(() -> endpoint.report().status().canRun().get(HaReport.TaskCategory.DURABLE));
        assertThat(output.toString().substring(before)).containsOnlyOnce("The task store responds again after");
    }

    @Test
    void nodeCompletesItsTaskOnceStoreResponsesArriveAgain() {
        String id = submit("desk.once", "t4");
        FlakyStore line = LINES.get(nodeOf("t4"));

        line.set(NetworkState.RESPONSES_LOST, method -> method.equals("replace"));
        GATES.get("t4").countDown();
        await().until(() -> state(id) == TaskState.SUCCEEDED);
        line.set(NetworkState.CONNECTED);

        String next = submit("desk.once", "t5");
        GATES.get("t5").countDown();
        await().until(() -> state(next) == TaskState.SUCCEEDED);
        assertThat(RAN_ON.get("t4")).hasSize(1);
    }

    @Test
    void taskClaimedInALostResponseIsReleasedAndRunsOnce() {
        LINES.values().forEach(line -> ClaimFaults.set(line, NetworkState.RESPONSES_LOST));
        String id =
                nodes.node("n1").bean(HaTasks.class).submit("desk.once", "t6").id();
        await().until(() -> state(id) == TaskState.RUNNING);

        // Block all further claims, so that only the lost claim remains to be found.
        LINES.values().forEach(line -> line.set(NetworkState.DISCONNECTED, "claim"::equals));
        await().until(() -> state(id) == TaskState.PENDING);
        assertThat(RAN_ON).doesNotContainKey("t6");

        LINES.values().forEach(line -> line.set(NetworkState.CONNECTED));
        await().until(() -> RAN_ON.containsKey("t6"));
        GATES.get("t6").countDown();
        await().until(() -> state(id) == TaskState.SUCCEEDED);
        assertThat(RAN_ON.get("t6")).hasSize(1);
    }

    @Test
    void taskThatHangsEverywhereLeavesSlotsForOtherTasks() {
        List<String> trades = IntStream.range(0, 30).mapToObj(i -> "hangs" + i).toList();
        HaTasks tasks = nodes.node("n1").bean(HaTasks.class);
        trades.forEach(trade -> tasks.submit("desk.again", trade));
        await().until(() -> trades.stream().filter(RAN_ON::containsKey).count() == 6);

        String quick = tasks.submit("desk.quick").id();
        await().until(() -> state(quick) == TaskState.SUCCEEDED);

        assertThat(trades.stream().filter(RAN_ON::containsKey).count()).isEqualTo(6);
        trades.forEach(trade ->
                GATES.computeIfAbsent(trade, id -> new CountDownLatch(1)).countDown());
        await().until(() -> RAN_ON.keySet().containsAll(trades));
    }

    @Test
    void failedTaskIsLeftToOtherNodesForAWhileAndThenRetriedOnTheSameNode() {
        LINES.forEach((node, line) ->
                ClaimFaults.set(line, node.equals("n1") ? NetworkState.CONNECTED : NetworkState.DISCONNECTED));

        String id = nodes.node("n1").bean(HaTasks.class).submit("desk.second").id();

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        List<TaskAttempt> attempts = STORE.find(List.of(id)).get(0).attempts();
        assertThat(attempts).extracting(TaskAttempt::nodeId).containsExactly("n1", "n1");
        // Four poll intervals.
        assertThat(attempts.get(1).startedAt())
                .isAfterOrEqualTo(attempts.get(0).endedAt().plusMillis(200));
    }

    @Test
    void noTaskWaitsOnABusyNodeWhileOthersAreIdle() {
        HaTasks tasks = nodes.node("n1").bean(HaTasks.class);
        // Very short tasks make the nodes claim in advance, so the nodes eventually prefetch long tasks too.
        IntStream.range(0, 300).forEach(i -> tasks.submit("desk.quick"));
        List<String> trades = IntStream.range(0, 6).mapToObj(i -> "long" + i).toList();
        trades.forEach(trade -> tasks.submit("desk.again", trade));

        // The three nodes have exactly enough slots for these tasks.
        await().until(() -> RAN_ON.keySet().containsAll(trades));

        trades.forEach(trade -> GATES.get(trade).countDown());
        await().until(() -> STORE.list(new TaskQuery(null, Set.of(), null, 1000)).stream()
                .allMatch(task -> task.state().isFinal()));
        trades.forEach(trade -> assertThat(RAN_ON.get(trade)).hasSize(1));
    }
}

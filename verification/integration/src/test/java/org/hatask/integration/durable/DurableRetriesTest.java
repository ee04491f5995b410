package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TaskOperator.Attempt;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.stereotype.Component;

/** Tests where failed durable tasks run again. The failures can mark a node, so each test has its own cluster. */
@TasksInH2
@HaClusterTest(
        classes = {EngineAlone.Application.class, DurableRetriesTest.Desk.class},
        properties = "ha.durable.poll-interval=50ms")
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class DurableRetriesTest {

    /** When the methods were called, by trade. The start in the history is read before the claim, so it is slightly earlier. */
    private static final Map<String, List<Instant>> STARTS = new ConcurrentHashMap<>();

    private HaTestCluster nodes;

    @Component("desk")
    static class Desk {

        /** Enough attempts to make a change of node on every attempt very unlikely to happen by chance. */
        static final int STUBBORN = 13;

        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3, delay = "10ms"))
        public CompletableFuture<String> flaky(String trade, int failures) {
            return failAtFirst(trade, failures);
        }

        private CompletableFuture<String> failAtFirst(String trade, int failures) {
            List<Instant> starts = STARTS.computeIfAbsent(trade, id -> new CopyOnWriteArrayList<>());
            starts.add(Instant.now());
            if (starts.size() <= failures) {
                throw new IllegalStateException("not yet");
            }
            return CompletableFuture.completedFuture(cluster.self().id());
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = STUBBORN, delay = "10ms", multiplier = 1))
        public CompletableFuture<String> stubborn(String trade) {
            return failAtFirst(trade, STUBBORN - 1);
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER, retry = @Retry(maxAttempts = 9, delay = "0ms"))
        public CompletableFuture<String> flakySettle(String trade, int failures) {
            return failAtFirst(trade, failures);
        }
    }

    @BeforeEach
    void start(HaTestCluster cluster) {
        nodes = cluster;
    }

    private Desk desk(String node) {
        return nodes.node(node).bean(Desk.class);
    }

    private TaskOperator operator() {
        return TaskOperator.at(nodes.node("n3"));
    }

    private HaTasks tasks(String node) {
        return nodes.node(node).bean(HaTasks.class);
    }

    @Test
    void failedAttemptIsFollowedByAnotherOnAnotherNode() throws Exception {
        DurableTask task = tasks("n1").prepare("desk.stubborn", "t4").submit();
        String node = tasks("n1").result(task.id(), String.class).get(20, TimeUnit.SECONDS);

        assertThat(STARTS.get("t4")).hasSize(Desk.STUBBORN);
        DurableTask ended = tasks("n2").find(task.id()).orElseThrow();
        assertThat(ended.state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(ended.node()).isEqualTo(node);
        List<Attempt> attempts = operator().attempts(task.id());
        assertThat(attempts).hasSize(Desk.STUBBORN);
        for (int i = 1; i < attempts.size(); i++) {
            Attempt before = attempts.get(i - 1);
            Attempt next = attempts.get(i);
            Instant start = STARTS.get("t4").get(i);
            List<String> failedOn =
                    attempts.stream().limit(i).map(Attempt::node).distinct().toList();
            // A node gets the task again if the task has failed on all nodes, or if no other node claims it in time.
            assertThat(next)
                    .matches(
                            attempt -> !failedOn.contains(attempt.node())
                                    || failedOn.size()
                                            == nodes.node("n1")
                                                    .bean(HaCluster.class)
                                                    .members()
                                                    .size()
                                    || !start.isBefore(before.endedAt().plusSeconds(2)),
                            "on none of " + failedOn);
        }
    }

    @Test
    void failedTaskOfTheMasterIsTriedAgainByTheMaster(CapturedOutput output) throws Exception {
        assertThat(desk("n1").flakySettle("t18", 8).get(20, TimeUnit.SECONDS))
                .isEqualTo(nodes.master().id());

        List<Attempt> attempts = operator()
                .attempts(
                        tasks("n1").list("desk.flakySettle", Set.of(), 1).get(0).id());
        assertThat(attempts).hasSize(9);
        // The master did not claim and release the task in between.
        assertThat(output.getAll()).doesNotContainPattern("Task desk.flakySettle .* is marked RUNNING");
        assertThat(attempts)
                .extracting(Attempt::node)
                .containsOnly(nodes.master().id());
    }

    @Test
    @Extended
    void tasksOfAStoppedNodeContinueElsewhere() {
        nodes.add("n4");
        List<DurableTask> all = IntStream.range(0, 40)
                .mapToObj(i -> tasks("n4").prepare("desk.flaky", "stop" + i, 1).submit())
                .toList();

        nodes.stop("n4");

        await().untilAsserted(() -> assertThat(all)
                .allSatisfy(task -> assertThat(
                                tasks("n1").find(task.id()).orElseThrow().state())
                        .isEqualTo(TaskState.SUCCEEDED)));
    }
}

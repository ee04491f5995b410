package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.hatask.DurableTask;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.durable.flow.PostgreSqlLimitedTasksTest;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Interrupts tasks that have a backlog behind them. Each of two nodes has one slot for each name, which the test frees. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
abstract class PlaceInQueueTest {

    /** Lets a deployment and a hand-over interrupt the tasks soon. */
    static final String SHORT_DRAIN = "spring.lifecycle.timeout-per-shutdown-phase=1s";

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int BACKLOG = 30;
    private static final List<String> ON_ANY_NODE = List.of("plain", "keyed", "limited", "child");
    private static final List<Start> STARTS = new CopyOnWriteArrayList<>();
    private static volatile boolean holds;

    private final HaTestCluster cluster;
    private final String[] properties;
    private final HaTasks tasks;

    private record Start(String task, String id, String node, CountDownLatch end) {}

    static class Jobs {

        private final HaCluster cluster;

        Jobs(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(name = "plain", delivery = DURABLE, slots = 1)
        public void plain(String key) throws InterruptedException {
            hold("plain");
        }

        @HaTask(name = "keyed", delivery = DURABLE, slots = 1, limit = @Limit(ordered = true))
        public void keyed(@TaskKey String key) throws InterruptedException {
            hold("keyed");
        }

        @HaTask(name = "limited", delivery = DURABLE, slots = 1, limit = @Limit(concurrency = 2))
        public void limited(String key) throws InterruptedException {
            hold("limited");
        }

        @HaTask(name = "child", delivery = DURABLE, slots = 1)
        public void child(String key) throws InterruptedException {
            hold("child");
        }

        @HaTask(name = "then", delivery = DURABLE)
        public void then() {}

        @HaTask(name = "master", delivery = DURABLE, slots = 1, role = Role.MASTER)
        public void master(String key) throws InterruptedException {
            hold("master");
        }

        private void hold(String task) throws InterruptedException {
            Start start = new Start(
                    task, TaskContext.current().taskId(), cluster.self().id(), new CountDownLatch(1));
            STARTS.add(start);
            if (holds) {
                start.end().await();
            }
        }
    }

    PlaceInQueueTest(HaTestCluster cluster, DatabaseServer database) {
        this.cluster = PostgreSqlLimitedTasksTest.withNodes(cluster, database);
        properties = PostgreSqlLimitedTasksTest.properties(database).toArray(String[]::new);
        tasks = cluster.node("n1").bean(HaTasks.class);
    }

    @AfterEach
    void finishTheBacklog() {
        holds = false;
        STARTS.forEach(start -> start.end().countDown());
        // Soon after these short tasks, a node would claim those of the next test in advance.
        // They would return to the front of their queue too, and could start before the interrupted task.
        await().atMost(LONG)
                .during(Duration.ofSeconds(1))
                .until(() -> tasks.list(null, Set.of(TaskState.STAGED, TaskState.PENDING, TaskState.RUNNING), 1)
                        .isEmpty());
        STARTS.clear();
    }

    @Test
    void theTasksOfACrashedNodeStartNext() {
        assertThatTheTasksOfN2StartNextAfter(cluster::kill);
        cluster.restart("n2", properties);
    }

    @Test
    void theTasksOfANodeThatHasLostItsLeaseStartNext() {
        assertThatTheTasksOfN2StartNextAfter(cluster::cut);
        cluster.resume("n2");
    }

    @Test
    void theTasksThatADeploymentHasInterruptedStartNext() {
        assertThatTheTasksOfN2StartNextAfter(cluster::stop);
        cluster.restart("n2", properties);
    }

    @Test
    void theTaskThatAHandOverHasInterruptedStartsNext() {
        holds = true;
        submit("master", 0, BACKLOG);
        await().atMost(LONG).until(() -> !startsOf("master").isEmpty());
        Start interrupted = startsOf("master").get(0);

        cluster.promote(cluster.workers().get(0).id());

        assertStartsNext(interrupted);
    }

    private void assertThatTheTasksOfN2StartNextAfter(Consumer<String> fault) {
        holds = true;
        // The children of a batch have the same due time.
        tasks.batch("then", () -> submit("child", 0, BACKLOG));
        for (String task : List.of("plain", "keyed", "limited")) {
            submit(task, 0, 2);
            await().atMost(LONG).until(() -> startsOf(task).size() == 2);
            submit(task, 2, BACKLOG);
        }
        await().atMost(LONG).until(() -> startsOf("child").size() == 2);
        List<Start> interrupted =
                STARTS.stream().filter(start -> start.node().equals("n2")).toList();
        assertThat(interrupted).extracting(Start::task).containsExactlyInAnyOrderElementsOf(ON_ANY_NODE);

        fault.accept("n2");

        interrupted.forEach(this::assertStartsNext);
    }

    /** Waits until the task has returned to the store, and then frees the slot. A slot that was free may have got another task before. */
    private void assertStartsNext(Start interrupted) {
        String task = interrupted.task();
        await().atMost(LONG).until(() -> {
            DurableTask stored = tasks.find(interrupted.id()).orElseThrow();
            return stored.state() == TaskState.PENDING || stored.attempts() > 1;
        });
        await().atMost(LONG).until(() -> startsOf(task).size() >= 2);
        List<Start> before = startsOf(task);
        before.forEach(start -> start.end().countDown());

        await().atMost(LONG).until(() -> startsOf(task).size() > before.size());
        assertThat(startsOf(task))
                .as(task)
                .filteredOn(start -> start.id().equals(interrupted.id()))
                .hasSize(2);
    }

    private void submit(String task, int from, int to) {
        IntStream.range(from, to).forEach(i -> tasks.prepare(task, "k" + i).submit());
    }

    private static List<Start> startsOf(String task) {
        return STARTS.stream().filter(start -> start.task().equals(task)).toList();
    }
}

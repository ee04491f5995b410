package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaException;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Tasks that catch the engine's interrupt and return, as most Java code does. */
@HaClusterTest(
        classes = InterruptedTasksTest.Application.class,
        properties = {
            "ha.dispatch.timeout=2s",
            "spring.lifecycle.timeout-per-shutdown-phase=1s",
            "management.endpoints.web.exposure.include=ha"
        })
@Timeout(120)
@TasksInH2
class InterruptedTasksTest {

    private static final Map<String, List<Start>> STARTS = new ConcurrentHashMap<>();
    private static final Map<String, CountDownLatch> GATES = new ConcurrentHashMap<>();
    private static HaTestCluster nodes;

    private record Start(String node, String taskId, int checkpoint) {}

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaEndpointAutoConfiguration.class)
    @Import(Jobs.class)
    static class Application {}

    @Component("jobs")
    static class Jobs {

        private final HaCluster cluster;
        private final ObjectProvider<Jobs> self;

        Jobs(HaCluster cluster, ObjectProvider<Jobs> self) {
            this.self = self;
            this.cluster = cluster;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void plain(String job) {
            work(job);
        }

        @HaTask(
                delivery = Delivery.DURABLE,
                role = Role.MASTER,
                retry = @Retry(maxAttempts = 2, delay = "100ms", retryFor = UncheckedIOException.class))
        public void master(String job) {
            work(job);
            if (Thread.interrupted()) {
                throw new IllegalStateException("interrupted");
            }
        }

        @HaTask(
                delivery = Delivery.DURABLE,
                onNodeLoss = NodeLoss.FAIL,
                retry = @Retry(maxAttempts = 5, delay = "100ms"))
        public void once(String job) {
            work(job);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void deaf(String job) {
            while (gate(job).getCount() > 0) {
                work(job);
                Thread.interrupted();
            }
        }

        @HaTask(delivery = Delivery.DURABLE, timeout = "1s")
        public void limited(String job) {
            work(job);
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER)
        public void fenced() {
            throw new StaleEpochException("The fence refuses this epoch");
        }

        @HaTask(role = Role.MASTER, timeout = "1m")
        public String direct(String job) {
            work(job);
            return "unfinished";
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.WORKER)
        public void parent(String job) {
            self.getObject().direct(job);
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER)
        public void wrapping(String job) {
            try {
                self.getObject().onWorker(job);
            } catch (HaException e) {
                throw new IllegalStateException(e);
            }
        }

        @HaTask(role = Role.WORKER, timeout = "1m")
        public void onWorker(String job) {
            work(job);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void rejected(String job) {
            work(job);
            if (starts(job).size() == 1) {
                throw new IllegalStateException(new RejectedExecutionException("The executor is shut down"));
            }
        }

        private void work(String job) {
            TaskContext context = TaskContext.current();
            int checkpoint = context.checkpoint(Integer.class).orElse(0);
            starts(job).add(new Start(cluster.self().id(), context.taskId(), checkpoint));
            try {
                gate(job).await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                if (context.isDurable()) {
                    context.saveCheckpoint(checkpoint + 1);
                }
            }
        }
    }

    @BeforeEach
    void start(HaTestCluster cluster) {
        nodes = cluster;
    }

    @AfterEach
    void finishJobs() {
        GATES.values().forEach(CountDownLatch::countDown);
    }

    private static List<Start> starts(String job) {
        return STARTS.computeIfAbsent(job, name -> new CopyOnWriteArrayList<>());
    }

    private static CountDownLatch gate(String job) {
        return GATES.computeIfAbsent(job, name -> new CountDownLatch(1));
    }

    private static String nodeOfStart(int number, String job) {
        await().until(() -> starts(job).size() >= number);
        return starts(job).get(number - 1).node();
    }

    private static String submit(String task, Object... arguments) {
        return nodes.master()
                .bean(HaTasks.class)
                .prepare(task, arguments)
                .submit()
                .id();
    }

    private static TaskRecord record(String id) {
        return nodes.master().bean(TaskManager.class).reads().find(id).orElseThrow();
    }

    private static void killThreeNodesOf(String id, String job) {
        for (int start = 1; start <= 3; start++) {
            String node = nodeOfStart(start, job);
            nodes.kill(node);
            nodes.restart(node);
            if (start == 2) {
                await().until(() -> record(id).nodeDeaths() == 2);
                TaskRecord task = record(id);
                assertThat(task.dueAt())
                        .isEqualTo(task.attempts().get(1).endedAt().plusSeconds(60));
                nodes.master().bean(HaTasks.class).runNow(id);
            }
        }
    }

    private static TaskRecord awaitState(String id, TaskState state) {
        await().untilAsserted(() -> assertThat(record(id).state()).isEqualTo(state));
        return record(id);
    }

    @Test
    @Extended
    void restartsUseUpNoAttemptAndTheTaskContinuesFromItsLastCheckpoint() {
        for (String task : List.of("jobs.plain", "jobs.master")) {
            String id = submit(task, task);

            nodes.restart(nodeOfStart(1, task));
            nodes.restart(nodeOfStart(2, task));
            nodeOfStart(3, task);
            gate(task).countDown();

            assertThat(awaitState(id, TaskState.SUCCEEDED).attempts())
                    .extracting(TaskAttempt::end)
                    .containsExactly(
                            TaskAttempt.End.INTERRUPTED, TaskAttempt.End.INTERRUPTED, TaskAttempt.End.SUCCEEDED);
            assertThat(starts(task)).extracting(Start::checkpoint).containsExactly(0, 1, 2);
        }
    }

    @Test
    void aScheduledRunContinuesWithItsIdAfterARestart() {
        nodes.master()
                .bean(HaSchedules.class)
                .put("jobs.plain", "s", Timing.fixedRate(Duration.ofSeconds(1)), "scheduled");

        nodes.restart(nodeOfStart(1, "scheduled"));
        nodeOfStart(2, "scheduled");
        nodes.master().bean(HaSchedules.class).remove("jobs.plain", "s");

        assertThat(starts("scheduled").get(1).taskId())
                .isEqualTo(starts("scheduled").get(0).taskId());
        assertThat(starts("scheduled").get(1).checkpoint()).isOne();
    }

    @Test
    @Proof
    void theStoreShowsTheShutdownWhileTheTaskStillRuns() {
        String id = submit("jobs.deaf", "draining");
        String node = nodeOfStart(1, "draining");
        JdbcTemplate jdbc =
                new JdbcTemplate(nodes.node(node.equals("n1") ? "n2" : "n1").bean(DataSource.class));
        String taskRow = "SELECT * FROM ha_task WHERE id = ?";
        Map<String, Object> before = jdbc.queryForMap(taskRow, id);

        CompletableFuture<Void> restarted = CompletableFuture.runAsync(() -> nodes.restart(node));

        await().pollInterval(Duration.ofMillis(10))
                .until(() -> jdbc.queryForList(
                                "SELECT node_id FROM ha_worker WHERE stopping AND recover_after IS NULL", String.class)
                        .contains(node));
        assertThat(jdbc.queryForMap(taskRow, id)).isEqualTo(before);
        gate("draining").countDown();
        restarted.join();
    }

    @Test
    @Extended
    void withFailAnInterruptedTaskIsNotStartedAgainDespiteItsRetry() {
        String id = submit("jobs.once", "once");

        nodes.restart(nodeOfStart(1, "once"));

        assertThat(awaitState(id, TaskState.FAILED).failure().kind()).isEqualTo(TaskFailure.Kind.OUTCOME_UNKNOWN);
        assertThat(starts("once")).hasSize(1);
    }

    @Test
    void aTaskThatReturnsAfterItsTimeoutOrACancellationHasNotSucceeded() {
        String timedOut = submit("jobs.limited", "limited");
        String cancelled = submit("jobs.plain", "cancelled");
        nodeOfStart(1, "cancelled");

        nodes.master().bean(TaskManager.class).commands().cancel(cancelled);

        awaitState(cancelled, TaskState.CANCELLED);
        assertThat(awaitState(timedOut, TaskState.FAILED).failure().kind()).isEqualTo(TaskFailure.Kind.TIMED_OUT);
    }

    @Test
    @Extended
    void aRefusalByTheFenceIsAnInterruptionOnceInEachEpoch() {
        assertThat(awaitState(submit("jobs.fenced"), TaskState.FAILED).attempts())
                .extracting(TaskAttempt::reportedEnd)
                .containsExactly(TaskAttempt.End.INTERRUPTED, TaskAttempt.End.FAILED);
    }

    @Test
    void anInterruptedDirectCallGivesItsCallerNoResult() {
        CompletableFuture<String> call = nodes.workers().get(0).call(Jobs.class, jobs -> jobs.direct("direct"));

        nodes.restart(nodeOfStart(1, "direct"));

        assertThat(call)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withCauseInstanceOf(TaskOutcomeUnknownException.class)
                .withMessageContaining("interrupted");
        assertThat(starts("direct")).hasSize(1);
    }

    @Test
    @Proof
    void aDurableTaskWhoseDirectCallIsInterruptedStartsAgain() {
        String id = submit("jobs.parent", "nested");

        nodes.restart(nodeOfStart(1, "nested"));
        gate("nested").countDown();

        assertThat(awaitState(id, TaskState.SUCCEEDED).attempts())
                .extracting(TaskAttempt::end)
                .containsExactly(TaskAttempt.End.INTERRUPTED, TaskAttempt.End.SUCCEEDED);
    }

    @Test
    @Proof
    void aDurableTaskWhoseDirectCallLosesItsNodeStartsAgainUpToTheParkingLimit() {
        String id = submit("jobs.wrapping", "callee");

        killThreeNodesOf(id, "callee");

        assertThat(awaitState(id, TaskState.PARKED).attempts())
                .extracting(TaskAttempt::end)
                .containsExactly(TaskAttempt.End.LOST, TaskAttempt.End.LOST, TaskAttempt.End.LOST);
    }

    @Test
    @Extended
    void aRejectedExecutionIsAnInterruptionOnlyDuringAShutdown() {
        gate("running").countDown();
        awaitState(submit("jobs.rejected", "running"), TaskState.FAILED);

        String id = submit("jobs.rejected", "stopping");
        String node = nodeOfStart(1, "stopping");
        ApplicationContext context = nodes.node(node).context();
        // Spring's executors shut down on this event, before any lifecycle stops.
        context.publishEvent(new ContextClosedEvent(context));
        gate("stopping").countDown();

        assertThat(awaitState(id, TaskState.SUCCEEDED).lastNode()).isNotEqualTo(node);
        nodes.restart(node);
    }

    @Test
    @Proof
    void aNodeThatStopsBecauseItsEngineFailedCountsTowardsTheParkingLimit() {
        String id = submit("jobs.plain", "engine");
        String node = nodeOfStart(1, "engine");

        nodes.node(node).bean(TaskManager.class).onEngineFailure();
        nodes.restart(node);

        nodeOfStart(2, "engine");
        assertThat(record(id).nodeDeaths()).isOne();
    }

    @Test
    @Extended
    void nodesThatWereOnlyCutOffDoNotParkATask() {
        String id = submit("jobs.plain", "cut");

        for (int start = 1; start <= 3; start++) {
            String node = nodeOfStart(start, "cut");
            nodes.cut(node);
            nodeOfStart(start + 1, "cut");
            nodes.resume(node);
            // One death may stay counted while the task runs.
            await().until(() -> record(id).nodeDeaths() <= 1);
        }
        gate("cut").countDown();

        awaitState(id, TaskState.SUCCEEDED);
    }

    @Test
    @Extended
    void aTaskThatIsOnThreeNodesWhenTheyDieIsParked() {
        String id = submit("jobs.plain", "poison");

        killThreeNodesOf(id, "poison");

        assertThat(awaitState(id, TaskState.PARKED).failure().kind()).isEqualTo(TaskFailure.Kind.PARKED);
    }

    @Test
    @Proof
    void aDurableTaskOutlastsTheDefaultTimeoutAndAppearsInTheStatusOfOtherNodes() {
        String id = submit("jobs.plain", "long");
        String node = nodeOfStart(1, "long");
        HaTestNode other = nodes.node(node.equals("n1") ? "n2" : "n1");

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(
                                other.bean(HaEndpoint.class).report().status().concerns())
                        .anyMatch(concern -> concern.text().contains(id) && node.equals(concern.node())));
        gate("long").countDown();

        assertThat(awaitState(id, TaskState.SUCCEEDED).attempts()).hasSize(1);
    }
}

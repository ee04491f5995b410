package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaCluster;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.TaskReassignedEvent;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.FlakyDatabase.Operation;
import org.hatask.integration.Operator;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TaskOperator.Attempt;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Tests nodes that lose their connection to the task store while they execute durable tasks. */
@ExtendWith(OutputCaptureExtension.class)
@TasksInH2
@HaClusterTest(
        classes = {DurableFaultsTest.Application.class, FlakyDatabase.class},
        properties = {"ha.durable.poll-interval=50ms", "ha.durable.lease=5s", "ha.durable.slots=2"})
@Timeout(120)
@Extended
class DurableFaultsTest {

    private static final Map<String, FlakyDatabase> LINES = new ConcurrentHashMap<>();
    private static final Map<String, List<String>> RAN_ON = new ConcurrentHashMap<>();
    private static final Map<String, CountDownLatch> GATES = new ConcurrentHashMap<>();
    private static final List<String> INTERRUPTED = new CopyOnWriteArrayList<>();
    private static final List<TaskReassignedEvent> REASSIGNED = new CopyOnWriteArrayList<>();
    private static HaTestCluster nodes;

    /** When {@link Desk#second} was last called to fail first. The start in the history is read before the claim, so it is slightly earlier. */
    private static volatile Instant lastStart;

    /** The node through which the test reads tasks. */
    private String reader = "n1";

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Desk.class)
    static class Application {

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

        @HaTask(delivery = Delivery.DURABLE)
        public void stepwise(String trade) throws InterruptedException {
            TaskContext.current().saveCheckpoint(1);
            run(trade);
        }

        /** Makes a scheduled run query the batch of the previous run before it starts. */
        @HaTask(delivery = Delivery.DURABLE, then = "desk.quick")
        public void parent(String trade) throws InterruptedException {
            run(trade);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3, delay = "10ms"))
        public void second() {
            lastStart = Instant.now();
            if (TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("not yet");
            }
        }

        private void run(String trade) throws InterruptedException {
            // Register the gate and the node first, so that the test finds both once the run is visible.
            CountDownLatch gate = GATES.computeIfAbsent(trade, id -> new CountDownLatch(1));
            List<String> ranOn = RAN_ON.merge(
                    trade,
                    List.of(cluster.self().id()),
                    (before, now) ->
                            Stream.concat(before.stream(), now.stream()).toList());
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

    @BeforeEach
    void start(HaTestCluster cluster) {
        nodes = cluster;
        List.of("n1", "n2", "n3").forEach(id -> LINES.put(id, nodes.node(id).bean(FlakyDatabase.class)));
    }

    @AfterEach
    void mend() {
        LINES.values().forEach(FlakyDatabase::reconnect);
        GATES.values().forEach(CountDownLatch::countDown);
    }

    private static String submit(String task, String trade) {
        String id = nodes.node("n1")
                .bean(HaTasks.class)
                .prepare(task, trade)
                .submit()
                .id();
        await().until(() -> RAN_ON.containsKey(trade));
        return id;
    }

    private DurableTask task(String id) {
        return nodes.node(reader).bean(HaTasks.class).find(id).orElseThrow();
    }

    private TaskState state(String id) {
        return task(id).state();
    }

    private void disconnect(String node) {
        reader = node.equals("n1") ? "n2" : "n1";
        LINES.get(node).disconnect();
    }

    /** Lets a node's claims fail or succeed, and waits until one claim has done so. */
    private static void awaitClaims(FlakyDatabase line, boolean failing) {
        AtomicInteger transactions = new AtomicInteger();
        line.loseRequests(operation -> operation == Operation.CLAIM && transactions.incrementAndGet() > 0 && failing);
        // A successful claim can have two transactions.
        await().until(() -> transactions.get() >= (failing ? 1 : 4));
    }

    private static JsonNode status(String node) {
        return Operator.read(nodes.node(node).context(), "status");
    }

    private static boolean canRunDurableTasks(String node) {
        return status(node).get("canRun").get("DURABLE").asBoolean();
    }

    private static long supersededOutcomes(String node) {
        return Operator.read(nodes.node(node).context(), "durable")
                .path("superseded")
                .asLong(-1);
    }

    private static String nodeOf(String trade) {
        return RAN_ON.get(trade).get(0);
    }

    @Test
    void reconnectedNodeStopsTheTaskThatAnotherNodeHasRestarted() {
        String id = submit("desk.again", "t1");

        disconnect(nodeOf("t1"));

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        assertThat(INTERRUPTED).doesNotContain("t1");
        LINES.get(nodeOf("t1")).reconnect();
        await().until(() -> INTERRUPTED.contains("t1"));
        assertThat(RAN_ON.get("t1")).hasSize(2).doesNotHaveDuplicates();
        await().until(() -> REASSIGNED.stream()
                .anyMatch(event -> event.taskId().equals(id)
                        && event.node().equals(nodeOf("t1"))
                        && event.state() == TaskState.PENDING));
    }

    private static JdbcTemplate jdbc() {
        return new JdbcTemplate(LINES.get("n1"));
    }

    /** Takes the row back to the time before its claim. The task is not due, so that no other node claims it. */
    private static void loseClaim(String id) {
        jdbc().update("""
                UPDATE ha_task SET state = 'PENDING', claim_no = 0, worker_id = NULL, last_node_id = NULL, running_attempt = NULL,
                    due_at = due_at + INTERVAL '1' DAY WHERE id = ?
                """, id);
    }

    @Test
    void aLostClaimIsTakenBackAndReported(CapturedOutput output) {
        String id = submit("desk.once", "lost");

        loseClaim(id);
        await().until(() -> state(id) == TaskState.RUNNING);
        // The outcome must also wait for its claim.
        loseClaim(id);
        GATES.get("lost").countDown();

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        assertThat(RAN_ON.get("lost")).hasSize(1);
        assertThat(output).contains("went back in time: it lacks the claim of task desk.once " + id);
        await().until(() -> status(nodeOf("lost")).toString().contains("store-went-back"));
    }

    @Test
    void anAttemptWhoseCheckpointMayBeLostWithItsClaimStartsAgain() {
        String id = submit("desk.stepwise", "steps");

        loseClaim(id);

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        assertThat(INTERRUPTED).contains("steps");
        assertThat(task(id).attempts()).isEqualTo(2);
    }

    @Test
    void anAttemptWhoseRowHasVanishedIsStopped() {
        jdbc().update("DELETE FROM ha_task WHERE id = ?", submit("desk.once", "vanished"));

        await().until(() -> INTERRUPTED.contains("vanished"));
    }

    @Test
    void aTaskThatFailsOnNodeLossIsNotRepeatedIfItsSuccessIsLost() {
        String id = submit("desk.once", "undone");
        TaskStore store = nodes.node("n1").bean(TaskStore.class);
        List<TaskRecord> running = store.find(List.of(id));
        GATES.get("undone").countDown();
        await().until(() -> state(id) == TaskState.SUCCEEDED);

        jdbc().update("DELETE FROM ha_task_history WHERE id = ?", id);
        store.submit(running);

        await().until(() -> state(id) == TaskState.FAILED);
        assertThat(RAN_ON.get("undone")).hasSize(1);
    }

    @Test
    void aScheduledRunStartsLaterIfTheStoreFailsBetweenItsClaimAndItsStart() {
        AtomicBoolean failed = new AtomicBoolean();
        LINES.values()
                .forEach(line -> line.loseRequests(
                        operation -> operation == Operation.CHECK_START && failed.compareAndSet(false, true)));
        HaSchedules schedules = nodes.node("n1").bean(HaSchedules.class);

        schedules.put("desk.parent", "s", Timing.fixedRate(Duration.ofSeconds(1)), "t-schedule");

        await().until(() -> RAN_ON.containsKey("t-schedule"));
        assertThat(failed).isTrue();
        GATES.get("t-schedule").countDown();
        schedules.remove("desk.parent", "s");
    }

    @Test
    void housekeepingThatHangsDoesNotDelayATakeover() {
        String id = submit("desk.again", "t-hanging");
        CompletableFuture<Void> released = new CompletableFuture<>();
        Set<String> hanging = ConcurrentHashMap.newKeySet();
        LINES.forEach((node, line) -> line.intercept((operation, phase) -> {
            if (operation == Operation.EXPIRE_TASKS || operation == Operation.HOUSEKEEPING) {
                hanging.add(node + " " + operation);
                released.join();
            }
        }));
        try {
            await().until(() ->
                    LINES.keySet().stream().allMatch(node -> hanging.contains(node + " " + Operation.EXPIRE_TASKS)));
            disconnect(nodeOf("t-hanging"));

            await().until(() -> state(id) == TaskState.SUCCEEDED);
        } finally {
            released.complete(null);
        }
    }

    @Test
    void taskThatFailsOnNodeLossIsNotStartedAgainAndItsLateResultIsDropped() {
        String id = submit("desk.once", "t2");
        String node = nodeOf("t2");
        long before = supersededOutcomes(node);

        disconnect(node);
        await().until(() -> state(id) == TaskState.FAILED);
        GATES.get("t2").countDown();
        LINES.get(node).reconnect();

        await().until(() -> supersededOutcomes(node) == before + 1);
        assertThat(state(id)).isEqualTo(TaskState.FAILED);
        assertThat(task(id).error()).contains(node);
        assertThat(RAN_ON.get("t2")).hasSize(1);
        assertThat(INTERRUPTED).doesNotContain("t2");
    }

    @Test
    void noTaskIsReassignedAfterAStoreOutageOfAllNodes() {
        String id = submit("desk.again", "t3");

        LINES.values().forEach(FlakyDatabase::disconnect);
        // Wait for longer than a lease.
        await().pollDelay(Duration.ofSeconds(6)).until(() -> true);
        LINES.values().forEach(FlakyDatabase::reconnect);
        await().during(Duration.ofMillis(1500)).until(() -> state(id) == TaskState.RUNNING);
        GATES.get("t3").countDown();

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        assertThat(REASSIGNED).noneMatch(event -> event.taskId().equals(id));
        assertThat(RAN_ON.get("t3")).hasSize(1);
    }

    @Test
    void nodeReportsThatDurableTasksCannotRunDuringAStoreOutage(CapturedOutput output) {
        // All nodes share one log. Wait until they have logged their recovery from earlier tests.
        await().until(() -> LINES.keySet().stream().allMatch(DurableFaultsTest::canRunDurableTasks));
        // A node logs its recovery after the first successful claim.
        LINES.values().forEach(line -> awaitClaims(line, false));
        int before = output.toString().length();

        disconnect("n1");
        // Wait for longer than a lease, because a node without a lease stops polling.
        await().during(Duration.ofSeconds(6)).until(() -> !canRunDurableTasks("n1"));
        String whileAway = output.toString().substring(before);
        assertThat(status("n1").get("level").asText()).isEqualTo("OUTAGE");
        LINES.get("n1").reconnect();

        assertThat(whileAway)
                .containsOnlyOnce("The task store does not respond: ")
                .containsPattern("The task store does not respond: .*cut off")
                .doesNotContain("responds again", "background job");
        await().until(() -> canRunDurableTasks("n1"));
        assertThat(output.toString().substring(before)).containsOnlyOnce("The task store responds again after");
    }

    @Test
    void nodeCompletesItsTaskOnceStoreResponsesArriveAgain() {
        String id = submit("desk.once", "t4");
        FlakyDatabase line = LINES.get(nodeOf("t4"));

        line.loseResponses(Operation.CHANGE_TASK::equals);
        GATES.get("t4").countDown();
        await().until(() -> state(id) == TaskState.SUCCEEDED);
        line.reconnect();

        String next = submit("desk.once", "t5");
        GATES.get("t5").countDown();
        await().until(() -> state(next) == TaskState.SUCCEEDED);
        assertThat(RAN_ON.get("t4")).hasSize(1);
    }

    @Test
    void taskClaimedInALostResponseIsReleasedAndRunsOnce() {
        LINES.values().forEach(line -> line.loseResponses(Operation.CLAIM::equals));
        String id = nodes.node("n1")
                .bean(HaTasks.class)
                .prepare("desk.once", "t6")
                .submit()
                .id();
        await().until(() -> state(id) == TaskState.RUNNING);

        // Block all further claims, so that only the lost claim remains to be found.
        LINES.values().forEach(line -> line.loseRequests(Operation.CLAIM::equals));
        await().until(() -> state(id) == TaskState.PENDING);
        assertThat(RAN_ON).doesNotContainKey("t6");

        LINES.values().forEach(FlakyDatabase::reconnect);
        await().until(() -> RAN_ON.containsKey("t6"));
        GATES.get("t6").countDown();
        await().until(() -> state(id) == TaskState.SUCCEEDED);
        assertThat(RAN_ON.get("t6")).hasSize(1);
    }

    @Test
    void taskThatHangsEverywhereLeavesSlotsForOtherTasks() {
        List<String> trades = IntStream.range(0, 30).mapToObj(i -> "hangs" + i).toList();
        HaTasks tasks = nodes.node("n1").bean(HaTasks.class);
        trades.forEach(trade -> tasks.prepare("desk.again", trade).submit());
        await().until(() -> trades.stream().filter(RAN_ON::containsKey).count() == 6);

        String quick = tasks.prepare("desk.quick").submit().id();
        await().until(() -> state(quick) == TaskState.SUCCEEDED);

        assertThat(trades.stream().filter(RAN_ON::containsKey).count()).isEqualTo(6);
        trades.forEach(trade ->
                GATES.computeIfAbsent(trade, id -> new CountDownLatch(1)).countDown());
        await().until(() -> RAN_ON.keySet().containsAll(trades));
    }

    @Test
    void failedTaskWaitsOnlyBrieflyForOtherNodes() {
        LINES.forEach((node, line) -> awaitClaims(line, !node.equals("n1")));

        HaTasks tasks = nodes.node("n1").bean(HaTasks.class);
        String id = tasks.prepare("desk.second").submit().id();

        await().until(() -> state(id) == TaskState.SUCCEEDED);
        List<Attempt> attempts = TaskOperator.at(nodes.node("n1")).attempts(id);
        assertThat(attempts).extracting(Attempt::node).containsExactly("n1", "n1");
        assertThat(lastStart).isAfterOrEqualTo(attempts.get(0).endedAt().plusSeconds(2));
    }

    @Test
    void noTaskWaitsOnABusyNodeWhileOthersAreIdle() {
        HaTasks tasks = nodes.node("n1").bean(HaTasks.class);
        // Very short tasks make the nodes claim in advance, so the nodes eventually prefetch long tasks too.
        IntStream.range(0, 300).forEach(i -> tasks.prepare("desk.quick").submit());
        List<String> trades = IntStream.range(0, 6).mapToObj(i -> "long" + i).toList();
        trades.forEach(trade -> tasks.prepare("desk.again", trade).submit());

        // The three nodes have exactly enough slots for these tasks.
        await().until(() -> RAN_ON.keySet().containsAll(trades));

        trades.forEach(trade -> GATES.get(trade).countDown());
        await().until(() -> tasks.list(null, Set.of(), 1000).stream()
                .allMatch(task -> task.state().isFinished()));
        trades.forEach(trade -> assertThat(RAN_ON.get(trade)).hasSize(1));
    }
}

package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaCluster;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskOutcome;
import org.hatask.TaskResultException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.TaskSubmission;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mockito.Mockito;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Tests durable tasks on three nodes that share a store. All tests share the cluster, so no task may fail often enough to mark a node.
 * Such tests are in {@link DurableRetriesTest}.
 */
@TasksInH2
@HaClusterTest(
        classes = DurableTasksTest.Application.class,
        properties = {"ha.durable.poll-interval=50ms", "ha.task-store.max-payload=10000B"})
@Timeout(120)
class DurableTasksTest {

    private static HaTestCluster nodes;

    private static final Map<String, AtomicInteger> RUNS = new ConcurrentHashMap<>();
    private static final Map<String, CountDownLatch> GATES = new ConcurrentHashMap<>();

    /** When the methods were called, by trade. The start in the history is read before the claim, so it is slightly earlier. */
    private static final Map<String, List<Instant>> STARTS = new ConcurrentHashMap<>();

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @Import(Desk.class)
    static class Application {}

    record Receipt(String trade, String node, int attempt) {}

    @Component("desk")
    static class Desk {

        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void note(String trade) {
            ran(trade);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void noteLater(String trade) throws InterruptedException {
            gate(trade).await();
            ran(trade);
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.WORKER)
        public CompletableFuture<Receipt> confirm(String trade) {
            ran(trade);
            return CompletableFuture.completedFuture(new Receipt(
                    trade, cluster.self().id(), TaskContext.current().attempt()));
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER)
        public CompletableFuture<Long> settle(String trade) {
            TaskContext.current().checkMaster();
            return CompletableFuture.completedFuture(
                    TaskContext.current().epoch().orElseThrow());
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3, delay = "10ms"))
        public CompletableFuture<String> flaky(String trade, int failures) {
            if (ran(trade) <= failures) {
                throw new IllegalStateException("not yet");
            }
            return CompletableFuture.completedFuture(cluster.self().id());
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.WORKER)
        @Scheduled(fixedRate = 300)
        public void tick() {
            ran("tick");
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> hang(String trade) throws InterruptedException {
            TaskContext.current().reportProgress("waiting for " + trade);
            ran(trade);
            gate(trade).await();
            return CompletableFuture.completedFuture("through");
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void awaitTask(String id) {
            tasks(cluster.self().id()).result(id, String.class).join();
        }

        @HaTask(delivery = Delivery.DURABLE, timeout = "2s")
        public CompletableFuture<String> tooLong(String trade) throws InterruptedException {
            gate(trade).await();
            return CompletableFuture.completedFuture("through");
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3, delay = "10ms"))
        public CompletableFuture<Integer> inSteps(String trade) {
            int done = TaskContext.current().checkpoint(Integer.class).orElse(0);
            if (done < 2) {
                TaskContext.current().saveCheckpoint(done + 1);
                throw new IllegalStateException("after step " + (done + 1));
            }
            return CompletableFuture.completedFuture(done);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> large() {
            return CompletableFuture.completedFuture("x".repeat(20_000));
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void late(String trade) {
            ran(trade);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Double> add(long one, double other) {
            return CompletableFuture.completedFuture(one + other);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Void> saveNothing() {
            TaskContext.current().saveCheckpoint(null);
            return CompletableFuture.completedFuture(null);
        }

        private static int ran(String trade) {
            STARTS.computeIfAbsent(trade, id -> new CopyOnWriteArrayList<>()).add(Instant.now());
            return RUNS.computeIfAbsent(trade, id -> new AtomicInteger()).incrementAndGet();
        }
    }

    private static CountDownLatch gate(String trade) {
        return GATES.computeIfAbsent(trade, id -> new CountDownLatch(1));
    }

    @BeforeAll
    static void start(HaTestCluster cluster) {
        nodes = cluster;
    }

    private static Desk desk(String node) {
        return nodes.node(node).bean(Desk.class);
    }

    private static TaskOperator operator() {
        return TaskOperator.at(nodes.node("n3"));
    }

    private static HaTasks tasks(String node) {
        return nodes.node(node).bean(HaTasks.class);
    }

    @Test
    void callOfVoidMethodReturnsAtOnceAndIsExecutedOnce() throws Exception {
        CompletableFuture.runAsync(() -> noteLater("t1")).get(20, TimeUnit.SECONDS);

        assertThat(RUNS).doesNotContainKey("t1");
        gate("t1").countDown();
        await().until(() -> RUNS.containsKey("t1"));
        await().until(() ->
                tasks("n2").list("desk.noteLater", Set.of(), 10).get(0).state() == TaskState.SUCCEEDED);
        assertThat(RUNS.get("t1")).hasValue(1);
    }

    private static void noteLater(String trade) {
        try {
            desk("n1").noteLater(trade);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void futureReturnsTheResultFromAnyNode() throws Exception {
        String worker = nodes.workers().get(0).id();

        Receipt receipt = desk(nodes.master().id()).confirm("t2").get(20, TimeUnit.SECONDS);

        assertThat(receipt.trade()).isEqualTo("t2");
        assertThat(nodes.workers().stream().map(HaTestNode::id).toList()).contains(worker, receipt.node());
        assertThat(receipt.attempt()).isEqualTo(1);
    }

    @Test
    void masterTaskRunsUnderTheEpochOfTheMaster() throws Exception {
        String worker = nodes.workers().get(0).id();

        long epoch = desk(worker).settle("t3").get(20, TimeUnit.SECONDS);

        assertThat(nodes.node("n1").bean(HaCluster.class).epoch()).hasValue(epoch);
    }

    @Test
    void eachRunOfAFrequentScheduleIsATask() {
        await().until(() -> RUNS.containsKey("tick") && RUNS.get("tick").get() > 3);

        assertThat(tasks("n1").list("desk.tick", Set.of(TaskState.SUCCEEDED), 1000))
                .hasSizeGreaterThanOrEqualTo(3);
    }

    @Test
    void failureOfTheLastAttemptReachesTheCallerAsItWasThrown() {
        assertThatThrownBy(() -> desk("n1").flaky("t5", 9).get(20, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("not yet");
        assertThat(RUNS.get("t5")).hasValue(3);
    }

    @Test
    void cancellationInterruptsARunningAttempt() {
        DurableTask task = tasks("n1").prepare("desk.hang", "t6").submit();
        CompletableFuture<String> result = tasks("n2").result(task.id(), String.class);
        await().until(() -> RUNS.containsKey("t6"));
        await().until(() -> "waiting for t6"
                .equals(tasks("n3").find(task.id()).orElseThrow().progress()));

        assertThat(tasks("n3").cancel(task.id())).isTrue();

        assertThatThrownBy(() -> result.get(20, TimeUnit.SECONDS)).isInstanceOf(CancellationException.class);
        assertThat(tasks("n1").find(task.id()).orElseThrow().state()).isEqualTo(TaskState.CANCELLED);
        assertThat(tasks("n1").cancel(task.id())).isFalse();
    }

    @Test
    void theErrorOfATaskThatJoinsACancelledTaskNamesThatTask() {
        String cancelled = tasks("n1").prepare("desk.hang", "joined").submit().id();
        String waiting =
                tasks("n1").prepare("desk.awaitTask", cancelled).submit().id();

        tasks("n1").cancel(cancelled);

        await().until(() -> tasks("n1").find(waiting).orElseThrow().state() == TaskState.FAILED);
        assertThat(tasks("n1").find(waiting).orElseThrow().error())
                .startsWith("java.util.concurrent.CancellationException: Task ")
                .contains(cancelled)
                .endsWith(" was cancelled");
    }

    @Test
    void attemptThatTimesOutIsInterruptedAndItsCallerNotified() {
        assertThatThrownBy(() -> desk("n1").tooLong("t7").get(20, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOfSatisfying(HaTaskTimeoutException.class, error -> {
                    assertThat(error.task()).isEqualTo("desk.tooLong");
                    assertThat(tasks("n1").find(error.taskId())).isPresent();
                    assertThat(error.node()).matches("n\\d");
                    assertThat(error.outcome()).isEqualTo(TaskOutcome.MAY_HAVE_RUN);
                });
    }

    @Test
    void nextAttemptResumesFromTheCheckpoint() throws Exception {
        assertThat(desk("n1").inSteps("t8").get(20, TimeUnit.SECONDS)).isEqualTo(2);
    }

    @Test
    void secondSubmissionWithTheSameKeyReturnsTheFirstTask() {
        DurableTask first =
                tasks("n1").prepare("desk.note", "t9").idempotencyKey("k").submit();
        DurableTask second =
                tasks("n2").prepare("desk.note", "t9").idempotencyKey("k").submit();

        assertThat(second.id()).isEqualTo(first.id());
        assertThat(tasks("n3").find("desk.note", "k").orElseThrow().id()).isEqualTo(first.id());
        assertThat(tasks("n3").find("desk.flaky", "k")).isEmpty();
        await().until(() -> tasks("n3").find(first.id()).orElseThrow().state() == TaskState.SUCCEEDED);
        assertThat(RUNS.get("t9")).hasValue(1);
    }

    @Test
    void manyTasksAreSubmittedInOneBatch() {
        HaTasks from = tasks("n1");
        DurableTask first =
                from.prepare("desk.note", "t14").idempotencyKey("many").submit();
        List<TaskSubmission> submissions = List.of(
                from.prepare("desk.note", "t15"),
                from.prepare("desk.flaky", "t16", 1),
                from.prepare("desk.note", "t14").idempotencyKey("many"));

        List<DurableTask> all = from.submitAll(submissions);

        assertThat(all).extracting(DurableTask::task).containsExactly("desk.note", "desk.flaky", "desk.note");
        assertThat(all.get(2).id()).isEqualTo(first.id());
        await().untilAsserted(() -> assertThat(all)
                .allSatisfy(task -> assertThat(
                                tasks("n2").find(task.id()).orElseThrow().state())
                        .isEqualTo(TaskState.SUCCEEDED)));
        assertThat(RUNS.get("t14")).hasValue(1);
        assertThat(RUNS.get("t15")).hasValue(1);
        assertThat(from.submitAll(List.of())).isEmpty();
    }

    @Test
    void listContinuesAfterTheLastTaskOfThePreviousPage() {
        HaTasks from = tasks("n1");
        List<DurableTask> all = from.submitAll(List.of(
                from.prepare("desk.settle", "t20"),
                from.prepare("desk.settle", "t21"),
                from.prepare("desk.settle", "t22")));

        List<DurableTask> first = tasks("n2").list("desk.settle", Set.of(), 2);
        List<DurableTask> second = tasks("n3").list("desk.settle", Set.of(), first.get(1), 1000);

        assertThat(first).hasSize(2);
        assertThat(second)
                .extracting(DurableTask::id)
                .doesNotContain(first.get(0).id(), first.get(1).id());
        assertThat(Stream.concat(first.stream(), second.stream()).map(DurableTask::id))
                .containsAll(all.stream().map(DurableTask::id).toList());
    }

    @Test
    void batchWithOneOversizedTaskIsNotStored() {
        HaTasks from = tasks("n1");
        List<TaskSubmission> submissions = List.of(
                from.prepare("desk.note", "t17").idempotencyKey("t17"), from.prepare("desk.note", "x".repeat(20_000)));

        assertThatThrownBy(() -> from.submitAll(submissions))
                .isInstanceOf(TaskStoreException.class)
                .hasMessageContaining("too large");

        assertThat(tasks("n1").list("desk.note", Set.of(), 1000))
                .noneMatch(task -> "t17".equals(task.idempotencyKey()));
    }

    @Test
    void taskStartsAfterItsDelay() throws Exception {
        DurableTask early = tasks("n1")
                .prepare("desk.late", "t10")
                .startAfter(Duration.ofMillis(700))
                .timeToLive(Duration.ofHours(1))
                .submit();

        tasks("n2").result(early.id(), Void.class).get(20, TimeUnit.SECONDS);

        assertThat(early.dueAt()).isEqualTo(early.submittedAt().plusMillis(700));
        assertThat(STARTS.get("t10").get(0)).isAfterOrEqualTo(early.dueAt());
        assertThat(RUNS.get("t10")).hasValue(1);
    }

    @Test
    void taskNeverStartsAfterItsTimeToLive() {
        operator().pause("desk.late");
        DurableTask late = tasks("n1")
                .prepare("desk.late", "t23")
                .timeToLive(Duration.ofMillis(500))
                .submit();

        assertThatThrownBy(() -> tasks("n2").result(late.id(), Void.class).get(20, TimeUnit.SECONDS))
                .cause()
                .isInstanceOfSatisfying(HaTaskRejectedException.class, error -> {
                    assertThat(error.task()).isEqualTo("desk.late");
                    assertThat(error.taskId()).isEqualTo(late.id());
                    assertThat(error.node()).isNull();
                    assertThat(error.outcome()).isEqualTo(TaskOutcome.NOT_RUN);
                })
                .hasMessageContaining("time to live");
        operator().resume("desk.late");
        assertThat(RUNS).doesNotContainKey("t23");
    }

    @Test
    void timeToLiveThatIsNotLongerThanTheDelayIsRefused() {
        TaskSubmission never = tasks("n1")
                .prepare("desk.late", "t24")
                .timeToLive(Duration.ofSeconds(1))
                .startAfter(Duration.ofSeconds(1));

        assertThatThrownBy(never::submit)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("desk.late")
                .hasMessageContaining("longer than the delay");
        assertThatThrownBy(() -> tasks("n1").submitAll(List.of(never))).isInstanceOf(IllegalArgumentException.class);
        assertThat(tasks("n1").list("desk.late", Set.of(), 1000))
                .noneMatch(task -> task.dueAt().equals(task.submittedAt().plusSeconds(1)));
    }

    @Test
    void numericArgumentIsWidenedToTheTypeOfItsParameter() throws Exception {
        HaTasks from = tasks("n1");
        assertThat(from.result(from.prepare("desk.add", 42, (short) 3).submit().id(), Double.class)
                        .get(20, TimeUnit.SECONDS))
                .isEqualTo(45.0);
        assertThat(from.result(from.prepare("desk.add", 'A', 1L).submit().id(), Double.class)
                        .get(20, TimeUnit.SECONDS))
                .isEqualTo(66.0);
    }

    @Test
    void argumentOfAnotherTypeIsNamedWithTheTypeThatIsExpected() {
        assertThatThrownBy(() -> tasks("n1").prepare("desk.add", 1L, "secret").submit())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("Argument 2 of task 'desk.add' must be of type double, not java.lang.String.");
        assertThatThrownBy(() -> tasks("n1").prepare("desk.add", 1.5, 1.0).submit())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("Argument 1 of task 'desk.add' must be of type long, not java.lang.Double.");
        assertThatThrownBy(() -> tasks("n1").prepare("desk.add", null, 1.0).submit())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("Argument 1 of task 'desk.add' must be of type long, not null.");
    }

    @Test
    void nullIsRefusedWithTheNameOfTheParameter() {
        TaskSubmission submission = tasks("n1").prepare("desk.note", "t25");
        Map<String, ThrowingCallable> calls = Map.of(
                "idempotency key", () -> submission.idempotencyKey(null),
                "delay", () -> submission.startAfter(null),
                "time to live", () -> submission.timeToLive(null),
                "name of the task", () -> tasks("n1").prepare(null, "x"),
                "array of arguments", () -> tasks("n1").prepare("desk.note", (Object[]) null),
                "set of states", () -> tasks("n1").list("desk.note", null, 10),
                "id of the task", () -> tasks("n1").find(null),
                "type of the result", () -> tasks("n1").result("x", null),
                "collection of submissions", () -> tasks("n1").submitAll(null),
                "submission", () -> tasks("n1").submitAll(Collections.singletonList(null)));
        calls.forEach((what, call) -> assertThatThrownBy(call)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("The " + what)
                .hasMessageEndingWith("must not be null."));
    }

    @Test
    void checkpointThatIsNullIsRefused() {
        assertThatThrownBy(() -> desk("n1").saveNothing().get(20, TimeUnit.SECONDS))
                .cause()
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("null as its checkpoint");
    }

    @Test
    void resultThatIsTooLargeIsAnErrorAndNotLostSilently() {
        assertThatThrownBy(() -> desk("n1").large().get(20, TimeUnit.SECONDS))
                .cause()
                .isInstanceOfSatisfying(TaskResultException.class, error -> {
                    assertThat(error.task()).isEqualTo("desk.large");
                    assertThat(error.taskId()).isNotNull();
                    assertThat(error.node()).matches("n\\d");
                    assertThat(error.outcome()).isEqualTo(TaskOutcome.RAN);
                })
                .hasMessageContainingAll("too large", "enough for a byte[] of 7308 bytes");
    }

    @Test
    void invalidSubmissionsAreRefusedAtOnce() {
        assertThatThrownBy(() -> tasks("n1").prepare("desk.unknown").submit())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("desk.note");
        assertThatThrownBy(() -> tasks("n1").prepare("desk.note").submit())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("takes 1 argument,");
        assertThatThrownBy(() -> tasks("n1").prepare("desk.note", 5).submit())
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> tasks("n1").prepare("desk.note", "n").startAfter(Duration.ofSeconds(Long.MAX_VALUE)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("36500 days");
        assertThatThrownBy(() -> tasks("n1").prepare("desk.note", "n").timeToLive(Duration.ofSeconds(Long.MAX_VALUE)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("36500 days");
        assertThatThrownBy(() -> tasks("n1").submitAll(List.of(Mockito.mock(TaskSubmission.class))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("HaTasks.prepare");
        assertThatThrownBy(() -> desk("n1").note("x".repeat(20_000)))
                .isInstanceOf(TaskStoreException.class)
                .hasMessageContainingAll("too large", "enough for a byte[] of 7308 bytes");
        assertThatThrownBy(() -> tasks("n1").result("nobody", Void.class).get(20, TimeUnit.SECONDS))
                .cause()
                .isInstanceOf(HaException.class)
                .hasMessageContaining("nobody");
    }

    @Test
    void pausedTaskWaitsUntilItIsResumed() {
        operator().pause("desk.hang");
        DurableTask task = tasks("n1").prepare("desk.hang", "t11").submit();
        gate("t11").countDown();
        Optional<DurableTask> later = tasks("n2").find(task.id());
        assertThat(later.orElseThrow().state()).isEqualTo(TaskState.PENDING);
        // A task that is submitted later overtakes the paused task.
        desk("n1").note("t12");
        await().until(() -> RUNS.containsKey("t12"));
        assertThat(RUNS).doesNotContainKey("t11");

        operator().resume("desk.hang");

        await().until(() -> tasks("n2").find(task.id()).orElseThrow().state() == TaskState.SUCCEEDED);
    }

    @Test
    void failedTaskIsRetriedOnAnOperatorCommand() {
        DurableTask task = tasks("n1").prepare("desk.flaky", "t13", 3).submit();
        await().until(() -> tasks("n2").find(task.id()).orElseThrow().state() == TaskState.FAILED);

        operator().retry(task.id());

        await().until(() -> tasks("n2").find(task.id()).orElseThrow().state() == TaskState.SUCCEEDED);
        assertThat(RUNS.get("t13")).hasValue(4);
        assertThat(operator().tryCommand("durable", "retry", "id=" + task.id()).status())
                .isEqualTo(409);
    }
}

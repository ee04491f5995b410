package org.hatask.integration.durable.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.integration.durable.batch.BatchJobs.BROKEN;
import static org.hatask.integration.durable.batch.BatchJobs.CLOSED;
import static org.hatask.integration.durable.batch.BatchJobs.STARTED;
import static org.hatask.integration.durable.batch.BatchJobs.submitBatch;
import static org.hatask.integration.durable.batch.BatchJobs.submitDelayedPart;
import static org.hatask.integration.durable.batch.BatchJobs.submitLargeParts;
import static org.hatask.integration.durable.batch.BatchJobs.submitParts;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.DurableTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.durable.batch.BatchJobs.Submitted;
import org.hatask.integration.durable.flow.PostgreSqlLimitedTasksTest;
import org.hatask.internal.durable.TaskManager;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests batches on two nodes with default settings. */
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@HaClusterTest(
        nodes = 0,
        classes = {PostgreSqlLimitedTasksTest.Application.class, BatchJobs.class, BatchJobs.Added.class})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
@Extended
class BatchesTest {

    static final Duration LONG = Duration.ofSeconds(40);

    private final DatabaseServer database;
    private final HaTestCluster cluster;
    private final HaTasks tasks;
    private final TaskOperator operator;

    BatchesTest(HaTestCluster cluster, DatabaseServer database) {
        this.database = database;
        this.cluster = PostgreSqlLimitedTasksTest.withNodes(cluster, database);
        tasks = cluster.node("n1").bean(HaTasks.class);
        operator = TaskOperator.at(cluster.node("n2"));
    }

    @BeforeEach
    @AfterEach
    void reset() {
        BatchJobs.reset();
    }

    static void eventually(Callable<Boolean> condition) {
        await().atMost(LONG).pollInterval(Duration.ofMillis(10)).until(condition);
    }

    BatchStatus awaitState(String id, BatchState state) {
        eventually(() ->
                tasks.findBatch(id).filter(batch -> batch.state() == state).isPresent());
        return tasks.findBatch(id).orElseThrow();
    }

    String batchOf(DurableTask parent) {
        eventually(() -> tasks.findBatch(parent.id()).isPresent());
        return tasks.findBatch(parent.id()).orElseThrow().id();
    }

    /** Runs the script in a durable parent, and returns the results that the then task has seen. */
    List<Integer> run(BatchJobs.Script script) {
        BatchJobs.script = script;
        awaitState(batchOf(tasks.prepare("parent").submit()), BatchState.SUCCEEDED);
        assertThat(CLOSED).hasSize(1);
        return CLOSED.get(0).results();
    }

    @Test
    void theThenTaskGetsTheOutcomesOfAllChildren() {
        BROKEN.add(2);

        assertThat(run((own, context) -> submitParts(own, 1, 2, 3))).containsExactly(1, 3);

        BatchResult batch = CLOSED.get(0).batch();
        assertThat(List.of(batch.total(), batch.succeeded(), batch.failed())).containsExactly(3L, 2L, 1L);
        assertThat(batch.failures()).singleElement().satisfies(part -> {
            assertThat(part.arguments()).containsExactly(2, "");
            assertThat(part.error()).contains("broken 2");
        });
        String then = awaitState(batch.id(), BatchState.SUCCEEDED).thenId();
        assertThat(operator.detail("durable", then).at("/task/priority").asInt())
                .isEqualTo(1000);
    }

    @Test
    void anEmptyBatchCompletes() {
        assertThat(run((own, context) -> {})).isEmpty();
    }

    @Test
    void aRetriedParentKeepsOnlyTheChildrenBeforeItsCheckpoint() {
        List<Integer> results = run((own, context) -> {
            if (context.checkpoint(String.class).isEmpty()) {
                submitParts(own, 1, 2);
                context.saveCheckpoint("two");
                submitLargeParts(own, 91, 92, 93, 94, 95);
                throw new IllegalStateException("first attempt");
            }
            submitParts(own, 3);
        });

        assertThat(results).containsExactly(1, 2, 3);
        assertThat(STARTED).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aFailedParentReleasesNothingUntilItIsRetried() {
        BatchJobs.script = (own, context) -> {
            submitParts(own, context.attempt());
            context.saveCheckpoint("saved");
            throw new IllegalStateException("every attempt");
        };
        DurableTask parent = tasks.prepare("parent").submit();
        String id = awaitState(batchOf(parent), BatchState.ABANDONED).id();
        assertThat(STARTED).isEmpty();

        BatchJobs.script = (own, context) -> submitParts(own, 3);
        operator.retry(parent.id());

        awaitState(id, BatchState.SUCCEEDED);
        assertThat(CLOSED).singleElement().extracting(BatchJobs.Closed::results).isEqualTo(List.of(1, 2, 3));
    }

    @Test
    void aRepeatedDirectCallSubmitsItsChildrenOnce() throws Exception {
        BatchJobs.script = (own, context) -> {
            submitLargeParts(own, 1, 2, 3);
            assertThat(STARTED).isEmpty();
            if (context.attempt() == 1) {
                throw new IllegalStateException("first attempt");
            }
        };

        cluster.node("n1").bean(BatchJobs.class).direct();

        eventually(() -> !CLOSED.isEmpty());
        assertThat(STARTED).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aThreadWithTheParentsContextSubmitsChildren() {
        assertThat(awaitState(batchOf(tasks.prepare("async").submit()), BatchState.SUCCEEDED)
                        .succeeded())
                .isEqualTo(1);
    }

    @Test
    void aTaskThatAThreadWithoutTheContextSubmitsIsNoChild() {
        assertThat(awaitState(batchOf(tasks.prepare("escaping", 7).submit()), BatchState.SUCCEEDED)
                        .total())
                .isZero();
        eventually(() -> STARTED.contains(7));
    }

    private void submitOnNewThread(String style, HaTasks own) {
        switch (style) {
            case "gatherer" ->
                Stream.of(1)
                        .gather(Gatherers.mapConcurrent(2, i -> submitParts(own, i)))
                        .forEach(ids -> assertThat(ids).hasSize(1));
            case "executor" -> onNewThread(() -> own.submitAll(List.of(own.prepare("part", 1, ""))));
            case "indirect" -> onNewThread(() -> onNewThread(() -> submitParts(own, 1)));
            default -> onNewThread(() -> own.batch("sum", () -> submitParts(own, 1)));
        }
    }

    private static void onNewThread(Runnable work) {
        try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
            CompletableFuture.runAsync(work, executor).join();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"gatherer", "executor", "indirect", "batch"})
    void aParentWithoutChildrenFailsOnceIfItsNewThreadHasSubmittedATask(String style) {
        BatchJobs.script = (own, context) -> submitOnNewThread(style, own);

        String id = tasks.prepare("parent").submit().id();

        awaitState(id, BatchState.ABANDONED);
        assertThat(tasks.find(id).orElseThrow().state()).isEqualTo(TaskState.FAILED);
        assertThat(tasks.find(id).orElseThrow().attempts()).isOne();
        assertThat(operator.detail("durable", id).toString()).contains("has no child", "have started");
        eventually(() -> STARTED.contains(1));
        assertThat(CLOSED).isEmpty();
    }

    @Test
    void aDirectParentAndACallOfBatchFailForTheSameReason() {
        BatchJobs jobs = cluster.node("n1").bean(BatchJobs.class);
        BatchJobs.script = (own, context) -> submitOnNewThread("gatherer", own);

        assertThatThrownBy(jobs::direct).hasMessageContaining("has no child");
        assertThatThrownBy(() -> tasks.batch("close", () -> submitOnNewThread("gatherer", tasks)))
                .hasMessageContainingAll("has no child", "have started", "submitAll");
        assertThatThrownBy(() -> tasks.batch("close", () -> onNewThread(new FutureTask<>(() -> jobs.part(1, "")))))
                .hasMessageContaining("has no child");

        eventually(() -> STARTED.size() == 3);
        assertThat(CLOSED).isEmpty();
    }

    @Test
    void aThreadThatAnEarlierBatchHasStartedDoesNotFailAnEmptyBatch() {
        try (ExecutorService shared = Executors.newSingleThreadExecutor()) {
            tasks.batch(
                    "sum", () -> CompletableFuture.runAsync(() -> {}, shared).join());

            String id = tasks.batch(
                    "close",
                    () -> CompletableFuture.runAsync(() -> submitParts(tasks, 9), shared)
                            .join());

            assertThat(awaitState(id, BatchState.SUCCEEDED).total()).isZero();
            eventually(() -> STARTED.contains(9));
        }
    }

    @Test
    void theThreadsOfNestedCallsDoNotFailAnEmptyBatch() {
        // The pools of a new node have no threads yet.
        HaTestNode fresh = cluster.add(
                "fresh", PostgreSqlLimitedTasksTest.properties(database).toArray(String[]::new));
        try {
            String id = fresh.bean(HaTasks.class)
                    .batch("close", () -> IntStream.of(1, 2, 3).forEach(fresh.bean(BatchJobs.class)::relay));

            assertThat(awaitState(id, BatchState.SUCCEEDED).total()).isZero();
            eventually(() -> STARTED.size() == 3);
        } finally {
            cluster.stop("fresh");
        }
    }

    @Test
    void threadsOfATaskSubmitTheChildrenOfItsCallOfBatch() {
        BatchJobs.script = (own, context) -> own.batch("close", () -> {
            FutureTask<DurableTask> child = new FutureTask<>(() -> TaskContext.callWith(
                    context, () -> own.prepare("part", 1, "").submit()));
            CompletableFuture.runAsync(child, work -> new Thread(work).start()).join();
        });

        tasks.batch("collect", () -> {});

        eventually(() -> !CLOSED.isEmpty());
        assertThat(CLOSED.get(0).results()).containsExactly(1);
    }

    @Test
    void aTaskSubmittedByAThreadWithoutTheContextDoesNotJoinTheCallersBatch() {
        String id = tasks.batch("close", () -> {
            CompletableFuture.runAsync(() -> submitParts(tasks, 9), work -> new Thread(work).start())
                    .join();
            tasks.submitAll(IntStream.of(1, 2)
                    .parallel()
                    .mapToObj(i -> tasks.prepare("part", i, ""))
                    .toList());
        });

        assertThat(awaitState(id, BatchState.SUCCEEDED).total()).isEqualTo(2);
        eventually(() -> STARTED.contains(9));
    }

    @Test
    void aBatchFailsIfItsOwnThreadSubmitsInAParallelStream() {
        Runnable parallel = () -> IntStream.of(1).parallel().forEach(i -> submitParts(tasks, i));

        assertThatThrownBy(() -> tasks.batch("close", parallel))
                .hasMessageContainingAll("parallel stream", "may have started");
        assertThatThrownBy(() -> tasks.batch("close", () -> catchThrowable(parallel::run)))
                .hasMessageContaining("parallel stream");
    }

    @Test
    void aParentFailsIfOnlyOtherThreadsOfItsParallelStreamSubmit() {
        for (String style : List.of("lambda", "reference")) {
            String id = tasks.prepare("pooled", style).submit().id();

            eventually(() -> tasks.find(id).orElseThrow().state().isFinished());
            assertThat(tasks.find(id).orElseThrow().state()).isEqualTo(TaskState.FAILED);
            assertThat(tasks.find(id).orElseThrow().attempts()).isOne();
            assertThat(operator.detail("durable", id).toString()).contains("parallel stream");
        }
        assertThat(STARTED).isEmpty();
    }

    @Test
    void aParallelStreamOutsideTheMethodOfARunningParentSubmitsOrdinaryTasks() {
        awaitState(batchOf(tasks.prepare("pooled", "unrelated").submit()), BatchState.SUCCEEDED);

        eventually(() -> STARTED.contains(9));
    }

    @Test
    void eachElementOfAParallelStreamCanStartItsOwnBatch() {
        List<String> ids = IntStream.of(1, 2)
                .parallel()
                .mapToObj(i -> tasks.batch("close", () -> submitParts(tasks, i)))
                .toList();

        ids.forEach(
                id -> assertThat(awaitState(id, BatchState.SUCCEEDED).total()).isEqualTo(1));
    }

    @Test
    void threadsOfAParallelStreamSubmitChildrenIfTheyHaveTheContext() {
        assertThat(run((own, context) -> IntStream.of(1, 2)
                        .parallel()
                        .forEach(i -> new FutureTask<>(() -> TaskContext.callWith(
                                        context,
                                        () -> own.prepare("part", i, "").submit()))
                                .run())))
                .containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void aNodeWithoutTheTaskOfAChildReadsItsResultButLeavesThePartsToAnotherNode() {
        String[] withTask = Stream.concat(
                        PostgreSqlLimitedTasksTest.properties(database).stream(), Stream.of("added=true"))
                .toArray(String[]::new);
        HaTasks newer = cluster.add("n3", withTask).bean(HaTasks.class);
        Submitted batch =
                submitBatch(newer, () -> List.of(newer.prepare("added").submit().id(), submitDelayedPart(newer, 1)));
        String id = batch.id();
        eventually(() -> tasks.findBatch(id).orElseThrow().succeeded() == 1);

        cluster.stop("n3");
        tasks.cancel(batch.children().get(1));

        TaskManager older = cluster.node("n1").bean(TaskManager.class);
        eventually(() -> older.reads().unrunnable().stream()
                .anyMatch(waiting -> waiting.why().contains("'added'")));
        assertThat(BatchJobs.lastReceived.results(Long.class)).containsExactly(7L);
        assertThatThrownBy(() -> BatchJobs.lastReceived.results(Object.class).toList())
                .hasMessageContaining("exact class");

        cluster.restart("n3", withTask);
        awaitState(id, BatchState.SUCCEEDED);
        assertThat(CLOSED.get(0).children())
                .extracting(BatchResult.Child::result)
                .containsExactly(7L, null);
        cluster.stop("n3");
    }

    @Test
    void mistakesInAParentFailAtOnce() {
        BatchJobs jobs = cluster.node("n1").bean(BatchJobs.class);
        String id = tasks.batch("close", () -> {
            assertThatThrownBy(() -> jobs.part(1, "").join())
                    .hasMessageContaining("only after their parent has finished");
            assertThat(tasks.result(tasks.prepare("part", 2, "").submit().id(), Integer.class))
                    .isCompletedExceptionally();
            assertThatThrownBy(tasks.prepare("part", 3, "").idempotencyKey("k")::submit)
                    .hasMessageContaining("Remove the key");
            assertThatThrownBy(() ->
                            tasks.cancel(tasks.prepare("part", 4, "").submit().id()))
                    .hasMessageContaining("not released");
            assertThatThrownBy(() -> tasks.batch("close", () -> {})).hasMessageContaining("nested batch");
        });

        assertThat(awaitState(id, BatchState.SUCCEEDED).total()).isEqualTo(3);
        assertThatThrownBy(() -> tasks.batch("part", () -> {})).hasMessageContaining("parameter of type BatchResult");
    }

    @Test
    void aThenTaskWithItsOwnThenExtendsTheBatch() {
        awaitState(tasks.batch("double", () -> submitParts(tasks, 1, 2)), BatchState.SUCCEEDED);

        assertThat(CLOSED).singleElement().extracting(BatchJobs.Closed::results).isEqualTo(List.of(2, 4));
    }

    @Test
    void aChildWithItsOwnBatchHasTheOutcomeOfItsThenTask() {
        BROKEN.add(-1);
        String id = tasks.batch("close", () -> {
            tasks.prepare("group", 10, 20).submit();
            submitParts(tasks, 5);
        });
        assertThat(awaitState(id, BatchState.SUCCEEDED).failed()).isEqualTo(1);
        assertThat(CLOSED.get(0).children().get(0).error()).contains("broken -1");

        BROKEN.clear();
        operator.retryBatch(id);

        eventually(() -> CLOSED.size() == 2);
        assertThat(CLOSED.get(1).results()).containsExactly(30, 5);
        assertThat(CLOSED.get(1).batch().allSucceeded()).isTrue();
    }

    @Test
    void retryingAnInnerBatchDoesNotRepeatTheFailedThenTaskWithTheOldCounts() {
        BROKEN.addAll(List.of(-1, 0, 10));
        String id = tasks.batch("close", () -> tasks.prepare("group", 10, 20).submit());
        awaitState(id, BatchState.FAILED);

        BROKEN.clear();
        operator.retryBatch(id);

        eventually(() -> CLOSED.stream().anyMatch(closed -> closed.batch().allSucceeded()));
        assertThat(CLOSED).extracting(closed -> closed.batch().round()).containsExactly(1, 2);
    }

    @Test
    void anOuterBatchIsKeptAndRetriedForAFailedChildOfAnInnerBatch() {
        BROKEN.addAll(List.of(10, 6));
        String nested =
                tasks.batch("close", () -> tasks.prepare("group", 10, 20).submit());
        String chain = tasks.batch("double", () -> submitParts(tasks, 3));
        Submitted dismissed = submitBatch(
                tasks, () -> List.of(tasks.prepare("group", 10, 1).submit().id()));
        List.of(nested, chain, dismissed.id()).forEach(id -> awaitState(id, BatchState.SUCCEEDED));
        String inner =
                tasks.findBatch(dismissed.children().get(0)).orElseThrow().id();
        operator.dismiss(operator.detail("batches", inner).at("/failures/0/id").asText());

        cluster.moveClock(Duration.ofDays(8));
        await().atMost(LONG).pollInterval(Duration.ofSeconds(1)).until(() -> {
            cluster.moveClock(Duration.ofHours(2));
            return tasks.findBatch(inner).isEmpty();
        });

        BatchJobs.reset();
        operator.retryBatch(nested);
        operator.retryBatch(chain);
        eventually(() -> CLOSED.size() == 2);
        assertThat(CLOSED).extracting(BatchJobs.Closed::results).containsExactlyInAnyOrder(List.of(30), List.of(6));
    }

    @Test
    void retryingAnOuterBatchReachesARunningInnerBatch() {
        BROKEN.add(10);
        Submitted batch = submitBatch(
                tasks, () -> List.of(tasks.prepare("group", 10, -2).submit().id()));
        String id = batch.id();
        eventually(() -> tasks.findBatch(batch.children().get(0))
                .filter(inner -> inner.failed() == 1)
                .isPresent());

        BROKEN.clear();
        operator.retryBatch(id);
        eventually(() -> STARTED.size() == 3);
        assertThat(operator.tryCommand("batches", "retry", "id=" + id).status())
                .as("the inner batch still runs, but has no failure")
                .isEqualTo(409);
        BatchJobs.gate.complete(null);

        awaitState(id, BatchState.SUCCEEDED);
        assertThat(CLOSED).singleElement().extracting(BatchJobs.Closed::results).isEqualTo(List.of(8));
    }

    @Test
    void retryingAChildRunsTheThenTaskAgainInANewRound() {
        BROKEN.addAll(List.of(1, 2));
        String id = tasks.batch("close", () -> submitParts(tasks, 1, 2, 3));
        awaitState(id, BatchState.SUCCEEDED);

        BROKEN.clear();
        operator.retry(CLOSED.get(0).children().get(0).id());
        assertThat(awaitState(id, BatchState.SUCCEEDED).failed()).isEqualTo(1);
        operator.retryBatch(id);

        eventually(() -> CLOSED.size() == 3);
        assertThat(CLOSED).extracting(closed -> closed.batch().round()).containsExactly(1, 2, 3);
        assertThat(CLOSED.get(2).results()).containsExactly(1, 2, 3);
    }

    @Test
    void aFailedThenTaskIsRetriedInTheSameRound() {
        BROKEN.add(0);
        String id = tasks.batch("close", () -> submitParts(tasks, 1));
        awaitState(id, BatchState.FAILED);

        BROKEN.clear();
        operator.retryBatch(id);

        assertThat(awaitState(id, BatchState.SUCCEEDED).round()).isEqualTo(1);
        assertThat(STARTED).containsExactly(1);
    }

    @Test
    void cancellingStopsChildrenAndInnerBatches() {
        String id = tasks.batch("close", () -> {
            tasks.prepare("part", 1, "").startAfter(Duration.ofDays(100)).submit();
            tasks.prepare("group", -2, -3).submit();
            submitParts(tasks, -4);
        });
        eventually(() -> STARTED.size() == 3);

        operator.command("batches", "cancel", "id=" + id);

        assertThat(awaitState(id, BatchState.CANCELLED))
                .extracting(BatchStatus::cancelled, BatchStatus::round)
                .containsExactly(3L, 0);
        TaskOperator.Response refused = operator.tryCommand("batches", "retry", "id=" + id);
        assertThat(refused.status()).isEqualTo(409);
        assertThat(refused.body().get("message").asText()).contains("CANCELLED");
    }

    @Test
    void aBatchIsDeletedWithItsTasksOnlyWhenNothingIsOpenOrUnresolved() {
        BROKEN.add(2);
        Submitted done = submitBatch(tasks, () -> submitLargeParts(tasks, 1, 3, 4));
        Submitted failed = submitBatch(tasks, () -> submitParts(tasks, 1, 2));
        Submitted open = submitBatch(
                tasks, () -> List.of(tasks.prepare("part", 1, "").submit().id(), submitDelayedPart(tasks, 5)));
        String then = awaitState(done.id(), BatchState.SUCCEEDED).thenId();
        awaitState(failed.id(), BatchState.SUCCEEDED);
        eventually(() -> tasks.findBatch(open.id()).orElseThrow().succeeded() == 1);

        cluster.moveClock(Duration.ofDays(8));

        eventually(() -> tasks.findBatch(done.id()).isEmpty());
        assertThat(tasks.find(done.children().get(2))).isEmpty();
        assertThat(tasks.find(then)).isEmpty();
        assertThat(tasks.find(failed.children().get(0))).isPresent();
        assertThat(tasks.find(open.children().get(0))).isPresent();

        operator.dismiss(failed.children().get(1));
        cluster.moveClock(Duration.ofDays(1));
        eventually(() -> tasks.findBatch(failed.id()).isEmpty());
    }

    @Test
    @Proof
    void aBatchWithSeveralWindowsIsCountedRetriedAndReadInOrder() {
        BROKEN.addAll(List.of(7, 10_500));
        String id = tasks.batch(
                "close",
                () -> submitParts(tasks, IntStream.rangeClosed(1, 11_000).toArray()));
        await().atMost(Duration.ofMinutes(4)).until(() -> !CLOSED.isEmpty());
        assertThat(awaitState(id, BatchState.SUCCEEDED).succeeded()).isEqualTo(10_998);

        BROKEN.clear();
        operator.retryBatch(id);

        eventually(
                () -> !CLOSED.isEmpty() && CLOSED.get(CLOSED.size() - 1).batch().allSucceeded());
        assertThat(CLOSED).hasSize(2);
        assertThat(CLOSED.get(1).results())
                .isEqualTo(IntStream.rangeClosed(1, 11_000).boxed().toList());
    }

    /** Uses JDBC transactions, because the JPA transaction manager of Spring 6 has no savepoints. */
    private TransactionTemplate transaction(int propagation) {
        TransactionTemplate template = new TransactionTemplate(
                new JdbcTransactionManager(cluster.node("n1").bean(DataSource.class)));
        template.setPropagationBehavior(propagation);
        return template;
    }

    @Test
    void submissionsThatAreRolledBackAreNoChildren() {
        List<Integer> results = run((own, context) -> {
            submitParts(own, 1);
            transaction(TransactionDefinition.PROPAGATION_REQUIRED).executeWithoutResult(outer -> {
                submitParts(own, 2);
                transaction(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult(savepoint -> {
                    submitLargeParts(own, 91, 92, 93);
                    savepoint.setRollbackOnly();
                });
                submitLargeParts(own, 3, 4, 5);
            });
            transaction(TransactionDefinition.PROPAGATION_REQUIRED).executeWithoutResult(status -> {
                submitLargeParts(own, 94, 95, 96);
                status.setRollbackOnly();
            });
        });

        assertThat(results).containsExactly(1, 2, 3, 4, 5);
        assertThat(CLOSED.get(0).batch().total()).isEqualTo(5);
    }

    @Test
    void aReadOnlyTransactionStoresItsChildrenWhileItRuns() {
        TransactionTemplate readOnly = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        readOnly.setReadOnly(true);

        assertThat(run((own, context) -> readOnly.executeWithoutResult(status -> {
                    submitLargeParts(own, 1, 2, 3);
                    assertThat(cluster.node("n2")
                                    .bean(HaTasks.class)
                                    .findBatch(context.taskId())
                                    .orElseThrow()
                                    .total())
                            .isEqualTo(2);
                })))
                .containsExactly(1, 2, 3);
    }

    @Test
    void aBatchFromOrdinaryCodeFollowsTheCallersTransaction() {
        TransactionTemplate transaction = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        String rolledBack = transaction.execute(status -> {
            status.setRollbackOnly();
            return tasks.batch("close", () -> submitParts(tasks, 91));
        });
        String committed = transaction.execute(status -> {
            String id = tasks.batch("close", () -> submitParts(tasks, 1));
            awaitState(rolledBack, BatchState.ABANDONED);
            assertThat(tasks.findBatch(id).orElseThrow().state()).isEqualTo(BatchState.STAGING);
            return id;
        });

        awaitState(committed, BatchState.SUCCEEDED);
        assertThat(STARTED).containsExactly(1);
    }

    @Test
    void aBatchIsRefusedOnlyInAWritableTransactionThatTheStoreCannotJoin() {
        TransactionTemplate foreign = new TransactionTemplate(new JdbcTransactionManager(database.dataSource("")));
        TransactionTemplate own = transaction(TransactionDefinition.PROPAGATION_REQUIRED);

        assertThatThrownBy(() -> foreign.execute(_ -> tasks.batch("close", () -> submitParts(tasks, 91))))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContainingAll("cannot join", "durable task");
        String joined = own.execute(_ -> foreign.execute(_ -> tasks.batch("close", () -> submitParts(tasks, 1))));
        CompletableFuture<String> afterCommit = new CompletableFuture<>();
        foreign.executeWithoutResult(_ ->
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        afterCommit.complete(tasks.batch("close", () -> submitParts(tasks, 3)));
                    }
                }));
        foreign.setReadOnly(true);
        String readOnly = foreign.execute(_ -> tasks.batch("close", () -> submitParts(tasks, 2)));

        awaitState(joined, BatchState.SUCCEEDED);
        awaitState(readOnly, BatchState.SUCCEEDED);
        awaitState(afterCommit.join(), BatchState.SUCCEEDED);
        assertThat(STARTED).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aRetriedParentKeepsItsCommittedChildrenOnAnyDataSource() {
        TransactionTemplate own = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        own.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
        TransactionTemplate foreign = new TransactionTemplate(new JdbcTransactionManager(database.dataSource("")));

        List<Integer> results = run((parent, context) -> {
            if (context.attempt() == 1) {
                own.executeWithoutResult(status -> submitParts(parent, 1));
                submitLargeParts(parent, 91, 92, 93);
                foreign.executeWithoutResult(status -> submitParts(parent, 2));
                throw new IllegalStateException("first attempt");
            }
            foreign.executeWithoutResult(status -> {
                submitLargeParts(parent, 94, 95, 96);
                status.setRollbackOnly();
            });
            own.executeWithoutResult(status -> {
                submitParts(parent, 3);
                context.saveCheckpoint("changes the row of the batch");
                submitParts(parent, 4);
            });
        });

        assertThat(results).containsExactly(1, 2, 3, 4);
        assertThat(CLOSED.get(0).batch().total()).isEqualTo(4);
    }

    @Test
    void theCommittedChildrenOfAFailedParentRunAndCountAfterItsRetry() {
        BatchJobs.script = (own, context) -> {
            transaction(TransactionDefinition.PROPAGATION_REQUIRED)
                    .executeWithoutResult(status -> submitParts(own, context.attempt()));
            submitLargeParts(own, 91, 92, 93);
            throw new IllegalStateException("every attempt");
        };
        String id = tasks.prepare("parent").submit().id();
        eventually(() -> awaitState(id, BatchState.ABANDONED).succeeded() == 2);
        assertThat(CLOSED).isEmpty();

        BatchJobs.script = (own, context) -> submitParts(own, 3);
        operator.retry(id);

        assertThat(awaitState(id, BatchState.SUCCEEDED).total()).isEqualTo(3);
        assertThat(STARTED).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aCancelledParentCommitsNoMoreChildrenAndItsEarlierOnesAreCancelled() {
        TransactionTemplate transaction = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        BatchJobs.script = (own, context) -> {
            transaction.executeWithoutResult(status -> submitParts(own, 1));
            transaction.executeWithoutResult(status -> {
                submitParts(own, 2);
                own.cancel(context.taskId());
            });
        };

        assertThat(awaitState(tasks.prepare("parent").submit().id(), BatchState.CANCELLED)
                        .cancelled())
                .isOne();
        assertThat(STARTED).isEmpty();
    }
}

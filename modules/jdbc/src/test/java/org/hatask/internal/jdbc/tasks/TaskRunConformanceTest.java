package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.hatask.TaskState;
import org.hatask.internal.durable.batch.Member;
import org.hatask.internal.durable.model.JournalStore.TaskTransaction;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Database;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the transaction of a run, which writes the state of one task or of several. */
abstract class TaskRunConformanceTest extends TaskTransactionConformanceTest {

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void aRunStoresTheSuccessOfEachTask(int isolation) {
        transaction.setIsolationLevel(isolation);
        for (int size : List.of(1, 2, 100)) {
            List<TaskRecord> run = claimNew(size);
            List<TaskRecord> succeeded = succeeded(run);

            assertThat(commitIf(own -> own.keepClaims(run))).isTrue();
            assertThat(commitIf(own -> own.storeSuccesses(succeeded.reversed())))
                    .isTrue();

            assertThat(newest.find(idsOf(run))).containsExactlyInAnyOrderElementsOf(succeeded);
            assertThat(ids("ha_task")).isEmpty();
            assertThat(submit(task("mail")
                                    .idempotencyKey(run.getLast().idempotencyKey())
                                    .build(newest))
                            .id())
                    .isEqualTo(run.getLast().id());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cancelled", "recovered", "claimed again", "claimed by another node", "missing"})
    void aRunCannotCommitUnlessEachClaimHolds(String event) {
        List<TaskRecord> run = claimNew(3);
        TaskRecord ended = run.get(1);
        switch (event) {
            case "cancelled" -> change(Transitions.cancel(ended, newest.now()));
            case "recovered" -> change(Transitions.markLost(ended, newest.now(), "lost", 3));
            case "claimed again" -> jdbc.update("UPDATE ha_task SET claim_no = claim_no + 1 WHERE id = ?", ended.id());
            case "claimed by another node" ->
                jdbc.update("UPDATE ha_task SET last_node_id = 'n2' WHERE id = ?", ended.id());
            default -> jdbc.update("DELETE FROM ha_task WHERE id = ?", ended.id());
        }

        for (List<TaskRecord> tasks : List.of(run, List.of(ended))) {
            assertThat(commitIf(own -> own.keepClaims(tasks))).isFalse();
            assertThat(commitIf(own -> own.storeSuccesses(succeeded(tasks)))).isFalse();
        }

        assertThat(ids("ha_task_history")).isEmpty();
        assertThat(commitIf(own -> own.storeSuccesses(succeeded(List.of(run.getFirst(), run.getLast())))))
                .isTrue();
    }

    @Test
    void aRunWaitsForALockedTaskAndHasLockedOnlyTheLowerIds() throws Exception {
        List<TaskRecord> run = claimNew(3);
        List<TaskRecord> descending = succeeded(run).reversed();

        CompletableFuture<Boolean> stored = transaction.execute(_ -> {
            assertThat(newest.journal().currentTransaction().keepClaims(List.of(run.get(1))))
                    .isTrue();
            CompletableFuture<Boolean> waiting = CompletableFuture.supplyAsync(
                    () -> commitIf(own -> own.storeSuccesses(descending)), Thread.ofPlatform()::start);
            assertThatThrownBy(() -> waiting.get(500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            // With another order, this would be a deadlock.
            assertThat(newest.journal().currentTransaction().keepClaims(List.of(run.get(2))))
                    .isTrue();
            return waiting;
        });

        assertThat(stored.get(60, TimeUnit.SECONDS)).isTrue();
    }

    /**
     * A database prefers to scan a table that has few other rows. At repeatable read, InnoDB locks the gap before the first row of a page
     * even without a scan. So there, new tasks arrive only while each table has one page.
     */
    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void aRunBlocksNeitherAnotherRunNorASubmission(int isolation) {
        transaction.setIsolationLevel(isolation);
        boolean locksGaps = database() == Database.MYSQL && isolation == Connection.TRANSACTION_REPEATABLE_READ;
        for (int size : List.of(1, 2, 9, 100)) {
            if (locksGaps) {
                // Deleted rows would still fill pages.
                jdbc.execute("TRUNCATE TABLE ha_task");
                jdbc.execute("TRUNCATE TABLE ha_task_marker");
            }
            List<TaskRecord> first = new ArrayList<>(claimNew(size + 2));
            List<TaskRecord> second = List.of(first.remove(size / 2), first.removeLast());

            boolean committed = commitIf(own -> writeAll(own, first)
                    && inOtherThread(() -> {
                        if (locksGaps && size == 100) {
                            return commitIf(other -> writeAll(other, second));
                        }
                        // The markers of the new tasks fall into the gaps between those of the open run.
                        List<TaskRecord> third = claimNew(10);
                        return commitIf(other -> writeAll(other, second)) && commitIf(other -> writeAll(other, third));
                    }));

            assertThat(committed).isTrue();
            assertThat(ids("ha_task")).isEmpty();
            assertThat(ids("ha_task_marker")).isEmpty();
        }
    }

    @Test
    void aRunCommitsAlthoughOtherTasksHaveChangedSinceItsSnapshot() {
        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);
        for (int size : List.of(1, 2, 9, 100)) {
            List<TaskRecord> run = claimNew(size);

            boolean committed = commitIf(own -> {
                ids("ha_task");
                return inOtherThread(() -> {
                            List<TaskRecord> others = claimNew(20);
                            return commitIf(other -> writeAll(other, others));
                        })
                        && writeAll(own, run);
            });

            assertThat(committed).isTrue();
            assertThat(ids("ha_task")).isEmpty();
        }
    }

    @Test
    void aCheckpointThatIsNewerThanTheSnapshotIsReplacedUnlessTheTransactionFails() {
        TaskRecord task = claimNew(1).getFirst();
        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);

        Throwable failure = catchThrowable(() -> commitIf(own -> {
            ids("ha_task_checkpoint");
            inOtherThread(() -> newest.journal().write(List.of(checkpoint(task, List.of("first"), 0))));
            return own.keepClaims(List.of(task)) && own.saveCheckpoint(checkpoint(task, List.of("second"), 0)) > 0;
        }));

        if (database() == Database.MYSQL) {
            assertThat(failure).isNull();
        } else if (database() == Database.POSTGRESQL) {
            assertThat(failure).isInstanceOf(ConcurrencyFailureException.class);
        }
        assertThat(blocksOf(task)).containsExactly(failure == null ? "second" : "first");
    }

    @Test
    void theNumberOfStatementsDoesNotDependOnTheSizeOfARun() {
        RecordingDataSource recording = new RecordingDataSource(pool);
        JdbcTaskStore counted = open(recording, settings());
        counted.afterPropertiesSet();
        List<Integer> counts = new ArrayList<>();
        for (int size : List.of(1, 1, 100)) {
            List<TaskRecord> run = claimNew(size);
            AtomicInteger statements = new AtomicInteger();
            recording.beforeStatement = statements::incrementAndGet;
            new TransactionTemplate(new DataSourceTransactionManager(recording))
                    .executeWithoutResult(
                            _ -> assertThat(writeAll(counted.journal().currentTransaction(), run))
                                    .isTrue());
            counts.add(statements.get());
        }

        // The first transaction also finds the tables.
        assertThat(counts.get(2)).isEqualTo(counts.get(1)).isBetween(2, 5);
    }

    @Test
    void allTasksOfARunFailAfterAnUnseenCommit() {
        List<TaskRecord> run = claimNew(3);
        boolean marked = endUnseen(run, "COMMIT", _ -> {});

        for (TaskRecord task : run) {
            newest.change(task.id(), stored -> Transitions.markInterrupted(stored, newest.now(), "interrupted"));
        }

        assertThat(marked).isEqualTo(database().dialect().scriptFolder().equals("mysql"));
        assertThat(newest.find(idsOf(run)))
                .extracting(TaskRecord::state)
                .containsOnly(marked ? TaskState.FAILED : TaskState.PENDING);
    }

    @Test
    void aRunCannotCommitAfterAnUnseenRollback() {
        List<TaskRecord> run = claimNew(3);

        endUnseen(
                run,
                "ROLLBACK",
                own -> assertThatThrownBy(() -> own.deleteMarkers(run))
                        .isInstanceOf(ConcurrencyFailureException.class));

        assertThat(ids("ha_task_marker")).isEmpty();
    }

    @Test
    void aTaskWithAnOldCheckpointSucceedsInARun() {
        List<TaskRecord> run = claimNew(2);
        assertThat(newest.journal().write(List.of(checkpoint(run.getFirst(), "1"))))
                .hasSize(1);

        assertThat(commitIf(own -> writeAll(own, run))).isTrue();

        assertThat(ids("ha_task_history")).containsExactlyInAnyOrderElementsOf(idsOf(run));
        eventually(() -> {
            newest.runMaintenance();
            assertThat(ids("ha_task_checkpoint")).isEmpty();
        });
    }

    @Test
    void childrenOfSeveralBatchesSucceedInOneRun() {
        register("w.1");
        newest.submit(IntStream.range(0, 4)
                .mapToObj(i -> BatchConformanceTest.child(i < 2 ? "a" : "b", i % 2, TaskState.PENDING, newest.now()))
                .toList());
        List<TaskRecord> run = newest.claim(request("w.1", Map.of("part", WANTED), 4));

        assertThat(commitIf(own -> writeAll(own, run))).isTrue();

        for (String batch : List.of("a", "b")) {
            assertThat(newest.batches().children(batch, 0, 10))
                    .containsExactly(
                            new Member(batch + 0, 0, TaskState.SUCCEEDED, false, null),
                            new Member(batch + 1, 1, TaskState.SUCCEEDED, false, null));
        }
    }

    /** Ends a transaction behind its markers, and returns false if the database needs none. */
    private boolean endUnseen(List<TaskRecord> run, String statement, Consumer<TaskTransaction> afterwards) {
        return transaction.execute(status -> {
            status.setRollbackOnly();
            TaskTransaction own = newest.journal().currentTransaction();
            boolean marked = own.insertMarkers(run);
            if (marked) {
                jdbc.execute(statement);
                afterwards.accept(own);
            }
            return marked;
        });
    }

    private boolean writeAll(TaskTransaction own, List<TaskRecord> run) {
        boolean marked = own.insertMarkers(run);
        boolean held = own.keepClaims(run) && own.storeSuccesses(succeeded(run));
        if (marked) {
            own.deleteMarkers(run);
        }
        return held;
    }

    private boolean commitIf(Predicate<TaskTransaction> writes) {
        return transaction.execute(status -> {
            boolean held = writes.test(newest.journal().currentTransaction());
            if (!held) {
                status.setRollbackOnly();
            }
            return held;
        });
    }

    /** Returns new claimed tasks in the order of their ids. */
    List<TaskRecord> claimNew(int count) {
        String worker = "w." + UUID.randomUUID();
        register(worker);
        newest.submit(IntStream.range(0, count)
                .mapToObj(i -> task("mail")
                        .arguments("[" + i + "]")
                        .idempotencyKey(worker + i)
                        .build(newest))
                .toList());
        List<TaskRecord> claimed = new ArrayList<>(newest.claim(request(worker, ALL, count)));
        assertThat(claimed).hasSize(count);
        claimed.sort(Comparator.comparing(TaskRecord::id));
        return claimed;
    }

    /** Gives each task other values, so that a mix-up would show. */
    List<TaskRecord> succeeded(List<TaskRecord> run) {
        return run.stream()
                .map(task -> Transitions.markSucceeded(
                        Transitions.withProgress(task, "at " + task.id()), newest.now(), task.arguments()))
                .toList();
    }

    private static List<String> idsOf(List<TaskRecord> tasks) {
        return tasks.stream().map(TaskRecord::id).toList();
    }
}

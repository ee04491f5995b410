package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.internal.jdbc.tasks.JdbcTaskStoreFixture.settings;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.batch.Batch;
import org.hatask.internal.durable.batch.BatchStore;
import org.hatask.internal.durable.batch.Member;
import org.hatask.internal.durable.batch.Tally;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Database;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the statements for batches on one database. */
@Timeout(120)
abstract class BatchConformanceTest {

    private final HikariDataSource pool;
    private final JdbcTemplate jdbc;
    private final JdbcTaskStore tasks;
    private final BatchStore store;
    private final Instant now;

    BatchConformanceTest(Database database, DataSource dataSource) {
        pool = JdbcTaskStoreFixture.newPool(dataSource);
        JdbcTaskStoreFixture.emptyTables(pool, database);
        jdbc = new JdbcTemplate(pool);
        tasks = new JdbcTaskStore(pool, settings());
        store = tasks.batches();
        now = tasks.now();
    }

    @AfterEach
    void close() {
        tasks.close();
        pool.close();
    }

    static TaskRecord child(String batch, int index, TaskState state, Instant now) {
        return TaskRecord.draft(batch + index, "part", "[]", now, "n1", null, Duration.ZERO, null, 1)
                .toRecord()
                .edit(draft -> {
                    draft.state = state;
                    draft.batch = new BatchMember(batch, index, false);
                });
    }

    private Batch write(String id, Consumer<Batch> change) {
        Batch batch = store.find(id).orElse(new Batch(id, now));
        change.accept(batch);
        assertThat(store.write(batch)).isTrue();
        return batch;
    }

    private Batch withChildren(String id, TaskState... states) {
        return write(
                id,
                batch -> IntStream.range(0, states.length)
                        .forEach(i -> batch.newTasks.add(child(id, i, states[i], now))));
    }

    private void cancel(String batchId, String taskId) {
        write(batchId, batch -> {
            batch.changedTasks.add(taskId);
            batch.taskRule = task -> Transitions.cancel(task, now);
        });
    }

    private static List<String> ids(List<Batch> batches) {
        return batches.stream().map(batch -> batch.id).toList();
    }

    @Test
    void aBatchIsReadBackUnchanged() {
        Batch written = write("b", batch -> {
            batch.parent = new Batch.Parent("parent", 2, "run", new BatchMember("outer", 3, false), "Zürich €", now);
            batch.counts = new Tally(0, 4, 5, 6);
            batch.settled = new Tally(7, 8, 9, 10);
            batch.scanned = new Tally(11, 12, 13, 14);
            batch.sweep = Batch.Sweep.RETRY;
            batch.sweepIndex = 15;
            batch.total = 16;
            batch.round = 17;
            batch.reopensOuter = true;
            batch.startedAt = now.plusSeconds(1);
            batch.endedAt = now.plusSeconds(2);
            batch.problem = "a \"text\" with Ü";
        });
        written.version = 1;

        assertThat(store.find(List.of("b", "unknown €")))
                .singleElement()
                .usingRecursiveComparison()
                .isEqualTo(written);
    }

    /** H2 can reuse the result for a part of a union, although the limit of that part has changed. */
    @Test
    void aListFollowsItsPageSizeWhenNothingElseHasChanged() {
        List.of("a", "b", "c").forEach(id -> withChildren(id, TaskState.PENDING, TaskState.PENDING, TaskState.PENDING));

        for (int size : new int[] {1, 3, 2}) {
            assertThat(store.children("a", 0, size)).hasSize(size);
            assertThat(store.list(Set.of(), null, size)).hasSize(size);
        }
    }

    @Test
    void onlyOneOfSeveralConcurrentWritesStoresItsTasks() {
        for (int round = 0; round < 2; round++) {
            int version = round;
            List<CompletableFuture<Boolean>> writes = IntStream.range(0, 4)
                    .mapToObj(i -> {
                        Batch batch = new Batch("b", now);
                        batch.version = version;
                        batch.newTasks.add(child("b", 4 * version + i, TaskState.STAGED, now));
                        return CompletableFuture.supplyAsync(
                                () -> store.write(batch), work -> new Thread(work).start());
                    })
                    .toList();

            assertThat(writes).map(CompletableFuture::join).containsOnlyOnce(true);
            assertThat(store.children("b", 0, 9)).hasSize(version + 1);
        }
    }

    @Test
    void aWriteThatFailsHalfwayWritesNothing() {
        withChildren("b", TaskState.STAGED, TaskState.STAGED);

        assertThatThrownBy(() -> write("b", batch -> {
                    batch.deletedStagedTasks.add("b0");
                    batch.newTasks.add(child("b", 1, TaskState.PENDING, now));
                }))
                .isInstanceOf(TaskStoreException.class);

        assertThat(store.find("b").orElseThrow().version).isOne();
        assertThat(store.children("b", 0, 9)).hasSize(2);
    }

    @Test
    void aWriteNeitherJoinsNorAwaitsTheTransactionThatInsertsChildren() {
        TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        transaction.setIsolationLevel(Connection.TRANSACTION_SERIALIZABLE);
        transaction.executeWithoutResult(status -> {
            tasks.submit(List.of(child("b", 5, TaskState.STAGED, now)));
            withChildren("b", TaskState.STAGED, TaskState.STAGED);
            write("b", batch -> batch.deletedStagedTasks.add("b1"));
            status.setRollbackOnly();
        });

        assertThat(store.children("b", 0, 9)).extracting(Member::id).containsExactly("b0");
        assertThat(store.hasCommittedChildren("b")).isTrue();
    }

    @Test
    void aCommittedChildIsFoundBehindAPageOfProvisionalChildren() {
        withChildren(
                "b", IntStream.range(0, 1001).mapToObj(i -> TaskState.STAGED).toArray(TaskState[]::new));
        jdbc.update("UPDATE ha_task SET provisional = TRUE");
        assertThat(store.hasUnresolvedMembers("b")).isFalse();

        jdbc.update("UPDATE ha_task SET provisional = FALSE WHERE id = 'b1000'");
        assertThat(store.hasCommittedChildren("b")).isTrue();

        jdbc.update("UPDATE ha_task SET batch_index = NULL WHERE id = 'b1000'");
        assertThat(store.hasCommittedChildren("b")).as("a then task").isFalse();
        assertThat(store.hasUnresolvedMembers("b")).isTrue();
    }

    @Test
    void childrenAreReadInOrderFromBothTablesAndACorruptChildHasFailed() {
        withChildren("b", TaskState.PENDING, TaskState.PENDING, TaskState.PENDING, TaskState.STAGED, TaskState.STAGED);
        cancel("b", "b2");
        jdbc.update("UPDATE ha_task SET attempts = 'x' WHERE id = 'b1'");
        assertThat(tasks.find(List.of("b1"))).isEmpty();

        assertThat(store.loadable(store.children("b", 1, 3)))
                .extracting(Member::state)
                .containsExactly(TaskState.FAILED, TaskState.CANCELLED, TaskState.STAGED);
        assertThat(store.member("b2").orElseThrow().index()).isEqualTo(2);
    }

    @Test
    void largeChildrenAreLoadedInSmallPages() {
        for (int i = 0; i < 5; i++) {
            TaskRecord large =
                    child("b", i, TaskState.STAGED, now).edit(draft -> draft.arguments = "x".repeat(1 << 20));
            write("b", batch -> batch.newTasks.add(large));
        }

        assertThat(store.loadable(store.children("b", 0, 9))).hasSize(4);
    }

    @Test
    void membersAreDeletedOnlyWithTheirBatchAndNeverWhileOpen() {
        Batch outdated = withChildren("b", TaskState.PENDING, TaskState.STAGED, TaskState.PENDING);
        cancel("b", "b0");
        write("b", batch -> batch.checkAt = now.plusSeconds(9000));
        assertThat(tasks.prune(now.plusSeconds(60), 9)).isZero();

        store.deleteSome(outdated, 9);
        store.deleteSome(outdated, 9);
        assertThat(store.children("b", 0, 9)).extracting(Member::id).containsExactly("b2");
        assertThat(store.hasUnresolvedMembers("b")).isTrue();

        store.deleteSome(store.find("b").orElseThrow(), 9);
        assertThat(store.find("b")).isEmpty();
    }

    @Test
    void retentionKeepsAParentUntilItsBatchWasChecked() {
        tasks.submit(List.of(TaskRecord.draft("b", "parent", "[]", now, "n1", null, Duration.ZERO, null, 1)
                .toRecord()));
        cancel("b", "b");
        assertThat(tasks.prune(now.plusSeconds(60), 9)).isZero();

        write("b", batch -> batch.checkAt = now.plusSeconds(30));
        assertThat(tasks.prune(now.plusSeconds(60), 9)).isOne();
    }

    @Test
    void batchesAreFoundByTheirTimes() {
        write("a", batch -> batch.checkAt = now.plusSeconds(2));
        write("b", batch -> batch.state = Batch.State.RUNNING);
        write("c", batch -> batch.checkAt = now.plusSeconds(9));

        assertThat(ids(store.due(now.plusSeconds(2), 9))).containsExactly("b", "a");
        assertThat(ids(store.list(Set.of(), null, 2))).containsExactly("c", "b");
        assertThat(ids(store.list(Set.of(Batch.State.STAGING), new TaskQuery.Position(now, "c"), 9)))
                .containsExactly("a");
    }

    @Test
    void aBatchIsFoundByItsScheduleAndItsOuterBatchUntilItEnds() {
        write("b", batch -> batch.parent = new Batch.Parent("p", 1, null, new BatchMember("outer", 0, false), "", now));
        assertThat(store.hasUnfinished("p", "", "next")).isTrue();
        assertThat(store.hasUnfinished("p", "other", "next")).isFalse();

        write("b", batch -> batch.endedAt = now);
        assertThat(store.hasUnfinished("p", "", "next")).isFalse();
        assertThat(store.hasUnresolvedInnerBatches("outer")).isTrue();
        assertThat(store.innerBatches(List.of("other", "outer"), false, 9)).containsExactly("b");

        write("b", batch -> batch.resolved = true);
        assertThat(store.hasUnresolvedInnerBatches("outer")).isFalse();
        assertThat(store.innerBatches(List.of("outer"), false, 9)).isEmpty();
        assertThat(store.innerBatches(List.of("outer"), true, 9)).containsExactly("b");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "state = 'DONE'",
                "version = -1",
                "created_at = '1900-01-01 00:00:00'",
                "check_at = '1900-01-01 00:00:00'"
            })
    void aCorruptBatchIsQuarantinedAndHidesNoOtherBatch(String damage) {
        write("corrupt", batch -> batch.checkAt = now.minusSeconds(1));
        withChildren("intact");
        jdbc.update("UPDATE ha_batch SET " + damage + " WHERE id = 'corrupt'");

        assertThat(store.due(now, 1).get(0).quarantined).isTrue();
        assertThat(ids(store.due(now, 1))).containsExactly("intact");
        assertThat(ids(store.withProblem(9))).containsExactly("corrupt");
        assertThat(tasks.counts().unreadable()).isOne();
    }

    @Test
    void theBatchesOfAnotherClusterAreNotRead() {
        withChildren("b", TaskState.STAGED);
        List.of("ha_task", "ha_batch").forEach(table -> jdbc.update("UPDATE " + table + " SET cluster = 'bank'"));

        assertThat(store.find("b")).isEmpty();
        assertThat(store.due(now, 9)).isEmpty();
        assertThat(store.children("b", 0, 9)).isEmpty();
    }
}

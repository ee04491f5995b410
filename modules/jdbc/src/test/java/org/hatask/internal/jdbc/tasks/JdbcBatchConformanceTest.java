package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.hatask.internal.jdbc.tasks.JdbcTaskStoreConformanceTest.settings;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.hatask.BatchState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.Transitions;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ChildCounts;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.jdbc.Database;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests batches with the application's transactions, the history table, and rows that were changed by hand. */
abstract class JdbcBatchConformanceTest extends BatchConformanceTest {

    private static final String ID = BatchIds.PREFIX + "a".repeat(24);

    private final Database database;
    private final HikariDataSource pool;
    private final JdbcTemplate jdbc;
    private final JdbcTaskStore store;

    JdbcBatchConformanceTest(Database database, DataSource dataSource) {
        this.database = database;
        pool = JdbcTaskStoreConformanceTest.newPool(dataSource);
        jdbc = new JdbcTemplate(pool);
        store = new JdbcTaskStore(pool, settings());
    }

    @Override
    protected TaskStore newStore() {
        JdbcTaskStoreConformanceTest.emptyTables(pool, database);
        return store;
    }

    @AfterEach
    void closePool() {
        store.close();
        pool.close();
    }

    @Test
    void onlyTheSubmissionOfABatchJoinsTheTransaction() {
        TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        transaction.executeWithoutResult(status -> {
            store.submitBatch(batch("undone", 0));
            assertThat(store.changeBatch(BatchChange.of(batch("staged", 0)).withChunks(Map.of(0, "a"))))
                    .isTrue();
            assertThat(dueIds(9)).containsExactly("staged");
            status.setRollbackOnly();
        });
        transaction.executeWithoutResult(status -> store.submitBatch(batch("committed", 1)));

        assertThat(dueIds(9)).containsExactly("staged", "committed");
    }

    @Test
    void aChangeThatFailsHalfwayWritesNothing() {
        store.changeBatch(BatchChange.of(batch(ID, 0)).withChunks(Map.of(0, "a")));
        BatchChange release = BatchChange.of(batch(ID, 1).withVersion(1))
                .withDeletedChunks(Set.of(0))
                .withSubmitted(List.of(child(0), child(1), child(1)));

        assertThatExceptionOfType(TaskStoreException.class).isThrownBy(() -> store.changeBatch(release));

        assertThat(store.findBatches(List.of(ID))).containsExactly(batch(ID, 0).withVersion(1));
        assertThat(store.chunk(ID, 0)).contains("a");
        assertThat(store.countChildren(ID, 0, 2).open()).isZero();
    }

    @Test
    void aChangeRetriesAChildThatIsInTheHistory() {
        store.changeBatch(BatchChange.of(batch(ID, 0)).withSubmitted(List.of(child(0))));
        TestWrites.write(store, Transitions.cancel(child(0).withVersion(1), store.now()));
        store.runMaintenance();
        assertThat(jdbc.queryForList("SELECT id FROM ha_task_history")).hasSize(1);

        store.changeBatch(BatchChange.of(batch(ID, 0).withVersion(1)).withReplaced(List.of(child(0).withVersion(2))));

        assertThat(store.countChildren(ID, 0, 2)).isEqualTo(new ChildCounts(1, 0, 0, 0));
    }

    @Test
    void aQuarantinedChildIsNotCounted() {
        store.changeBatch(BatchChange.of(batch(ID, 0)).withSubmitted(List.of(child(0))));
        jdbc.update("UPDATE ha_task SET state = 'QUARANTINED'");

        assertThat(store.countChildren(ID, 0, 1)).isEqualTo(new ChildCounts(0, 0, 0, 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"state = 'DONE'", "version = -1", "created_at = -1", "check_at = -1"})
    void aCorruptBatchIsQuarantinedAndHidesNoOtherBatch(String damage) {
        store.submitBatch(batch("corrupt", 0));
        store.submitBatch(batch("intact", 1));
        jdbc.update("UPDATE ha_task_batch SET " + damage + " WHERE id = 'corrupt'");

        assertThat(dueIds(1)).containsExactly("intact");
        assertThat(store.counts().unreadable()).isOne();
        assertThat(store.countBatches("owner")).isEqualTo(Map.of(BatchState.RUNNING, 1, BatchState.FAILED, 1));
    }

    @Test
    void theBatchesOfAnotherClusterAreNotRead() {
        store.changeBatch(
                BatchChange.of(batch(ID, 0)).withChunks(Map.of(0, "a")).withSubmitted(List.of(child(0))));
        List.of("ha_task", "ha_task_batch", "ha_task_chunk")
                .forEach(table -> jdbc.update("UPDATE " + table + " SET cluster = 'bank'"));

        assertThat(store.findBatches(List.of(ID))).isEmpty();
        assertThat(store.countBatches("owner")).isEmpty();
        assertThat(store.chunk(ID, 0)).isEmpty();
        assertThat(store.countChildren(ID, 0, 1).open()).isZero();
    }

    private List<String> dueIds(int atMost) {
        return store.dueBatches(store.now(), atMost).stream()
                .map(BatchRecord::id)
                .toList();
    }

    private static BatchRecord batch(String id, int checkAt) {
        return new BatchRecord(id, 0, BatchState.RUNNING, "owner", Instant.EPOCH, Instant.ofEpochMilli(checkAt), "");
    }

    private TaskRecord child(int index) {
        return TaskRecord.submitted(
                BatchIds.child(ID, index), "part", "()", "[]", store.now(), "n1", null, Duration.ZERO, null, 1);
    }
}

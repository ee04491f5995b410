package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.hatask.TaskState;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.IdempotencyKey;

/**
 * Deletes finished tasks after the retention period.
 * The separate history table keeps the task table small, which keeps claims fast. The statements are templates with the
 * placeholders of {@code TaskTables}. Thread-safe.
 */
record TaskHistory(TaskStoreConnections connections) {

    /** Rows per transaction: enough to be cheap, and few enough to keep the transaction short. */
    private static final int BATCH = 100;

    /** Locks the oldest tasks whose retention period is over. The members of a batch are deleted with their batch. */
    private static final String LOCK_OLDEST = """
            SELECT id, task, idempotency_key FROM %1$s
            -- In H2, a query that locks reads and sorts all matching rows despite its limit. A subquery stops at the limit.
            {h2 WHERE id IN (SELECT id FROM %1$s} {index %2$s}
            WHERE cluster = {cluster} AND %3$s AND batch_id IS NULL AND ended_at < :before
            ORDER BY {h2 %4$s, batch_id,} ended_at {limit :atMost}
            {h2 ) AND %3$s}
            FOR UPDATE SKIP LOCKED
            """;

    private static final String LOCK_EXPIRED =
            LOCK_OLDEST.formatted("{tasks}", "ended", "{dismissed}", "cluster, dismissed");

    private static final String LOCK_EXPIRED_IN_HISTORY =
            LOCK_OLDEST.formatted("{history}", "history_ended", "{filter state <> 'QUARANTINED'}", "cluster");

    // One id per statement: for a list, MariaDB would scan a small table, and a DELETE accepts no index hint.
    static final String DELETE = "DELETE FROM {tasks} WHERE id = :id";
    private static final String DELETE_FROM_HISTORY = "DELETE FROM {history} WHERE id = :id";

    /** Keeps a key that a {@link TaskReplacement} has passed on to another task. */
    private static final String DELETE_KEY =
            "DELETE FROM {keys} WHERE cluster = {cluster} AND task = :task AND idempotency_key = :key AND id = :id";

    /** Returns whether the tasks in this state are in the history table. They never change again. */
    static boolean holds(TaskState state) {
        return state == TaskState.SUCCEEDED || state == TaskState.CANCELLED;
    }

    /** Deletes tasks that finished before the time, and their idempotency keys. Returns the number of tasks. */
    int prune(Instant before, int atMost) {
        int pruned = prune(LOCK_EXPIRED_IN_HISTORY, DELETE_FROM_HISTORY, before, atMost);
        return pruned + prune(LOCK_EXPIRED, DELETE, before, atMost - pruned);
    }

    private int prune(String lockSql, String deleteSql, Instant before, int atMost) {
        int pruned = 0;
        for (int lastBatchSize = BATCH; lastBatchSize == BATCH && pruned < atMost; pruned += lastBatchSize) {
            Map<String, ?> parameters = Map.of("before", before, "atMost", Math.min(BATCH, atMost - pruned));
            lastBatchSize =
                    connections.runInTransaction(session -> pruneBatch(session, lockSql, deleteSql, parameters));
        }
        return pruned;
    }

    private static int pruneBatch(SqlSession session, String lockSql, String deleteSql, Map<String, ?> parameters)
            throws SQLException {
        record Expired(String id, Optional<IdempotencyKey> key) {}
        List<Expired> expired = session.query(
                lockSql,
                parameters,
                row -> new Expired(
                        row.getString("id"),
                        IdempotencyKey.of(row.getString("task"), row.getString("idempotency_key"))));
        List<Map<String, ?>> keys = expired.stream()
                .filter(task -> task.key().isPresent())
                .sorted(Comparator.comparing(task -> task.key().orElseThrow()))
                .<Map<String, ?>>map(task -> task.key().orElseThrow().row(session.database(), task.id()))
                .toList();
        session.batch(DELETE_KEY, keys, row -> row);
        session.batch(deleteSql, expired, task -> Map.of("id", task.id()));
        return expired.size();
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.Lane;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;

/**
 * Moves finished tasks to the history table, moves them back for a retry, and deletes them after the retention period.
 * The separate history table keeps the task table small, which keeps claims fast. The statements are templates with the
 * placeholders of {@link TaskTables}. Thread-safe.
 */
record TaskHistory(TaskStoreConnections connections, CorruptRowQuarantine quarantine) {

    /** Rows per transaction: enough to be cheap, and few enough to keep the transaction short. */
    private static final int BATCH = 100;

    private static final int MAX_BATCHES = 20;

    private static final String FINISHED_CONDITION = "state IN ('SUCCEEDED', 'FAILED', 'CANCELLED')";

    /**
     * The end of a query that locks the oldest finished tasks of a table, in the order of the column {@code {since}}.
     */
    private static final String LOCK_OLDEST = """
            FROM {table}
            -- In H2, a query that locks reads and sorts all matching rows despite its limit. A subquery stops at the limit.
            {h2 WHERE id IN (SELECT id FROM {table}} {byTime}
            WHERE cluster = {cluster} AND {since} >= {earliest} {condition} AND {filter {ended}}
            ORDER BY {h2 cluster,} {since} {limit :atMost}
            {h2 ) AND {ended} {condition}}
            FOR UPDATE SKIP LOCKED
            """.replace("{ended}", FINISHED_CONDITION);

    private static final String LOCK_IN_TASKS = LOCK_OLDEST
            .replace("{table}", "{tasks}")
            .replace("{byTime}", "{index ended}")
            .replace("{since}", "ended_at");

    /** The schema scripts repeat this condition for the column {@code retained_since}. */
    private static final String NOT_IN_A_BATCH = "(LEFT(id, %s) <> '%s' OR CHAR_LENGTH(id) <> %s)"
            .formatted(BatchIds.PREFIX.length(), BatchIds.PREFIX, BatchIds.MEMBER_ID_LENGTH);

    private static final String LOCK_BY_ID = """
            SELECT id, task, idempotency_key FROM %%s {primaryKey}
            -- Children have adjacent ids. Without their range, PostgreSQL prefers to scan a table of moderate size.
            WHERE id IN (:ids) AND id BETWEEN :first AND :last AND CONCAT(cluster, '') = {cluster} AND {filter %s} ORDER BY id FOR UPDATE
            """.formatted(FINISHED_CONDITION);

    private static final String LOCK_FINISHED = "SELECT id " + LOCK_IN_TASKS.replace("{condition}", "");

    /**
     * Locks the tasks whose retention period is over. A task with an {@linkplain TaskRecord#failedAt unresolved
     * failure} is kept, and so is a member of a batch.
     */
    private static final String LOCK_EXPIRED = "SELECT id, task, idempotency_key "
            + LOCK_IN_TASKS.replace(
                    "{condition}", "AND ended_at < :before AND failed_at IS NULL AND " + NOT_IN_A_BATCH);

    /** The column {@code retained_since} is null for the tasks that are kept. */
    private static final String LOCK_EXPIRED_IN_HISTORY = "SELECT id, task, idempotency_key "
            + LOCK_OLDEST
                    .replace("{table}", "{history}")
                    .replace("{byTime}", "{index history_ended}")
                    .replace("{since}", "retained_since")
                    .replace("{condition}", "AND retained_since < :before");

    private static final String MOVE_IN_POSTGRESQL = """
            WITH moved AS (DELETE FROM {tasks} WHERE id = ANY (ARRAY({lockEnded})) RETURNING {columns})
            INSERT INTO {history} ({columns}) SELECT {columns} FROM moved
            """.replace("{lockEnded}", LOCK_FINISHED);

    private static final String COPY =
            "INSERT INTO {history} ({columns}) SELECT {columns} FROM {tasks} WHERE id IN (:ids)";

    // One id per statement: for a list, MariaDB would scan a small table, and a DELETE accepts no index hint.
    private static final String DELETE = "DELETE FROM {tasks} WHERE id = :id";
    private static final String DELETE_FROM_HISTORY = "DELETE FROM {history} WHERE id = :id";

    /** Keeps a key that a {@link TaskReplacement} has passed on to another task. */
    private static final String DELETE_KEY =
            "DELETE FROM {keys} WHERE cluster = {cluster} AND task = :task AND idempotency_key = :key AND id = :id";

    private static final String POSITION = "SELECT place FROM {history} WHERE id = :id";

    private static final String DELETE_FOR_RETRY = """
            DELETE FROM {history}
            WHERE id = :id AND version = :version AND NOT EXISTS (SELECT 1 FROM {tasks} t WHERE t.id = {history}.id)
            """;

    /** Moves finished tasks to the history and skips locked rows. Returns whether more may be left. */
    boolean moveFinished() {
        for (int batch = 0; batch < MAX_BATCHES; batch++) {
            try {
                if (connections.runInTransaction(TaskHistory::moveBatch) < BATCH) {
                    return false;
                }
            } catch (TaskStoreException e) {
                // Rethrows the exception, unless the cause is an id that the history already has.
                quarantine.quarantineDuplicates(() -> connections.runInTransaction(TaskHistory::lockFinished), e);
            }
        }
        return true;
    }

    private static List<String> lockFinished(SqlSession session) throws SQLException {
        return session.query(LOCK_FINISHED, Map.of("atMost", BATCH), row -> row.getString("id"));
    }

    private static int moveBatch(SqlSession session) throws SQLException {
        if (session.database() == Database.POSTGRESQL) {
            return session.update(MOVE_IN_POSTGRESQL, Map.of("atMost", BATCH));
        }
        List<String> ids = lockFinished(session);
        if (!ids.isEmpty()) {
            session.update(COPY, Map.of("ids", ids));
            session.batch(DELETE, ids, id -> Map.of("id", id));
        }
        return ids.size();
    }

    /**
     * Moves a changed task from the history back to the task table, if the history row still has the task's version.
     */
    boolean moveBack(TaskRecord changed) {
        return connections.runInTransaction(session -> moveBack(session, changed));
    }

    boolean moveBack(SqlSession session, TaskRecord changed) throws SQLException {
        Map<String, ?> row = Map.of("id", changed.id(), "version", changed.version());
        // The task keeps its place in the order of its key.
        Map<String, Long> positions = new HashMap<>();
        if (Lane.hasKey(changed.flow())) {
            session.query(POSITION, row, found -> found.getLong(1))
                    .forEach(place -> positions.put(changed.id(), place));
        }
        if (session.update(DELETE_FOR_RETRY, row) == 0) {
            return false;
        }
        TaskInsertion.insert(session, List.of(changed), positions, connections.encryptedColumns());
        LaneSignals.write(session, List.of(changed), connections.encryptedColumns());
        return true;
    }

    /** Deletes tasks that finished before the time, and their idempotency keys. Returns the number of tasks. */
    int prune(Instant before, int atMost) {
        int pruned = prune(LOCK_EXPIRED_IN_HISTORY, DELETE_FROM_HISTORY, before, atMost);
        return pruned + prune(LOCK_EXPIRED, DELETE, before, atMost - pruned);
    }

    /** Deletes the finished tasks among these ids. */
    static void deleteFinished(SqlSession session, List<String> ids) throws SQLException {
        for (List<String> part : SqlSession.partition(ids)) {
            Map<String, ?> rows = Map.of("ids", part, "first", Collections.min(part), "last", Collections.max(part));
            // In this order, a task that moves to the history meanwhile is not missed.
            pruneBatch(session, LOCK_BY_ID.formatted("{tasks}"), DELETE, rows);
            pruneBatch(session, LOCK_BY_ID.formatted("{history}"), DELETE_FROM_HISTORY, rows);
        }
    }

    private int prune(String lockSql, String deleteSql, Instant before, int atMost) {
        int pruned = 0;
        for (int lastBatchSize = BATCH; lastBatchSize == BATCH && pruned < atMost; pruned += lastBatchSize) {
            Map<String, ?> parameters =
                    Map.of("before", before.toEpochMilli(), "atMost", Math.min(BATCH, atMost - pruned));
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

package org.hatask.internal.jdbc.transaction;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.springframework.dao.ConcurrencyFailureException;

/**
 * Detects that the database has {@linkplain TaskDialect#endsTransactionsUnseen ended the transaction of a task unseen}. That transaction
 * begins with a <em>marker</em> row, and deletes it just before the commit. So the marker is missing after a rollback, and other
 * connections see it only after a commit in between. A run of several tasks has a marker for each, so that all of them fail alike.
 *
 * <p>Each claim has its own row, each write names the whole primary key, and no read locks. So no task waits for another task's marker,
 * or for that of a frozen attempt.
 */
public final class Markers {

    private static final String INSERT_INTO = "INSERT INTO {markers} (cluster, id, claim_no)";
    private static final String DELETE = "DELETE FROM {markers} WHERE id = :id AND claim_no = :claim_no";
    private static final String SELECT = "SELECT id, claim_no FROM {markers} WHERE id IN (:ids)";

    private static final String SELECT_UNUSED = """
            SELECT id, claim_no FROM {markers} m WHERE cluster = {cluster}
            AND (SELECT 1 FROM {tasks} t {primaryKey} WHERE t.id = m.id AND t.claim_no = m.claim_no AND t.state = 'RUNNING') IS NULL
            LIMIT :atMost
            """;

    private Markers() {}

    static boolean insert(SqlSession session, List<TaskRecord> tasks) throws SQLException {
        try {
            session.insertRows(
                    INSERT_INTO,
                    "({cluster}, :id, :claim_no)",
                    tasks.stream().map(Markers::keyOf).toList());
            return true;
        } catch (SQLException e) {
            if (SqlStates.isConstraintViolation(e)) {
                throw new IllegalStateException(
                        "Task " + tasks.getFirst()
                                + " has already committed some changes, so advice cannot call its method again.",
                        e);
            }
            throw e;
        }
    }

    static boolean delete(SqlSession session, List<TaskRecord> tasks) throws SQLException {
        List<Map<String, ?>> keys =
                tasks.stream().<Map<String, ?>>map(Markers::keyOf).toList();
        Map<String, Object> parameters = new HashMap<>();
        String anyKey =
                SubqueryBatch.repeat("id = :id# AND claim_no = :claim_no#", " OR ", SqlSession.pad(keys), parameters);
        String delete = TaskDialect.of(session).deleteByPrimaryKey("{markers}") + " WHERE cluster = {cluster} AND ("
                + anyKey + ")";
        if (session.update(delete, parameters) < tasks.size()) {
            throw new ConcurrencyFailureException(
                    "The database has rolled back the transaction of task " + tasks.getFirst()
                            + ", for example after a deadlock, but the method has continued. Its later changes are rolled back too."
                            + " Do not catch or retry such an exception inside the transaction; give the task a retry instead.");
        }
        return true;
    }

    /** Fails the tasks that would run again after these changes, if a marker has outlived their attempt. */
    public static List<TaskChange> failIfCommitted(SqlSession session, List<TaskChange> changes) throws SQLException {
        if (!TaskDialect.of(session).endsTransactionsUnseen()) {
            return changes;
        }
        List<String> ids = changes.stream()
                .filter(Transitions::leavesWorkUndone)
                .map(change -> change.before().id())
                .toList();
        Set<Map<String, ?>> committed = new HashSet<>();
        for (List<String> part : SqlSession.partition(ids)) {
            committed.addAll(session.query(SELECT, Map.of("ids", part), Markers::readKey));
        }
        return changes.stream()
                .map(change -> committed.contains(keyOf(change.before()))
                        ? new TaskChange(change.before(), Transitions.failAfterUnseenCommit(change))
                        : change)
                .toList();
    }

    /** Deletes one page of the markers whose claim has ended. */
    public static void deleteUnused(TaskStoreConnections connections) {
        if (connections.dialect().endsTransactionsUnseen()) {
            List<Map<String, ?>> keys =
                    connections.query(SELECT_UNUSED, Map.of("atMost", SqlSession.MAX_LIST), Markers::readKey);
            if (!keys.isEmpty()) {
                connections.runInTransaction(session -> {
                    session.batch(DELETE, keys, key -> key);
                    return true;
                });
            }
        }
    }

    private static Map<String, Object> keyOf(TaskRecord task) {
        return Map.of("id", task.id(), "claim_no", task.claimNo());
    }

    private static Map<String, ?> readKey(ResultSet row) throws SQLException {
        return Map.of("id", row.getString("id"), "claim_no", row.getLong("claim_no"));
    }
}

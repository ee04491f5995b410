package org.hatask.internal.jdbc.tasks;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.model.DuplicateCheck;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.claim.LaneSignals;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.IdempotencyKey;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.tasks.TaskInsertion.Result;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link JdbcTaskStore#replaceWaiting} for one task. The lock on the row of the {@link IdempotencyKey}
 * serializes the replacements of an idempotency key. The lock on the row of a waiting owner makes claims skip the owner until the
 * commit.
 *
 * <p>A transaction of the application must never keep a lock on a claimed task, because the worker could not store its
 * outcome meanwhile. A condition on the state is not enough: all databases may keep the lock on a row that
 * no longer matches.
 *
 * @param lockedByApplication the ids of the tasks that the application's transaction has locked in earlier
 *     replacements and cancellations; null in a transaction of the store
 */
record TaskReplacement(
        TaskRecord task,
        DuplicateCheck check,
        TaskStoreConnections connections,
        @Nullable Set<String> lockedByApplication) {

    private static final String KEY_ROW = "WHERE cluster = {cluster} AND task = :task AND idempotency_key = :key";
    private static final String LOCK_KEY = "SELECT id FROM {keys} " + KEY_ROW + " FOR UPDATE";
    private static final String CHANGE_OWNER = "UPDATE {keys} SET id = :id " + KEY_ROW;

    private static final String SELECT_OWNER =
            "SELECT {columns}, worker_id, running_attempt FROM {tasks} WHERE id = :id AND CONCAT(cluster, '') = {cluster}";
    private static final String LOCK_OWNER = SELECT_OWNER + " FOR UPDATE";

    private static final String OVERWRITE = overwriteExcept(Set.of("id"));
    private static final String OVERWRITE_IN_PLACE = overwriteExcept(Set.of("id", Column.POSITION));

    private static String overwriteExcept(Set<String> kept) {
        return TaskUpdates.update(Column.ALL.stream()
                .filter(column -> !kept.contains(column.name()))
                .toList());
    }

    /** Returns the record that owns the idempotency key afterwards, or the refusal. */
    Result write(SqlSession session) throws SQLException {
        IdempotencyKey idempotencyKey = IdempotencyKey.of(task).orElseThrow();
        Map<String, ?> idempotencyKeyRow = idempotencyKey.row(session.dialect(), task.id());
        for (int attempt = 1; ; attempt++) {
            session.insertIfAbsent(TaskInsertion.INSERT_KEY, idempotencyKeyRow);
            List<String> ids = session.query(LOCK_KEY, idempotencyKeyRow, row -> row.getString("id"));
            if (ids.contains(task.id())) {
                return insert(session, task);
            }
            Optional<TaskRecord> owner = ids.isEmpty() ? Optional.empty() : owner(session, ids.get(0));
            // Encryption does not protect the table of idempotency keys, so a forged row may point to another task.
            if (owner.flatMap(IdempotencyKey::of).equals(Optional.of(idempotencyKey))) {
                Optional<String> refusal = check.findRefusal(task, owner.orElseThrow());
                if (refusal.isPresent()) {
                    return new Result(List.of(), new HaTaskRejectedException(refusal.get(), task.task(), null));
                }
                TaskRecord next = Transitions.replaceWaiting(owner.orElseThrow(), task);
                if (!next.id().equals(task.id())) {
                    return overwrite(session, owner.orElseThrow(), next);
                }
                session.update(CHANGE_OWNER, idempotencyKeyRow);
                return insert(session, next);
            }
            if (attempt == TaskInsertion.MAX_ATTEMPTS) {
                if (ids.isEmpty()) {
                    throw TaskInsertion.idempotencyKeyOutsideSnapshot();
                }
                throw TaskInsertion.unreadableOwner(ids, session);
            }
        }
    }

    private Result insert(SqlSession session, TaskRecord next) throws SQLException {
        TaskInsertion.insert(session, List.of(next), connections.encryptedColumns());
        return new Result(List.of(next), null);
    }

    /** The task keeps its position in the order of its key. With another key, it becomes the last task of that key. */
    private Result overwrite(SqlSession session, TaskRecord owner, TaskRecord next) throws SQLException {
        if (owner.attempt() > 0) {
            JournalTables.clear(session, owner.id());
        }
        Map<String, Object> values = connections.values(Column.ALL, next);
        if (Lane.hasKey(owner.flow()) == Lane.hasKey(next.flow())
                && Objects.equals(owner.flow().key(), next.flow().key())) {
            LaneSignals.write(session, List.of(next), connections.encryptedColumns());
            session.update(OVERWRITE_IN_PLACE, values);
        } else {
            if (Lane.hasKey(owner.flow())) {
                LaneSignals.insert(
                        session,
                        List.of(new LaneSignals.Signal(
                                LaneSignals.laneOf(owner, connections.encryptedColumns()), null)));
            }
            LaneSignals.writeWithPositions(session, List.of(next), connections.encryptedColumns())
                    .values()
                    .forEach(place -> values.put(Column.POSITION, place));
            session.update(OVERWRITE, values);
        }
        return new Result(List.of(next), null);
    }

    /** Returns the current state of the owner, and locks the owner if it waits. Empty if the owner cannot be read. */
    private Optional<TaskRecord> owner(SqlSession session, String id) throws SQLException {
        if (lockedByApplication == null) {
            return lock(session, LOCK_OWNER, id);
        }
        boolean keepsLocks = !TaskDialect.of(session).releasesLocksAtSavepoint();
        // A transaction with a snapshot fails if it locks a row that a claim has changed since.
        if (keepsLocks || session.connection().getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED) {
            Optional<TaskRecord> committed = connections.forShortWork().runAutoCommit(own -> find(own, id));
            if (committed.isPresent() && !waits(committed)) {
                return committed;
            } else if (committed.isPresent() && keepsLocks && !lockedByApplication.contains(id)) {
                Optional<TaskRecord> owner = connections
                        .forShortWork()
                        .runInTransaction(own -> handOverLock(own, session, id, " SKIP LOCKED"))
                        .or(() -> connections.runInTransaction(own -> handOverLock(own, session, id, "")));
                if (waits(owner)) {
                    lockedByApplication.add(id);
                }
                return owner;
            }
        }
        Savepoint before = session.connection().setSavepoint();
        Optional<TaskRecord> owner = lock(session, LOCK_OWNER, id);
        if (!waits(owner)) {
            session.connection().rollback(before);
        }
        session.connection().releaseSavepoint(before);
        return owner;
    }

    /**
     * Some databases keep a lock despite a rollback to a savepoint. So the store checks the state under a shared lock of its
     * own, and keeps that lock until the application's transaction has one too.
     */
    private Optional<TaskRecord> handOverLock(SqlSession own, SqlSession application, String id, String ifLocked)
            throws SQLException {
        String sql = SELECT_OWNER + " " + TaskDialect.of(own).shareLock(own.connection()) + ifLocked;
        Optional<TaskRecord> owner = lock(own, sql, id);
        try {
            return waits(owner) ? lock(application, sql, id) : owner;
        } catch (SQLException e) {
            // The store would repeat its own transaction after this error, although the application's has failed.
            throw connections.translateForApplication(e);
        }
    }

    private Optional<TaskRecord> lock(SqlSession session, String sql, String id) throws SQLException {
        List<TaskRecord> locked = new TaskRows(session, connections.encryptedColumns())
                .select(sql, Map.of("id", id))
                .tasks();
        // A task in the history is finished.
        return locked.isEmpty()
                ? find(session, id).filter(found -> found.state().isFinished())
                : Optional.of(locked.get(0));
    }

    private Optional<TaskRecord> find(SqlSession session, String id) throws SQLException {
        return new TaskRows(session, connections.encryptedColumns())
                .find(List.of(id), true).tasks().stream().findFirst();
    }

    private static boolean waits(Optional<TaskRecord> task) {
        return task.filter(TaskRecord::isWaiting).isPresent();
    }
}

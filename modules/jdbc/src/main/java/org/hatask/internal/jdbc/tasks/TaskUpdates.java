package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.claim.LaneSignals;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.transaction.Markers;
import org.jspecify.annotations.Nullable;

/**
 * Changes stored tasks. A success is written on the condition that its claim still holds. Every other change locks the row, applies a rule
 * and writes the columns that differ. A succeeded or cancelled task moves to the history table in the same transaction. The statements
 * are templates with the placeholders of {@code TaskTables}. Thread-safe.
 */
record TaskUpdates(TaskStoreConnections connections, CorruptRowQuarantine quarantine) {

    static final String LOCK = """
            SELECT {columns}, worker_id, running_attempt FROM {tasks} {primaryKey}
            WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster} ORDER BY id FOR UPDATE
            """;

    private static final Sql LOCK_CLAIMS =
            new Sql(d -> """
            SELECT id, claim_no, last_node_id FROM {tasks} {primaryKey}
            WHERE id IN (:ids) AND %s ORDER BY id FOR UPDATE SKIP LOCKED
            """.formatted(d.filter("state = 'RUNNING' AND NOT cancel_requested")));

    /** Selects whether a change waits for a row that another transaction has locked, or skips that row. */
    enum IfLocked {
        WAIT,
        SKIP
    }

    /** Returns the statement that writes these columns of a locked task. Expects the parameters from {@link Column#values}. */
    static String update(List<Column> columns) {
        return "UPDATE {tasks} SET " + Column.join(columns, column -> column.name() + " = :" + column.name())
                + " WHERE id = :id";
    }

    /** Implements {@link TaskStore#succeed}. */
    Set<String> succeed(List<TaskRecord> tasks) {
        WriteStrategy writes = WriteStrategy.of(connections.dialect());
        SqlCallback<SqlSession, Set<String>> succeed =
                session -> writes.succeed(session, tasks, connections.encryptedColumns());
        return withoutDuplicates(ids(tasks), () -> writes.run(connections, succeed));
    }

    static Set<String> succeedInSeveralStatements(
            SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted) throws SQLException {
        Predicate<TaskRecord> isHeld = readClaims(session, LOCK_CLAIMS.in(session), tasks);
        List<TaskRecord> held = tasks.stream().filter(isHeld).toList();
        moveToHistory(session, held, encrypted);
        return Set.copyOf(ids(held));
    }

    /** Runs a query for the claims of the tasks. The result tests whether the query has found the claim of a task. */
    static Predicate<TaskRecord> readClaims(SqlSession session, String query, List<TaskRecord> tasks)
            throws SQLException {
        // A store that went back in time can give the same number to a second node.
        record Claim(String id, long number, @Nullable String node) {}
        Set<Claim> claims = Set.copyOf(session.query(
                query,
                Map.of("ids", ids(tasks)),
                row -> new Claim(row.getString("id"), row.getLong("claim_no"), row.getString("last_node_id"))));
        return task -> claims.contains(new Claim(task.id(), task.claimNo(), task.lastNode()));
    }

    /** Implements {@link TaskStore#change(Collection, UnaryOperator, Function)}. */
    List<TaskChange> change(
            Collection<String> ids,
            IfLocked ifLocked,
            UnaryOperator<TaskRecord> rule,
            Function<TaskChange, Optional<TaskRecord>> handlers) {
        TaskStoreConnections pool = ifLocked == IfLocked.SKIP ? connections.forShortWork() : connections;
        return withoutDuplicates(
                ids,
                () -> pool.runInTransaction(session -> {
                    List<TaskChange> changes = change(session, ids, ifLocked, rule);
                    List<TaskRecord> newTasks = changes.stream()
                            .map(handlers)
                            .flatMap(Optional::stream)
                            .toList();
                    TaskInsertion.insert(session, newTasks, connections.encryptedColumns());
                    return changes;
                }));
    }

    /** Applies a rule to tasks in the given transaction. Skips corrupt rows, which the next read quarantines. */
    @SuppressWarnings("ReferenceEquality") // An unchanged task is the same object.
    List<TaskChange> change(
            SqlSession session, Collection<String> ids, IfLocked ifLocked, UnaryOperator<TaskRecord> rule)
            throws SQLException {
        List<TaskChange> proposed = lock(session, ids, ifLocked).stream()
                .map(task -> new TaskChange(task, rule.apply(task)))
                .filter(change -> change.after() != change.before())
                .toList();
        List<TaskChange> changes = Markers.failIfCommitted(session, proposed);
        write(session, changes);
        return changes;
    }

    private List<TaskRecord> lock(SqlSession session, Collection<String> ids, IfLocked ifLocked) throws SQLException {
        TaskRows locked = new TaskRows(session, connections.encryptedColumns());
        // All nodes lock rows in the order of their ids, which prevents deadlocks.
        for (List<String> part :
                SqlSession.partition(ids.stream().distinct().sorted().toList())) {
            locked.select(ifLocked == IfLocked.SKIP ? LOCK + "SKIP LOCKED" : LOCK, Map.of("ids", part));
        }
        return locked.tasks();
    }

    /** Writes changes of tasks that the transaction has locked. */
    void write(SqlSession session, List<TaskChange> changes) throws SQLException {
        List<TaskRecord> finished = new ArrayList<>();
        Map<List<Column>, List<TaskRecord>> byColumns = new HashMap<>();
        for (TaskChange change : changes) {
            TaskRecord task = change.after();
            if (TaskHistory.holds(task.state())) {
                finished.add(task);
            } else {
                byColumns
                        .computeIfAbsent(Column.changedBy(change), columns -> new ArrayList<>())
                        .add(task);
            }
        }
        byColumns.remove(List.<Column>of());
        for (Map.Entry<List<Column>, List<TaskRecord>> group : byColumns.entrySet()) {
            session.batch(update(group.getKey()), group.getValue(), task -> connections.values(group.getKey(), task));
        }
        moveToHistory(session, finished, connections.encryptedColumns());
        LaneSignals.write(session, changes.stream().map(TaskChange::after).toList(), connections.encryptedColumns());
    }

    /** Returns the changes whose tasks this call has locked without waiting, and has found as they were before the change. */
    Set<TaskChange> lockUnchanged(SqlSession session, List<TaskChange> changes) throws SQLException {
        List<TaskRecord> stored =
                lock(session, ids(changes.stream().map(TaskChange::before).toList()), IfLocked.SKIP);
        return changes.stream()
                .filter(change -> stored.contains(change.before()))
                .collect(Collectors.toSet());
    }

    private static void moveToHistory(SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted)
            throws SQLException {
        TaskInsertion.insertIntoHistory(session, tasks, encrypted);
        TaskDialect.of(session).deleteTasks(session, "{tasks}", ids(tasks));
    }

    /** Repeats a write that has failed because the history already has one of the ids, after quarantining such tasks. */
    private <T> T withoutDuplicates(Collection<String> ids, Supplier<T> write) {
        try {
            return write.get();
        } catch (TaskStoreException e) {
            quarantine.quarantineDuplicates(List.copyOf(ids), e);
            return write.get();
        }
    }

    private static List<String> ids(Collection<TaskRecord> tasks) {
        return tasks.stream().map(TaskRecord::id).toList();
    }
}

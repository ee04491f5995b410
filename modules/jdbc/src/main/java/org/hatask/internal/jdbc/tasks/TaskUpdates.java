package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.Lane;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;

/**
 * Writes changed tasks in batches, with optimistic locking. A task is written only if its row still has the version
 * that was read. Succeeded and cancelled tasks move to the {@linkplain TaskHistory history table}.
 * The statements are templates with the placeholders of {@link TaskTables}. Thread-safe.
 */
record TaskUpdates(TaskStoreConnections connections, CorruptRowQuarantine quarantine) {

    /** Expects the parameters from {@link Column#values}. */
    static final String UPDATE = update(Column.UPDATED_COLUMNS);

    /** Locks the rows and reads their versions. {@code {primaryKey}} is an index hint for MySQL. */
    private static final String LOCK_VERSIONS =
            "SELECT id, version FROM {tasks} {primaryKey} WHERE id IN (:ids) ORDER BY id FOR UPDATE";

    /**
     * A FROM item that turns the array parameters of {@link Column#arrays} into a table {@code c}, with one row per
     * changed task.
     */
    private static final String CHANGES = "unnest(CAST(:id AS text[]), CAST(:oldVersion AS int8[]), "
            + Column.join(Column.UPDATED_COLUMNS, Column::arrayParameter) + ") AS c (task_id, old_version, "
            + Column.join(Column.UPDATED_COLUMNS, Column::name) + ")";

    /**
     * The last FROM item and the WHERE clause that join each change {@code c} with its stored row {@code t}, if that
     * row still has the expected version. The subquery {@code k} finds the physical address ({@code ctid}) of the row.
     * {@code OFFSET 0} keeps PostgreSQL from merging the subquery into a join with another order.
     */
    private static final String JOIN_ROW_WITH_EXPECTED_VERSION = """
            -- Finds the rows one by one through the primary key, in the order of the changes, which prevents deadlocks.
            LATERAL (SELECT ctid FROM {tasks} WHERE id = c.task_id AND version = c.old_version OFFSET 0) k
            -- The row version is compared again, because PostgreSQL releases before November 2025 do not recheck the ctid
            -- after a concurrent update (fixed by the commit "Add missing EPQ recheck for TID Scan").
            WHERE t.ctid = k.ctid AND t.version = c.old_version
            """;

    private static final String UPDATE_ALL_IN_POSTGRESQL = "UPDATE {tasks} t SET %s FROM %s, %s RETURNING t.id"
            .formatted(
                    Column.join(Column.UPDATED_COLUMNS, column -> column.name() + " = c." + column.name()),
                    CHANGES,
                    JOIN_ROW_WITH_EXPECTED_VERSION);

    /** Deletes finished tasks from the task table, and inserts them into the history with their new values. */
    private static final String FINISH_ALL_IN_POSTGRESQL = """
            WITH c AS (SELECT * FROM %s),
                 ended AS (DELETE FROM {tasks} t USING c, %s RETURNING t.*)
            INSERT INTO {history} ({columns})
            SELECT ended.cluster, %s FROM ended JOIN c ON c.task_id = ended.id
            RETURNING id
            """.formatted(
                    CHANGES, JOIN_ROW_WITH_EXPECTED_VERSION, Column.join(Column.IN_HISTORY, TaskUpdates::newestValue));

    /** Returns the statement that writes these columns of one task, if its row still has the version that was read. */
    static String update(List<Column> columns) {
        return "UPDATE {tasks} SET " + Column.join(columns, column -> column.name() + " = :" + column.name())
                + " WHERE id = :id AND version = :oldVersion";
    }

    private static String newestValue(Column column) {
        return (Column.UPDATED_COLUMNS.contains(column) ? "c." : "ended.") + column.name();
    }

    /**
     * Writes the tasks, and returns for each task whether the version check passed.
     *
     * @param handlers the tasks to insert with the changes that pass the check, by the id of the changed task
     */
    List<Boolean> replace(List<TaskRecord> changed, Map<String, TaskRecord> handlers) {
        if (changed.isEmpty()) {
            return List.of();
        }
        // All nodes lock rows in the order of their ids. Several changes of one task keep their order.
        List<Integer> order = IntStream.range(0, changed.size())
                .boxed()
                .sorted(Comparator.comparing(i -> changed.get(i).id()))
                .toList();
        List<TaskRecord> sorted = order.stream().map(changed::get).toList();
        List<Boolean> written;
        try {
            written = writeToTaskTable(sorted, handlers);
        } catch (TaskStoreException e) {
            // Rethrows the exception, unless the history already has a row with the id of a task.
            Set<String> duplicates = quarantine.quarantineDuplicates(() -> distinctIds(sorted), e);
            written = writeToTaskTable(
                    sorted.stream()
                            .map(task -> duplicates.contains(task.id()) ? task.summary() : task)
                            .toList(),
                    handlers);
        }
        Boolean[] results = new Boolean[sorted.size()];
        for (int i = 0; i < results.length; i++) {
            results[order.get(i)] = written.get(i);
        }
        return List.of(results);
    }

    /**
     * Writes the tasks in the given transaction, and skips those with an outdated version.
     *
     * @return whether all tasks were written
     */
    boolean replace(SqlSession session, List<TaskRecord> changed) throws SQLException {
        List<TaskRecord> sorted =
                changed.stream().sorted(Comparator.comparing(TaskRecord::id)).toList();
        LaneSignals.write(session, sorted, connections.encryptedColumns());
        return !lockAndUpdate(session, sorted).contains(false);
    }

    private List<Boolean> writeToTaskTable(List<TaskRecord> sorted, Map<String, TaskRecord> handlers) {
        // One statement can change a row only once, so the PostgreSQL statements need a batch without repeated ids.
        if (connections.database() == Database.POSTGRESQL && distinctIds(sorted).size() == sorted.size()) {
            Set<String> written = updateInPostgreSql(sorted, handlers);
            return sorted.stream().map(task -> written.contains(task.id())).toList();
        }
        return write(sorted, false, session -> {
            List<Boolean> written = lockAndUpdate(session, sorted);
            insertHandlers(
                    session,
                    handlers,
                    IntStream.range(0, sorted.size()).filter(written::get).mapToObj(i -> sorted.get(i)
                            .id()));
            return written;
        });
    }

    private void insertHandlers(SqlSession session, Map<String, TaskRecord> handlers, Stream<String> writtenIds)
            throws SQLException {
        List<TaskRecord> tasks =
                writtenIds.map(handlers::get).filter(Objects::nonNull).toList();
        if (!tasks.isEmpty()) {
            new TaskInsertion(tasks, connections.encryptedColumns(), ids -> List.of()).write(session);
        }
    }

    /** Runs the statements that write the tasks, and inserts the {@linkplain LaneSignals signals} of the tasks in the same transaction. */
    private <T> T write(List<TaskRecord> tasks, boolean isOneStatement, SqlCallback<SqlSession, T> statements) {
        if (isOneStatement && tasks.stream().noneMatch(Lane::isWokenBy)) {
            return connections.runReadCommitted(statements);
        }
        return connections.runInTransaction(session -> {
            LaneSignals.write(session, tasks, connections.encryptedColumns());
            return statements.run(session);
        });
    }

    /** Compares the versions under a lock, because the drivers of MySQL and MariaDB may not report the counts of a batch. */
    private List<Boolean> lockAndUpdate(SqlSession session, List<TaskRecord> sorted) throws SQLException {
        Map<String, Long> versions = new HashMap<>();
        for (List<String> batch : SqlSession.partition(distinctIds(sorted))) {
            session.query(
                            LOCK_VERSIONS,
                            Map.of("ids", batch),
                            row -> Map.entry(row.getString("id"), row.getLong("version")))
                    .forEach(row -> versions.put(row.getKey(), row.getValue()));
        }
        List<Boolean> written = new ArrayList<>();
        List<TaskRecord> matching = new ArrayList<>();
        for (TaskRecord task : sorted) {
            // Also increments the version in the map, for a later change of the same task in this batch.
            boolean matches = versions.replace(task.id(), task.version(), task.version() + 1);
            written.add(matches);
            if (matches) {
                matching.add(task);
            }
        }
        session.batch(UPDATE, matching, this::values);
        TaskHistory.move(session, matching);
        return written;
    }

    /**
     * Updates all open tasks in one statement, and moves all finished tasks to the history in another. Two statements
     * are much cheaper than one statement per task. Returns the ids of the written tasks.
     */
    private Set<String> updateInPostgreSql(List<TaskRecord> sorted, Map<String, TaskRecord> handlers) {
        List<TaskRecord> finished = new ArrayList<>();
        List<TaskRecord> open = new ArrayList<>();
        sorted.forEach(task -> (TaskHistory.holds(task.state()) ? finished : open).add(task));
        return updateAndFinish(open, finished, handlers);
    }

    private Set<String> updateAndFinish(
            List<TaskRecord> open, List<TaskRecord> finished, Map<String, TaskRecord> handlers) {
        SqlCallback<SqlSession, Set<String>> bothStatements = session -> {
            Set<String> written = new HashSet<>(executeWithArrays(session, UPDATE_ALL_IN_POSTGRESQL, open));
            written.addAll(executeWithArrays(session, FINISH_ALL_IN_POSTGRESQL, finished));
            insertHandlers(session, handlers, written.stream());
            return written;
        };
        List<TaskRecord> all = Stream.concat(open.stream(), finished.stream()).toList();
        return write(all, handlers.isEmpty() && (finished.isEmpty() || open.isEmpty()), bothStatements);
    }

    private List<String> executeWithArrays(SqlSession session, String sql, List<TaskRecord> tasks) throws SQLException {
        if (tasks.isEmpty()) {
            return List.of();
        }
        return session.query(
                sql,
                Column.arrays(Column.UPDATED_COLUMNS, tasks, connections.encryptedColumns()),
                row -> row.getString("id"));
    }

    private Map<String, ?> values(TaskRecord task) {
        return connections.values(Column.UPDATED_COLUMNS, task);
    }

    private static List<String> distinctIds(List<TaskRecord> tasks) {
        return tasks.stream().map(TaskRecord::id).distinct().toList();
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.TaskStoreException;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.spi.TaskRecord;

/**
 * Writes changed tasks in batches, with optimistic locking. A task is written only if its row still has the version
 * that was read. Thread-safe.
 */
record TaskUpdates(TaskStoreConnections connections, TaskHistory history, CorruptRowQuarantine quarantine) {

    /** Expects the parameters from {@link Column#values}. */
    static final String UPDATE = "UPDATE {tasks} SET "
            + Column.join(Column.UPDATED_COLUMNS, column -> column.name() + " = :" + column.name())
            + " WHERE id = :id AND version = :oldVersion";

    private static final String LOCK_VERSIONS =
            "SELECT id, version FROM {tasks} {primaryKey} WHERE id IN (:ids) ORDER BY id FOR UPDATE";

    /** The table {@code c} of changes, made from {@link Column#arrays}. */
    private static final String CHANGES = "unnest(CAST(:id AS text[]), CAST(:oldVersion AS int8[]), "
            + Column.join(Column.UPDATED_COLUMNS, Column::arrayParameter) + ") AS c (task_id, old_version, "
            + Column.join(Column.UPDATED_COLUMNS, Column::name) + ")";

    /** Joins each change {@code c} with its row {@code t}. */
    private static final String UNCHANGED_ROW = """
            -- Finds the rows one by one through the primary key, in the order of the changes, which prevents deadlocks.
            LATERAL (SELECT ctid FROM {tasks} WHERE id = c.task_id AND version = c.old_version OFFSET 0) k
            -- Releases before November 2025 ("Add missing EPQ recheck for TID Scan") need the second version check.
            WHERE t.ctid = k.ctid AND t.version = c.old_version
            """;

    private static final String UPDATE_ALL_IN_POSTGRESQL = "UPDATE {tasks} t SET %s FROM %s, %s RETURNING t.id"
            .formatted(
                    Column.join(Column.UPDATED_COLUMNS, column -> column.name() + " = c." + column.name()),
                    CHANGES,
                    UNCHANGED_ROW);

    private static final String END_ALL_IN_POSTGRESQL =
            """
            WITH c AS (SELECT * FROM %s),
                 ended AS (DELETE FROM {tasks} t USING c, %s RETURNING t.*)
            INSERT INTO {history} ({columns})
            SELECT ended.cluster, %s FROM ended JOIN c ON c.task_id = ended.id
            RETURNING id
            """.formatted(CHANGES, UNCHANGED_ROW, Column.join(Column.IN_HISTORY, TaskUpdates::newestValue));

    private static String newestValue(Column column) {
        return (Column.UPDATED_COLUMNS.contains(column) ? "c." : "ended.") + column.name();
    }

    /** Writes the tasks, and returns for each task whether the version check passed. */
    List<Boolean> replace(List<TaskRecord> changed) {
        if (changed.isEmpty()) {
            return List.of();
        }
        // All nodes lock rows in the order of their ids. Several changes of one task keep their order.
        List<Integer> order = IntStream.range(0, changed.size())
                .boxed()
                .sorted(Comparator.comparing(i -> changed.get(i).id()))
                .toList();
        List<TaskRecord> sorted = order.stream().map(changed::get).toList();
        List<Boolean> written = update(sorted);
        Boolean[] all = new Boolean[sorted.size()];
        for (int i = 0; i < all.length; i++) {
            // A task that was not written was changed by another node, or is in the history and is now retried.
            all[order.get(i)] = written.get(i) || history.moveBack(sorted.get(i));
        }
        return List.of(all);
    }

    private List<Boolean> update(List<TaskRecord> sorted) {
        if (connections.database() == Database.POSTGRESQL && ids(sorted).size() == sorted.size()) {
            Set<String> written = updateInPostgreSql(sorted);
            return sorted.stream().map(task -> written.contains(task.id())).toList();
        } else if (sorted.size() == 1) {
            return connections.runReadCommitted(session -> List.of(session.update(UPDATE, values(sorted.get(0))) > 0));
        }
        return connections.runInTransaction(session ->
                session.database() == Database.MYSQL ? lockAndUpdate(session, sorted) : updateBatch(session, sorted));
    }

    private List<Boolean> updateBatch(SqlSession session, List<TaskRecord> sorted) throws SQLException {
        int[] counts = session.batch(UPDATE, sorted, this::values);
        if (IntStream.of(counts).anyMatch(count -> count < 0)) {
            throw new IllegalStateException(
                    "The JDBC driver does not report which statements of a batch changed a row. Turn off the "
                            + "driver option that rewrites batches or sends them in bulk.");
        }
        return IntStream.of(counts).mapToObj(count -> count > 0).toList();
    }

    /** Compares the versions under a lock, because the drivers of MySQL and MariaDB may not report the counts of a batch. */
    private List<Boolean> lockAndUpdate(SqlSession session, List<TaskRecord> sorted) throws SQLException {
        Map<String, Long> versions = new HashMap<>();
        for (List<String> batch : SqlSession.partition(ids(sorted))) {
            session.query(
                            LOCK_VERSIONS,
                            Map.of("ids", batch),
                            row -> Map.entry(row.getString("id"), row.getLong("version")))
                    .forEach(row -> versions.put(row.getKey(), row.getValue()));
        }
        List<Boolean> written = new ArrayList<>();
        List<TaskRecord> matching = new ArrayList<>();
        for (TaskRecord task : sorted) {
            boolean matches = versions.replace(task.id(), task.version(), task.version() + 1);
            written.add(matches);
            if (matches) {
                matching.add(task);
            }
        }
        session.batch(UPDATE, matching, this::values);
        return written;
    }

    /**
     * Updates all open tasks in one statement, and moves all finished tasks to the history in another. Two statements
     * are much cheaper than one statement per task. Returns the ids of the written tasks.
     */
    private Set<String> updateInPostgreSql(List<TaskRecord> sorted) {
        List<TaskRecord> finished = new ArrayList<>();
        List<TaskRecord> open = new ArrayList<>();
        sorted.forEach(task -> (task.state().isFinal() ? finished : open).add(task));
        try {
            return updateAndFinish(open, finished);
        } catch (TaskStoreException e) {
            Set<String> duplicates = quarantine.quarantineDuplicates(() -> ids(finished), e);
            finished.removeIf(task -> duplicates.contains(task.id()));
            return updateAndFinish(open, finished);
        }
    }

    private Set<String> updateAndFinish(List<TaskRecord> open, List<TaskRecord> finished) {
        SqlCallback<SqlSession, Set<String>> both = session -> {
            Set<String> written = new HashSet<>(writeAll(session, UPDATE_ALL_IN_POSTGRESQL, open));
            written.addAll(writeAll(session, END_ALL_IN_POSTGRESQL, finished));
            return written;
        };
        return finished.isEmpty() || open.isEmpty()
                ? connections.runReadCommitted(both)
                : connections.runInTransaction(both);
    }

    private List<String> writeAll(SqlSession session, String sql, List<TaskRecord> tasks) throws SQLException {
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

    private static List<String> ids(List<TaskRecord> tasks) {
        return tasks.stream().map(TaskRecord::id).distinct().toList();
    }
}

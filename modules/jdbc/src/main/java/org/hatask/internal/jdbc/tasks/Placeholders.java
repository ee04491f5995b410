package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.internal.durable.model.DuplicateCheck;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/** Replaces and deletes the rows that stand for tasks while a transaction commits which the store cannot join. Thread-safe. */
record Placeholders(TaskStoreConnections connections) {

    /** Ignores the state, because a slow node may find its placeholder parked, failed by an older version, or just retried. */
    private static final String DELETE = "DELETE FROM {tasks} WHERE id = :id AND claim_no = 0";

    List<TaskRecord> replace(List<TaskRecord> tasks, DuplicateCheck check) {
        Map<String, TaskRecord> kept = new HashMap<>();
        var inserted = connections
                .runInTransaction(session -> {
                    kept.clear();
                    deleteAndFindKept(session, tasks).forEach(task -> kept.put(task.id(), task));
                    List<TaskRecord> others = tasks.stream()
                            .filter(task -> !kept.containsKey(task.id()))
                            .toList();
                    return new TaskInsertion(others, connections.encryptedColumns(), check, null).write(session);
                })
                .get()
                .iterator();
        return tasks.stream()
                .map(task -> Objects.requireNonNullElseGet(kept.get(task.id()), inserted::next))
                .toList();
    }

    TaskRecord replaceWithWaiting(TaskRecord task, DuplicateCheck check) {
        TaskInsertion.Result result = connections.runInTransaction(session -> {
            List<TaskRecord> kept = deleteAndFindKept(session, List.of(task));
            return kept.isEmpty()
                    ? new TaskReplacement(task, check, connections, null).write(session)
                    : new TaskInsertion.Result(kept, null);
        });
        return result.single();
    }

    void delete(List<String> ids) {
        connections.runInTransaction(session -> {
            delete(session, ids);
            return true;
        });
    }

    private List<TaskRecord> deleteAndFindKept(SqlSession session, List<TaskRecord> tasks) throws SQLException {
        List<String> ids = tasks.stream().map(TaskRecord::id).toList();
        delete(session, ids);
        return new TaskRows(session, connections.encryptedColumns())
                .find(ids, false)
                .tasks();
    }

    private static void delete(SqlSession session, List<String> ids) throws SQLException {
        session.batch(DELETE, ids.stream().sorted().toList(), id -> Map.of("id", id));
    }
}

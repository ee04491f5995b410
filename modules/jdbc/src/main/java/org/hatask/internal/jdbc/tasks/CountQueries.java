package org.hatask.internal.jdbc.tasks;

import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.text.OneLine;

/** Counts the tasks in each state, up to {@link TaskCounts#CAP}. Thread-safe. */
record CountQueries(TaskStoreConnections connections, NameQueries names, QueueQueries queues) {

    private record Count(String task, TaskState state, long tasks) {}

    /** @param otherUnreadable the number of unreadable records that the states of the tasks do not show */
    TaskCounts counts(long otherUnreadable) {
        Map<String, Map<TaskState, Long>> byTask = new HashMap<>();
        List<String> tasks = names.inStates(StateRows.ALL_STATES);
        for (Count count : read(tasks, StateRows.ALL_STATES)) {
            byTask.computeIfAbsent(OneLine.of(count.task()), any -> new EnumMap<>(TaskState.class))
                    .put(count.state(), count.tasks());
        }
        return new TaskCounts(byTask, queues.oldestDue(tasks), otherUnreadable + countQuarantined());
    }

    /** Counts the tasks of one name in each of the states, including zeros. */
    Map<TaskState, Long> count(String task, Set<TaskState> states) {
        Map<TaskState, Long> byState = new EnumMap<>(TaskState.class);
        states.forEach(state -> byState.put(state, 0L));
        read(List.of(task), states).forEach(count -> byState.put(count.state(), count.tasks()));
        return Collections.unmodifiableMap(byState);
    }

    /** Reads all states of a name in one statement, so that a task that changes its state is not missed. Leaves out zeros. */
    private List<Count> read(List<String> tasks, Collection<TaskState> states) {
        return SubqueryBatch.inChunks(
                connections,
                StateRows.union(states, this::countOfName),
                Map.of("atMost", TaskCounts.CAP),
                tasks,
                task -> Map.of("task", task),
                (task, row) -> new Count(task, TaskState.valueOf(row.getString("state")), row.getLong("tasks")));
    }

    private String countOfName(StateRows rows) {
        String newest = connections.dialect().first(":atMost", """
                SELECT id FROM %s
                WHERE cluster = {cluster} AND {byState} AND state = '%s' AND task = :task#
                ORDER BY {fixed cluster, state, task} submitted_at DESC, id DESC
                """.formatted(rows.byState(), rows.state()));
        return "SELECT # AS slot, '%s' AS state, COUNT(*) AS tasks FROM (%s) c HAVING COUNT(*) > 0"
                .formatted(rows.state(), newest);
    }

    long countQuarantined() {
        String sql = "SELECT COUNT(*) FROM ((%s) UNION ALL (%s)) q"
                .formatted(
                        quarantined("{tasks} {index task_state}"), quarantined("{history} {index task_history_state}"));
        return connections.queryLong(sql, Map.of("atMost", TaskCounts.CAP));
    }

    private String quarantined(String tableWithHint) {
        return connections.dialect().first(":atMost", """
                SELECT id FROM %s
                WHERE cluster = {cluster} AND {byState} AND state = 'QUARANTINED' ORDER BY {fixed cluster, state} task
                """.formatted(tableWithHint));
    }
}

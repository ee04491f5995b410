package org.hatask.internal.jdbc.tasks;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.TaskState;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskDialect.NextName;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/**
 * Finds the names that have stored tasks, by skipping through an index. The queries that list and count tasks then read a limited number
 * of index entries for each name. Their cost therefore depends on the number of names and not on the number of tasks. Thread-safe.
 *
 * @param lastNames the last result of each search. It only makes the next search faster, and cannot change its result
 */
record NameQueries(TaskStoreConnections connections, Map<String, Set<String>> lastNames) {

    NameQueries(TaskStoreConnections connections) {
        this(connections, new ConcurrentHashMap<>());
    }

    List<String> inStates(Collection<TaskState> states) {
        return search((from, previous) -> firstOf(StateRows.union(states, rows -> nextInState(rows, from, previous))));
    }

    List<String> withUnresolvedFailures() {
        return search((from, previous) -> firstOf(nextFailed(from, previous)));
    }

    List<String> withSchedules() {
        return search((from, previous) -> firstOf(connections.dialect().first(1, """
                SELECT task FROM {schedules} {primaryKey} WHERE cluster = {cluster} AND task >= %s AND task > %s
                ORDER BY {fixed cluster} task
                """.formatted(from, previous))));
    }

    String nextInState(StateRows rows, String from, String previous) {
        return connections.dialect().first(1, """
                SELECT task FROM %s
                WHERE cluster = {cluster} AND {byState} AND state = '%s' AND task >= %s AND task > %s
                ORDER BY {fixed cluster, state} task
                """.formatted(rows.byState(), rows.state(), from, previous));
    }

    String nextFailed(String from, String previous) {
        return connections.dialect().first(1, """
                SELECT task FROM {tasks} {index task_failed}
                WHERE cluster = {cluster} AND {unresolved} AND task >= %s AND task > %s
                ORDER BY {fixed cluster, unresolved} task
                """.formatted(from, previous));
    }

    static String firstOf(String names) {
        return "SELECT task FROM (" + names + ") n ORDER BY task LIMIT 1";
    }

    private List<String> search(NextName nextName) {
        if (!connections.dialect().usesLateralJoins()) {
            return skipFromLastNames(nextName);
        }
        return connections
                .forShortWork()
                .runAutoCommit(session ->
                        TaskDialect.of(session).skipThroughNames(session, nextName, row -> row.getString("task")));
    }

    /** Skips on from all names of the last search together, so that only a new name costs a round trip of its own. */
    private List<String> skipFromLastNames(NextName nextName) {
        String query = "SELECT # AS slot, task FROM (" + nextName.sql(":from#", ":previous#") + ") f";
        Set<String> visited = new HashSet<>(lastNames.getOrDefault(query, Set.of()));
        visited.add("");
        Set<String> names = new TreeSet<>();
        List<String> starts = List.copyOf(visited);
        while (!starts.isEmpty()) {
            List<String> found = SubqueryBatch.inChunks(
                    connections,
                    query,
                    Map.of(),
                    starts,
                    TaskDialect::afterName,
                    (start, row) -> row.getString("task"));
            names.addAll(found);
            starts = found.stream().filter(visited::add).toList();
        }
        lastNames.put(query, names);
        return List.copyOf(names);
    }
}

package org.hatask.internal.jdbc.tasks;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.UnreadableGroup;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskDialect.NextName;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/** Finds the tasks that have failed, are quarantined, or cannot be read by some nodes. Thread-safe. */
record ProblemQueries(TaskStoreConnections connections, NameQueries names) {

    /** The maximum number of quarantined rows of a name that are searched for those with a key. */
    private static final int MAX_QUARANTINED = 1000;

    private static final String CHECKSUM_COLUMNS = "task, id, state, claim_no, failed_at, ended_at";

    private static final String OLDEST = "failed_at";
    private static final String NEWEST = "failed_at DESC, id DESC";

    /** With equal bounds in a BETWEEN, MariaDB would sort the whole group. */
    private static final Sql UNREADABLE =
            new Sql(d -> d.first(":atMost", """
            SELECT id, task, unreadable_on, unreadable_group FROM {tasks} {index task_unreadable}
            WHERE cluster = {cluster} AND unreadable_group > :after AND unreadable_group <= :last AND %s
            ORDER BY {fixed cluster} unreadable_group, due_at, submitted_at
            """.formatted(d.filter("{waiting} AND {decryptable}"))));

    /** Adds up a hash of each row. A task cannot get another error without another claim or another end. */
    Map<String, Long> failureChecksums(int atMostPerName) {
        NextName nextName = (from, previous) -> NameQueries.firstOf(
                orHalting(names.nextFailed(from, previous), rows -> names.nextInState(rows, from, previous)));
        return connections
                .runAutoCommit(session -> TaskDialect.of(session)
                        .forEachName(
                                session,
                                nextName,
                                task -> checksum(task, atMostPerName),
                                row -> Map.entry(row.getString("task"), row.getLong("total"))))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Long::sum));
    }

    private String checksum(String task, int atMost) {
        String problems = orHalting(
                failures(CHECKSUM_COLUMNS, task, OLDEST, atMost), rows -> newest(CHECKSUM_COLUMNS, rows, task, atMost));
        String hash = connections.dialect().hash("CONCAT_WS('/', " + CHECKSUM_COLUMNS + ")");
        return "SELECT task, SUM(%s) AS total FROM (%s UNION ALL (%s)) r GROUP BY task"
                .formatted(hash, problems, failures(CHECKSUM_COLUMNS, task, NEWEST, 1));
    }

    /** Joins a query of the unresolved failures with a query of each state that can halt a key without such a failure. */
    private static String orHalting(String ofFailures, Function<StateRows, String> ofState) {
        return "(%s) UNION ALL (%s) UNION ALL (%s)"
                .formatted(
                        ofFailures,
                        ofState.apply(StateRows.inTasks(TaskState.PARKED.name())),
                        ofState.apply(StateRows.inTasks(TaskRows.QUARANTINED)));
    }

    private String failures(String columns, String task, String order, Object atMost) {
        return connections.dialect().first(atMost, """
                SELECT %s FROM {tasks} {index task_failed}
                WHERE cluster = {cluster} AND {unresolved} AND task = %s
                ORDER BY {fixed cluster, unresolved, task} %s
                """.formatted(columns, task, order));
    }

    private String newest(String columns, StateRows rows, String task, Object atMost) {
        return connections.dialect().first(atMost, """
                SELECT %s FROM %s
                WHERE cluster = {cluster} AND {byState} AND state = '%s' AND task = %s
                ORDER BY {fixed cluster, state, task} submitted_at DESC, id DESC
                """.formatted(columns, rows.byState(), rows.state(), task));
    }

    List<FailedRun> failedRuns(String task, int atMost) {
        return connections.query(
                failures("id, failed_at", ":task", OLDEST, ":atMost"),
                Map.of("task", task, "atMost", atMost),
                row -> new FailedRun(task, row.getString("id"), QueueQueries.notBefore1970(row, "failed_at")));
    }

    List<String> quarantined(String task, int atMost) {
        String sql = "SELECT id FROM (%s) q WHERE key_hash IS NOT NULL ORDER BY id"
                .formatted(newest("id, key_hash", StateRows.inTasks(TaskRows.QUARANTINED), ":task", ":atMost"));
        return connections.queryIds(sql, Map.of("task", task, "atMost", MAX_QUARANTINED)).stream()
                .limit(atMost)
                .toList();
    }

    List<UnreadableGroup> unreadableGroups() {
        return Stream.iterate(
                        groupFrom(0),
                        Optional::isPresent,
                        last -> groupFrom(last.orElseThrow().id() + 1))
                .map(Optional::orElseThrow)
                .toList();
    }

    private Optional<UnreadableGroup> groupFrom(long first) {
        return connections.queryOne(
                UNREADABLE.in(connections),
                Map.of("after", first - 1, "last", TaskRows.MAX_COUNTER, "atMost", 1),
                row -> new UnreadableGroup(
                        row.getLong("unreadable_group"), row.getString("task"), TaskRows.unreadableOn(row)));
    }

    List<String> unreadable(UnreadableGroup group, int atMost) {
        return connections.queryIds(
                UNREADABLE.in(connections), Map.of("after", group.id() - 1, "last", group.id(), "atMost", atMost));
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskQuery.Position;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.UnreadableGroup;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.claim.ClaimStrategy;
import org.hatask.internal.jdbc.claim.DueQueues;
import org.hatask.internal.jdbc.claim.JdbcClaim;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.IdempotencyKey;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.text.OneLine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the queries that list and count tasks for {@link JdbcTaskStore}. A query finds the task names by skipping
 * through an index, and then reads a limited number of index entries for each name. The cost therefore depends on the
 * number of names and not on the number of tasks.
 *
 * <p>The statements are templates with
 * the placeholders of {@code TaskTables}.
 *
 * @param lastNames the last result of each search for names. It only makes the next search faster, and cannot change its result
 */
record TaskQueries(
        TaskStoreConnections connections, CorruptRowQuarantine quarantine, Map<String, Set<String>> lastNames) {

    private static final Logger log = LoggerFactory.getLogger(TaskQueries.class);

    /** The maximum number of rows that a list skips, for example because this node has no encryption key for them. */
    private static final int MAX_SKIPPED = 1000;

    private static final int MAX_CLUSTERS_LOGGED = 20;

    private static final Comparator<IndexEntry> NEWEST_FIRST =
            Comparator.comparing(IndexEntry::time).thenComparing(IndexEntry::id).reversed();

    private static final List<TaskState> ALL_STATES = List.of(TaskState.values());

    /** A query for {@link #inEach}. See {@link TaskDialect#skipThroughNames}. */
    private static final Sql NEXT_NAME = Sql.first(1, """
            SELECT task FROM {table} {stateIndex}
            WHERE cluster = {cluster} AND {byState} AND state = {state} AND task >= :from AND task > :previous
            ORDER BY {fixed cluster, state} task
            """);

    private static final Sql NEWEST = Sql.first(":atMost", """
            SELECT %s FROM {table} {stateIndex}
            WHERE cluster = {cluster} AND {byState} AND state = {state} AND task = :task %s
            ORDER BY {fixed cluster, state, task} submitted_at DESC, id DESC
            """);

    /** One statement reads all states of a name, so a task that changes its state is not missed. */
    private static final Sql COUNTS = new Sql(d -> inEach(
            ALL_STATES,
            "SELECT # AS slot, {state} AS state, COUNT(*) AS tasks FROM (%s) c HAVING COUNT(*) > 0"
                    .formatted(ofItem(NEWEST.in(d).formatted("id", "")))));

    private static final Sql QUARANTINED = Sql.first(":atMost", """
            SELECT id FROM {table} {stateIndex}
            WHERE cluster = {cluster} AND {byState} AND state = {state} ORDER BY {fixed cluster, state} task
            """);

    private static final Sql COUNT_QUARANTINED = new Sql(d -> "SELECT COUNT(*) FROM ((%s) UNION ALL (%s)) q"
            .formatted(
                    inState(TaskRows.QUARANTINED, false, QUARANTINED.in(d)),
                    inState(TaskRows.QUARANTINED, true, QUARANTINED.in(d))));

    private static final Sql QUARANTINED_WITH_KEY =
            new Sql(d -> "SELECT id FROM (%s) q WHERE key_hash IS NOT NULL ORDER BY id"
                    .formatted(inState(TaskRows.QUARANTINED, false, NEWEST.in(d).formatted("id, key_hash", ""))));

    private static final Sql START_OF_QUEUE = Sql.first(
            ":atMost",
            "SELECT %s FROM {tasks} {index task_ready} WHERE " + DueQueues.inQueue(":task", ":keyed", ":priority")
                    + " %s " + DueQueues.BY_DUE_TIME);

    private static final String DUE = "AND due_at <= {now}";

    /** Selects the numbers of waiting tasks and of due tasks in a queue. */
    private static final Sql QUEUE_LENGTH =
            new Sql(d -> """
            SELECT # AS slot, COUNT(*) AS tasks, COUNT(CASE WHEN due_at <= {now} THEN 1 END) AS due FROM (%s) q HAVING COUNT(*) > 0
            """.formatted(ofItem(START_OF_QUEUE.in(d).formatted("due_at", "{due}"))));

    private static final Sql OLDEST_DUE =
            new Sql(d -> """
            SELECT # AS slot, MIN(due_at) AS oldest, {now} AS clock FROM (%s) q WHERE NOT outdated HAVING COUNT(*) > 0
            """.formatted(ofItem(START_OF_QUEUE.in(d).formatted("due_at, {outdated} AS outdated", DUE))));

    private static final Sql FIRST_DUE =
            new Sql(d -> "SELECT id FROM (%s) q WHERE startable ORDER BY due_at, id LIMIT 1"
                    .formatted(START_OF_QUEUE
                            .in(d)
                            .formatted("id, due_at, (NOT {outdated} AND {decryptable}) AS startable", DUE)));

    /** With equal bounds in a BETWEEN, MariaDB would sort the whole group. */
    private static final Sql UNREADABLE =
            new Sql(d -> d.first(":atMost", """
            SELECT id, task, unreadable_on, unreadable_group FROM {tasks} {index task_unreadable}
            WHERE cluster = {cluster} AND unreadable_group > :after AND unreadable_group <= :last AND %s
            ORDER BY {fixed cluster} unreadable_group, due_at, submitted_at
            """.formatted(d.filter("{waiting} AND {decryptable}"))));

    private static final String IDEMPOTENCY_KEY_OWNER =
            "SELECT id FROM {keys} WHERE cluster = {cluster} AND task = :task AND idempotency_key = :key";

    private static final Sql NEXT_FAILED_NAME = Sql.first(1, """
            SELECT task FROM {tasks} {index task_failed}
            WHERE cluster = {cluster} AND {unresolved} AND task >= :from AND task > :previous
            ORDER BY {fixed cluster, unresolved} task
            """);

    private static final Sql FAILED_RUNS = Sql.first(":atMost", """
            SELECT %s FROM {tasks} {index task_failed}
            WHERE cluster = {cluster} AND {unresolved} AND task = :task
            ORDER BY {fixed cluster, unresolved, task} failed_at
            """);

    private static final Sql PAGE =
            new Sql(d -> NEWEST.in(d).formatted("submitted_at, id", beforePosition(d, "submitted_at")));

    private static final Sql PAGE_OF_KEY =
            new Sql(d -> d.first(":atMost", """
            SELECT submitted_at, id FROM {table} {keyIndex}
            WHERE cluster = {cluster} AND key_hash = :key AND task = :task AND {keyedState} = {state} %s
            ORDER BY {fixed cluster, key_hash, task, state} submitted_at DESC, id DESC
            """.formatted(beforePosition(d, "submitted_at"))));

    private static final Sql PAGE_OF_FAILURES =
            new Sql(d -> d.first(":atMost", """
            SELECT failed_at, id FROM {tasks} {index task_failed}
            WHERE cluster = {cluster} AND {unresolved} AND task = :task AND failed_at >= :failedFrom %s
            ORDER BY {fixed cluster, unresolved, task} failed_at DESC, id DESC
            """.formatted(beforePosition(d, "failed_at"))));

    private static final String SIZES = """
            SELECT id, %1$s FROM {tasks} {primaryKey} WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster}
            UNION ALL SELECT id, %1$s FROM {history} {primaryKey} WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster}
            """.formatted(Column.ENCRYPTED.stream()
            .map(column -> "COALESCE(OCTET_LENGTH(" + column + "), 0)")
            .collect(Collectors.joining(" + ")));

    private static final Sql NEXT_CLUSTER = Sql.first(
            1, "SELECT cluster FROM {tasks} {index task_state} WHERE cluster >= :from AND {byState} ORDER BY cluster");

    private static final String RUNNING_CLUSTERS =
            "SELECT DISTINCT cluster FROM {workers} WHERE recover_after IS NULL AND lease_until > {now}";

    TaskQueries(TaskStoreConnections connections, CorruptRowQuarantine quarantine) {
        this(connections, quarantine, new ConcurrentHashMap<>());
    }

    /** Lets a query take its name and priority from an item of a {@link SubqueryBatch}. */
    private static String ofItem(String query) {
        return query.replace(":task", ":task#").replace(":priority", ":priority#");
    }

    static String beforePosition(TaskDialect dialect, String timeColumn) {
        return "AND " + timeColumn + " <= :time AND " + dialect.beforePosition(timeColumn);
    }

    /** Joins one copy of the query for each state. Each copy reads the table that holds the tasks in its state. */
    private static String inEach(Collection<TaskState> states, String query) {
        return states.stream()
                .sorted()
                .map(state -> inState(state.name(), TaskHistory.holds(state), query))
                .collect(Collectors.joining(") UNION ALL (", "(", ")"));
    }

    private static String inState(String state, boolean inHistory, String query) {
        return query.replace("{state}", "'" + state + "'")
                .replace("{table}", inHistory ? "{history}" : "{tasks}")
                .replace("{stateIndex}", inHistory ? "{index task_history_state}" : "{index task_state}")
                .replace("{keyedState}", inHistory ? "state" : "{keyedState}")
                .replace("{keyIndex}", inHistory ? "{index task_history_by_key}" : "{index task_by_key}");
    }

    /** @param otherUnreadable the number of unreadable records that the states of the tasks do not show */
    TaskCounts counts(long otherUnreadable) {
        Map<String, Map<TaskState, Long>> byTask = new HashMap<>();
        List<String> names = names(ALL_STATES);
        record Count(String task, TaskState state, long tasks) {}
        for (Count count : forNames(
                COUNTS.in(connections),
                Map.of("atMost", TaskCounts.CAP),
                names,
                (task, row) -> new Count(task, TaskState.valueOf(row.getString("state")), row.getLong("tasks")))) {
            byTask.computeIfAbsent(OneLine.of(count.task()), any -> new EnumMap<>(TaskState.class))
                    .put(count.state(), count.tasks());
        }
        return new TaskCounts(byTask, oldestDue(names), otherUnreadable + countQuarantined());
    }

    long countQuarantined() {
        return connections.queryLong(COUNT_QUARANTINED.in(connections), Map.of("atMost", TaskCounts.CAP));
    }

    private Map<String, Duration> oldestDue(List<String> names) {
        return forQueues(
                        OLDEST_DUE.in(connections),
                        JdbcClaim.MAX_SKIPPED,
                        queues(names),
                        (queue, row) -> Map.entry(
                                OneLine.of(queue.task()),
                                Duration.between(notBefore1970(row, "oldest"), SqlTimes.require(row, "clock"))))
                .stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, Map.Entry::getValue, BinaryOperator.maxBy(Duration::compareTo)));
    }

    /** The age of a much earlier time, which only a corrupt row has, would overflow. */
    private static Instant notBefore1970(ResultSet row, String column) throws SQLException {
        return StoredTimes.later(Instant.EPOCH, SqlTimes.require(row, column));
    }

    /**
     * Adds up the queues of each name. A round reads one queue of every name. Once the count of a name has reached its cap, only due tasks
     * are read.
     */
    List<WaitingTasks> waiting() {
        Map<String, Deque<DueQueues.Head>> unread =
                queues(names(List.of(TaskState.PENDING, TaskState.RETRY_WAIT))).stream()
                        .collect(Collectors.groupingBy(DueQueues.Head::task, Collectors.toCollection(ArrayDeque::new)));
        Map<String, WaitingTasks> sums = new HashMap<>();
        while (!unread.isEmpty()) {
            List<DueQueues.Head> toCount = new ArrayList<>();
            List<DueQueues.Head> toCountIfDue = new ArrayList<>();
            unread.forEach((task, queues) -> {
                WaitingTasks sum = sums.getOrDefault(OneLine.of(task), new WaitingTasks(task, 0, 0));
                DueQueues.Head next = queues.remove();
                if (sum.due() < TaskCounts.CAP) {
                    (sum.count() < TaskCounts.CAP ? toCount : toCountIfDue).add(next);
                }
            });
            unread.values().removeIf(Deque::isEmpty);
            Stream.concat(lengths(toCount, "").stream(), lengths(toCountIfDue, DUE).stream())
                    .forEach(part -> sums.merge(part.task(), part, WaitingTasks::plus));
        }
        return List.copyOf(sums.values());
    }

    private List<WaitingTasks> lengths(List<DueQueues.Head> queues, String condition) {
        return forQueues(
                QUEUE_LENGTH.in(connections).replace("{due}", condition),
                TaskCounts.CAP,
                queues,
                (queue, row) -> new WaitingTasks(queue.task(), row.getLong("tasks"), row.getLong("due")));
    }

    boolean hasDue(Collection<String> names) {
        return connections.runAutoCommit(
                session -> ClaimStrategy.of(session.dialect()).hasDue(session, names));
    }

    Optional<TaskRecord> firstDue(String task) {
        return queues(List.of(task)).stream()
                .sorted(Comparator.comparingInt(DueQueues.Head::priority)
                        .reversed()
                        .thenComparing(DueQueues.Head::dueAt))
                .map(queue -> connections.queryIds(FIRST_DUE.in(connections), parameters(queue, JdbcClaim.MAX_SKIPPED)))
                .filter(ids -> !ids.isEmpty())
                .findFirst()
                .flatMap(ids -> quarantine.find(ids, false).stream().findFirst());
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

    private List<DueQueues.Head> queues(List<String> names) {
        return names.isEmpty()
                ? List.of()
                : connections.runAutoCommit(
                        session -> ClaimStrategy.of(session.dialect()).heads(session, names));
    }

    private static Map<String, ?> parameters(DueQueues.Head queue, long atMost) {
        return Map.of("task", queue.task(), "keyed", queue.keyed(), "priority", queue.priority(), "atMost", atMost);
    }

    private <T> List<T> forNames(
            String query, Map<String, ?> common, List<String> names, SubqueryBatch.RowMapper<String, T> mapper) {
        return SubqueryBatch.inChunks(connections, query, common, names, task -> Map.of("task", task), mapper);
    }

    private <T> List<T> forQueues(
            String query, int atMost, List<DueQueues.Head> queues, SubqueryBatch.RowMapper<DueQueues.Head, T> mapper) {
        List<T> rows = new ArrayList<>();
        queues.stream()
                .collect(Collectors.groupingBy(DueQueues.Head::keyed))
                .forEach((keyed, alike) -> rows.addAll(SubqueryBatch.inChunks(
                        connections,
                        query,
                        Map.of("keyed", keyed, "atMost", atMost),
                        alike,
                        queue -> Map.of("task", queue.task(), "priority", (long) queue.priority()),
                        mapper)));
        return rows;
    }

    /** Returns the names of the tasks in these states. */
    private List<String> names(Collection<TaskState> states) {
        return skipThroughNames(firstName(inEach(states, NEXT_NAME.in(connections))));
    }

    /** Returns the names of the tasks that the query may match. */
    private List<String> names(TaskQuery query) {
        return query.failedFrom() == null
                ? names(states(query))
                : skipThroughNames(firstName(NEXT_FAILED_NAME.in(connections)));
    }

    private List<String> skipThroughNames(String nextName) {
        if (!connections.dialect().usesLateralJoins()) {
            return skipFromLastNames(nextName);
        }
        return connections.runAutoCommit(
                session -> TaskDialect.of(session).skipThroughNames(session, nextName, row -> row.getString("task")));
    }

    /** Skips on from all names of the last search together, so that only a new name costs a round trip of its own. */
    private List<String> skipFromLastNames(String nextName) {
        String query = "SELECT # AS slot, task FROM (%s) f".formatted(nextName.replaceAll(":from|:previous", "$0#"));
        Set<String> visited = new HashSet<>(lastNames.getOrDefault(nextName, Set.of()));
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
        lastNames.put(nextName, names);
        return List.copyOf(names);
    }

    private static String firstName(String union) {
        return "SELECT task FROM (" + union + ") n ORDER BY task LIMIT 1";
    }

    /** Adds up a hash of each row. A task cannot get another error without another claim or another end. */
    Map<String, Long> failureChecksums(int atMostPerName) {
        String columns = "task, id, state, claim_no, failed_at, ended_at";
        String nextName = firstName(orHalting(NEXT_FAILED_NAME.in(connections), NEXT_NAME.in(connections)));
        String rows = orHalting(
                FAILED_RUNS.in(connections).formatted(columns),
                NEWEST.in(connections).formatted(columns, ""));
        String checksum = "SELECT task, SUM(%s) AS total FROM (%s) r GROUP BY task"
                .formatted(
                        connections.dialect().hash("CONCAT_WS('/', " + columns + ")"),
                        rows.replace(":atMost", Integer.toString(atMostPerName)));
        return connections
                .runAutoCommit(session -> TaskDialect.of(session)
                        .forEachName(
                                session,
                                nextName,
                                checksum,
                                row -> Map.entry(row.getString("task"), row.getLong("total"))))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Long::sum));
    }

    /** Joins a query of the unresolved failures with a query of each state that can halt a key without such a failure. */
    private static String orHalting(String ofFailures, String ofState) {
        return "(%s) UNION ALL (%s) UNION ALL (%s)"
                .formatted(
                        ofFailures,
                        inState(TaskState.PARKED.name(), false, ofState),
                        inState(TaskRows.QUARANTINED, false, ofState));
    }

    List<FailedRun> failedRuns(String task, int atMost) {
        return connections.query(
                FAILED_RUNS.in(connections).formatted("id, failed_at"),
                Map.of("task", task, "atMost", atMost),
                row -> new FailedRun(task, row.getString("id"), notBefore1970(row, "failed_at")));
    }

    List<String> quarantined(String task, int atMost) {
        return connections
                .queryIds(QUARANTINED_WITH_KEY.in(connections), Map.of("task", task, "atMost", MAX_SKIPPED))
                .stream()
                .limit(atMost)
                .toList();
    }

    /** Returns the id of the task that owns the idempotency key, or an empty list. */
    List<String> idempotencyKeyOwner(String task, String idempotencyKey) {
        if (idempotencyKey.indexOf('\0') >= 0 || task.indexOf('\0') >= 0) {
            return List.of();
        }
        Object storedKey = new IdempotencyKey(task, idempotencyKey).storedKey(connections.dialect());
        return connections.queryIds(IDEMPOTENCY_KEY_OWNER, Map.of("task", task, "key", storedKey));
    }

    Map<String, Long> sizes(Collection<String> ids) {
        Map<String, Long> sizes = new HashMap<>();
        for (List<String> chunk : SqlSession.partition(List.copyOf(ids))) {
            connections.query(
                    SIZES, Map.of("ids", chunk), row -> sizes.merge(row.getString(1), row.getLong(2), Long::sum));
        }
        return sizes;
    }

    List<TaskRecord> list(TaskQuery query) {
        List<String> names = query.task() == null ? names(query) : List.of(query.task());
        String anyKey = query.anyKey();
        List<TaskRecord> page = list(names, query);
        if (anyKey == null) {
            return page;
        }
        List<String> owners = names.stream()
                .flatMap(task -> idempotencyKeyOwner(task, anyKey).stream())
                .filter(id -> page.stream().noneMatch(listed -> listed.id().equals(id)))
                .toList();
        return Stream.concat(
                        page.stream(), quarantine.find(owners, false).stream().filter(query::matches))
                .sorted(query.order())
                .limit(query.atMost())
                .toList();
    }

    /**
     * The position of a row in a list. Unlike a {@link Position}, an entry may have the invalid time of a corrupt row.
     */
    private record IndexEntry(Instant time, String id) {}

    /** Finds the positions of a page in the index, and then reads only the rows of that page. */
    private List<TaskRecord> list(List<String> names, TaskQuery query) {
        Position start = query.after();
        int atMost = query.atMost();
        List<TaskRecord> page = new ArrayList<>();
        IndexEntry after = start == null ? new IndexEntry(SqlTimes.MAX, "") : new IndexEntry(start.time(), start.id());
        // The caller treats a short page as the last page.
        // So further tasks replace those that are corrupt or have changed meanwhile.
        for (int read = 0; page.size() < atMost && read - page.size() < MAX_SKIPPED; ) {
            int size = atMost - page.size();
            List<IndexEntry> positions = positions(names, query, after, size);
            read += positions.size();
            List<String> ids = positions.stream().map(IndexEntry::id).toList();
            quarantine.find(ids, false).stream()
                    .filter(query::matches)
                    .sorted(query.order())
                    .forEach(page::add);
            if (positions.size() < size) {
                break;
            }
            after = positions.get(size - 1);
        }
        return page;
    }

    private static Collection<TaskState> states(TaskQuery query) {
        return query.states().isEmpty() ? ALL_STATES : query.states();
    }

    private List<IndexEntry> positions(List<String> names, TaskQuery query, IndexEntry after, int atMost) {
        String taskKey = query.anyKey();
        Instant failedFrom = query.failedFrom();
        String time = failedFrom == null ? "submitted_at" : "failed_at";
        String pages = failedFrom == null
                ? inEach(states(query), (taskKey == null ? PAGE : PAGE_OF_KEY).in(connections))
                : PAGE_OF_FAILURES.in(connections);
        String sql = "SELECT # AS slot, %1$s, id FROM (%2$s) p ORDER BY %1$s DESC, id DESC LIMIT :atMost"
                .formatted(time, ofItem(pages));
        Map<String, Object> parameters =
                new HashMap<>(Map.of("atMost", atMost, "time", after.time(), "id", after.id()));
        if (failedFrom != null) {
            parameters.put("failedFrom", failedFrom);
        } else if (taskKey != null) {
            connections.checkTables(); // Loads the secret of the hash.
            parameters.put("key", connections.encryptedColumns().keyHash(taskKey));
        }
        return forNames(
                        sql,
                        parameters,
                        names,
                        (task, row) -> new IndexEntry(SqlTimes.require(row, time), row.getString("id")))
                .stream()
                .sorted(NEWEST_FIRST)
                .limit(atMost)
                .toList();
    }

    /** Logs the other clusters that have open tasks, because a renamed cluster leaves its tasks under the old name. */
    void logOtherClusters(JdbcStoreSettings settings) {
        List<String> others = new ArrayList<>();
        Optional<String> next = clusterAfter("");
        for (; next.isPresent() && others.size() < MAX_CLUSTERS_LOGGED; next = clusterAfter(next.get())) {
            next.filter(name -> !name.equals(settings.cluster()))
                    .map(OneLine::of)
                    .ifPresent(others::add);
        }
        if (others.isEmpty()) {
            return;
        }
        List<String> running = connections.query(RUNNING_CLUSTERS, Map.of(), row -> row.getString("cluster"));
        log.atLevel(running.containsAll(others) ? Level.INFO : Level.WARN)
                .log(
                        "Table {} also has tasks of the clusters {}, of which {} have no running node. This node runs only"
                                + " the tasks of cluster '{}'. If this application was renamed, set ha.cluster to its former name.",
                        settings.table(),
                        others,
                        others.stream().filter(name -> !running.contains(name)).toList(),
                        settings.cluster());
    }

    private Optional<String> clusterAfter(String previous) {
        // '!' sorts before every character of a cluster name.
        return connections.queryOne(
                NEXT_CLUSTER.in(connections), Map.of("from", previous + '!'), row -> row.getString("cluster"));
    }
}

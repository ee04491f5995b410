package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskQuery.Position;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the queries that list and count tasks for {@link JdbcTaskStore}. A query finds the task names by skipping
 * through an index, and then reads a limited number of index entries for each name. The cost therefore depends on the
 * number of names and not on the number of tasks.
 *
 * <p>A <em>queue</em> consists of the waiting tasks of one name, method signature and {@linkplain DueQueues level}. The statements are templates with
 * the placeholders of {@link TaskTables}.
 */
record TaskQueries(TaskStoreConnections connections, CorruptRowQuarantine quarantine) {

    private static final Logger log = LoggerFactory.getLogger(TaskQueries.class);

    /** The maximum number of rows that a list skips, for example because this node has no encryption key for them. */
    private static final int MAX_SKIPPED = 1000;

    private static final int MAX_CLUSTERS_LOGGED = 20;

    private static final Comparator<IndexEntry> NEWEST_FIRST = Comparator.comparing(IndexEntry::submittedAt)
            .thenComparing(IndexEntry::id)
            .reversed();

    static final String SELECT_PAUSED_NAMES = "SELECT name AS task FROM {control} WHERE cluster = {cluster} AND paused";

    /** Expects the parameters from {@link #after}. */
    private static final String NEXT_NAME = """
            SELECT task FROM (
                ({first 1 SELECT task FROM {tasks} {index state}
                 WHERE cluster = {cluster} AND task >= :from AND task > :previous AND state_group IS NOT NULL
                 ORDER BY {h2 cluster,} task})
                UNION ALL
                ({first 1 SELECT task FROM {history} {index history_state}
                 WHERE cluster = {cluster} AND task >= :from AND task > :previous AND state_group IS NOT NULL
                 ORDER BY {h2 cluster,} task})
            ) n ORDER BY task LIMIT 1
            """;

    /**
     * Expects the parameters from {@link #after}. Only PostgreSQL's index is limited to waiting tasks. In other
     * databases, the row that is found may have no level.
     */
    private static final String FIRST_QUEUE_OF_NEXT_NAME = """
            {first 1 SELECT task, signature, signature_hash, ready_level FROM {tasks} {index ready}
             WHERE cluster = {cluster} AND task >= :from AND task > :previous {postgresql AND ready_at IS NOT NULL}
             ORDER BY {h2 cluster,} task, signature_hash, ready_level}
            """;

    private static final String NEXT_QUEUE_OF_NAME = """
            {first 1 SELECT task, signature, signature_hash, ready_level FROM {tasks} {index ready}
             WHERE cluster = {cluster} AND task = :task AND signature_hash >= :hash {postgresql AND ready_at IS NOT NULL}
             ORDER BY {h2 cluster, task,} signature_hash, ready_level}
            """;

    private static final String NEXT_QUEUE_OF_SIGNATURE = """
            {first 1 SELECT task, signature, signature_hash, ready_level FROM {tasks} {index ready}
             WHERE cluster = {cluster} AND task = :task AND signature_hash = :hash AND ready_level >= :level
               {postgresql AND ready_at IS NOT NULL}
             ORDER BY {h2 cluster, task, signature_hash,} ready_level}
            """;

    private static final String HEAD_OF_QUEUE = """
            FROM (
                {first :atMost SELECT {selected} FROM {tasks} {index ready}
                 WHERE cluster = {cluster} AND task = :task AND signature_hash = %s AND ready_level = :level
                   AND ready_at >= {earliest} {due}
                 ORDER BY {h2 cluster, task, signature_hash, ready_level,} ready_at}) q
            """.formatted(TaskTables.hash(":signature"));

    private static final String DUE = "AND ready_at <= {nowMillis}";

    /** Selects the numbers of waiting tasks and of due tasks in a queue. */
    private static final String QUEUE_LENGTH = "SELECT COUNT(*), COUNT(CASE WHEN ready_at <= {nowMillis} THEN 1 END) "
            + HEAD_OF_QUEUE.replace("{selected}", "ready_at");

    /** Selects for how many milliseconds the first task of a queue has been due. */
    private static final String OLDEST_DUE = "SELECT {nowMillis} - MIN(GREATEST(ready_at, 0)) "
            + HEAD_OF_QUEUE.replace("{selected}", "ready_at, outdated_at").replace("{due}", DUE)
            + "WHERE {notOutdated} HAVING COUNT(*) > 0";

    private static final String KEY_OWNER =
            "SELECT id FROM {keys} WHERE cluster = {cluster} AND task = :task AND idempotency_key = :key";

    /** Expects the parameters from {@link #after}. */
    private static final String FAILED_RUNS = """
            SELECT failed_task, id, failed_at FROM (
                ({first :atMost SELECT failed_task, id, failed_at FROM {tasks} {index failed}
                 WHERE cluster = {cluster} AND failed_task >= :from AND failed_task > :previous
                 ORDER BY {h2 cluster,} failed_task, failed_at})
                UNION ALL
                ({first :atMost SELECT failed_task, id, failed_at FROM {history} {index history_failed}
                 WHERE cluster = {cluster} AND failed_task >= :from AND failed_task > :previous
                 ORDER BY {h2 cluster,} failed_task, failed_at})
            ) r ORDER BY failed_task, failed_at LIMIT :atMost
            """;

    /**
     * Selects the states and their counts. One statement reads all ranges of a name, so a task that changes its state
     * is not missed.
     */
    private static final String COUNTS = StateRange.unionAll(
            StateRange.COUNTED_RANGES,
            range -> "SELECT state, COUNT(*) FROM (" + range.newest(range.countedState() + " AS state", "")
                    + ") c GROUP BY state");

    /** Omits the corrupt rows of tasks that have no key, or need neither a run nor an operator's decision. */
    private static final String QUARANTINED = "SELECT id FROM ("
            + StateRange.unionAll(
                    StateRange.UNKNOWN_RANGES, range -> range.newest("id, state, failed_at, key_hash", ""))
            + ") q WHERE key_hash IS NOT NULL"
            + " AND (failed_at IS NOT NULL OR state NOT IN ('UNREADABLE:SUCCEEDED', 'UNREADABLE:FAILED', 'UNREADABLE:CANCELLED'))"
            + " ORDER BY id";

    static final String BEFORE_POSITION = """
            AND submitted_at <= :time
            {postgresql AND (submitted_at, id) < (:time, :id)}
            {mysql AND (submitted_at < :time OR id < :id)} {h2 AND (submitted_at < :time OR id < :id)}
            """;

    private static final String NEXT_CLUSTER =
            "{first 1 SELECT cluster FROM {tasks} {index state} WHERE cluster >= :from AND state_group IS NOT NULL ORDER BY cluster}";

    private static final String RUNNING_CLUSTERS =
            "SELECT DISTINCT cluster FROM {workers} WHERE lease_end > {nowMillis}";

    /**
     * Returns the parameters that select the names after this name. {@code from} is the smallest possible later name.
     * With only {@code task > :previous}, H2 would read every index entry of the previous name.
     */
    private static Map<String, Object> after(String previous) {
        return new HashMap<>(Map.of("previous", previous, "from", previous + '\u0001'));
    }

    /** @param otherUnreadable the number of unreadable records that the states of the tasks do not show */
    TaskCounts counts(long otherUnreadable) {
        record Count(String state, long tasks) {}
        Map<String, Map<TaskState, Long>> byTask = new HashMap<>();
        long unreadable = otherUnreadable;
        for (String task : names()) {
            Map<String, ?> parameters = Map.of("task", task, "atMost", TaskCounts.CAP);
            for (Count count :
                    connections.query(COUNTS, parameters, row -> new Count(row.getString(1), row.getLong(2)))) {
                Optional<TaskState> state = TaskRows.state(count.state());
                if (state.isPresent()) {
                    byTask.computeIfAbsent(OneLine.of(task), any -> new EnumMap<>(TaskState.class))
                            .merge(state.get(), count.tasks(), (one, other) -> Math.min(one + other, TaskCounts.CAP));
                } else {
                    unreadable += count.tasks();
                    quarantine.quarantineUnknownState(task, count.state());
                }
            }
        }
        return new TaskCounts(byTask, oldestDue(), unreadable);
    }

    private Map<String, Duration> oldestDue() {
        Map<String, Duration> oldest = new HashMap<>();
        for (IndexedQueue queue : queues()) {
            connections
                    .queryOne(OLDEST_DUE, queue.parameters(JdbcClaim.MAX_SKIPPED), row -> row.getLong(1))
                    .map(Duration::ofMillis)
                    .ifPresent(due ->
                            oldest.merge(OneLine.of(queue.task()), due, BinaryOperator.maxBy(Duration::compareTo)));
        }
        return oldest;
    }

    /** Adds up the queues of each name and signature. Once the count has reached its cap, only due tasks are read. */
    List<WaitingTasks> waiting() {
        Map<List<String>, WaitingTasks> sums = new HashMap<>();
        for (IndexedQueue queue : queues()) {
            List<String> method = List.of(queue.task(), queue.signature());
            WaitingTasks sum = sums.getOrDefault(method, new WaitingTasks(queue.task(), queue.signature(), 0, 0));
            if (sum.due() < TaskCounts.CAP) {
                connections
                        .queryOne(
                                QUEUE_LENGTH.replace("{due}", sum.count() < TaskCounts.CAP ? "" : DUE),
                                queue.parameters(TaskCounts.CAP - (int) sum.due()),
                                row -> new WaitingTasks(
                                        sum.task(),
                                        sum.signature(),
                                        Math.min(TaskCounts.CAP, sum.count() + row.getLong(1)),
                                        sum.due() + row.getLong(2)))
                        .filter(added -> added.count() > 0)
                        .ifPresent(added -> sums.put(method, added));
            }
        }
        return List.copyOf(sums.values());
    }

    private record IndexedQueue(String task, String signature, long hash, int level) {
        Map<String, ?> parameters(int rowsAtMost) {
            return Map.of("task", task, "signature", signature, "level", level, "atMost", rowsAtMost);
        }
    }

    private List<IndexedQueue> queues() {
        List<IndexedQueue> queues = new ArrayList<>();
        Optional<IndexedQueue> next = queue(FIRST_QUEUE_OF_NEXT_NAME, after(""));
        while (next.isPresent()) {
            IndexedQueue queue = next.get();
            if (queue.level() != DueQueues.BEFORE_FIRST_LEVEL) {
                queues.add(queue);
            }
            next = queue(
                            NEXT_QUEUE_OF_SIGNATURE,
                            Map.of("task", queue.task(), "hash", queue.hash(), "level", queue.level() + 1))
                    .or(() -> queue(NEXT_QUEUE_OF_NAME, Map.of("task", queue.task(), "hash", queue.hash() + 1)))
                    .or(() -> queue(FIRST_QUEUE_OF_NEXT_NAME, after(queue.task())));
        }
        return queues;
    }

    private Optional<IndexedQueue> queue(String sql, Map<String, ?> parameters) {
        return connections.queryOne(
                sql,
                parameters,
                row -> new IndexedQueue(
                        row.getString(1),
                        row.getString(2),
                        row.getLong(3),
                        Objects.requireNonNullElse(row.getObject(4, Integer.class), DueQueues.BEFORE_FIRST_LEVEL)));
    }

    /** Returns the names of all stored tasks. */
    private List<String> names() {
        List<String> names = new ArrayList<>();
        for (Optional<String> next = nameAfter(""); next.isPresent(); next = nameAfter(next.get())) {
            names.add(next.get());
        }
        return names;
    }

    private Optional<String> nameAfter(String previous) {
        return connections.queryOne(NEXT_NAME, after(previous), row -> row.getString("task"));
    }

    /**
     * Returns the failed runs of all names. One statement reads all names, unless the limit is reached. In that case
     * only the first name of the result is complete, and the next statement continues after that name.
     */
    List<FailedRun> failedRuns(int atMostPerName) {
        List<FailedRun> failedRuns = new ArrayList<>();
        List<FailedRun> next = failedRunsAfter("", atMostPerName);
        while (next.size() == atMostPerName) {
            String first = next.get(0).task();
            next.stream().filter(run -> run.task().equals(first)).forEach(failedRuns::add);
            next = failedRunsAfter(first, atMostPerName);
        }
        failedRuns.addAll(next);
        return failedRuns;
    }

    private List<FailedRun> failedRunsAfter(String name, int atMost) {
        Map<String, Object> parameters = after(name);
        parameters.put("atMost", atMost);
        // A corrupt row may have a time long before 1970, whose age would overflow in milliseconds. So 0 is the
        // minimum.
        return connections.query(
                FAILED_RUNS,
                parameters,
                row -> new FailedRun(
                        row.getString(1), row.getString(2), Instant.ofEpochMilli(Math.max(0, row.getLong(3)))));
    }

    List<String> quarantined(String task, int atMost) {
        return connections
                .query(QUARANTINED, Map.of("task", task, "atMost", MAX_SKIPPED), row -> row.getString("id"))
                .stream()
                .limit(atMost)
                .toList();
    }

    /** Returns the id of the task that owns the idempotency key, or an empty list. */
    List<String> keyOwner(String task, String key) {
        if (key.indexOf('\0') >= 0 || task.indexOf('\0') >= 0) {
            return List.of();
        }
        Object storedKey = new IdempotencyKey(task, key).storedKey(connections.database());
        return connections.query(KEY_OWNER, Map.of("task", task, "key", storedKey), row -> row.getString("id"));
    }

    List<TaskRecord> list(TaskQuery query) {
        List<String> names = query.task() == null ? names() : List.of(query.task());
        List<StateRange> ranges = StateRange.of(query.states());
        String key = query.key();
        List<TaskRecord> page = list(names, ranges, key, query::matches, query.after(), query.atMost());
        if (key == null) {
            return page;
        }
        List<String> owners = names.stream()
                .flatMap(task -> keyOwner(task, key).stream())
                .filter(id -> page.stream().noneMatch(listed -> listed.id().equals(id)))
                .toList();
        return Stream.concat(
                        page.stream(), quarantine.find(owners, false).stream().filter(query::matches))
                .sorted(Comparator.comparing(IndexEntry::of, NEWEST_FIRST))
                .limit(query.atMost())
                .toList();
    }

    /**
     * The position of a row in a list. Unlike a {@link Position}, an entry may have the invalid time of a corrupt row.
     */
    private record IndexEntry(Instant submittedAt, String id) {

        static IndexEntry of(TaskRecord task) {
            return new IndexEntry(task.submittedAt(), task.id());
        }
    }

    /** Finds the positions of a page in the index, and then reads only the rows of that page. */
    private List<TaskRecord> list(
            List<String> names,
            List<StateRange> ranges,
            @Nullable String taskKey,
            Predicate<TaskRecord> wanted,
            @Nullable Position start,
            int atMost) {
        List<TaskRecord> page = new ArrayList<>();
        IndexEntry after = start == null ? null : new IndexEntry(start.submittedAt(), start.id());
        // The caller treats a short page as the last page.
        // So further tasks replace those that are corrupt or have changed meanwhile.
        for (int read = 0; page.size() < atMost && read - page.size() < MAX_SKIPPED; ) {
            int size = Math.min(atMost - page.size(), TaskQuery.MAX);
            List<IndexEntry> positions = positions(names, ranges, taskKey, after, size);
            read += positions.size();
            List<String> ids = positions.stream().map(IndexEntry::id).toList();
            quarantine.find(ids, false).stream()
                    .filter(wanted)
                    .sorted(Comparator.comparing(IndexEntry::of, NEWEST_FIRST))
                    .forEach(page::add);
            if (positions.size() < size) {
                break;
            }
            after = positions.get(size - 1);
        }
        return page;
    }

    private List<IndexEntry> positions(
            List<String> names,
            List<StateRange> ranges,
            @Nullable String taskKey,
            @Nullable IndexEntry after,
            int atMost) {
        String condition = after == null ? "" : BEFORE_POSITION;
        String sql = "SELECT submitted_at, id FROM ("
                + StateRange.unionAll(
                        ranges,
                        range -> taskKey == null
                                ? range.newest("submitted_at, id", condition)
                                : range.newestOfKey("submitted_at, id", condition))
                + ") p ORDER BY submitted_at DESC, id DESC LIMIT :atMost";
        Map<String, Object> parameters = new HashMap<>(Map.of("atMost", atMost));
        if (taskKey != null) {
            parameters.put("key", connections.encryptedColumns().keyHash(taskKey));
        }
        if (after != null) {
            parameters.putAll(Map.of("time", after.submittedAt().toEpochMilli(), "id", after.id()));
        }
        List<IndexEntry> newest = List.of();
        for (String task : names) {
            parameters.put("task", task);
            List<IndexEntry> ofTask = connections.query(
                    sql, parameters, row -> new IndexEntry(Instant.ofEpochMilli(row.getLong(1)), row.getString(2)));
            newest = Stream.concat(newest.stream(), ofTask.stream())
                    .sorted(NEWEST_FIRST)
                    .limit(atMost)
                    .toList();
        }
        return newest;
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
        return connections.queryOne(NEXT_CLUSTER, Map.of("from", previous + '!'), row -> row.getString("cluster"));
    }
}

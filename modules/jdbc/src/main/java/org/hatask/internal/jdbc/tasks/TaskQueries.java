package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.cluster.OneLine;
import org.hatask.internal.jdbc.Database;
import org.hatask.spi.FailedRun;
import org.hatask.spi.TaskCounts;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskQuery.Position;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.WaitingTasks;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the queries and commands of operators. A query finds the task names by skipping through an index and then reads a limited
 * number of index entries for each name, so its cost follows the number of names and not the number of tasks.
 */
final class TaskQueries {

    private static final Logger log = LoggerFactory.getLogger(TaskQueries.class);

    /** Limits the work for a list in a table whose rows this node has no key for. */
    private static final int MAX_SKIPPED = 1000;

    private static final int MAX_CLUSTERS_LOGGED = 20;

    private static final Comparator<IndexEntry> NEWEST = Comparator.comparing(IndexEntry::submittedAt)
            .thenComparing(IndexEntry::id)
            .reversed();

    private final Connections connections;
    private final CorruptRowQuarantine setAside;

    TaskQueries(Connections connections, CorruptRowQuarantine setAside) {
        this.connections = connections;
        this.setAside = setAside;
    }

    void pause(String task) {
        connections.transaction(statements -> {
            Database database = statements.sql().database;
            database.insertUnlessThere(
                    statements.connection(),
                    () -> statements.update(statements.sql().pause, parameters -> parameters.text(task)));
            return task;
        });
    }

    void resume(String task) {
        connections.once(statements -> statements.update(statements.sql().resume, parameters -> parameters.text(task)));
    }

    TaskCounts counts(long withoutKey) {
        record Count(String state, long tasks) {}
        Map<String, Map<TaskState, Long>> byTask = new HashMap<>();
        long unreadable = withoutKey;
        for (String task : names()) {
            List<Count> counts = connections.once(statements -> statements.query(
                    statements.sql().counts(StateRange.COUNTED),
                    parameters -> parameters.texts(Collections.nCopies(StateRange.COUNTED.size(), task)),
                    row -> new Count(row.getString(1), row.getLong(2))));
            for (Count count : counts) {
                Optional<TaskState> state = TaskRows.state(count.state());
                if (state.isPresent()) {
                    byTask.computeIfAbsent(OneLine.of(task), any -> new EnumMap<>(TaskState.class))
                            .merge(state.get(), count.tasks(), (one, other) -> Math.min(one + other, TaskCounts.CAP));
                } else {
                    unreadable += count.tasks();
                    setAside.markUnknown(task, count.state());
                }
            }
        }
        return new TaskCounts(byTask, oldestDue(), unreadable);
    }

    private @Nullable Duration oldestDue() {
        return queues().stream()
                .flatMap(queue -> number(TaskTables::oldestDue, queue).stream())
                .max(Comparator.naturalOrder())
                .map(Duration::ofMillis)
                .orElse(null);
    }

    List<WaitingTasks> waiting() {
        return queues().stream()
                .map(queue -> new WaitingTasks(
                        queue.task(),
                        queue.signature(),
                        number(TaskTables::queueLength, queue).orElse(0L)))
                .filter(waiting -> waiting.count() > 0)
                .toList();
    }

    private Optional<Long> number(Function<TaskTables, String> statement, Queue queue) {
        return connections
                .once(statements -> statements.query(
                        statement.apply(statements.sql()),
                        parameters -> parameters.text(queue.task()).text(queue.signature()),
                        row -> Optional.ofNullable((Number) row.getObject(1)).map(Number::longValue)))
                .get(0);
    }

    /** The waiting tasks of one name and signature. */
    private record Queue(String task, String signature, long hash) {}

    private List<Queue> queues() {
        List<Queue> queues = new ArrayList<>();
        Optional<Queue> next = nextQueue(false, parameters -> TaskTables.bindNameAfter(parameters, ""));
        while (next.isPresent()) {
            Queue queue = next.get();
            queues.add(queue);
            next = nextQueue(true, parameters -> parameters.text(queue.task()).number(queue.hash() + 1))
                    .or(() -> nextQueue(false, parameters -> TaskTables.bindNameAfter(parameters, queue.task())));
        }
        return queues;
    }

    private Optional<Queue> nextQueue(boolean sameTask, Statements.Binder previous) {
        return connections
                .once(statements -> statements.query(
                        statements.sql().nextQueue(sameTask),
                        previous,
                        row -> new Queue(row.getString(1), row.getString(2), row.getLong(3))))
                .stream()
                .findFirst();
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
        return connections
                .once(statements -> statements.query(
                        statements.sql().nextName(),
                        parameters ->
                                TaskTables.bindNameAfter(TaskTables.bindNameAfter(parameters, previous), previous),
                        row -> row.getString(1)))
                .stream()
                .findFirst();
    }

    /** Reads all names in one statement, unless the limit is reached. Then only the first name of a result is complete. */
    List<FailedRun> failedRuns(int atMostPerName) {
        List<FailedRun> all = new ArrayList<>();
        List<FailedRun> next = failedRunsAfter("", atMostPerName);
        while (next.size() == atMostPerName) {
            String first = next.get(0).task();
            next.stream().filter(run -> run.task().equals(first)).forEach(all::add);
            next = failedRunsAfter(first, atMostPerName);
        }
        all.addAll(next);
        return all;
    }

    private List<FailedRun> failedRunsAfter(String name, int atMost) {
        return connections.once(statements -> statements.query(
                statements.sql().failedRuns(atMost),
                parameters -> TaskTables.bindNameAfter(TaskTables.bindNameAfter(parameters, name), name),
                // The age of a time long before 1970 would overflow in milliseconds.
                row -> new FailedRun(
                        row.getString(1), row.getString(2), Instant.ofEpochMilli(Math.max(0, row.getLong(3))))));
    }

    List<TaskRecord> list(TaskQuery query) {
        List<String> names = query.task() == null ? names() : List.of(query.task());
        return list(names, StateRange.of(query.states()), query::wants, query.after(), query.atMost());
    }

    List<TaskRecord> schedules(int atMost) {
        return list(names(), StateRange.SCHEDULES, task -> task.recurrence() != null, null, atMost);
    }

    /** The position of a row in a list. Unlike a {@link Position}, it may have the impossible time of a corrupt row. */
    private record IndexEntry(Instant submittedAt, String id) {

        static IndexEntry of(TaskRecord task) {
            return new IndexEntry(task.submittedAt(), task.id());
        }
    }

    /** Finds the positions of a page in the index, and then reads only the rows of that page. */
    private List<TaskRecord> list(
            List<String> names,
            List<StateRange> ranges,
            Predicate<TaskRecord> wanted,
            @Nullable Position start,
            int atMost) {
        List<TaskRecord> page = new ArrayList<>();
        IndexEntry after = start == null ? null : new IndexEntry(start.submittedAt(), start.id());
        // The caller treats a short page as the last page.
        // So further tasks replace those that are corrupt or have changed meanwhile.
        for (int read = 0; page.size() < atMost && read - page.size() < MAX_SKIPPED; ) {
            int size = Math.min(atMost - page.size(), TaskQuery.MAX);
            List<IndexEntry> positions = positions(names, ranges, after, size);
            read += positions.size();
            List<String> ids = positions.stream().map(IndexEntry::id).toList();
            TaskRows rows = connections.once(statements -> TaskRows.summaries(statements, ids));
            setAside.mark(rows.unreadable());
            rows.tasks().stream()
                    .filter(wanted)
                    .sorted(Comparator.comparing(IndexEntry::of, NEWEST))
                    .forEach(page::add);
            if (positions.size() < size) {
                break;
            }
            after = positions.get(size - 1);
        }
        return page;
    }

    private List<IndexEntry> positions(
            List<String> names, List<StateRange> ranges, @Nullable IndexEntry after, int atMost) {
        List<IndexEntry> newest = List.of();
        for (String task : names) {
            List<IndexEntry> ofTask = connections.once(statements -> statements.query(
                    statements.sql().positions(ranges, after != null, atMost),
                    parameters -> {
                        for (int i = 0; i < ranges.size(); i++) {
                            parameters.text(task);
                            if (after != null) {
                                parameters
                                        .time(after.submittedAt())
                                        .time(after.submittedAt())
                                        .text(after.id());
                            }
                        }
                    },
                    row -> new IndexEntry(Instant.ofEpochMilli(row.getLong(1)), row.getString(2))));
            newest = Stream.concat(newest.stream(), ofTask.stream())
                    .sorted(NEWEST)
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
        List<String> running = connections.once(statements -> statements.query(
                statements.sql().clustersWithWorkers(), Statements.Binder.NOTHING, row -> row.getString(1)));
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
        return connections
                .once(statements -> statements.query(
                        statements.sql().nextCluster(),
                        parameters -> parameters.text(previous + '!'),
                        row -> row.getString(1)))
                .stream()
                .findFirst();
    }
}

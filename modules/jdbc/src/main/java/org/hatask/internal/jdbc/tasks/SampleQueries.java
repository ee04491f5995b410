package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.claim.DueQueues;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/** Takes a sample from the ends of each name's entries in the indexes. Thread-safe. */
record SampleQueries(TaskStoreConnections connections, NameQueries names, QueueQueries queues, ScheduleStore schedules)
        implements SampleStore {

    private static final List<TaskState> WAITING = List.of(TaskState.PENDING, TaskState.RETRY_WAIT);

    /** The rows that all names share at each end. */
    private static final int ROWS = 2000;

    private static final int MIN_ROWS_OF_NAME = 5;
    private static final int MAX_ROWS_OF_NAME = 100;

    /** The bytes of arguments that all names share. */
    private static final long BYTES = 32 << 20;

    /** For each wanted schedule, this many rows are searched. The rows of removed schedules stay for a day. */
    private static final int SEARCHED_PER_SCHEDULE = 5;

    /** A name has a queue for each priority. */
    private static final int QUEUES_OF_NAME = 3;

    private static final String TASK_COLUMNS =
            "id, submitted_at AS stored_at, due_at, OCTET_LENGTH(arguments) AS bytes";

    private static final List<Comparator<Row>> ORDERS = List.of(
            Comparator.comparing(Row::storedAt),
            Comparator.comparing(Row::storedAt).reversed(),
            Comparator.comparing(Row::dueAt).reversed());

    private record Row(Item item, Instant storedAt, Instant dueAt, long bytes) {}

    @Override
    public List<Item> choose(Predicate<String> wanted) {
        List<Item> items = new ArrayList<>();
        List<String> tasks = names.inStates(WAITING).stream().filter(wanted).toList();
        if (!tasks.isEmpty()) {
            List<Row> rows = findRows(Kind.TASK, StateRows.union(WAITING, this::tasks), tasks);
            rows.addAll(findLastDue(tasks));
            items.addAll(limitBytes(rows, tasks));
        }
        List<String> scheduled = names.withSchedules().stream().filter(wanted).toList();
        if (!scheduled.isEmpty()) {
            String ends = "(%s) UNION ALL (%s)".formatted(schedules("ASC"), schedules("DESC"));
            items.addAll(limitBytes(findRows(Kind.SCHEDULE, ends, scheduled), scheduled));
        }
        return items;
    }

    private static int rowsPerEnd(List<String> tasks) {
        return Math.max(MIN_ROWS_OF_NAME, Math.min(ROWS / tasks.size(), MAX_ROWS_OF_NAME));
    }

    private List<Row> findRows(Kind kind, String ends, List<String> tasks) {
        int atMost = rowsPerEnd(tasks);
        TaskDialect dialect = connections.dialect();
        return SubqueryBatch.inChunks(
                connections,
                withSlot(ends),
                Map.of("atMost", atMost, "searched", atMost * SEARCHED_PER_SCHEDULE, "never", StoredTimes.NEVER),
                tasks,
                task -> Map.of("task", task),
                (task, row) -> readRow(
                        new Item(
                                task, kind, kind == Kind.TASK ? row.getString("id") : dialect.readExactText(row, "id")),
                        row));
    }

    /** Leaves out the tasks that a node has set aside as unreadable. */
    private List<Row> findLastDue(List<String> tasks) {
        TaskDialect dialect = connections.dialect();
        String lastDue = dialect.first(":atMost", """
                SELECT %s FROM {tasks} {index %s} WHERE %s AND due_at < %s %s DESC
                """.formatted(
                        TASK_COLUMNS,
                        dialect.scansIndexesBackwards() ? "task_ready" : "task_newest",
                        QueueQueries.IN_EACH_QUEUE,
                        SqlTimes.literal(StoredTimes.NEVER, dialect),
                        DueQueues.BY_DUE_TIME));
        List<DueQueues.Head> heads =
                queues.queues(tasks).stream().collect(Collectors.groupingBy(DueQueues.Head::task)).values().stream()
                        .flatMap(ofName -> ofName.stream()
                                .sorted(Comparator.comparing(DueQueues.Head::dueAt)
                                        .reversed())
                                .limit(QUEUES_OF_NAME))
                        .toList();
        return queues.forQueues(
                withSlot(lastDue),
                rowsPerEnd(tasks),
                heads,
                (queue, row) -> readRow(new Item(queue.task(), Kind.TASK, row.getString("id")), row));
    }

    private static String withSlot(String rows) {
        return "SELECT # AS slot, id, stored_at, due_at, bytes FROM (" + rows + ") e";
    }

    private static Row readRow(Item item, ResultSet row) throws SQLException {
        return new Row(item, SqlTimes.require(row, "stored_at"), SqlTimes.require(row, "due_at"), row.getLong("bytes"));
    }

    private static List<Item> limitBytes(List<Row> rows, List<String> tasks) {
        return rows.stream()
                .collect(Collectors.groupingBy(row -> row.item().task(), TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .flatMap(ofName -> takeInTurns(ofName, BYTES / tasks.size()).stream())
                .toList();
    }

    /** Takes the next row of each order until the bytes are used up. So the first rows are taken even if they are too large. */
    private static Set<Item> takeInTurns(List<Row> rows, long bytes) {
        List<List<Row>> orders = ORDERS.stream()
                .map(order -> rows.stream().sorted(order).toList())
                .toList();
        Set<Item> taken = new LinkedHashSet<>();
        long left = bytes;
        for (int i = 0; i < rows.size() && left > 0; i++) {
            for (List<Row> order : orders) {
                left -= taken.add(order.get(i).item()) ? order.get(i).bytes() : 0;
            }
        }
        return taken;
    }

    /** H2 scans its descending index backwards only if the order reverses every column. */
    private String tasks(StateRows rows) {
        String select = """
                SELECT %s FROM %s
                WHERE cluster = {cluster} AND {byState} AND state = '%s' AND task = :task# ORDER BY
                """.formatted(TASK_COLUMNS, rows.byState(), rows.state());
        TaskDialect dialect = connections.dialect();
        return dialect.first(":atMost", select + "{fixed cluster DESC, state DESC, task DESC} submitted_at, id")
                + ") UNION ALL ("
                + dialect.first(":atMost", select + "{fixed cluster, state, task} submitted_at DESC, id DESC");
    }

    /** Leaves out the schedules of {@code @Scheduled}, which have no arguments. */
    private String schedules(String direction) {
        TaskDialect dialect = connections.dialect();
        String searched = dialect.first(":searched", """
                SELECT id, created_at, ended_at, next_at, OCTET_LENGTH(arguments) AS bytes FROM {schedules} {primaryKey}
                WHERE cluster = {cluster} AND task = :task# ORDER BY {fixed cluster %1$s, task %1$s} id %1$s
                """.formatted(direction));
        return dialect.first(":atMost", """
                SELECT id, created_at AS stored_at, next_at AS due_at, bytes FROM (%s) s
                WHERE id <> '' AND ended_at IS NULL AND next_at < :never ORDER BY id %s
                """.formatted(searched, direction));
    }

    @Override
    public Map<Item, TaskRecord> read(List<Item> items) {
        Map<Item, TaskRecord> found = new HashMap<>();
        readTasks(items.stream().filter(item -> item.kind() == Kind.TASK).toList(), found);
        readSchedules(
                items.stream().filter(item -> item.kind() == Kind.SCHEDULE).toList(), found);
        Map<Item, TaskRecord> ordered = new LinkedHashMap<>();
        items.stream().filter(found::containsKey).forEach(item -> ordered.put(item, found.get(item)));
        return ordered;
    }

    private void readTasks(List<Item> items, Map<Item, TaskRecord> found) {
        if (!items.isEmpty()) {
            List<String> ids = items.stream().map(Item::id).toList();
            connections
                    .runAutoCommit(session -> new TaskRows(session, connections.encryptedColumns()).find(ids, true))
                    .tasks()
                    .stream()
                    .filter(task -> task.isWaiting() || task.state() == TaskState.RUNNING)
                    .forEach(task -> found.put(new Item(task.task(), Kind.TASK, task.id()), task));
        }
    }

    private void readSchedules(List<Item> items, Map<Item, TaskRecord> found) {
        if (items.isEmpty()) {
            return;
        }
        Map<Schedule.Identity, Schedule> page =
                schedules.findPage(items.stream().map(SampleQueries::identity).toList()).stream()
                        .collect(Collectors.toMap(Schedule::identity, schedule -> schedule));
        for (Item item : items) {
            Optional.ofNullable(page.get(identity(item)))
                    .or(() -> schedules.find(identity(item)))
                    .filter(schedule -> schedule.endedAt() == null
                            && schedule.timetable().next().isBefore(StoredTimes.NEVER))
                    .ifPresent(schedule -> found.put(item, nextRun(schedule)));
        }
    }

    private static Schedule.Identity identity(Item item) {
        return new Schedule.Identity(item.task(), item.id());
    }

    private static TaskRecord nextRun(Schedule schedule) {
        Instant time = schedule.timetable().next();
        return schedule.template().toTask("sample", schedule.identity(), time, time, "sample");
    }

    /** Throws if a sample would miss all rows or the encrypted ones. May read every row of the cluster. */
    void requireVisible() {
        String cluster = connections.settings().cluster();
        if (!hasRow("{tasks}", "") && !hasRow("{schedules}", "") && !hasRow("{secrets}", "")) {
            throw new IllegalArgumentException("The database has no rows of the cluster '" + cluster
                    + "'. Load and commit a copy of its tables, and pass the value of their column cluster.");
        }
        if (hasRow("{tasks}", "AND {waiting} AND NOT ({decryptable})")
                || hasRow("{schedules}", "AND NOT ({decryptable})")) {
            throw new IllegalStateException(
                    "The rows of the cluster '" + cluster
                            + "' are encrypted with another key. Set ha.security.key or ha.security.accepted-keys in the test.");
        }
    }

    private boolean hasRow(String table, String andCondition) {
        return connections.exists(
                "SELECT 1 FROM %s WHERE cluster = {cluster} %s LIMIT 1".formatted(table, andCondition), Map.of());
    }
}

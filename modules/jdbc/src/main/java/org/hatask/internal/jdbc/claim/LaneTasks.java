package org.hatask.internal.jdbc.claim;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.flow.LimitUsage;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.jspecify.annotations.Nullable;

/**
 * Reads and claims the tasks of lanes for one {@link ControlledClaim}. No statement waits for a row of the task table. Tasks may change
 * during the claim, but each such change inserts a {@linkplain LaneSignals signal} for the next claim.
 */
final class LaneTasks {

    private static final Sql HELD = new Sql(d -> """
            SELECT key_hash, task, priority FROM {tasks} {index task_state}
            WHERE cluster = {cluster} AND {running} AND %s
            ORDER BY {fixed cluster, state} task {limit 2147483647}
            """.formatted(d.filter("task IN (:tasks)")));

    private static final Sql FIRST_OF_KEY = SubqueryBatch.first(":size", """
            SELECT # AS slot, %s FROM {tasks} t {index task_in_lane}
            WHERE cluster = {cluster} AND task = :task# AND priority = :priority# AND {inLane} AND key_hash = :key#
            ORDER BY {fixed cluster, waiting, key_hash, task, priority} due_at, place
            """.formatted(columns(":others#")));

    private static final Sql FIRST_WITHOUT_KEY = SubqueryBatch.first(
            ":size",
            "SELECT # AS slot, %s FROM {tasks} t {index task_ready} WHERE %s %s"
                    .formatted(
                            columns(":others#"),
                            DueQueues.inQueue(":task#", "FALSE", ":priority#"),
                            DueQueues.BY_DUE_TIME));

    private static final Sql FIRST_IN_ORDER = SubqueryBatch.first(2, """
            SELECT # AS slot, %s FROM {tasks} t {index task_order}
            WHERE cluster = {cluster} AND {notDismissed} AND key_hash = :key# AND task = :task# AND place >= 0
            ORDER BY {fixed cluster, dismissed, key_hash, task} place
            """.formatted(columns(":others#")));

    private static final String LOCK = """
            SELECT {now} AS locked_at, %s, %s AS bytes FROM {tasks} t {primaryKey}
            WHERE id IN (:ids) AND {workerMayClaim}
            FOR UPDATE SKIP LOCKED
            """.formatted(columns(":others"), ClaimBudget.ROW_BYTES);

    /**
     * A task that a claim considers.
     *
     * @param position the place of the task in the order of its key
     * @param claimable whether the task is due, and the claiming node may execute it
     */
    record Candidate(
            String id,
            Lane.Id lane,
            String state,
            Instant dueAt,
            long position,
            @Nullable String predecessor,
            boolean claimable) {

        static Candidate read(ResultSet row) throws SQLException {
            return new Candidate(
                    row.getString("id"),
                    LaneTable.id(row),
                    row.getString("state"),
                    SqlTimes.require(row, "due_at"),
                    row.getLong("place"),
                    row.getString("predecessor"),
                    row.getInt("claimable") == 1);
        }

        /** Returns whether this head makes the lane sleep. A quarantined row does not, because fixing it by hand writes no signal. */
        boolean blocks(Lane.Id other) {
            return !lane.equals(other) || state.equals("PARKED") || state.equals("FAILED");
        }
    }

    private final TaskStoreConnections connections;
    private final SqlSession session;
    private final ClaimRequest request;
    private final TaskRows claimed;
    private final Map<String, Long> lockedBytes = new HashMap<>();
    private Instant lockedAt = Instant.EPOCH;

    LaneTasks(TaskStoreConnections connections, SqlSession session, ClaimRequest request) {
        this.connections = connections;
        this.session = session;
        this.request = request;
        claimed = new TaskRows(session, connections.encryptedColumns());
    }

    /** Returns the lane of each running task that counts against one of the limits. */
    static List<Lane.Id> running(SqlSession session, List<TaskLimit> limits) throws SQLException {
        List<String> names = TaskLimit.tasksOf(limits.stream().filter(TaskLimit::countsRunningTasks));
        return names.isEmpty() ? List.of() : session.query(HELD.in(session), Map.of("tasks", names), LaneTable::id);
    }

    TaskRows claimed() {
        return claimed;
    }

    /** Returns the first tasks of each lane, due or not, by due time and position. */
    Map<Lane.Id, List<Candidate>> firstTasks(List<Lane.Id> lanes, int atMostEach) throws SQLException {
        Map<Lane.Id, List<Candidate>> tasks = new HashMap<>();
        for (boolean keyed : List.of(true, false)) {
            tasks.putAll(SubqueryBatch.byItem(
                    session,
                    (keyed ? FIRST_OF_KEY : FIRST_WITHOUT_KEY).in(session),
                    JdbcClaim.parameters(request, Map.of("size", atMostEach)),
                    lanes.stream().filter(lane -> keyed != lane.key().equals(Lane.NO_KEY)),
                    lane -> parameters(lane.task(), LaneTable.parameters(lane)),
                    Candidate::read));
        }
        tasks.values()
                .forEach(each ->
                        each.sort(Comparator.comparing(Candidate::dueAt).thenComparingLong(Candidate::position)));
        return tasks;
    }

    /**
     * Returns the <em>head</em> of each lane's key, and the task that follows the head. The head has the lowest position among the tasks
     * that share the order and are open, PARKED, quarantined, or FAILED and unresolved.
     */
    Map<Lane.Id, List<Candidate>> firstInOrder(List<Lane.Id> lanes, LimitUsage usage) throws SQLException {
        record Search(Lane.Id lane, String task) {}
        Map<Search, List<Candidate>> found = SubqueryBatch.byItem(
                session,
                FIRST_IN_ORDER.in(session),
                JdbcClaim.parameters(request, Map.of()),
                lanes.stream()
                        .flatMap(lane -> usage.orderedWith(lane.task()).stream().map(task -> new Search(lane, task))),
                search -> parameters(search.lane.task(), Map.of("key", search.lane.key(), "task", search.task)),
                Candidate::read);
        Map<Lane.Id, List<Candidate>> first = new HashMap<>();
        found.forEach((search, tasks) ->
                first.computeIfAbsent(search.lane, lane -> new ArrayList<>()).addAll(tasks));
        first.replaceAll((lane, tasks) -> tasks.stream()
                .sorted(Comparator.comparingLong(Candidate::position))
                .limit(2)
                .toList());
        return first;
    }

    /** Protects tasks from changes until the claim ends. Returns those that are unchanged and not locked by others. */
    Set<Candidate> lock(List<Candidate> tasks) throws SQLException {
        Set<Candidate> locked = new HashSet<>();
        // Most names run on the same nodes, and so share a statement.
        Map<String, List<String>> idsByOthers = tasks.stream()
                .filter(task -> request.tasks().containsKey(task.lane().task()))
                .collect(Collectors.groupingBy(
                        task -> JdbcClaim.others(request, task.lane().task()),
                        Collectors.mapping(Candidate::id, Collectors.toList())));
        for (Map.Entry<String, List<String>> group : idsByOthers.entrySet()) {
            for (List<String> batch : SqlSession.partition(group.getValue())) {
                Map<String, ?> values = Map.of("ids", batch, "others", group.getKey());
                locked.addAll(session.query(LOCK, JdbcClaim.parameters(request, values), row -> {
                    lockedAt = SqlTimes.require(row, "locked_at");
                    lockedBytes.put(row.getString("id"), row.getLong("bytes"));
                    return Candidate.read(row);
                }));
            }
        }
        locked.retainAll(Set.copyOf(tasks));
        return locked;
    }

    /** Returns when {@link #lock} last locked a task. */
    Instant lockedAt() {
        return lockedAt;
    }

    /** Returns the stored size of a locked task. */
    long bytes(String id) {
        return Objects.requireNonNull(lockedBytes.get(id));
    }

    /** Claims locked tasks. */
    void claim(List<String> ids, Instant now) throws SQLException {
        TaskRows rows = new TaskRows(session, connections.encryptedColumns());
        for (List<String> batch : SqlSession.partition(ids)) {
            rows.select(JdbcClaim.READ_LOCKED, Map.of("ids", batch));
        }
        claimed.corrupt().addAll(rows.corrupt());
        List<TaskRecord> changed = rows.tasks().stream()
                .sorted(Comparator.comparingInt(task -> ids.indexOf(task.id())))
                .map(task -> request.claim(task, now))
                .toList();
        JdbcClaim.writeClaims(session, changed, connections);
        claimed.tasks().addAll(changed);
    }

    private static String columns(String others) {
        return "id, key_hash, task, priority, due_at, place, predecessor, state, CASE WHEN "
                + JdbcClaim.claimable(others) + " THEN 1 ELSE 0 END AS claimable";
    }

    /** Adds the parameters that determine whether a task of this name is claimable. */
    private Map<String, Object> parameters(String task, Map<String, ?> others) {
        Map<String, Object> parameters = new HashMap<>(others);
        parameters.put("others", JdbcClaim.others(request, task));
        return parameters;
    }
}

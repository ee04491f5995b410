package org.hatask.internal.jdbc.claim;

import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.flow.TaskQueue;
import org.hatask.internal.durable.model.Avoidance;
import org.hatask.internal.durable.model.Chunks;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.NodeList;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/**
 * Makes a plain claim, and has the statements of the standard {@link ClaimStrategy}. An instance runs once, on one thread.
 */
public final class JdbcClaim {

    /**
     * The maximum number of tasks per range that a claim skips because they are locked, expired or avoid this
     * node.
     */
    public static final int MAX_SKIPPED = 300;

    /** The parts of a queue that a claim reads. A later window is read only if the earlier ones had too few claimable tasks. */
    enum QueueWindow {
        /** The oldest due tasks, as many as were requested. Usually the only window that is read. */
        OLDEST,
        /** The next tasks in the queue. Needed while other nodes claim the oldest ones. */
        FURTHER,
        /**
         * The newest due tasks. Keeps the queue moving while its head consists of many expired tasks that the periodic
         * cleanup has not removed yet.
         */
        NEWEST;

        int size(int atMost) {
            return this == FURTHER ? atMost + MAX_SKIPPED : atMost;
        }
    }

    public static final int OVERDUE_RANK = Integer.MAX_VALUE;

    /** The maximum number of ranges in one statement. */
    private static final int RANGES_PER_STATEMENT = 128;

    private static final Sql OLDEST_FIRST = window("{index task_ready}", "");

    /** Uses a second, descending index if the database cannot read the first one backwards. */
    private static final Sql NEWEST_FIRST =
            new Sql(d -> window(d.scansIndexesBackwards() ? "{index task_ready}" : "{index task_newest}", "DESC")
                    .in(d));

    /**
     * Locks the candidates that are still due and were not claimed since they were read, provided that the worker is still registered.
     * Omits large values, because their rows may not fit into the budget.
     */
    private static final Sql LOCK_UNCHANGED = new Sql(d -> """
            SELECT %s, worker_id, running_attempt, %s AS bytes FROM {tasks} {primaryKey}
            WHERE id IN (:ids) AND CONCAT(id, '/', claim_no) IN (:candidates)
              AND %s
              AND {workerMayClaim}
            ORDER BY id LIMIT :atMost FOR UPDATE SKIP LOCKED
            """.formatted(
                    ClaimBudget.SMALL_VALUES,
                    ClaimBudget.ROW_BYTES,
                    d.filter("{waiting} AND due_at <= {now} AND NOT {outdated}")));

    static final String READ_LOCKED =
            "SELECT {columns}, worker_id, running_attempt FROM {tasks} {primaryKey} WHERE id IN (:ids)";

    private static final List<Column> CLAIM_COLUMNS = Stream.of(
                    "state", "claim_no", "worker_id", "last_node_id", "running_attempt")
            .map(Column::named)
            .toList();

    private static final Sql CLAIM = new Sql(d -> "UPDATE {tasks} {primaryKey} SET "
            + Column.join(CLAIM_COLUMNS, column -> column.name() + " = :" + column.name()) + " WHERE " + d.hasId());

    private record QueueRange(TaskQueue queue, int rank, Instant firstAt, Instant lastAt) {}

    private record ClaimCandidate(QueueRange range, String id, long claimNo, Instant dueAt, boolean claimable) {}

    private final TaskStoreConnections connections;
    private final ClaimRequest request;
    private final Instant now;
    private final Instant overdueBefore;
    private final List<ClaimPositions.Start> starts;

    /** Prepares a claim. {@code now} is the current time of the store. A strategy may resume at the {@code starts}, if there are any. */
    JdbcClaim(TaskStoreConnections connections, ClaimRequest request, Instant now, List<ClaimPositions.Start> starts) {
        this.starts = starts;
        this.connections = connections;
        this.request = request;
        this.now = now;
        overdueBefore = Objects.requireNonNullElse(request.overdueBefore(), Instant.EPOCH);
    }

    /** Returns the query that reads a window of the range number {@code #}, without locks. */
    private static Sql window(String indexHint, String direction) {
        String inQueue = DueQueues.inQueue(":task#", ":keyed#", ":priority#");
        return SubqueryBatch.first(
                ":size", """
                SELECT # AS range_number, id, claim_no, due_at, CASE WHEN %s THEN 1 ELSE 0 END AS claimable
                FROM {tasks} t %s
                WHERE %s AND due_at BETWEEN :first# AND :last# AND due_at <= {now}
                %s %s
                """.formatted(claimable(":others#"), indexHint, inQueue, DueQueues.BY_DUE_TIME, direction));
    }

    /**
     * Returns the SQL condition for a task {@code t} that this node may claim. The condition includes {@link Avoidance#avoids}.
     *
     * @param others the SQL for the result of {@link #others} for the task's name
     */
    public static String claimable(String others) {
        return """
                {waiting} AND due_at <= {now} AND NOT {outdated} AND {decryptable}
                AND (unreadable_on IS NULL OR 0 = POSITION(
                     (SELECT i.incarnation FROM {workers} i WHERE i.cluster = {cluster} AND i.id = :worker) IN unreadable_on))
                AND (avoid_until IS NULL OR avoid_until <= {now}
                     OR failed_on NOT LIKE :thisNode ESCAPE '!' OR failed_on LIKE %s ESCAPE '!')
                AND (last_node_id IS NULL OR 0 = POSITION(CONCAT(',', id, ',') IN :barredIds))
                AND node_deaths <= :maxNodeDeaths
                AND (predecessor IS NULL
                     OR COALESCE((SELECT p.state FROM {tasks} p WHERE p.id = t.predecessor), '') <> 'RUNNING')
                """.formatted(others);
    }

    /** Returns the pattern for a task of this name that has failed on all other nodes. */
    public static String others(ClaimRequest request, String task) {
        return NodeList.containing(
                Objects.requireNonNull(request.tasks().get(task)).others());
    }

    /** Returns the parameters of {@link #claimable} that are the same for all tasks, together with the given ones. */
    public static Map<String, Object> parameters(ClaimRequest request, Map<String, ?> others) {
        Map<String, Object> parameters = new HashMap<>(others);
        parameters.put("maxNodeDeaths", request.maxNodeDeaths());
        parameters.put("node", request.holder().nodeId());
        parameters.put("thisNode", NodeList.containing(Set.of(request.holder().nodeId())));
        parameters.put("barredIds", "," + String.join(",", request.barredIds()) + ",");
        parameters.put("worker", request.holder().worker());
        return parameters;
    }

    /** Writes the claims of tasks that the transaction has locked. Equal claims share a statement. */
    static void writeClaims(SqlSession session, List<TaskRecord> claimed, TaskStoreConnections connections)
            throws SQLException {
        Map<Map<String, Object>, List<String>> idsByClaim = new HashMap<>();
        for (TaskRecord task : claimed) {
            Map<String, Object> claim = connections.values(CLAIM_COLUMNS, task);
            claim.remove("id");
            idsByClaim.computeIfAbsent(claim, any -> new ArrayList<>()).add(task.id());
        }
        for (Map.Entry<Map<String, Object>, List<String>> group : idsByClaim.entrySet()) {
            Map<String, Object> parameters = new HashMap<>(group.getKey());
            for (List<String> ids : SqlSession.partition(group.getValue())) {
                parameters.put("ids", ids);
                session.update(CLAIM.in(session), parameters);
            }
        }
    }

    public ClaimRequest request() {
        return request;
    }

    public Instant now() {
        return now;
    }

    public Instant overdueBefore() {
        return overdueBefore;
    }

    public List<ClaimPositions.Start> starts() {
        return starts;
    }

    /** Returns an empty result for this claim. */
    public TaskRows newRows(SqlSession session) {
        return new TaskRows(session, connections.encryptedColumns());
    }

    TaskRows run() {
        return ClaimStrategy.of(connections.dialect()).isOneStatement()
                ? connections.runReadCommitted(this::run)
                : connections.runInTransaction(this::run);
    }

    TaskRows run(SqlSession session) throws SQLException {
        return ClaimStrategy.of(session.dialect()).claim(session, this);
    }

    TaskRows claimInSeveralStatements(SqlSession session) throws SQLException {
        TaskRows locked = newRows(session);
        ClaimBudget budget = new ClaimBudget();
        for (List<QueueRange> ofRank : rangesByRank(DueQueues.find(session, request))) {
            for (List<QueueRange> ranges : Chunks.of(ofRank, RANGES_PER_STATEMENT)) {
                lockInWindows(session, ranges, locked, budget);
            }
        }

        writeClaims(session, locked.map(task -> request.claim(task, now)).tasks(), connections);
        return locked;
    }

    /** Returns the ranges of each rank, the highest rank first. */
    private Collection<List<QueueRange>> rangesByRank(Map<TaskQueue, Instant> heads) {
        List<QueueRange> ranges = new ArrayList<>();
        heads.forEach((queue, firstAt) -> {
            if (firstAt.isBefore(overdueBefore)) {
                ranges.add(new QueueRange(queue, OVERDUE_RANK, firstAt, overdueBefore.minusMillis(1)));
            }
            ranges.add(new QueueRange(
                    queue, queue.priority(), firstAt.isBefore(overdueBefore) ? overdueBefore : firstAt, SqlTimes.MAX));
        });
        return ranges.stream()
                .sorted(Comparator.comparing(QueueRange::firstAt))
                .collect(Collectors.groupingBy(QueueRange::rank, TreeMap::new, Collectors.toList()))
                .descendingMap()
                .values();
    }

    private void lockInWindows(SqlSession session, List<QueueRange> ranges, TaskRows locked, ClaimBudget budget)
            throws SQLException {
        List<QueueRange> remaining = new ArrayList<>(ranges);
        Set<String> tried = new HashSet<>();
        for (QueueWindow window : QueueWindow.values()) {
            if (remaining.isEmpty() || stillNeeded(locked, budget) == 0) {
                break;
            }
            List<ClaimCandidate> found = candidates(session, remaining, window);
            List<ClaimCandidate> untried = found.stream()
                    .filter(task -> task.claimable() && tried.add(task.id()))
                    .sorted(Comparator.comparing(ClaimCandidate::dueAt))
                    .toList();
            lock(session, untried, locked, budget);
            Map<QueueRange, Long> sizes =
                    found.stream().collect(Collectors.groupingBy(ClaimCandidate::range, Collectors.counting()));
            // A range that did not fill this window has no further tasks.
            remaining.removeIf(range -> sizes.getOrDefault(range, 0L) < window.size(request.atMost()));
        }
    }

    private int stillNeeded(TaskRows locked, ClaimBudget budget) {
        return budget.hasRoom() ? request.atMost() - locked.tasks().size() : 0;
    }

    private List<ClaimCandidate> candidates(SqlSession session, List<QueueRange> from, QueueWindow window)
            throws SQLException {
        Map<String, Object> parameters = parameters(request, Map.of("size", window.size(request.atMost())));
        for (int i = 0; i < from.size(); i++) {
            TaskQueue queue = from.get(i).queue();
            parameters.put("task" + i, queue.task());
            parameters.put("keyed" + i, queue.keyed());
            parameters.put("priority" + i, queue.priority());
            parameters.put("first" + i, from.get(i).firstAt());
            parameters.put("last" + i, from.get(i).lastAt());
            parameters.put("others" + i, others(request, queue.task()));
        }
        return session.query(
                SqlSession.repeat(
                        (window == QueueWindow.NEWEST ? NEWEST_FIRST : OLDEST_FIRST).in(session),
                        " UNION ALL ",
                        from.size()),
                parameters,
                row -> new ClaimCandidate(
                        from.get(row.getInt("range_number")),
                        row.getString("id"),
                        row.getLong("claim_no"),
                        SqlTimes.require(row, "due_at"),
                        row.getInt("claimable") == 1));
    }

    /** Locks the first candidates. The batch size doubles, so that many locked rows cost few statements. */
    private void lock(SqlSession session, List<ClaimCandidate> candidates, TaskRows locked, ClaimBudget budget)
            throws SQLException {
        int from = 0;
        for (int size = stillNeeded(locked, budget);
                from < candidates.size() && stillNeeded(locked, budget) > 0;
                size *= 2) {
            int to = Math.min(candidates.size(), from + Math.min(size, SqlSession.MAX_LIST));
            lockBatch(session, candidates.subList(from, to), locked, budget);
            from = to;
        }
    }

    /** Locks candidates, and adds the first ones that the budget allows. Only large rows need a second statement. */
    private void lockBatch(SqlSession session, List<ClaimCandidate> batch, TaskRows locked, ClaimBudget budget)
            throws SQLException {
        List<String> ids = batch.stream().map(ClaimCandidate::id).toList();
        List<String> asRead =
                batch.stream().map(task -> task.id() + "/" + task.claimNo()).toList();
        String worker = request.holder().worker();
        int atMost = stillNeeded(locked, budget);
        int share = ClaimRequest.MAX_BYTES / atMost;
        Map<String, Long> sizes = new HashMap<>();
        session.query(
                LOCK_UNCHANGED.in(connections),
                Map.of("ids", ids, "candidates", asRead, "worker", worker, "atMost", atMost, "share", share),
                row -> {
                    long bytes = row.getLong("bytes");
                    sizes.put(row.getString("id"), bytes);
                    if (bytes <= share) {
                        locked.add(row);
                    }
                    return bytes;
                });
        List<String> large = new ArrayList<>();
        for (String id : ids) {
            Long bytes = budget.hasRoom() ? sizes.remove(id) : null;
            if (bytes != null) {
                budget.add(bytes);
                if (bytes > share) {
                    large.add(id);
                }
            }
        }
        // The remaining sizes are those of the rows beyond the budget.
        locked.tasks().removeIf(task -> sizes.containsKey(task.id()));
        if (!large.isEmpty()) {
            locked.select(READ_LOCKED, Map.of("ids", large));
        }
    }
}

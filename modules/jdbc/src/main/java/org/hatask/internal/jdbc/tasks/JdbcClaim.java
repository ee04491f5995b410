package org.hatask.internal.jdbc.tasks;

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
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.internal.durable.flow.TaskQueue;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlDialect;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.rows.TaskRows;

/**
 * Implements {@link JdbcTaskStore#claim}: reserves due tasks for one worker (the registration of a node in the store),
 * and records the start of their attempts. Concurrent claims skip the rows that this claim has locked.
 * The locks last only as long as the statements; no row is locked while a task runs. An instance runs once, on one
 * thread.
 *
 * <p>A {@linkplain TaskQueue queue}
 * is one range of the index {@code ready}. A claim reads a limited number of index entries for each of the {@link DueQueues}. Tasks of
 * other names, tasks that are not due and finished tasks cost nothing.
 *
 * <p>The due part of a queue is split into two <em>ranges</em>. The range of the overdue tasks has the highest
 * <em>rank</em>, and the rank of the other range is the priority. A claim reads all windows of a rank before the next
 * rank. Otherwise a low priority would start whenever another node has locked the first tasks of a high priority.
 *
 * <p>The statements are {@linkplain SqlDialect templates} with the placeholders of {@code TaskTables}.
 */
final class JdbcClaim {

    /**
     * The maximum number of tasks per range that a claim skips because they are locked, expired or reserved for other
     * nodes.
     */
    static final int MAX_SKIPPED = 300;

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

    private static final int OVERDUE_RANK = Integer.MAX_VALUE;

    /** The maximum number of ranges in one statement of the databases that need a subquery for each. */
    private static final int RANGES_PER_STATEMENT = 128;

    /** Reads the tasks of the range {@code w}, oldest first. */
    private static final String RANGE_IN_POSTGRESQL =
            """
            SELECT ctid AS row_id, due_at FROM {tasks}
            WHERE %s AND due_at BETWEEN w.first_at AND w.last_at
            ORDER BY due_at
            """.formatted(DueQueues.inQueue("w.task", "w.keyed", "w.priority"));

    /**
     * Reads the ranks and their three windows lazily, and locks only the rows that are claimed. {@code
     * ctid} is the physical address of a row. The subqueries around parameters steer the planner,
     * like {@code {limit}} in {@link SqlDialect}.
     */
    private static final String CLAIM_FROM_HEADS = """
            , ranges AS (
                SELECT task, (SELECT CAST(:leftToOthers AS int8[]))[number] AS left_millis, keyed, priority, r.*
                FROM heads, array_position(CAST(:tasks AS text[]), task) number, LATERAL (VALUES
                    ({overdueRank}, due_at, LEAST((SELECT CAST(:overdueBefore AS timestamptz)) - INTERVAL '1 millisecond', {now})),
                    (priority, GREATEST((SELECT CAST(:overdueBefore AS timestamptz)), due_at), {now})) r (rank, first_at, last_at)
                WHERE task NOT IN (SELECT p.name FROM {control} p WHERE p.cluster = {cluster} AND p.paused)
                  AND due_at IS NOT NULL AND first_at <= last_at
                  AND {workerMayClaim}),
            asked AS (SELECT CAST(:atMost AS int8) AS n)
            UPDATE {tasks}
            SET state = 'RUNNING', worker_id = :worker, last_node_id = :node,
                claim_no = LEAST(claim_no, {maxClaimNo}) + 1,
                -- The rule of ClaimRequest.claim.
                running_attempt = (CASE WHEN :inAdvance AND (state = 'RETRY_WAIT' OR last_node_id IS NULL)
                    THEN CAST(:excusedAttempts AS text[]) ELSE CAST(:attempts AS text[]) END)[array_position(CAST(:tasks AS text[]), task)]
            -- The array makes the inner query run once. A join might run it again and lock more rows.
            WHERE id = ANY (ARRAY(
                SELECT l.id FROM unnest(ARRAY(SELECT DISTINCT rank FROM ranges ORDER BY rank DESC)) g (rank), LATERAL (
                    WITH oldest AS (
                        SELECT * FROM ranges w, LATERAL ({range} LIMIT (SELECT n FROM asked)) r
                        WHERE w.rank = g.rank),
                    -- The ranges that may have more tasks than their first window.
                    filled AS (
                        SELECT task, left_millis, keyed, priority, rank, first_at, last_at FROM oldest
                        GROUP BY 1, 2, 3, 4, 5, 6, 7 HAVING COUNT(*) = (SELECT n FROM asked))
                    (SELECT * FROM oldest ORDER BY due_at)
                    UNION ALL (SELECT * FROM filled w, LATERAL ({range} LIMIT (SELECT {skipped}) OFFSET (SELECT n FROM asked)) r)
                    UNION ALL (SELECT * FROM filled w, LATERAL ({range} DESC LIMIT (SELECT n FROM asked)) r)
                ) c, LATERAL (SELECT id FROM {tasks} t WHERE ctid = c.row_id AND {filter {claimable}} FOR UPDATE SKIP LOCKED) l
                LIMIT (SELECT n FROM asked)))
            RETURNING {columns}, worker_id, running_attempt
            """.replace("{range}", RANGE_IN_POSTGRESQL)
            .replace("{claimable}", claimable("c.left_millis"))
            .replace("{overdueRank}", Integer.toString(OVERDUE_RANK))
            .replace("{skipped}", Integer.toString(MAX_SKIPPED))
            .replace("{maxClaimNo}", Long.toString(TaskRows.MAX_COUNTER));

    private static final String CLAIM_IN_POSTGRESQL = DueQueues.WITH_HEADS_IN_POSTGRESQL + CLAIM_FROM_HEADS;

    /** Takes the heads from the {@link ClaimPositions} instead of searching for them. */
    private static final String RESUME_IN_POSTGRESQL = DueQueues.PLANNER_SETTINGS + """
            WITH heads AS (
                SELECT * FROM unnest((SELECT CAST(:startTasks AS text[])), (SELECT CAST(:startKeyed AS bool[])),
                                     (SELECT CAST(:startPriorities AS int4[])), (SELECT CAST(:startTimes AS timestamptz[])))
                              s (task, keyed, priority, due_at))
            """ + CLAIM_FROM_HEADS;

    /** Reads a window of the range number {@code #}, without locks. */
    private static final String WINDOW = """
            (SELECT # AS range_number, id, claim_no, due_at, CASE WHEN {claimable} THEN 1 ELSE 0 END AS claimable
             FROM {tasks} t {byDueTime}
             WHERE {inQueue} AND due_at BETWEEN :first# AND :last# AND due_at <= {now}
             {order} {direction} LIMIT :size)
            """.replace("{claimable}", claimable(":leftToOthers#"))
            .replace("{inQueue}", DueQueues.inQueue(":task#", ":keyed#", ":priority#"))
            .replace("{order}", DueQueues.BY_DUE_TIME);

    private static final String OLDEST_FIRST =
            WINDOW.replace("{byDueTime}", "{index ready}").replace("{direction}", "");

    /** Uses a second, descending index in H2, which cannot read an index backwards. */
    private static final String NEWEST_FIRST = WINDOW.replace("{byDueTime}", "{mysql {index ready}}{h2 {index newest}}")
            .replace("{direction}", "DESC");

    /**
     * Locks the candidates that are still due and were not claimed since they were read, provided that the worker is still registered.
     */
    private static final String LOCK_UNCHANGED = """
            SELECT {columns}, worker_id, running_attempt FROM {tasks} {primaryKey}
            WHERE id IN (:ids) AND CONCAT(id, '/', claim_no) IN (:candidates)
              AND {filter {waiting} AND due_at <= {now} AND NOT {outdated}}
              AND {workerMayClaim}
            ORDER BY id LIMIT :atMost FOR UPDATE SKIP LOCKED
            """;

    private record QueueRange(TaskQueue queue, int rank, Instant firstAt, Instant lastAt) {}

    private record ClaimCandidate(QueueRange range, String id, long claimNo, Instant dueAt, boolean claimable) {}

    private final TaskStoreConnections connections;
    private final ClaimRequest request;
    private final Instant now;
    private final Instant overdueBefore;
    private final List<ClaimPositions.Start> starts;

    /** Prepares a claim. {@code now} is the current time of the store. Only PostgreSQL uses the {@code starts}, if there are any. */
    JdbcClaim(TaskStoreConnections connections, ClaimRequest request, Instant now, List<ClaimPositions.Start> starts) {
        this.starts = starts;
        this.connections = connections;
        this.request = request;
        this.now = now;
        overdueBefore = Objects.requireNonNullElse(request.overdueBefore(), Instant.EPOCH);
    }

    /**
     * Returns the SQL condition for a task {@code t} that this node may claim. If this node ran the last attempt, the retry is
     * reserved for other nodes for some time.
     */
    static String claimable(String leftToOthersMillis) {
        return """
                {waiting} AND due_at <= {now} AND NOT {outdated} AND {decryptable}
                AND (unreadable_on IS NULL OR 0 = POSITION(
                     (SELECT i.incarnation FROM {workers} i WHERE i.cluster = {cluster} AND i.id = :worker) IN unreadable_on))
                AND (last_node_id IS NULL OR last_node_id <> :node OR due_at <= {nowPlus 0 - %s})
                AND node_deaths <= :maxNodeDeaths
                AND (predecessor IS NULL
                     OR COALESCE((SELECT p.state FROM {tasks} p WHERE p.id = t.predecessor), '') <> 'RUNNING')
                """.formatted(leftToOthersMillis);
    }

    /** Returns the parameters of {@link #claimable} that are the same for all tasks, together with the given ones. */
    static Map<String, Object> parameters(ClaimRequest request, Map<String, ?> others) {
        Map<String, Object> parameters = new HashMap<>(others);
        parameters.put("maxNodeDeaths", request.maxNodeDeaths());
        parameters.put("node", request.holder().nodeId());
        parameters.put("worker", request.holder().worker());
        return parameters;
    }

    static long leftToOthersMillis(ClaimRequest request, ClaimRequest.Claimable task) {
        return request.reservation(task).toMillis();
    }

    TaskRows run() {
        return connections.database() == Database.POSTGRESQL
                ? connections.runReadCommitted(this::run)
                : connections.runInTransaction(this::run);
    }

    TaskRows run(SqlSession session) throws SQLException {
        return session.database() == Database.POSTGRESQL
                ? claimInOneStatement(session)
                : claimInSeveralStatements(session);
    }

    private TaskRows claimInOneStatement(SqlSession session) throws SQLException {
        Collection<ClaimRequest.Claimable> tasks = request.tasks().values();
        Map<String, Object> parameters = parameters(
                request,
                Map.of("overdueBefore", overdueBefore, "inAdvance", request.inAdvance(), "atMost", request.atMost()));
        parameters.put("tasks", request.tasks().keySet().toArray(String[]::new));
        parameters.put(
                "leftToOthers",
                tasks.stream().map(task -> leftToOthersMillis(request, task)).toArray(Long[]::new));
        parameters.put("attempts", newAttempts(UnaryOperator.identity()));
        parameters.put("excusedAttempts", newAttempts(TaskAttempt::asExcused));
        parameters.put(
                "startTasks", starts.stream().map(ClaimPositions.Start::task).toArray(String[]::new));
        parameters.put(
                "startKeyed", starts.stream().map(ClaimPositions.Start::keyed).toArray(Boolean[]::new));
        parameters.put(
                "startPriorities",
                starts.stream().map(ClaimPositions.Start::priority).toArray(Integer[]::new));
        parameters.put(
                "startTimes", starts.stream().map(ClaimPositions.Start::dueAt).toArray(Instant[]::new));
        String sql = starts.isEmpty() ? CLAIM_IN_POSTGRESQL : RESUME_IN_POSTGRESQL;
        return new TaskRows(session, connections.encryptedColumns()).select(sql, parameters);
    }

    private String[] newAttempts(UnaryOperator<TaskAttempt> change) {
        // Most task names have equal attempts.
        Map<List<TaskAttempt>, String> written = new HashMap<>();
        return request.tasks().values().stream()
                .map(task -> List.of(change.apply(request.newAttempt(task, now))))
                .map(attempts -> written.computeIfAbsent(attempts, TaskJson::writeAttempts))
                .toArray(String[]::new);
    }

    private TaskRows claimInSeveralStatements(SqlSession session) throws SQLException {
        TaskRows locked = new TaskRows(session, connections.encryptedColumns());
        for (List<QueueRange> ofRank : rangesByRank(DueQueues.find(session, request))) {
            for (int from = 0; from < ofRank.size(); from += RANGES_PER_STATEMENT) {
                lockInWindows(
                        session, ofRank.subList(from, Math.min(ofRank.size(), from + RANGES_PER_STATEMENT)), locked);
            }
        }

        TaskUpdates.writeClaims(
                session, locked.map(task -> request.claim(task, now)).tasks(), connections);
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

    private void lockInWindows(SqlSession session, List<QueueRange> ranges, TaskRows locked) throws SQLException {
        List<QueueRange> remaining = new ArrayList<>(ranges);
        Set<String> tried = new HashSet<>();
        for (QueueWindow window : QueueWindow.values()) {
            if (remaining.isEmpty() || stillNeeded(locked) == 0) {
                break;
            }
            List<ClaimCandidate> found = candidates(session, remaining, window);
            List<ClaimCandidate> untried = found.stream()
                    .filter(task -> task.claimable() && tried.add(task.id()))
                    .sorted(Comparator.comparing(ClaimCandidate::dueAt))
                    .toList();
            lock(untried, locked);
            Map<QueueRange, Long> sizes =
                    found.stream().collect(Collectors.groupingBy(ClaimCandidate::range, Collectors.counting()));
            // A range that did not fill this window has no further tasks.
            remaining.removeIf(range -> sizes.getOrDefault(range, 0L) < window.size(request.atMost()));
        }
    }

    private int stillNeeded(TaskRows locked) {
        return request.atMost() - locked.tasks().size();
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
            parameters.put(
                    "leftToOthers" + i,
                    leftToOthersMillis(
                            request, Objects.requireNonNull(request.tasks().get(queue.task()))));
        }
        return session.query(
                SqlSession.repeat(
                        window == QueueWindow.NEWEST ? NEWEST_FIRST : OLDEST_FIRST, " UNION ALL ", from.size()),
                parameters,
                row -> new ClaimCandidate(
                        from.get(row.getInt("range_number")),
                        row.getString("id"),
                        row.getLong("claim_no"),
                        SqlTimes.require(row, "due_at"),
                        row.getInt("claimable") == 1));
    }

    /** Locks the first candidates. The batch size doubles, so that many locked rows cost few statements. */
    private void lock(List<ClaimCandidate> candidates, TaskRows locked) throws SQLException {
        int from = 0;
        for (int size = stillNeeded(locked); from < candidates.size() && stillNeeded(locked) > 0; size *= 2) {
            int to = Math.min(candidates.size(), from + Math.min(size, SqlSession.MAX_LIST));
            List<ClaimCandidate> part = candidates.subList(from, to);
            List<String> ids = part.stream().map(ClaimCandidate::id).toList();
            List<String> asRead =
                    part.stream().map(task -> task.id() + "/" + task.claimNo()).toList();
            String worker = request.holder().worker();
            locked.select(
                    LOCK_UNCHANGED,
                    Map.of("ids", ids, "candidates", asRead, "worker", worker, "atMost", stillNeeded(locked)));
            from = to;
        }
    }
}

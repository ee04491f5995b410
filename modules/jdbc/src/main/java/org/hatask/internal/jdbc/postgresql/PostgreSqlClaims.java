package org.hatask.internal.jdbc.postgresql;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.claim.ClaimBudget;
import org.hatask.internal.jdbc.claim.ClaimPositions;
import org.hatask.internal.jdbc.claim.ClaimStrategy;
import org.hatask.internal.jdbc.claim.DueQueues;
import org.hatask.internal.jdbc.claim.JdbcClaim;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.ControlTable;

/** Finds the queues with a recursive query, and makes a plain claim in one statement. */
final class PostgreSqlClaims implements ClaimStrategy {

    /**
     * Precedes a statement in the same round trip, and lasts until the end of its transaction. The statistics of a queue are
     * always outdated. After a burst, PostgreSQL would plan each claim anew, or even compile it, which takes a hundred times as long as
     * the claim itself. The condition is never true, so the statement adds no row to the result.
     */
    static final String PLANNER_SETTINGS = """
            SELECT WHERE CONCAT(set_config('plan_cache_mode', 'force_generic_plan', TRUE),
                                set_config('enable_seqscan', 'off', TRUE), set_config('jit', 'off', TRUE)) = '';
            """;

    /**
     * The start of a statement. Defines {@code heads}, with one row for each queue of the names in the array {@code tasks}, and one row
     * without {@code due_at} for each name. The two limits are those of {@link PostgreSqlDialect#first}.
     */
    private static final String WITH_HEADS = PLANNER_SETTINGS + """
            WITH RECURSIVE heads AS (
                SELECT task, FALSE AS keyed, -2147483648 AS priority, CAST(NULL AS timestamptz(3)) AS due_at
                FROM unnest((SELECT CAST(:tasks AS text[]))) w (task)
                UNION ALL
                SELECT w.task, h.* FROM heads w, LATERAL (SELECT * FROM (SELECT {keyed} AS keyed, priority, due_at FROM {tasks}
                    WHERE cluster = {cluster} AND {ready} AND task = w.task AND ({keyed}, priority) > (w.keyed, w.priority)
                    ORDER BY {keyed}, priority, due_at LIMIT (SELECT 1)) f LIMIT 1) h)
            """;

    private static final String HEADS = WITH_HEADS
            + "SELECT *, due_at <= {now} AND task NOT IN (%s) AS due FROM heads WHERE due_at IS NOT NULL"
                    .formatted(ControlTable.SELECT_PAUSED_NAMES);

    /** Skips through all queues of the cluster, so that a name without a waiting task costs nothing. */
    private static final String DUE_NAMES = PLANNER_SETTINGS + """
            WITH RECURSIVE heads AS (
                SELECT CAST('' AS text) COLLATE "C" AS task, FALSE AS keyed, -2147483648 AS priority, CAST(NULL AS timestamptz(3)) AS due_at
                UNION ALL
                SELECT h.* FROM heads w, LATERAL (SELECT * FROM (SELECT task, {keyed} AS keyed, priority, due_at FROM {tasks}
                    WHERE cluster = {cluster} AND {ready} AND (task, {keyed}, priority) > (w.task, w.keyed, w.priority)
                    ORDER BY task, {keyed}, priority, due_at LIMIT (SELECT 1)) f LIMIT 1) h)
            SELECT task FROM heads WHERE due_at <= {now} AND task NOT IN (%s)
            """.formatted(ControlTable.SELECT_PAUSED_NAMES);

    private static final String CLAIM = claimFrom(WITH_HEADS);

    /** Takes the heads from the {@link ClaimPositions} instead of searching for them. */
    private static final String RESUME = claimFrom(PLANNER_SETTINGS + """
            WITH heads AS (
                SELECT * FROM unnest((SELECT CAST(:startTasks AS text[])), (SELECT CAST(:startKeyed AS bool[])),
                                     (SELECT CAST(:startPriorities AS int4[])), (SELECT CAST(:startTimes AS timestamptz[])))
                              s (task, keyed, priority, due_at))
            """);

    /**
     * Reads the ranks and their three windows lazily, and locks no more rows than were requested. {@code
     * ctid} is the physical address of a row. The subqueries around parameters steer the planner,
     * like {@link PostgreSqlDialect#limit}.
     *
     * @param withHeads the start of the statement, which defines {@code heads}
     */
    private static String claimFrom(String withHeads) {
        String tasksOfRange = """
                SELECT ctid AS row_id, due_at FROM {tasks}
                WHERE %s AND due_at BETWEEN w.first_at AND w.last_at
                ORDER BY due_at
                """.formatted(DueQueues.inQueue("w.task", "w.keyed", "w.priority"));
        String windowsOfRank = """
                WITH oldest AS (
                    SELECT * FROM ranges w, LATERAL (%1$s LIMIT (SELECT n FROM asked)) r
                    WHERE w.rank = g.rank),
                -- The ranges that may have more tasks than their first window.
                filled AS (
                    SELECT task, other_nodes, keyed, priority, rank, first_at, last_at FROM oldest
                    GROUP BY 1, 2, 3, 4, 5, 6, 7 HAVING COUNT(*) = (SELECT n FROM asked))
                (SELECT * FROM oldest ORDER BY due_at)
                UNION ALL (SELECT * FROM filled w, LATERAL (%1$s LIMIT (SELECT %2$s) OFFSET (SELECT n FROM asked)) r)
                UNION ALL (SELECT * FROM filled w, LATERAL (%1$s DESC LIMIT (SELECT n FROM asked)) r)
                """.formatted(tasksOfRange, JdbcClaim.MAX_SKIPPED);
        return withHeads
                + """
                , ranges AS (
                    SELECT task, (SELECT CAST(:others AS text[]))[number] AS other_nodes, keyed, priority, r.*
                    FROM heads, array_position(CAST(:tasks AS text[]), task) number, LATERAL (VALUES
                        (%s, due_at, LEAST((SELECT CAST(:overdueBefore AS timestamptz)) - INTERVAL '1 millisecond', {now})),
                        (priority, GREATEST((SELECT CAST(:overdueBefore AS timestamptz)), due_at), {now})) r (rank, first_at, last_at)
                    WHERE task NOT IN (SELECT p.name FROM {control} p WHERE p.cluster = {cluster} AND p.paused)
                      AND due_at IS NOT NULL AND first_at <= last_at
                      AND {workerMayClaim}),
                asked AS (SELECT CAST(:atMost AS int8) AS n)
                UPDATE {tasks}
                SET state = 'RUNNING', worker_id = :worker, last_node_id = :node,
                    claim_no = LEAST(claim_no, %s) + 1,
                    -- The rule of ClaimRequest.claim.
                    running_attempt = (CASE WHEN state = 'RETRY_WAIT' OR last_node_id IS NULL
                        THEN CAST(:attempts AS text[]) ELSE CAST(:reruns AS text[]) END)[array_position(CAST(:tasks AS text[]), task)]
                -- The array makes the inner query run once. A join might run it again and lock more rows.
                WHERE id = ANY (ARRAY(
                    SELECT id FROM (
                        SELECT id, SUM(bytes) OVER (ROWS UNBOUNDED PRECEDING) - bytes AS bytes_before FROM (
                            SELECT l.* FROM unnest(ARRAY(SELECT DISTINCT rank FROM ranges ORDER BY rank DESC)) g (rank), LATERAL (%s) c,
                                LATERAL (SELECT id, %s AS bytes FROM {tasks} t
                                         WHERE ctid = c.row_id AND CASE WHEN %s THEN TRUE ELSE FALSE END FOR UPDATE SKIP LOCKED) l
                            LIMIT (SELECT n FROM asked)) locked) counted
                    -- The rule of ClaimBudget.
                    WHERE bytes_before < %s))
                RETURNING {columns}, worker_id, running_attempt
                """.formatted(
                                JdbcClaim.OVERDUE_RANK,
                                TaskRows.MAX_COUNTER,
                                windowsOfRank,
                                ClaimBudget.ROW_BYTES,
                                JdbcClaim.claimable("c.other_nodes"),
                                ClaimRequest.MAX_BYTES);
    }

    @Override
    public List<DueQueues.Head> heads(SqlSession session, Collection<String> names) throws SQLException {
        return session.query(HEADS, Map.of("tasks", names.toArray(String[]::new)), DueQueues.Head::read);
    }

    @Override
    public boolean hasDue(SqlSession session, Collection<String> names) throws SQLException {
        return session.query(DUE_NAMES, Map.of(), row -> row.getString("task")).stream()
                .anyMatch(names::contains);
    }

    @Override
    public boolean isOneStatement() {
        return true;
    }

    @Override
    public TaskRows claim(SqlSession session, JdbcClaim claim) throws SQLException {
        ClaimRequest request = claim.request();
        List<ClaimPositions.Start> starts = claim.starts();
        Map<String, Object> parameters = JdbcClaim.parameters(
                request, Map.of("overdueBefore", claim.overdueBefore(), "atMost", request.atMost()));
        parameters.put("tasks", request.tasks().keySet().toArray(String[]::new));
        parameters.put(
                "others",
                request.tasks().keySet().stream()
                        .map(task -> JdbcClaim.others(request, task))
                        .toArray(String[]::new));
        parameters.put("attempts", newAttempts(claim, request::excuses));
        parameters.put("reruns", newAttempts(claim, _ -> false));
        parameters.put(
                "startTasks", starts.stream().map(ClaimPositions.Start::task).toArray(String[]::new));
        parameters.put(
                "startKeyed", starts.stream().map(ClaimPositions.Start::keyed).toArray(Boolean[]::new));
        parameters.put(
                "startPriorities",
                starts.stream().map(ClaimPositions.Start::priority).toArray(Integer[]::new));
        parameters.put(
                "startTimes", starts.stream().map(ClaimPositions.Start::dueAt).toArray(Instant[]::new));
        String sql = starts.isEmpty() ? CLAIM : RESUME;
        return claim.newRows(session).select(sql, parameters);
    }

    private static String[] newAttempts(JdbcClaim claim, Predicate<ClaimRequest.Claimable> isExcused) {
        // Most task names have equal attempts.
        Map<List<TaskAttempt>, String> written = new HashMap<>();
        return claim.request().tasks().values().stream()
                .map(task -> {
                    TaskAttempt attempt = claim.request().newAttempt(task, claim.now());
                    return List.of(isExcused.test(task) ? attempt.asExcused() : attempt);
                })
                .map(attempts -> written.computeIfAbsent(attempts, TaskJson::writeAttempts))
                .toArray(String[]::new);
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.durable.flow.TaskQueue;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;

/**
 * Finds the {@linkplain TaskQueue queues} of waiting tasks. A queue is one range of the index {@code ready}. The search skips from queue
 * to queue, and reads only the <em>head</em> of each: the entry that is due first.
 */
final class DueQueues {

    /**
     * Precedes a PostgreSQL statement in the same round trip, and lasts until the end of its transaction. The statistics of a queue are
     * always outdated. After a burst, PostgreSQL would plan each claim anew, or even compile it, which takes a hundred times as long as
     * the claim itself. The condition is never true, so the statement adds no row to the result.
     */
    static final String PLANNER_SETTINGS = """
            SELECT WHERE CONCAT(set_config('plan_cache_mode', 'force_generic_plan', TRUE),
                                set_config('enable_seqscan', 'off', TRUE), set_config('jit', 'off', TRUE)) = '';
            """;

    /**
     * The start of a PostgreSQL statement. Defines {@code heads}, with one row for each queue of the names in the array {@code tasks}, and
     * one row without {@code due_at} for each name.
     */
    static final String WITH_HEADS_IN_POSTGRESQL = PLANNER_SETTINGS + """
            WITH RECURSIVE heads AS (
                SELECT task, FALSE AS keyed, -2147483648 AS priority, CAST(NULL AS timestamptz(3)) AS due_at
                FROM unnest((SELECT CAST(:tasks AS text[]))) w (task)
                UNION ALL
                SELECT w.task, h.* FROM heads w, LATERAL ({first 1 SELECT {keyed} AS keyed, priority, due_at FROM {tasks}
                    WHERE cluster = {cluster} AND {ready} AND task = w.task AND ({keyed}, priority) > (w.keyed, w.priority)
                    ORDER BY {keyed}, priority, due_at}) h)
            """;

    /** Sorts the rows of {@link #inQueue}. */
    static final String BY_DUE_TIME = "ORDER BY {h2 cluster, waiting, task, keyed, priority,} due_at";

    private static final String HEADS_IN_POSTGRESQL = WITH_HEADS_IN_POSTGRESQL
            + "SELECT *, due_at <= {now} AND task NOT IN (%s) AS due FROM heads WHERE due_at IS NOT NULL"
                    .formatted(TaskQueries.SELECT_PAUSED_NAMES);

    /** Returns the requested name, because MySQL also finds a corrupt row whose name has trailing spaces. */
    private static final String NEXT_HEAD = """
            (SELECT {h2 task}{mysql :task# AS task}, keyed, priority, due_at, due_at <= {now} AS due FROM {tasks} {index ready}
             WHERE cluster = {cluster} AND {ready} AND task = :task# AND keyed = :keyed AND priority >= :priority#
             ORDER BY {h2 cluster, waiting, task, keyed,} priority, due_at LIMIT 1)
            """;

    /** @param due in PostgreSQL also false for a paused name, which saves a statement */
    record Head(String task, boolean keyed, int priority, Instant dueAt, boolean due) {

        private static Head read(ResultSet row) throws SQLException {
            return new Head(
                    row.getString("task"),
                    row.getBoolean("keyed"),
                    row.getInt("priority"),
                    SqlTimes.require(row, "due_at"),
                    row.getBoolean("due"));
        }
    }

    private DueQueues() {}

    /**
     * Returns the SQL condition for the rows of one queue. The subquery keeps PostgreSQL from simplifying the comparison, which would then
     * no longer match the index.
     */
    static String inQueue(String task, String keyed, String priority) {
        return "cluster = {cluster} AND {ready} AND task = %s AND {keyed} = ({postgresql SELECT} %s) AND priority = %s"
                .formatted(task, keyed, priority);
    }

    /** Returns the requested queues that are not paused and have a due task, each with the earliest due time. */
    static Map<TaskQueue, Instant> find(SqlSession session, ClaimRequest request) throws SQLException {
        Map<TaskQueue, Instant> due = new HashMap<>();
        for (Head head : heads(session, request.tasks().keySet())) {
            if (head.due()) {
                due.put(new TaskQueue(head.task(), head.priority(), head.keyed()), head.dueAt());
            }
        }
        if (!due.isEmpty() && session.database() != Database.POSTGRESQL) {
            // Read last, so that a task that is submitted after a pause cannot make its queue due for this claim.
            List<String> paused = session.query(TaskQueries.SELECT_PAUSED_NAMES, Map.of(), row -> row.getString(1));
            due.keySet().removeIf(queue -> paused.contains(queue.task()));
        }
        return due;
    }

    /** Returns the heads of all queues of these task names, even if they are paused or not due. */
    static List<Head> heads(SqlSession session, Collection<String> names) throws SQLException {
        if (session.database() == Database.POSTGRESQL) {
            return session.query(HEADS_IN_POSTGRESQL, Map.of("tasks", names.toArray(String[]::new)), Head::read);
        }
        List<Head> heads = new ArrayList<>(skipThroughPriorities(session, names, false));
        heads.addAll(skipThroughPriorities(session, names, true));
        return heads;
    }

    /** Reads the next priority of all names in one statement, until no name has a further priority. */
    private static List<Head> skipThroughPriorities(SqlSession session, Collection<String> names, boolean keyed)
            throws SQLException {
        List<Head> last = names.stream()
                .map(task -> new Head(task, keyed, Integer.MIN_VALUE, Instant.EPOCH, false))
                .toList();
        List<Head> heads = new ArrayList<>();
        while (!last.isEmpty()) {
            Map<String, Object> parameters = new HashMap<>(Map.of("keyed", keyed));
            for (int i = 0; i < last.size(); i++) {
                parameters.put("task" + i, last.get(i).task());
                parameters.put("priority" + i, last.get(i).priority() + 1L);
            }
            last = session.query(SqlSession.repeat(NEXT_HEAD, " UNION ALL ", last.size()), parameters, Head::read);
            heads.addAll(last);
        }
        return heads;
    }
}

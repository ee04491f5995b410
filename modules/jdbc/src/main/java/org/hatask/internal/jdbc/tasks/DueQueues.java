package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.hatask.internal.durable.TaskQueue;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;

/**
 * Finds the {@linkplain TaskQueue queues} from which a claim can take tasks. A queue is one range of the index {@code
 * ready}. The generated column {@code ready_level}, the <em>level</em>, is twice the priority, plus one for a task with
 * a key. The search skips from level to level, and reads only the <em>head</em> of each queue: the entry that is due
 * first.
 */
final class DueQueues {

    /** Less than the level of every queue. */
    static final int BEFORE_FIRST_LEVEL = -2 * TaskFlow.MAX_PRIORITY - 1;

    /**
     * The start of a PostgreSQL statement. Defines {@code heads}, with one row for each queue of the {@linkplain
     * #arrays requested names} that are not paused, and one row without {@code ready_at} for each of these names.
     */
    static final String WITH_HEADS_IN_POSTGRESQL = """
            WITH RECURSIVE heads AS (
                SELECT w.*, %s AS ready_level, CAST(NULL AS int8) AS ready_at
                FROM unnest((SELECT CAST(:tasks AS text[])), (SELECT CAST(:signatures AS text[])))
                     WITH ORDINALITY w (task, signature, number)
                WHERE task NOT IN (SELECT p.name FROM {control} p WHERE p.cluster = {cluster} AND p.paused)
                UNION ALL
                SELECT w.task, w.signature, w.number, h.* FROM heads w, LATERAL ({first 1 SELECT ready_level, ready_at FROM {tasks}
                    WHERE cluster = {cluster} AND task = w.task AND signature_hash = hashtext(w.signature)
                      AND ready_level > w.ready_level AND ready_at IS NOT NULL
                    ORDER BY ready_level, ready_at}) h)
            """.formatted(BEFORE_FIRST_LEVEL);

    private static final String DUE_HEADS_IN_POSTGRESQL = WITH_HEADS_IN_POSTGRESQL
            + "SELECT task, ready_level, ready_at, 1 AS due FROM heads WHERE ready_at <= {nowMillis}";

    /** Returns the requested name, because MySQL also finds a corrupt row whose name has trailing spaces. */
    private static final String NEXT_HEAD = """
            (SELECT {h2 task}{mysql :task# AS task}, ready_level, ready_at, CASE WHEN ready_at <= {nowMillis} THEN 1 ELSE 0 END AS due
             FROM {tasks} {index ready}
             WHERE cluster = {cluster} AND task = :task# AND signature_hash = %s AND ready_level >= :level#
             ORDER BY {h2 cluster, task, signature_hash,} ready_level, ready_at LIMIT 1)
            """.formatted(TaskTables.hash(":signature#"));

    private record Head(String task, int level, long readyAt, boolean due) {

        static Head read(ResultSet row) throws SQLException {
            return new Head(
                    row.getString("task"), row.getInt("ready_level"), row.getLong("ready_at"), row.getInt("due") == 1);
        }
    }

    private DueQueues() {}

    /** Returns the value of {@code ready_level} in the rows of the queue. */
    static int level(TaskQueue queue) {
        return 2 * queue.priority() + (queue.keyed() ? 1 : 0);
    }

    /** Returns the parameters of {@link #WITH_HEADS_IN_POSTGRESQL}, in the order of {@link ClaimRequest#tasks}. */
    static Map<String, Object> arrays(ClaimRequest request) {
        return Map.of(
                "tasks", request.tasks().keySet().toArray(String[]::new),
                "signatures",
                        request.tasks().values().stream()
                                .map(ClaimRequest.Claimable::signature)
                                .toArray(String[]::new));
    }

    /** Returns the requested queues that are not paused and have a due task, each with the earliest due time. */
    static Map<TaskQueue, Instant> find(SqlSession session, ClaimRequest request) throws SQLException {
        List<Head> heads = session.database() == Database.POSTGRESQL
                ? session.query(DUE_HEADS_IN_POSTGRESQL, arrays(request), Head::read)
                : skipThroughLevels(session, request);
        return heads.stream()
                .filter(Head::due)
                .collect(Collectors.toMap(
                        head -> new TaskQueue(
                                head.task(), signature(request, head), head.level() >> 1, (head.level() & 1) == 1),
                        head -> Instant.ofEpochMilli(head.readyAt())));
    }

    /** Reads the next level of all names in one statement, until no name has a further level. */
    private static List<Head> skipThroughLevels(SqlSession session, ClaimRequest request) throws SQLException {
        List<Head> last = request.tasks().keySet().stream()
                .map(task -> new Head(task, BEFORE_FIRST_LEVEL, 0, false))
                .toList();
        List<Head> heads = new ArrayList<>();
        while (!last.isEmpty()) {
            Map<String, Object> parameters = new HashMap<>();
            for (int i = 0; i < last.size(); i++) {
                parameters.put("task" + i, last.get(i).task());
                parameters.put("signature" + i, signature(request, last.get(i)));
                parameters.put("level" + i, last.get(i).level() + 1);
            }
            last = session.query(SqlSession.repeat(NEXT_HEAD, " UNION ALL ", last.size()), parameters, Head::read);
            heads.addAll(last);
        }
        // Read last, so that a task that is submitted after a pause cannot make its queue due for this claim.
        List<String> paused = session.query(TaskQueries.SELECT_PAUSED_NAMES, Map.of(), row -> row.getString("task"));
        heads.removeIf(head -> paused.contains(head.task()));
        return heads;
    }

    private static String signature(ClaimRequest request, Head head) {
        return Objects.requireNonNull(request.tasks().get(head.task())).signature();
    }
}

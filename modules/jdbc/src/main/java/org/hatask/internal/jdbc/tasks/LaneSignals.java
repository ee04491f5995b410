package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.internal.durable.Lane;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads <em>signals</em>. A transaction that changes a task with a key inserts a signal, and the next holder of the {@link
 * FlowLock} applies the signal to the {@linkplain Lane lanes} of the key. Writers only insert, so they wait neither for each other nor
 * for a claim. The increasing id of a signal also provides the <em>positions</em> of new tasks, which define their order.
 */
final class LaneSignals {

    /** How many positions one id provides. */
    private static final int POSITIONS_PER_ID = 1 << 16;

    private static final int PAGE = 128;
    private static final int PAGES = 4;

    /** A page with more lanes than this has found enough work for its queue. */
    private static final int MANY_LANES = 16;

    private static final int QUEUE_DIGITS = 16;

    /** The column {@code ready_at} is the time from which the signal can let a task start. */
    private static final String INSERT = """
            INSERT INTO {signals} (cluster, lane, due_at, ready_at) VALUES ({cluster}, :lane, :dueAt, GREATEST({nowMillis}, :notBefore))
            """;

    private static final String INSERT_WITH_ID =
            "{h2 SELECT id FROM FINAL TABLE (}" + INSERT + "{h2 )}{postgresql  RETURNING id}";

    private static final String NEXT_PAGE = """
            {first %s SELECT id, lane, due_at FROM {signals} {index signal_lane}
             WHERE cluster = {cluster} AND lane > :after ORDER BY {h2 cluster,} lane}
            """.formatted(PAGE);

    /** The condition {@code ready_at >= 0} selects the partial index of PostgreSQL. */
    private static final String NEWEST_READY = """
            {first %s SELECT id, lane, due_at FROM {signals} {index signal_ready}
             WHERE cluster = {cluster} AND ready_at >= 0 AND ready_at <= :until ORDER BY {h2 cluster,} ready_at DESC}
            """.formatted(PAGE);

    private static final String DELETE = "DELETE FROM {signals} WHERE id IN (:ids)";

    /** For a list, MySQL may also read other rows, and wait for the uncommitted signals of the application. */
    private static final String DELETE_ONE = "DELETE FROM {signals} WHERE id = :id";

    /** @param dueAt the due time of a task that waits in the lane; null if the signal only wakes the lanes of the key */
    record Signal(Lane.Id lane, @Nullable Long dueAt) {}

    private record Row(long id, String lane, @Nullable Long dueAt) {}

    /** Where the next read continues, so that every lane is reached soon. Changed only under the {@link FlowLock}. */
    private volatile String cursor = "";

    /** Inserts the signals for these new records of tasks. */
    static void write(SqlSession session, List<TaskRecord> tasks) throws SQLException {
        insert(session, signals(tasks));
    }

    /** Inserts the signals for new tasks, and returns the position of each task that has a key, by its id. */
    static Map<String, Long> writeWithPositions(SqlSession session, List<TaskRecord> tasks) throws SQLException {
        List<TaskRecord> keyed =
                tasks.stream().filter(task -> Lane.hasKey(task.flow())).toList();
        List<Signal> signals = signals(keyed);
        if (keyed.isEmpty()) {
            return Map.of();
        }
        Signal first = signals.isEmpty() ? new Signal(Lane.Id.of(keyed.get(0)), null) : signals.remove(0);
        insert(session, signals);
        return positions(session, first, keyed.stream().map(TaskRecord::id).toList());
    }

    /** Inserts the signal, and returns positions for the ids that are higher than all earlier positions. */
    static Map<String, Long> positions(SqlSession session, Signal signal, List<String> ids) throws SQLException {
        Map<String, Long> positions = new HashMap<>();
        long first = 0;
        for (int i = 0; i < ids.size(); i++) {
            if (i % POSITIONS_PER_ID == 0) {
                first = insertWithId(session, signal) * POSITIONS_PER_ID;
            }
            positions.put(ids.get(i), first + i % POSITIONS_PER_ID);
        }
        return positions;
    }

    private static List<Signal> signals(List<TaskRecord> tasks) {
        Map<Lane.Id, Signal> signals = new HashMap<>();
        for (TaskRecord task : tasks) {
            if (Lane.isWokenBy(task)) {
                Signal signal = new Signal(
                        Lane.Id.of(task), Lane.contains(task) ? task.dueAt().toEpochMilli() : null);
                signals.merge(
                        signal.lane(),
                        signal,
                        (a, b) -> b.dueAt == null || a.dueAt != null && a.dueAt <= b.dueAt ? a : b);
            }
        }
        return new ArrayList<>(signals.values());
    }

    private static void insert(SqlSession session, List<Signal> signals) throws SQLException {
        session.batch(INSERT, signals, LaneSignals::parameters);
    }

    private static long insertWithId(SqlSession session, Signal signal) throws SQLException {
        if (session.database() != Database.MYSQL) {
            return session.query(INSERT_WITH_ID, parameters(signal), row -> row.getLong(1))
                    .get(0);
        }
        session.update(INSERT, parameters(signal));
        return session.query("SELECT LAST_INSERT_ID()", Map.of(), row -> row.getLong(1))
                .get(0);
    }

    private static Map<String, ?> parameters(Signal signal) {
        return Map.of(
                "lane",
                signal.lane().queue() + signal.lane().key(),
                "dueAt",
                SqlSession.nullable(signal.dueAt(), Types.BIGINT),
                "notBefore",
                Objects.requireNonNullElse(signal.dueAt(), 0L));
    }

    /**
     * Deletes a bounded number of signals, and adds them to the list. Starts with the newest signals that can let a task start now, so
     * that these do not wait behind a backlog. Then reads by lane and skips ahead after each page, so that the signals of one key or one
     * queue cannot hide the others.
     *
     * @return whether signals may be left
     */
    boolean take(SqlSession session, Instant now, List<Signal> taken) throws SQLException {
        takePage(session, NEWEST_READY, Map.of("until", now.toEpochMilli()), taken);
        for (int page = 0; page < PAGES; page++) {
            List<Row> rows = takePage(session, NEXT_PAGE, Map.of("after", cursor), taken);
            if (rows.size() == PAGE) {
                Row last = rows.get(PAGE - 1);
                // The letter g follows all hexadecimal digits.
                cursor = rows.stream().map(Row::lane).distinct().count() > MANY_LANES
                        ? queueOf(last) + "g"
                        : last.lane();
            } else if (cursor.isEmpty()) {
                return false;
            } else {
                cursor = "";
            }
        }
        return true;
    }

    private static List<Row> takePage(SqlSession session, String sql, Map<String, ?> parameters, List<Signal> taken)
            throws SQLException {
        List<Row> rows = session.query(
                sql,
                parameters,
                row -> new Row(row.getLong("id"), row.getString("lane"), row.getObject("due_at", Long.class)));
        for (Row row : rows) {
            if (LaneTables.LANE.matcher(row.lane()).matches()) {
                taken.add(new Signal(new Lane.Id(row.lane().substring(QUEUE_DIGITS), queueOf(row)), row.dueAt()));
            }
        }
        if (session.database() == Database.MYSQL) {
            session.batch(DELETE_ONE, rows, row -> Map.of("id", row.id()));
        } else if (!rows.isEmpty()) {
            session.update(DELETE, Map.of("ids", rows.stream().map(Row::id).toList()));
        }
        return rows;
    }

    private static String queueOf(Row row) {
        return row.lane().substring(0, Math.min(QUEUE_DIGITS, row.lane().length()));
    }
}

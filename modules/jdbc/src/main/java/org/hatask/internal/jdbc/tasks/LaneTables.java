package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.hatask.internal.durable.Lane;
import org.hatask.internal.durable.LaneStorage.LastStart;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.tasks.LaneSignals.Signal;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the tables of {@linkplain Lane lanes} and of rates, in one transaction that holds the {@link FlowLock}. The conditions
 * {@code turn >= 0} and {@code limits > 0} select the partial indexes of PostgreSQL.
 *
 * @param now the time of the store at which the lock was taken
 */
record LaneTables(SqlSession session, LaneSignals signals, Instant now) {

    /** The form of a valid value in the columns named {@code lane}. */
    static final Pattern LANE = Pattern.compile("[0-9a-f]{48}");

    private static final int BATCH = 128;
    private static final int KEY_DIGITS = 32;
    private static final int REPAIR_PAGES = 4;

    private static final String COLUMNS = "key_hash, queue, turn, due_at, limits FROM {lanes}";

    private static final String DUE = """
            ({first :size SELECT # AS slot, %s {index lane_turn}
              WHERE cluster = {cluster} AND queue = :queue# AND turn >= 0 AND turn <= :lastTurn
              ORDER BY {h2 cluster, queue,} turn})
            """.formatted(COLUMNS);

    private static final String UNDER_OTHER_LIMITS = """
            ({first %1$s SELECT # AS slot, %2$s {index lane_limits}
              WHERE cluster = {cluster} AND queue = :queue# AND limits > 0 AND limits < :limits#
              ORDER BY {h2 cluster, queue,} limits})
            UNION ALL
            ({first %1$s SELECT # AS slot, %2$s {index lane_limits}
              WHERE cluster = {cluster} AND queue = :queue# AND {postgresql limits > 0 AND} limits > :limits#
              ORDER BY {h2 cluster, queue,} limits})
            """.formatted(BATCH, COLUMNS);

    /** With a list of keys and old statistics, PostgreSQL would read all rows of the cluster. The same applies to the rates. */
    private static final String OF_KEY = """
            (SELECT # AS slot, %s {primaryKey} WHERE cluster = {cluster} AND key_hash = :key# {limit 2147483647})
            """.formatted(COLUMNS);

    private static final String UPSERT = "{postgresql INSERT}{mysql REPLACE}{h2 MERGE} INTO ";

    private static final String SAVE = UPSERT + """
            {lanes} (cluster, key_hash, queue, turn, due_at, limits) VALUES ({cluster}, :key, :queue, :turn, :dueAt, :limits)
            {postgresql ON CONFLICT (cluster, key_hash, queue)
                        DO UPDATE SET turn = EXCLUDED.turn, due_at = EXCLUDED.due_at, limits = EXCLUDED.limits}
            """;

    private static final String DELETE =
            "DELETE FROM {lanes} WHERE cluster = {cluster} AND key_hash = :key AND queue = :queue";

    private static final String LAST_START = """
            (SELECT # AS slot, rate, last_start FROM {rates} {primaryKey} WHERE cluster = {cluster} AND rate = :key# LIMIT 1)
            """;

    private static final String SAVE_START = UPSERT + """
            {rates} (cluster, rate, last_start, keep_until) VALUES ({cluster}, :rate, :at, :keepUntil)
            {postgresql ON CONFLICT (cluster, rate) DO UPDATE SET last_start = EXCLUDED.last_start, keep_until = EXCLUDED.keep_until}
            """;

    private static final String OLD_STARTS = """
            {first %s SELECT rate FROM {rates} {index rate_expiry}
             WHERE cluster = {cluster} AND keep_until >= 0 AND keep_until < :before ORDER BY {h2 cluster,} keep_until}
            """.formatted(SqlSession.MAX_LIST);

    private static final String DELETE_START = "DELETE FROM {rates} WHERE cluster = {cluster} AND rate = :rate";

    private static final String NEXT_STORED_LANES = """
            {first :size SELECT CONCAT(key_hash, queue) FROM {lanes} {primaryKey}
             WHERE cluster = {cluster} AND key_hash > :after ORDER BY {h2 cluster,} key_hash}
            """;

    private static final String NEXT_LANES_OF_TASKS = """
            {first :size SELECT lane FROM {tasks} {index in_lane}
             WHERE cluster = {cluster} AND lane > :after ORDER BY {h2 cluster,} lane}
            """;

    private static final String FIRST_DUE_TIME = """
            ({first 1 SELECT # AS slot, due_at FROM {tasks} {index in_lane}
              WHERE cluster = {cluster} AND lane = :lane# ORDER BY {h2 cluster, lane,} due_at})
            """;

    /** Returns the value of the column {@code lane} in the task table: null unless the task has a key and waits. */
    static @Nullable String laneColumn(TaskRecord task) {
        return Lane.contains(task) ? laneColumn(Lane.Id.of(task)) : null;
    }

    static String laneColumn(Lane.Id lane) {
        return lane.key() + lane.queue();
    }

    private static Lane read(ResultSet row) throws SQLException {
        Lane.Id id = new Lane.Id(row.getString("key_hash"), row.getString("queue"));
        return new Lane(id, row.getLong("turn"), row.getLong("due_at"), row.getLong("limits"));
    }

    List<Lane> due(Collection<String> queues, int atMostEach) throws SQLException {
        return flatten(SubqueryBatch.run(
                session,
                DUE,
                Map.of("size", atMostEach, "lastTurn", Lane.lastDueTurn(now)),
                queues.stream().map(queue -> Map.of("queue", queue)).toList(),
                LaneTables::read));
    }

    void save(Collection<Lane> changed, Collection<Lane.Id> empty) throws SQLException {
        session.batch(
                SAVE,
                changed,
                lane -> Map.of(
                        "key", lane.id().key(),
                        "queue", lane.id().queue(),
                        "turn", lane.turn(),
                        "dueAt", lane.dueAt(),
                        "limits", lane.limits()));
        session.batch(DELETE, empty, id -> Map.of("key", id.key(), "queue", id.queue()));
    }

    /** Wakes a bounded number of the lanes that sleep because of other limits than those given for their queue. */
    void wakeForLimits(Map<String, Long> fingerprints) throws SQLException {
        List<Map<String, Object>> queues = new ArrayList<>();
        fingerprints.forEach((queue, limits) -> queues.add(Map.of("queue", queue, "limits", limits)));
        List<Lane> lanes = flatten(SubqueryBatch.run(session, UNDER_OTHER_LIMITS, Map.of(), queues, LaneTables::read));
        save(lanes.stream().map(lane -> lane.woken(now)).toList(), List.of());
    }

    /** Applies a bounded number of signals. Returns whether signals may be left. */
    boolean applySignals() throws SQLException {
        List<Signal> taken = new ArrayList<>();
        boolean more = signals.take(session, now, taken);
        wake(taken.stream().map(signal -> signal.lane().key()).collect(Collectors.toSet()), taken);
        return more;
    }

    /** Wakes the lanes of the keys, and adds the tasks of the signals, whose keys must be among them. */
    void wake(Set<String> keys, List<Signal> added) throws SQLException {
        Map<Lane.Id, Lane> stored = new HashMap<>();
        readEach(OF_KEY, keys, LaneTables::read).forEach(lane -> stored.put(lane.id(), lane));
        Map<Lane.Id, Long> earliest = new HashMap<>();
        for (Signal signal : added) {
            if (signal.dueAt() != null) {
                earliest.merge(signal.lane(), signal.dueAt(), Math::min);
            }
        }
        Map<Lane.Id, Lane> lanes = new HashMap<>();
        stored.forEach((id, lane) -> lanes.put(id, lane.woken(now)));
        earliest.forEach((id, dueAt) -> lanes.put(id, Lane.withTask(id, stored.get(id), dueAt, now)));
        lanes.values().removeIf(lane -> lane.equals(stored.get(lane.id())));
        save(lanes.values(), List.of());
    }

    Map<String, Long> lastStarts(List<String> rates) throws SQLException {
        Map<String, Long> starts = new HashMap<>();
        readEach(LAST_START, rates, row -> Map.entry(row.getString("rate"), row.getLong("last_start")))
                .forEach(start -> starts.put(start.getKey(), start.getValue()));
        return starts;
    }

    void saveStarts(Map<String, LastStart> starts) throws SQLException {
        session.batch(
                SAVE_START,
                starts.entrySet(),
                each -> Map.of(
                        "rate",
                        each.getKey(),
                        "at",
                        each.getValue().at(),
                        "keepUntil",
                        each.getValue().keepUntil()));
    }

    /** Deletes a bounded number of starts that no longer delay anything. Returns whether more may be left. */
    boolean pruneStarts() throws SQLException {
        List<String> old =
                session.query(OLD_STARTS, Map.of("before", now.toEpochMilli() * 1000), row -> row.getString(1));
        session.batch(DELETE_START, old, rate -> Map.of("rate", rate));
        return old.size() == SqlSession.MAX_LIST;
    }

    /**
     * Compares a sample of the lanes with the tasks. Deletes the lanes whose tasks are gone, and creates or wakes the others. This covers
     * the changes that write no signal: a row that was fixed or deleted by hand, and a claim by a node that has no limit for the task.
     */
    void repair() throws SQLException {
        Set<Lane.Id> sample = new HashSet<>();
        addSample(NEXT_STORED_LANES, sample);
        addSample(NEXT_LANES_OF_TASKS, sample);
        List<Lane.Id> ids = List.copyOf(sample);
        List<List<Long>> dueTimes = SubqueryBatch.run(
                session,
                FIRST_DUE_TIME,
                Map.of(),
                ids.stream().map(id -> Map.of("lane", laneColumn(id))).toList(),
                row -> row.getLong("due_at"));
        List<Lane.Id> empty = new ArrayList<>();
        List<Signal> waiting = new ArrayList<>();
        for (int i = 0; i < ids.size(); i++) {
            if (dueTimes.get(i).isEmpty()) {
                empty.add(ids.get(i));
            } else {
                waiting.add(new Signal(ids.get(i), dueTimes.get(i).get(0)));
            }
        }
        save(List.of(), empty);
        wake(waiting.stream().map(signal -> signal.lane().key()).collect(Collectors.toSet()), waiting);
    }

    /** Starts at a random hash, so that no node needs to remember where the last sample ended. */
    private void addSample(String sql, Set<Lane.Id> sample) throws SQLException {
        int size = BATCH / REPAIR_PAGES;
        String after = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
        for (int page = 0; page < REPAIR_PAGES; page++) {
            List<String> lanes = session.query(sql, Map.of("after", after, "size", size), row -> row.getString(1));
            lanes.stream()
                    .filter(LANE.asMatchPredicate())
                    .forEach(
                            lane -> sample.add(new Lane.Id(lane.substring(0, KEY_DIGITS), lane.substring(KEY_DIGITS))));
            after = lanes.size() == size ? lanes.get(size - 1) : "";
        }
    }

    private <T> List<T> readEach(String sql, Collection<String> keys, SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        return flatten(SubqueryBatch.run(
                session,
                sql,
                Map.of(),
                keys.stream().map(key -> Map.of("key", key)).toList(),
                mapper));
    }

    private static <T> List<T> flatten(List<List<T>> rows) {
        return rows.stream().flatMap(List::stream).toList();
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.durable.ControlledClaim;
import org.hatask.internal.durable.Lane;
import org.hatask.internal.durable.LaneStorage;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;

/**
 * Provides the statements of one {@link ControlledClaim}, whose transaction holds the {@link FlowLock}. No statement waits for a row of
 * the task table. The column {@code place} is the position of a task in the order of its key. The generated column {@code open_place} has
 * that value while the task can be the head of its key.
 */
final class JdbcLaneStorage implements LaneStorage<SQLException> {

    private static final String HELD = """
            SELECT id, task, key_hash FROM {tasks} {index held}
            WHERE cluster = {cluster} AND worker >= '' AND {filter state = 'RUNNING'}
            ORDER BY {h2 cluster,} worker {limit 2147483647}
            """;

    private static final String CANDIDATE = """
            SELECT # AS slot, id, version, CASE WHEN lane = :lane# THEN 1 ELSE 0 END AS in_lane, due_at, place,
                   predecessor,
                   CASE WHEN task = :task# AND %s THEN 1 ELSE 0 END AS claimable
            FROM {tasks} t
            """.formatted(JdbcClaim.claimable(":signature#", ":leftToOthers#"));

    private static final String FIRST_OF_KEY = """
            ({first :size %s {index in_lane}
              WHERE cluster = {cluster} AND lane = :lane# ORDER BY {h2 cluster, lane,} due_at, place})
            """.formatted(CANDIDATE);

    private static final String FIRST_WITHOUT_KEY = """
            ({first :size %s {index ready}
              WHERE cluster = {cluster} AND task = :task# AND signature_hash = %s AND ready_level = :level# AND ready_at >= {earliest}
              ORDER BY {h2 cluster, task, signature_hash, ready_level,} ready_at})
            """.formatted(CANDIDATE, TaskTables.hash(":signature#"));

    /** Reads both tables in one statement, because a failed task moves between them. */
    private static final String HEADS = """
            ({first 1 %1$s {index order} %2$s})
            UNION ALL
            ({first 1 SELECT # AS slot, id, version, 0 AS in_lane, due_at, place, predecessor, 0 AS claimable
              FROM {history} {index history_order} %2$s})
            """.formatted(CANDIDATE, """
                    WHERE cluster = {cluster} AND key_hash = :key# AND task = :task# AND open_place >= 0
                    ORDER BY {h2 cluster, key_hash, task,} open_place
                    """);

    private static final String LOCK = """
            SELECT id, version FROM {tasks} {primaryKey}
            WHERE id IN (:ids) AND EXISTS (SELECT 1 FROM {workers} w WHERE w.cluster = {cluster} AND w.worker = :worker)
            FOR UPDATE SKIP LOCKED
            """;

    private static final String READ =
            "SELECT {columns}, worker, running_attempt FROM {tasks} {primaryKey} WHERE id IN (:ids)";

    private static final Comparator<Candidate> BY_DUE_TIME =
            Comparator.comparingLong(Candidate::dueAt).thenComparingLong(Candidate::position);

    private final TaskStoreConnections connections;
    private final LaneTables tables;
    private final SqlSession session;
    private final ClaimRequest request;
    private final TaskRows claimed;

    JdbcLaneStorage(TaskStoreConnections connections, LaneTables tables, ClaimRequest request) {
        this.connections = connections;
        this.tables = tables;
        this.request = request;
        session = tables.session();
        claimed = new TaskRows(session, connections.encryptedColumns());
    }

    /** Returns the claimed tasks, and the corrupt rows that were found instead of tasks. */
    TaskRows claimed() {
        return claimed;
    }

    @Override
    public List<Held> held() throws SQLException {
        // Without a limit, the claimed tasks do not matter. The statements check the predecessors.
        return request.limits().isEmpty()
                ? List.of()
                : session.query(
                        HELD,
                        Map.of(),
                        row -> new Held(
                                row.getString("id"),
                                row.getString("task"),
                                Objects.toString(row.getString("key_hash"), Lane.NO_KEY)));
    }

    @Override
    public void wakeLanes(Map<String, Long> fingerprints) throws SQLException {
        tables.applySignals();
        tables.wakeForLimits(fingerprints);
    }

    @Override
    public List<Lane> dueLanes(Collection<String> queues, int atMostEach) throws SQLException {
        return tables.due(queues, atMostEach);
    }

    @Override
    public List<List<Candidate>> firstTasks(List<Selection> lanes, int atMostEach) throws SQLException {
        Iterator<List<Candidate>> keyed = select(
                        FIRST_OF_KEY,
                        lanes.stream().filter(lane -> lane.queue().keyed()).toList(),
                        atMostEach)
                .iterator();
        Iterator<List<Candidate>> others = select(
                        FIRST_WITHOUT_KEY,
                        lanes.stream().filter(lane -> !lane.queue().keyed()).toList(),
                        atMostEach)
                .iterator();
        List<List<Candidate>> tasks = new ArrayList<>();
        for (Selection lane : lanes) {
            tasks.add((lane.queue().keyed() ? keyed : others)
                    .next().stream().sorted(BY_DUE_TIME).toList());
        }
        return tasks;
    }

    @Override
    public List<List<Candidate>> heads(List<Selection> selections) throws SQLException {
        return select(HEADS, selections, 1);
    }

    private List<List<Candidate>> select(String sql, List<Selection> selections, int size) throws SQLException {
        return SubqueryBatch.run(
                session,
                sql,
                Map.of("size", size, "node", request.holder().nodeId()),
                selections.stream().map(this::parameters).toList(),
                JdbcLaneStorage::candidate);
    }

    private Map<String, ?> parameters(Selection selection) {
        ClaimRequest.Claimable wanted =
                Objects.requireNonNull(request.tasks().get(selection.queue().task()));
        return Map.of(
                "task", selection.task(),
                "key", selection.lane().key(),
                "lane", LaneTables.laneColumn(selection.lane()),
                "signature", wanted.signature(),
                "level", (long) DueQueues.level(selection.queue()),
                "leftToOthers", JdbcClaim.leftToOthersMillis(request, wanted));
    }

    private static Candidate candidate(ResultSet row) throws SQLException {
        return new Candidate(
                row.getString("id"),
                row.getLong("version"),
                row.getInt("in_lane") == 1,
                row.getLong("due_at"),
                row.getLong("place"),
                row.getString("predecessor"),
                row.getInt("claimable") == 1);
    }

    @Override
    public Set<String> lock(List<Candidate> tasks) throws SQLException {
        Set<Map.Entry<String, Long>> versions = new HashSet<>();
        for (List<String> ids :
                SqlSession.partition(tasks.stream().map(Candidate::id).toList())) {
            versions.addAll(session.query(
                    LOCK,
                    Map.of("ids", ids, "worker", request.holder().worker()),
                    row -> Map.entry(row.getString("id"), row.getLong("version"))));
        }
        return tasks.stream()
                .filter(task -> versions.contains(Map.entry(task.id(), task.version())))
                .map(Candidate::id)
                .collect(Collectors.toSet());
    }

    @Override
    public List<TaskRecord> claim(List<String> ids) throws SQLException {
        TaskRows rows = new TaskRows(session, connections.encryptedColumns());
        for (List<String> batch : SqlSession.partition(ids)) {
            rows.select(READ, Map.of("ids", batch));
        }
        claimed.corrupt().addAll(rows.corrupt());
        List<TaskRecord> changed = rows.tasks().stream()
                // MySQL also finds a corrupt row whose name has trailing spaces.
                .filter(task -> request.tasks().containsKey(task.task()))
                .sorted(Comparator.comparingInt(task -> ids.indexOf(task.id())))
                .map(task -> request.claim(task, tables.now()))
                .toList();
        session.batch(TaskUpdates.UPDATE, changed, task -> connections.values(Column.UPDATED_COLUMNS, task));
        List<TaskRecord> stored = changed.stream()
                .map(task -> task.withVersion(task.version() + 1))
                .toList();
        claimed.tasks().addAll(stored);
        return stored;
    }

    @Override
    public Map<String, Long> lastStarts(List<String> rates) throws SQLException {
        return tables.lastStarts(rates);
    }

    @Override
    public void saveStarts(Map<String, LastStart> starts) throws SQLException {
        tables.saveStarts(starts);
    }

    @Override
    public void saveLanes(Collection<Lane> changed, Collection<Lane.Id> empty) throws SQLException {
        tables.save(changed, empty);
    }

    @Override
    public void wakeKeys(Set<String> keys) throws SQLException {
        tables.wake(keys, List.of());
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.transaction.ApplicationTransaction;
import org.hatask.internal.jdbc.transaction.JdbcTaskTransaction;
import org.hatask.internal.jdbc.transaction.Markers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the journal with one table for each kind of entry, and with {@link StepBlocks}. Rows outlive their task until
 * {@link #deleteUnused}. Thread-safe.
 */
public record JournalTables(TaskStoreConnections connections, ApplicationTransaction application)
        implements JournalStore, JdbcTaskTransaction.Writes {

    private static final Logger log = LoggerFactory.getLogger(JournalTables.class);

    private static final Sql CLAIMS = new Sql(d -> """
            SELECT id, claim_no, last_node_id FROM {tasks} {primaryKey} WHERE id IN (:ids) AND %s ORDER BY id
            """.formatted(d.filter("state = 'RUNNING'")));
    private static final Sql LOCK_CLAIMS = new Sql(d -> CLAIMS.in(d) + " FOR UPDATE");

    public static final Sql SAVE_CHECKPOINT = new Sql(d -> d.upsert(
            "{checkpoints}",
            "id",
            "cluster, id, content, children, encryption_key, advanced_by, changed_at",
            "{cluster}, :id, :content, :children, :encryption_key, :advanced_by, {nowPlus :offset}"));
    static final String RAISE_NUMBER = "UPDATE {checkpoints} SET checkpoint_no = checkpoint_no + 1 WHERE id = :id";
    static final String SELECT_NUMBER = "SELECT checkpoint_no FROM {checkpoints} WHERE id = :id";
    private static final Sql SELECT_NUMBERS =
            new Sql(d -> "SELECT id, checkpoint_no FROM {checkpoints} WHERE " + d.hasId());

    private static final Sql SELECT_ADVANCING_CLAIMS =
            new Sql(d -> "SELECT id, advanced_by FROM {checkpoints} WHERE " + d.hasId());

    private static final Sql SAVE_PROGRESS = new Sql(
            d -> d.upsert("{progress}", "id", "cluster, id, content, changed_at", "{cluster}, :id, :content, {now}"));

    private static final String SELECT_CHECKPOINT = "SELECT id, content, children FROM {checkpoints} WHERE id = :id";
    private static final String SELECT_PROGRESS = "SELECT id, content FROM {progress} WHERE id IN (:ids)";

    private static final String SELECT_CHANGED = """
            SELECT id FROM {progress} WHERE id IN (:ids) AND changed_at > :time
            UNION ALL SELECT id FROM {checkpoints} WHERE id IN (:ids) AND changed_at > :time
            """;

    private static final List<String> TABLES = List.of("{checkpoints}", "{steps}", "{progress}");

    @Override
    public String describeSizeLimit() {
        return connections.settings().describeSizeLimit();
    }

    @Override
    public boolean fits(long length) {
        return length <= connections.settings().maxPayload();
    }

    @Override
    public List<Entry> write(List<Entry> entries) {
        WriteStrategy writes = WriteStrategy.of(connections.dialect());
        SqlCallback<SqlSession, List<Entry>> write = session -> {
            List<Entry> written = new ArrayList<>();
            for (Kind kind : Kind.values()) {
                // One statement can change a row only once.
                Map<String, Entry> latest = new TreeMap<>();
                entries.stream()
                        .filter(entry -> entry.kind() == kind)
                        .forEach(entry -> latest.put(entry.task().id(), entry));
                for (List<Entry> part : SqlSession.partition(List.copyOf(latest.values()))) {
                    List<Entry> held = writes.saveEntries(session, kind, part, this::parameters);
                    blocks().saveMissing(session, held);
                    written.addAll(held);
                }
            }
            return written;
        };
        return entries.stream().allMatch(entry -> entry.blocks().isEmpty())
                ? writes.run(connections, write)
                : connections.runInTransaction(write);
    }

    private StepBlocks blocks() {
        return new StepBlocks(connections);
    }

    static List<Entry> saveInSeveralStatements(
            SqlSession session, Kind kind, List<Entry> entries, Function<Entry, Map<String, ?>> toRow)
            throws SQLException {
        String query = kind == Kind.CHECKPOINT ? LOCK_CLAIMS.in(session) + " SKIP LOCKED" : CLAIMS.in(session);
        List<TaskRecord> tasks = entries.stream().map(Entry::task).toList();
        Predicate<TaskRecord> isHeld = TaskUpdates.readClaims(session, query, tasks);
        List<Entry> held =
                entries.stream().filter(entry -> isHeld.test(entry.task())).toList();
        session.batch((kind == Kind.CHECKPOINT ? SAVE_CHECKPOINT : SAVE_PROGRESS).in(session), held, toRow);
        return held;
    }

    @Override
    public long saveCheckpoint(SqlSession session, Entry checkpoint) throws SQLException {
        blocks().saveNew(session, checkpoint);
        return WriteStrategy.of(session.dialect()).saveNumberedCheckpoint(session, parameters(checkpoint));
    }

    @Override
    public boolean storeSuccesses(SqlSession session, List<TaskRecord> succeeded) throws SQLException {
        return WriteStrategy.of(session.dialect())
                .succeedInTaskTransaction(session, succeeded, connections.encryptedColumns());
    }

    @Override
    public Map<String, Long> checkpointNumbers(List<String> taskIds) {
        return connections.queryMap(SELECT_NUMBERS.in(connections), Map.of("ids", taskIds), row -> row.getLong(2));
    }

    @Override
    public Map<String, Long> advancingClaims(List<String> taskIds) {
        return connections.queryMap(
                SELECT_ADVANCING_CLAIMS.in(connections), Map.of("ids", taskIds), row -> row.getLong(2));
    }

    private Map<String, ?> parameters(Entry entry) {
        EncryptedColumns encrypted = connections.encryptedColumns();
        String id = entry.task().id();
        String content = Objects.requireNonNull(
                encrypted.seal(boundTo(id, entry.kind(), entry.children()), "content", entry.text()));
        Object key = SqlSession.nullable(encrypted.keyForWriting(), Types.VARCHAR);
        long offset = -entry.unchangedMillis();
        return Map.of(
                "id",
                id,
                "content",
                content,
                "children",
                entry.children(),
                "encryption_key",
                key,
                "advanced_by",
                entry.advancedBy(),
                "offset",
                offset);
    }

    static String boundTo(Kind kind, ResultSet row) throws SQLException {
        return boundTo(row.getString("id"), kind, kind == Kind.CHECKPOINT ? row.getInt("children") : 0);
    }

    private static String boundTo(String id, Kind kind, int children) {
        return kind + "/" + children + "/" + id;
    }

    private String content(Kind kind, ResultSet row) throws SQLException {
        return Objects.requireNonNull(connections.encryptedColumns().open(boundTo(kind, row), "content", row));
    }

    @Override
    public Optional<Entry> checkpoint(TaskRecord task) {
        try {
            return connections
                    .queryOne(
                            SELECT_CHECKPOINT,
                            Map.of("id", task.id()),
                            row -> Map.entry(content(Kind.CHECKPOINT, row), row.getInt("children")))
                    .map(row -> {
                        List<String> blocks = blocks().read(task.id(), Checkpoint.countBlocks(row.getKey()));
                        return new Entry(
                                task, Kind.CHECKPOINT, row.getKey(), row.getValue(), 0, 0, blocks, blocks.size());
                    });
        } catch (IllegalArgumentException e) {
            throw new TaskStoreException(
                    "The checkpoint of task " + task + " cannot be read: " + e.getMessage()
                            + ". Add its key to ha.security.accepted-keys, and retry the task, or restart the task without its checkpoint.",
                    e);
        }
    }

    @Override
    public boolean hasCheckpoint(String taskId) {
        return connections.exists("SELECT 1 FROM {checkpoints} WHERE id = :id", Map.of("id", taskId));
    }

    @Override
    public void deleteCheckpoint(String taskId) {
        connections.runInTransaction(session -> {
            List<String> ids = new TaskRows(session, connections.encryptedColumns())
                    .select(TaskUpdates.LOCK, Map.of("ids", List.of(taskId))).tasks().stream()
                            .filter(TaskRecord::allowsRetry)
                            .map(TaskRecord::id)
                            .toList();
            delete(session, ids);
            return ids;
        });
    }

    @Override
    public List<TaskRecord> withProgress(List<TaskRecord> tasks) {
        List<String> running = tasks.stream()
                .filter(task -> task.state() == TaskState.RUNNING)
                .map(TaskRecord::id)
                .toList();
        Map<String, String> progress = new HashMap<>();
        try {
            for (List<String> ids : SqlSession.partition(running)) {
                progress.putAll(
                        connections.queryMap(SELECT_PROGRESS, Map.of("ids", ids), row -> content(Kind.PROGRESS, row)));
            }
        } catch (IllegalArgumentException e) {
            log.debug("The progress of running tasks cannot be decrypted, and is not shown", e);
        }
        return tasks.stream()
                .map(task -> Transitions.withProgress(task, progress.get(task.id())))
                .toList();
    }

    @Override
    public Set<String> changedAfter(List<String> taskIds, Instant time) {
        Set<String> changed = new HashSet<>();
        for (List<String> ids : SqlSession.partition(taskIds)) {
            changed.addAll(connections.queryIds(SELECT_CHANGED, Map.of("ids", ids, "time", time)));
        }
        return changed;
    }

    @Override
    public void awaitCommit(TaskRecord task) {
        connections.runReadCommitted(
                session -> session.exists(LOCK_CLAIMS.in(session), Map.of("ids", List.of(task.id()))));
    }

    @Override
    public @Nullable TaskTransaction currentTransaction() {
        return application.forTask(this);
    }

    /**
     * Reads the next page of each table, and deletes the rows whose tasks cannot run again. Returns whether more may be left.
     *
     * @param cursors the last id that was read from each table; this method updates the map
     */
    boolean deleteUnused(Map<String, String> cursors) {
        Markers.deleteUnused(connections);
        Set<String> ids = new TreeSet<>();
        for (String table : TABLES) {
            String sql = """
                    SELECT id, (SELECT 1 FROM {tasks} t WHERE t.id = j.id) AS used FROM %s j {primaryKey}
                    WHERE id > :after AND %s ORDER BY id
                    """.formatted(table, connections.dialect().filter("cluster = {cluster}"));
            List<Map.Entry<String, Boolean>> page = connections.query(
                    connections.dialect().first(":atMost", sql),
                    Map.of("after", cursors.getOrDefault(table, ""), "atMost", SqlSession.MAX_LIST),
                    row -> Map.entry(row.getString("id"), row.getInt("used") == 1));
            page.stream().filter(row -> !row.getValue()).forEach(row -> ids.add(row.getKey()));
            cursors.put(
                    table,
                    page.size() < SqlSession.MAX_LIST
                            ? ""
                            : page.get(page.size() - 1).getKey());
        }
        return !ids.isEmpty()
                && connections.runInTransaction(session -> {
                    delete(session, ids);
                    return !cursors.values().stream().allMatch(String::isEmpty);
                });
    }

    /**
     * Deletes the entries of a locked task in a transaction that may belong to the application. Its blocks stay until they are overwritten
     * or unused, because deleting them could lock a range of ids too.
     */
    static void clear(SqlSession session, String id) throws SQLException {
        if (TaskDialect.of(session).hasGapLocks()) {
            // At REPEATABLE READ, deleting a missing row locks a range of ids,
            // and the entries of other tasks would wait.
            Map<String, ?> empty = Map.of(
                    "id", id, "content", "", "children", 0, "encryption_key", "", "advanced_by", 0L, "offset", 0L);
            session.update(SAVE_CHECKPOINT.in(session), empty);
            session.update(SAVE_PROGRESS.in(session), empty);
        }
        delete(session, List.of("{checkpoints}", "{progress}"), List.of(id));
    }

    static void delete(SqlSession session, Collection<String> ids) throws SQLException {
        delete(session, TABLES, ids);
    }

    private static void delete(SqlSession session, List<String> tables, Collection<String> ids) throws SQLException {
        for (String table : tables) {
            session.batch("DELETE FROM " + table + " WHERE id = :id", ids, id -> Map.of("id", id));
        }
    }
}

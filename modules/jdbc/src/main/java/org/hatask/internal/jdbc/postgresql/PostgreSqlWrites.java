package org.hatask.internal.jdbc.postgresql;

import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.hatask.internal.durable.model.JournalStore.Entry;
import org.hatask.internal.durable.model.JournalStore.Kind;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.tasks.BatchTable;
import org.hatask.internal.jdbc.tasks.JournalTables;
import org.hatask.internal.jdbc.tasks.WriteStrategy;
import org.hatask.internal.jdbc.transaction.JdbcTaskTransaction;

/** Writes many tasks in one statement, with one array for each column. */
final class PostgreSqlWrites implements WriteStrategy {

    /** The columns that identify a claim, and those that a success changes. */
    private static final List<Column> SUCCESS_COLUMNS = Stream.of(
                    "id",
                    "claim_no",
                    "last_node_id",
                    "state",
                    "ended_at",
                    "failed_at",
                    "attempts",
                    "progress",
                    "result",
                    "failure")
            .map(Column::named)
            .toList();

    private static final String SUCCEED = moveToHistory("FOR UPDATE SKIP LOCKED") + "RETURNING id";

    private static final String SUCCEED_ALL_IN_TASK_TRANSACTION = inTaskTransaction(moveToHistory("FOR UPDATE"));

    /** One task needs no arrays, and no separate lock that keeps an order. */
    private static final String SUCCEED_ONE_IN_TASK_TRANSACTION =
            inTaskTransaction("""
            WITH ended AS (DELETE FROM {tasks} WHERE %s RETURNING *) INSERT INTO {history} ({columns}) SELECT %s FROM ended t
            """.formatted(isHeld(":"), succeededRow(":")));

    private static final String SAVE_CHECKPOINTS = withHeldEntries("FOR UPDATE SKIP LOCKED") + """
            INSERT INTO {checkpoints} (cluster, id, content, children, encryption_key, advanced_by, changed_at)
            SELECT {cluster}, id, content, children, :encryption_key, advanced_by, {now} - age * INTERVAL '1 millisecond' FROM held
            ON CONFLICT (id) DO UPDATE SET content = EXCLUDED.content, children = EXCLUDED.children, encryption_key = EXCLUDED.encryption_key,
                advanced_by = EXCLUDED.advanced_by, changed_at = EXCLUDED.changed_at RETURNING id
            """;

    private static final String SAVE_PROGRESS = withHeldEntries("") + """
            INSERT INTO {progress} (cluster, id, content, changed_at) SELECT {cluster}, id, content, {now} FROM held
            ON CONFLICT (id) DO UPDATE SET content = EXCLUDED.content, changed_at = EXCLUDED.changed_at RETURNING id
            """;

    /** A separate read would make SERIALIZABLE transactions conflict. */
    private static final Sql SAVE_NUMBERED = new Sql(d -> JournalTables.SAVE_CHECKPOINT.in(d)
            + ", checkpoint_no = {checkpoints}.checkpoint_no + 1 RETURNING checkpoint_no");

    private static final String INSERT_BATCH = BatchTable.INSERT + " ON CONFLICT (id) DO NOTHING";

    /**
     * Turns the array parameters into the table {@code s}, locks its tasks in that order, and moves them to the history. The subqueries
     * hide the length of the arrays, because PostgreSQL would plan the statement again for each short array.
     */
    private static String moveToHistory(String lock) {
        String elements =
                Column.join(SUCCESS_COLUMNS, column -> "unnest((SELECT " + array(column) + ")) AS " + column.name());
        return """
                WITH held AS (SELECT %s FROM (SELECT %s) s, LATERAL (SELECT * FROM {tasks} WHERE %s %s) t),
                deleted AS (DELETE FROM {tasks} WHERE id = ANY (ARRAY(SELECT id FROM held)))
                INSERT INTO {history} ({columns}) SELECT * FROM held
                """.formatted(succeededRow("s."), elements, isHeld("s."), lock);
    }

    /** Returns the condition that a task may succeed under the claim whose values have the given prefix. */
    private static String isHeld(String prefix) {
        return """
                id = %1$sid AND CASE WHEN claim_no = %1$sclaim_no AND last_node_id = %1$slast_node_id
                    AND state = 'RUNNING' AND NOT cancel_requested THEN TRUE ELSE FALSE END
                """.formatted(prefix);
    }

    /**
     * Works like {@link PostgreSqlDialect#inTaskTransaction}, but restores the settings in {@code RETURNING}, which saves a statement. The
     * result has a row for each task. Without a row, the transaction rolls back.
     *
     * <p>A row must have a fixed size. From the sixth execution, the driver sends a statement in a round trip of its own if it returns text
     * and has a parameter without a type, such as a time that is null.
     */
    private static String inTaskTransaction(String insert) {
        return TaskTransactionSettings.change(JdbcTaskTransaction.IDLE_SECONDS) + insert + "RETURNING (SELECT "
                + TaskTransactionSettings.RESTORE + ")";
    }

    /** Turns the array parameters into the rows of the entries whose claims still hold. */
    private static String withHeldEntries(String lockOnTasks) {
        return """
                WITH held AS (
                    SELECT s.* FROM unnest((SELECT CAST(:ids AS text[])), (SELECT CAST(:claims AS int8[])), (SELECT CAST(:nodes AS text[])),
                                           (SELECT CAST(:contents AS text[])), (SELECT CAST(:children AS int4[])), (SELECT CAST(:ages AS int8[])),
                                           (SELECT CAST(:advancedBy AS int8[])))
                                    s (id, claim_no, node, content, children, age, advanced_by), LATERAL (
                        SELECT FROM {tasks}
                        WHERE id = s.id AND CASE WHEN claim_no = s.claim_no AND last_node_id = s.node
                            AND state = 'RUNNING' THEN TRUE ELSE FALSE END LIMIT 1 %s) t)
                """.formatted(lockOnTasks);
    }

    @Override
    public void insertRows(SqlSession session, String insertInto, List<Column> columns, List<Map<String, Object>> rows)
            throws SQLException {
        String elements = Column.join(columns, column -> "unnest(" + array(column) + ")");
        session.update(insertInto + " SELECT {cluster}, " + elements, arrays(columns, rows));
    }

    @Override
    public boolean insertBatch(SqlSession session, Map<String, ?> row) throws SQLException {
        return session.update(INSERT_BATCH, row) > 0;
    }

    @Override
    public <T> T run(TaskStoreConnections connections, SqlCallback<SqlSession, T> write) {
        return connections.runReadCommitted(write);
    }

    @Override
    public List<Entry> saveEntries(
            SqlSession session, Kind kind, List<Entry> entries, Function<Entry, Map<String, ?>> toRow)
            throws SQLException {
        List<TaskRecord> tasks = entries.stream().map(Entry::task).toList();
        List<Map<String, ?>> rows = entries.stream().map(toRow).toList();
        Map<String, ?> parameters = Map.of(
                "ids",
                tasks.stream().map(TaskRecord::id).toArray(String[]::new),
                "claims",
                tasks.stream().map(TaskRecord::claimNo).toArray(Long[]::new),
                "nodes",
                tasks.stream().map(TaskRecord::lastNode).toArray(String[]::new),
                "contents",
                rows.stream().map(row -> String.valueOf(row.get("content"))).toArray(String[]::new),
                "children",
                entries.stream().map(Entry::children).toArray(Integer[]::new),
                "ages",
                entries.stream().map(Entry::unchangedMillis).toArray(Long[]::new),
                "advancedBy",
                entries.stream().map(Entry::advancedBy).toArray(Long[]::new),
                "encryption_key",
                Objects.requireNonNull(rows.get(0).get("encryption_key")));
        String sql = kind == Kind.CHECKPOINT ? SAVE_CHECKPOINTS : SAVE_PROGRESS;
        Set<String> saved = Set.copyOf(session.query(sql, parameters, row -> row.getString("id")));
        return entries.stream()
                .filter(entry -> saved.contains(entry.task().id()))
                .toList();
    }

    @Override
    public Set<String> succeed(SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted)
            throws SQLException {
        return Set.copyOf(session.query(SUCCEED, successArrays(tasks, encrypted), row -> row.getString("id")));
    }

    @Override
    public boolean succeedInTaskTransaction(SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted)
            throws SQLException {
        SqlSession cached = session.withCachedPlans();
        if (tasks.size() == 1) {
            return cached.exists(
                    SUCCEED_ONE_IN_TASK_TRANSACTION, Column.values(SUCCESS_COLUMNS, tasks.getFirst(), encrypted));
        }
        List<Boolean> moved = cached.query(SUCCEED_ALL_IN_TASK_TRANSACTION, successArrays(tasks, encrypted), _ -> true);
        return moved.size() == tasks.size();
    }

    private static Map<String, Object> successArrays(List<TaskRecord> tasks, EncryptedColumns encrypted) {
        List<Map<String, Object>> rows = tasks.stream()
                .map(task -> Column.values(SUCCESS_COLUMNS, task, encrypted))
                .toList();
        return arrays(SUCCESS_COLUMNS, rows);
    }

    @Override
    public long saveNumberedCheckpoint(SqlSession session, Map<String, ?> row) throws SQLException {
        return session.query(SAVE_NUMBERED.in(session), row, result -> result.getLong(1))
                .get(0);
    }

    /** Returns the SQL for the {@code {columns}} of the task {@code t} after its success. The new values have the given prefix. */
    private static String succeededRow(String prefix) {
        return "t.cluster, "
                + Column.join(
                        Column.IN_HISTORY,
                        column -> (SUCCESS_COLUMNS.contains(column) ? prefix : "t.") + column.name());
    }

    /** Returns the SQL for the column's parameter in {@link #arrays}. */
    private static String array(Column column) {
        String type = switch (column.kind()) {
            case TEXT -> "text";
            case NUMBER -> "int8";
            case TIME -> "timestamptz";
            case FLAG -> "bool";
        };
        return "CAST(:" + column.name() + " AS " + type + "[])";
    }

    /** Turns results of {@link Column#values} into one array for each column. */
    private static Map<String, Object> arrays(List<Column> columns, List<Map<String, Object>> rows) {
        Map<String, Object> arrays = new HashMap<>();
        for (Column column : columns) {
            IntFunction<Object[]> newArray = switch (column.kind()) {
                case TEXT -> String[]::new;
                case NUMBER -> Long[]::new;
                case TIME -> Instant[]::new;
                case FLAG -> Boolean[]::new;
            };
            arrays.put(column.name(), rows.stream().map(column::valueIn).toArray(newArray));
        }
        return arrays;
    }
}

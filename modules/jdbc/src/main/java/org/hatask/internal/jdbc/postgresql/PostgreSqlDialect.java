package org.hatask.internal.jdbc.postgresql;

import static java.util.Map.entry;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.internal.config.OptionalMethods;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlStates.ErrorKind;
import org.hatask.internal.jdbc.claim.ClaimStrategy;
import org.hatask.internal.jdbc.fence.FenceDialect;
import org.hatask.internal.jdbc.fence.FenceLock;
import org.hatask.internal.jdbc.fence.LockState.FenceWriter;
import org.hatask.internal.jdbc.statements.CleanupWatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.tasks.WriteStrategy;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** The dialect of PostgreSQL. PostgreSQL accepts no hints, so several clauses hide values from its planner to lead it to an index. */
public final class PostgreSqlDialect
        implements TaskDialect, FenceDialect, ClaimStrategy.Provider, WriteStrategy.Provider {

    private static final ClaimStrategy CLAIMS = new PostgreSqlClaims();
    private static final WriteStrategy WRITES = new PostgreSqlWrites();

    private static final String WRONG_ENCODING =
            "SELECT 'the database has ' || getdatabaseencoding() WHERE getdatabaseencoding() <> 'UTF8'";

    /**
     * The driver method that sets after how many executions a statement is prepared on the server; 0 means never. Null
     * if the application does not have PostgreSQL's driver.
     */
    private static final @Nullable Method SET_PREPARE_THRESHOLD = OptionalMethods.find(
            SqlSession.class.getClassLoader(), "org.postgresql.PGStatement", "setPrepareThreshold", int.class);

    /** PostgreSQL would scan a small table, and then reject one of any two SERIALIZABLE transactions that overlap. */
    private static final String AVOID_TABLE_SCAN = """
            SELECT set_config('enable_seqscan', 'off', TRUE)
            WHERE current_setting('transaction_isolation') = 'serializable' AND current_setting('enable_seqscan') = 'on'
            """;

    private static final String ALLOW_TABLE_SCAN = "SELECT set_config('enable_seqscan', 'on', TRUE)";

    @Override
    public boolean isFor(String product) {
        return product.contains("postgresql");
    }

    @Override
    public String oldestVersions() {
        return "PostgreSQL 12";
    }

    @Override
    public boolean supportsVersion(DatabaseMetaData database) throws SQLException {
        return Dialects.hasVersion(database, 12, 0);
    }

    /** These distributed products have their own locks, and each of their servers accepts writes. "YB" stands for YugabyteDB. */
    @Override
    public List<String> otherProducts() {
        return List.of("CockroachDB", "-YB-");
    }

    @Override
    public String scriptFolder() {
        return "postgresql";
    }

    /** Also limits the wait for the lock of a table, because a waiting statement blocks all later statements on that table. */
    @Override
    public List<String> lockSchema(Connection connection, Duration timeout) throws SQLException {
        SqlSession.execute(
                connection,
                List.of("SELECT pg_advisory_xact_lock(hashtext('ha_schema'))", "SET LOCAL lock_timeout = '500ms'"));
        return List.of();
    }

    /** The table may be in any schema of the search path. */
    @Override
    public @Nullable String schemaOf(Connection connection, String table) throws SQLException {
        return SqlSession.queryText(
                connection, "SELECT relnamespace::regnamespace FROM pg_class WHERE oid = to_regclass('" + table + "')");
    }

    @Override
    public List<String> connectionTypes() {
        return List.of("org.postgresql.PGConnection");
    }

    @Override
    public @Nullable ErrorKind classify(SQLException error) {
        String state = String.valueOf(error.getSQLState());
        return switch (state) {
            case "08P01", "XX000" -> ErrorKind.POOLER_MAY_BE_FULL; // PgBouncer, and Supabase's Supavisor
            case "42P01" -> ErrorKind.MISSING_TABLE;
            case "57014", "55P03" -> ErrorKind.STATEMENT_TIMEOUT;
            case "25P02" -> ErrorKind.REJECTED_DATA;
            default -> state.startsWith("P0") ? ErrorKind.REJECTED_STATEMENT : null;
        };
    }

    @Override
    public String configureDriver(String url, Properties properties, Duration connectTimeout) {
        if (!url.contains(":postgresql:")) {
            return url;
        }
        properties.putIfAbsent("cancelSignalTimeout", "1");
        // The AWS wrapper takes milliseconds, and rounds them down to the seconds of PostgreSQL's driver.
        long timeout = url.contains(":aws-wrapper:") ? connectTimeout.toMillis() : connectTimeout.toSeconds();
        return Dialects.withTimeouts(url, properties, timeout);
    }

    @Override
    public Scope idleLimit(Connection connection, int seconds) {
        return new Scope(List.of("SET LOCAL idle_in_transaction_session_timeout = '" + seconds + "s'"), List.of());
    }

    /** PgBouncer may pass the session to the application. */
    @Override
    public boolean setsIsolationPerTransaction() {
        return true;
    }

    @Override
    public void limitStatements(SqlSession session, Duration timeout) throws SQLException {
        if (session.query("SHOW statement_timeout", Map.of(), row -> row.getString(1))
                .contains("0")) {
            SqlSession.execute(session.connection(), List.of("SET LOCAL statement_timeout = " + timeout.toMillis()));
        }
    }

    @Override
    public void discardPlans(Connection connection) throws SQLException {
        SqlSession.execute(connection, List.of("DISCARD PLANS"));
    }

    @Override
    public void avoidCachedPlan(Statement statement, String sql) throws SQLException {
        Method method = SET_PREPARE_THRESHOLD;
        // An insert has only one possible plan.
        if (!sql.startsWith("INSERT") && method != null && statement.isWrapperFor(method.getDeclaringClass())) {
            ReflectionUtils.invokeMethod(method, statement.unwrap(method.getDeclaringClass()), 0);
        }
    }

    /** Uses the statement's start time, because a clock that advances during a statement cannot be used for an index lookup. */
    @Override
    public String currentTime() {
        return "DATE_TRUNC('milliseconds', STATEMENT_TIMESTAMP())";
    }

    @Override
    public String plusMillis(String time, String millis) {
        return "(" + time + " + (" + millis + ") * INTERVAL '1 millisecond')";
    }

    /** A replica differs from its primary only in its start time. */
    @Override
    public String serverId() {
        return "CAST(EXTRACT(EPOCH FROM pg_postmaster_start_time()) * 1000000 AS int8)";
    }

    @Override
    public String hidden(String value) {
        return "(SELECT " + value + ")";
    }

    @Override
    public String limit(String rows) {
        return "LIMIT " + hidden(rows);
    }

    /** A failed insert would abort the transaction. */
    @Override
    public String skipDuplicate(String keyColumns) {
        return "ON CONFLICT (" + keyColumns + ") DO NOTHING";
    }

    // Task store

    @Override
    public ClaimStrategy claims() {
        return CLAIMS;
    }

    @Override
    public WriteStrategy writes() {
        return WRITES;
    }

    /** Hides the number of ids, because PostgreSQL would scan a table of many thousand rows for a long list. */
    @Override
    public String hasId() {
        return "id = ANY (ARRAY(SELECT unnest(ARRAY[ :ids ])))";
    }

    /** These are the conditions of partial indexes. The comparisons with infinity select one index each; see the script. */
    @Override
    public Map<String, String> indexConditions() {
        String waiting = "state IN ('PENDING', 'RETRY_WAIT')";
        return Map.ofEntries(
                entry("keyed", "(key_hash IS NOT NULL)"),
                entry("waiting", waiting),
                entry("ready", waiting + " AND due_at >= '-infinity'"),
                entry("expiring", waiting),
                entry("inLane", waiting + " AND due_at <= 'infinity'"),
                entry("keyedState", "state"),
                entry("unresolved", "failed_at IS NOT NULL AND state <> 'QUARANTINED'"),
                entry("dismissed", "state = 'FAILED' AND failed_at IS NULL"),
                entry("notDismissed", "(state <> 'FAILED' OR failed_at IS NOT NULL)"),
                entry("byState", "submitted_at >= '-infinity'"),
                entry("byExpiry", "keep_until > '-infinity'"));
    }

    /** Puts a hidden limit inside a visible one. The planner takes a hidden limit for a tenth of all rows, and would compile the plan. */
    @Override
    public String first(Object rows, String query) {
        return "SELECT * FROM (" + query + " " + limit(rows.toString()) + ") f LIMIT " + rows;
    }

    /** Hides the selectivity. If the planner expects fewer matches than the limit, as in a new table, it reads and sorts all candidates. */
    @Override
    public String filter(String condition) {
        return "CASE WHEN " + condition + " THEN TRUE ELSE FALSE END";
    }

    /** The tables can grow faster than their statistics. The costs that these settings add to a plan must not start the JIT compiler. */
    @Override
    public List<String> followIndexes() {
        return List.of(
                "set_config('enable_seqscan', 'off', TRUE)",
                "set_config('enable_sort', 'off', TRUE)",
                "set_config('jit', 'off', TRUE)");
    }

    @Override
    public void withoutTableScans(SqlSession session, SqlCallback.Action changes) throws SQLException {
        boolean avoidsScan = session.exists(AVOID_TABLE_SCAN, Map.of());
        changes.run();
        if (avoidsScan) {
            session.query(ALLOW_TABLE_SCAN, Map.of(), row -> true);
        }
    }

    @Override
    public List<Long> lockKeys(SqlSession session, List<Long> ids, int atMost, int idleSeconds) throws SQLException {
        String lock = """
                SELECT %s FROM unnest((SELECT CAST(:ids AS int8[]))) wanted,
                LATERAL (SELECT id FROM {keyLocks} WHERE id = wanted FOR UPDATE SKIP LOCKED) l LIMIT :atMost
                """.formatted(withIdleLimit("id", idleSeconds));
        return session.query(lock, Map.of("ids", ids.toArray(Long[]::new), "atMost", atMost), row -> row.getLong("id"));
    }

    @Override
    public String beforePosition(String timeColumn) {
        return "(" + timeColumn + ", id) < (:time, :id)";
    }

    @Override
    public String searchable(String column) {
        return column + " COLLATE \"default\"";
    }

    @Override
    public int maxParameterSets() {
        return Integer.MAX_VALUE;
    }

    @Override
    public boolean usesLateralJoins() {
        return true;
    }

    @Override
    public String forEachSet(String query, List<Map<String, ?>> sets, Map<String, Object> parameters) {
        List<String> arrays = new ArrayList<>();
        List<String> columns = new ArrayList<>();
        for (String name : new TreeSet<>(sets.get(0).keySet())) {
            boolean isText = sets.get(0).get(name) instanceof String;
            parameters.put(name, sets.stream().map(set -> set.get(name)).toArray(isText ? String[]::new : Long[]::new));
            arrays.add("(SELECT CAST(:" + name + " AS " + (isText ? "text" : "int8") + "[]))");
            columns.add("p_" + name);
        }
        return "SELECT r.* FROM unnest(%s) WITH ORDINALITY w (%s, number), LATERAL (%s) r"
                .formatted(
                        String.join(", ", arrays),
                        String.join(", ", columns),
                        query.replaceAll(":(\\w+)#", "w.p_$1").replace("#", "w.number - 1"));
    }

    @Override
    public int setsPerCount() {
        return 100;
    }

    @Override
    public String withPlannerSettings(String query) {
        return PostgreSqlClaims.PLANNER_SETTINGS + query;
    }

    @Override
    public <T> List<T> skipThroughNames(SqlSession session, NextName nextName, SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        return session.query(withNames(nextName) + "SELECT * FROM names", Map.of(), mapper);
    }

    @Override
    public <T> List<T> forEachName(
            SqlSession session, NextName nextName, UnaryOperator<String> query, SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        String ofEachName = "SELECT r.* FROM names w, LATERAL (" + query.apply("w.task") + ") r";
        return session.query(withNames(nextName) + ofEachName, Map.of(), mapper);
    }

    /** The limit changes no result. It lowers the estimated number of names, so that PostgreSQL does not compile the plan. */
    private static String withNames(NextName nextName) {
        return "WITH RECURSIVE names AS ((%s) UNION ALL (SELECT n.* FROM names w, LATERAL (%s) n LIMIT 1)) "
                .formatted(nextName.sql("''", "''"), nextName.sql("w.task", "w.task"));
    }

    @Override
    public String hash(String text) {
        return "hashtext(" + text + ")";
    }

    @Override
    public String upsert(String table, String key, String columns, String values) {
        return insertOrUpdate(table, key, columns, values, column -> "EXCLUDED." + column);
    }

    /** Repeats the parameters, so that the driver does not merge a batch into one statement, which can change a row only once. */
    @Override
    public String replace(String table, String key, String columns, String values) {
        List<String> names = List.of(columns.split(", "));
        List<String> parameters = List.of(values.split(", "));
        return insertOrUpdate(table, key, columns, values, column -> parameters.get(names.indexOf(column)));
    }

    private static String insertOrUpdate(
            String table, String key, String columns, String values, UnaryOperator<String> newValue) {
        String assignments = TaskDialect.updatedColumns(key, columns)
                .map(column -> column + " = " + newValue.apply(column))
                .collect(Collectors.joining(", "));
        return "INSERT INTO %s (%s) VALUES (%s) ON CONFLICT (%s) DO UPDATE SET %s"
                .formatted(table, columns, values, key, assignments);
    }

    @Override
    public String returningId(String insert) {
        return insert + " RETURNING id";
    }

    @Override
    public String withIdleLimit(String columns, int seconds) {
        return columns + ", set_config('idle_in_transaction_session_timeout', '" + seconds + "s', TRUE)";
    }

    /** The driver sends the three statements in one round trip. */
    @Override
    public String inTaskTransaction(String statement, int idleSeconds) {
        return TaskTransactionSettings.change(idleSeconds) + statement + "; SELECT WHERE NOT "
                + TaskTransactionSettings.RESTORE;
    }

    @Override
    public boolean mayHaveWritten(SqlSession session) throws SQLException {
        return SqlSession.queryText(session.connection(), "SELECT txid_current_if_assigned()") != null;
    }

    @Override
    public Optional<SetupProblem> checkEncoding(SqlSession session, @Nullable String schema, List<String> tables)
            throws SQLException {
        String remedy = "Use a database with the encoding UTF8, for example through ha.task-store.data-source.";
        return session.query(WRONG_ENCODING, Map.of(), row -> new SetupProblem(row.getString(1), remedy)).stream()
                .findFirst();
    }

    /** Tries two queries in one statement, as a claim sends them. If binary transfer is forced, the driver confuses their columns. */
    @Override
    public Optional<SetupProblem> checkSettings(SqlSession session) throws SQLException {
        try {
            session.exists(withPlannerSettings("SELECT 1, 2"), Map.of());
            return Optional.empty();
        } catch (SQLException e) {
            // A pooler's errors have the same state, but a second error then reports the closed connection.
            if (!"08P01".equals(e.getSQLState()) || e.getNextException() != null) {
                throw e;
            }
            return Optional.of(new SetupProblem(
                    "two queries in one statement fail, as they do with prepareThreshold=-1 (" + e.getMessage() + ")",
                    "Use prepareThreshold=1 instead, and do not set the system property org.postgresql.forceBinary."));
        }
    }

    @Override
    public Optional<CleanupWatch.OldestTransaction> oldestTransaction(TaskStoreConnections connections) {
        return Vacuum.oldestTransaction(connections);
    }

    // Fence

    @Override
    public String createFence() {
        return AdvisoryLocks.CREATE;
    }

    @Override
    public String raiseFence() {
        return AdvisoryLocks.RAISE;
    }

    @Override
    public Map<String, Object> fenceParameters(String name, long epoch) {
        return AdvisoryLocks.parameters(name, epoch);
    }

    @Override
    public String fenceColumns() {
        return "name, epoch, passes";
    }

    @Override
    public List<FenceWriter> writers(FenceLock lock) throws SQLException {
        return AdvisoryLocks.owners(lock);
    }

    /** A single statement reads the latest committed row at every level. */
    @Override
    public <T> T readAt(Connection connection, int isolation, SqlCallback<Connection, T> query) throws SQLException {
        return query.run(connection);
    }

    @Override
    public boolean terminate(FenceLock lock, FenceWriter writer) throws SQLException {
        return AdvisoryLocks.terminate(lock, writer);
    }

    @Override
    public String terminationPrivilege() {
        return "the role pg_signal_backend";
    }
}

package org.hatask.internal.jdbc.mysql;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlStates.ErrorKind;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.fence.FenceDialect;
import org.hatask.internal.jdbc.fence.FenceLock;
import org.hatask.internal.jdbc.fence.LockState.FenceWriter;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DataSourceUtils;

/** The dialect of MySQL and MariaDB. They have no suitable type with a time zone, so the columns are {@code DATETIME} in UTC. */
public final class MySqlDialect implements TaskDialect, FenceDialect {

    private static final Logger log = LoggerFactory.getLogger(MySqlDialect.class);

    /** MariaDB reports its version as "5.5.5-10.11.6-MariaDB", which MySQL's driver parses as version 5.5. */
    private static final Pattern MARIADB_VERSION = Pattern.compile("(\\d+)\\.(\\d+)\\.\\d+(-\\d+)?-MariaDB");

    /** The classes are named, because the drivers are optional. */
    private static final Set<String> PACKET_EXCEPTIONS = Set.of(
            "com.mysql.cj.jdbc.exceptions.PacketTooBigException", "org.mariadb.jdbc.export.MaxAllowedPacketException");

    /** The groups are the text before the values of the row, those values, and the text after them. */
    private static final Pattern INSERT =
            Pattern.compile("((?:INSERT|REPLACE) .+? VALUES )(.+?)( ON DUPLICATE KEY .+|)");

    /** A table of the numbers in the JSON array {@code :ids}. */
    private static final String WANTED_IDS =
            "(SELECT wanted FROM JSON_TABLE(:ids, '$[*]' COLUMNS (wanted BIGINT PATH '$')) j) w";

    private static final int ER_NO_SUCH_THREAD = 1094;

    /** The errors for {@code GET_LOCK} in the strict mode of Percona XtraDB Cluster, and in some versions of MariaDB with Galera. */
    private static final Set<Integer> NAMED_LOCK_REFUSALS = Set.of(1105, 1235);

    /** With a collation that is not binary, different idempotency keys would be equal. */
    private static final String WRONG_ENCODINGS = """
            SELECT CONCAT('the connection has ', name)
            FROM (SELECT @@character_set_connection AS name UNION SELECT @@character_set_results) used
            WHERE name NOT IN ('utf8mb4', '')
            UNION ALL
            SELECT CONCAT(table_name, '.', column_name, ' has ', collation_name) FROM information_schema.columns
            WHERE table_schema = COALESCE(:schema, DATABASE()) AND table_name IN (:tables)
              AND collation_name <> 'ascii_bin' AND collation_name NOT LIKE 'utf8mb4%bin'
            """;

    @Override
    public boolean isFor(String product) {
        return product.contains("mysql") || product.contains("mariadb");
    }

    @Override
    public String oldestVersions() {
        return "MySQL 8.0, MariaDB 10.6";
    }

    @Override
    public boolean supportsVersion(DatabaseMetaData database) throws SQLException {
        Matcher mariaDb = MARIADB_VERSION.matcher(database.getDatabaseProductVersion());
        if (mariaDb.find()) {
            return 100 * Integer.parseInt(mariaDb.group(1)) + Integer.parseInt(mariaDb.group(2)) >= 1006;
        }
        return database.getDatabaseProductName().equalsIgnoreCase("mariadb")
                ? Dialects.hasVersion(database, 10, 6)
                : Dialects.hasVersion(database, 8, 0);
    }

    /** These distributed products lock rows in another way, or spread the statements of one connection over several servers. */
    @Override
    public List<String> otherProducts() {
        return List.of("TiDB", "OceanBase", "Vitess", "PlanetScale");
    }

    @Override
    public String scriptFolder() {
        return "mysql";
    }

    /**
     * Also limits the wait for the lock of a table, because a waiting statement blocks all later statements on that table. The network
     * timeout ends the wait for another node.
     */
    @Override
    public List<String> lockSchema(Connection connection, Duration timeout) throws SQLException {
        List<String> unlock = new ArrayList<>(List.of("SET lock_wait_timeout = @ha_lock_wait_timeout"));
        try {
            SqlSession.execute(connection, List.of("DO GET_LOCK('ha_schema', " + 2 * timeout.toSeconds() + ")"));
            unlock.add("DO RELEASE_LOCK('ha_schema')");
        } catch (SQLException e) {
            if (!NAMED_LOCK_REFUSALS.contains(e.getErrorCode())) {
                throw e;
            }
            log.debug("The server refuses GET_LOCK. The script is repeatable, so it runs without the lock", e);
        }
        SqlSession.execute(
                connection, List.of("SET @ha_lock_wait_timeout = @@lock_wait_timeout", "SET lock_wait_timeout = 1"));
        return unlock;
    }

    @Override
    public @Nullable String schemaOf(Connection connection, String table) throws SQLException {
        return SqlSession.queryText(connection, "SELECT CONCAT('`', REPLACE(DATABASE(), '`', '``'), '`')");
    }

    /** A catalog is only a schema. */
    @Override
    public @Nullable String catalogOf(Connection connection) {
        return null;
    }

    @Override
    public List<String> connectionTypes() {
        return List.of("com.mysql.cj.jdbc.JdbcConnection", "org.mariadb.jdbc.Connection");
    }

    /** After a plain read, the application would not see what was committed while it waited for a lock, such as the fence. */
    @Override
    public String withoutSnapshot() {
        return "LOCK IN SHARE MODE";
    }

    /** MariaDB has the check on by default from 11.6.2. MySQL and some older versions of MariaDB lack the variable. */
    @Override
    public Scope withoutSnapshotCheck(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SHOW VARIABLES LIKE 'innodb_snapshot_isolation'")) {
            return row.next() && "ON".equals(row.getString(2))
                    ? new Scope(
                            List.of("SET innodb_snapshot_isolation = OFF"),
                            List.of("SET innodb_snapshot_isolation = ON"))
                    : Scope.NONE;
        }
    }

    @Override
    public @Nullable ErrorKind classify(SQLException error) {
        for (Throwable cause : error) {
            if (PACKET_EXCEPTIONS.contains(cause.getClass().getName())) {
                return ErrorKind.REJECTED_DATA;
            }
        }
        return switch (error.getErrorCode()) {
            case 1020 -> ErrorKind.ROLLED_BACK; // ER_CHECKREAD, a serialization failure in MariaDB
            case 1153 -> ErrorKind.REJECTED_DATA; // ER_NET_PACKET_TOO_LARGE
            case 1049 -> ErrorKind.MISSING_TABLE; // ER_BAD_DB_ERROR, a missing schema in MySQL
            default -> null;
        };
    }

    @Override
    public String configureDriver(String url, Properties properties, Duration connectTimeout) {
        return url.contains(":mysql:") || url.contains(":mariadb:")
                ? Dialects.withTimeouts(url, properties, connectTimeout.toMillis())
                : url;
    }

    /** MySQL has no idle timeout for a single transaction, so the session's timeout is restored afterwards. */
    @Override
    public Scope idleLimit(Connection connection, int seconds) throws SQLException {
        String original = SqlSession.queryText(connection, "SELECT @@wait_timeout");
        return new Scope(List.of("SET wait_timeout = " + seconds), List.of("SET wait_timeout = " + original));
    }

    /** Does nothing. MariaDB's driver sends a timeout as a prefix of the statement, which its bulk protocol rejects. */
    @Override
    public void setBatchTimeout(Statement statement, int seconds) {}

    /** Merges inserts, because by default MySQL's driver needs a round trip for each row of a batch. */
    @Override
    public @Nullable String mergeBatch(String sql, int rows) {
        Matcher insert = INSERT.matcher(sql);
        return insert.matches() && !insert.group(3).contains("?")
                ? insert.group(1) + String.join(", ", Collections.nCopies(rows, insert.group(2))) + insert.group(3)
                : null;
    }

    @Override
    public String timeLiteral(String utcText) {
        return "TIMESTAMP '" + utcText + "'";
    }

    /** Returns a text, because the drivers may convert other values to another time zone. */
    @Override
    public Object timeParameter(Instant time) {
        return SqlTimes.utcText(time);
    }

    /** Returns bytes, because MySQL ignores trailing spaces when it compares texts. */
    @Override
    public Object exactText(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String readExactText(ResultSet row, String column) throws SQLException {
        return new String(row.getBytes(column), StandardCharsets.UTF_8);
    }

    /** Reads the clock in UTC, because local time is ambiguous when daylight saving time ends. */
    @Override
    public String currentTime() {
        return "UTC_TIMESTAMP(3)";
    }

    @Override
    public String plusMillis(String time, String millis) {
        return "TIMESTAMPADD(MICROSECOND, (" + millis + ") * 1000, " + time + ")";
    }

    /** The members of a Galera cluster may all have the same {@code server_id}. */
    @Override
    public String serverId() {
        return "CRC32(CONCAT_WS(':', @@hostname, @@port, @@server_id))";
    }

    @Override
    public String indexHint(String index) {
        return "FORCE INDEX (" + index + ")";
    }

    /**
     * A failed insert would leave a shared lock, on which two transactions can deadlock. This clause takes an exclusive lock instead and,
     * unlike {@code IGNORE}, hides no other error.
     */
    @Override
    public String skipDuplicate(String keyColumns) {
        String column = keyColumns.substring(keyColumns.lastIndexOf(' ') + 1);
        return "ON DUPLICATE KEY UPDATE " + column + " = " + column;
    }

    // Task store

    /** Every index has an entry for every task. With these columns, a claim rewrites only the entries of features that the task uses. */
    @Override
    public Map<String, String> indexConditions() {
        Map<String, String> conditions = new HashMap<>(TaskDialect.super.indexConditions());
        conditions.put("expiring", "expiring = TRUE");
        conditions.put("inLane", "in_lane = TRUE");
        conditions.put("keyedState", "keyed_state");
        return conditions;
    }

    @Override
    public String primaryKeyHint() {
        return indexHint("PRIMARY");
    }

    @Override
    public String matchedColumn(String column, String parameter) {
        return parameter + " AS " + column;
    }

    @Override
    public String searchable(String column) {
        return "CONVERT(" + column + " USING utf8mb4) COLLATE utf8mb4_bin";
    }

    @Override
    public int setsPerCount() {
        return 8;
    }

    @Override
    public String hash(String text) {
        return "CRC32(" + text + ")";
    }

    @Override
    public String upsert(String table, String key, String columns, String values) {
        String assignments = TaskDialect.updatedColumns(key, columns)
                .map("%1$s = VALUES(%1$s)"::formatted)
                .collect(Collectors.joining(", "));
        return "INSERT INTO %s (%s) VALUES (%s) ON DUPLICATE KEY UPDATE %s"
                .formatted(table, columns, values, assignments);
    }

    @Override
    public String replace(String table, String key, String columns, String values) {
        return "REPLACE INTO %s (%s) VALUES (%s)".formatted(table, columns, values);
    }

    @Override
    public long insertWithId(SqlSession session, String insert, Map<String, ?> row) throws SQLException {
        session.update(insert, row);
        return session.query("SELECT LAST_INSERT_ID()", Map.of(), result -> result.getLong(1))
                .get(0);
    }

    @Override
    public void setPositions(SqlSession session, Map<String, Long> positions) throws SQLException {
        for (List<String> ids : SqlSession.partition(List.copyOf(positions.keySet()))) {
            session.update(
                    "UPDATE {tasks} {primaryKey} SET place = ELT(FIELD(id, :ids), :places) WHERE id IN (:ids)",
                    Map.of(
                            "ids",
                            ids,
                            "places",
                            ids.stream().map(positions::get).toList()));
        }
    }

    /**
     * Only the syntax for several tables allows an index hint. If a secondary index has all columns of the conditions, the database scans
     * a small table despite the hint.
     */
    @Override
    public String deleteByPrimaryKey(String table) {
        return "DELETE " + table + " FROM " + table + " {primaryKey}";
    }

    @Override
    public void deleteTasks(SqlSession session, String table, List<String> ids) throws SQLException {
        String delete = deleteByPrimaryKey(table) + " WHERE id IN (:ids) AND claim_no IS NOT NULL";
        for (List<String> part : SqlSession.partition(ids)) {
            session.update(delete, Map.of("ids", part));
        }
    }

    /** For {@code id IN (...)}, MySQL may also read other rows, and wait for their locks. The join reads only the given rows. */
    @Override
    public void deleteSignals(SqlSession session, List<Long> ids) throws SQLException {
        String delete = "DELETE {signals} FROM " + WANTED_IDS + " STRAIGHT_JOIN {signals} {primaryKey} ON id = wanted";
        session.update(delete, Map.of("ids", ids.toString()));
    }

    /** With {@code ORDER BY}, MySQL would lock all rows before it sorts them. It rejects {@code FOR UPDATE} directly on a JSON table. */
    @Override
    public List<Long> lockKeys(SqlSession session, List<Long> ids, int atMost, int idleSeconds) throws SQLException {
        String lock = "SELECT id FROM " + WANTED_IDS
                + " STRAIGHT_JOIN {keyLocks} {primaryKey} ON id = wanted LIMIT :atMost FOR UPDATE SKIP LOCKED";
        return session.query(lock, Map.of("ids", ids.toString(), "atMost", atMost), row -> row.getLong("id"));
    }

    /** The insert has locked these rows. A locking read sees their newest version despite the transaction's snapshot. */
    @Override
    public <T> List<T> readAfterSkippedInsert(
            SqlSession session,
            String select,
            String primaryKey,
            List<Map<String, ?>> sets,
            SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        Map<String, Object> parameters = new HashMap<>();
        String anyKey = SubqueryBatch.repeat(primaryKey, " OR ", SqlSession.pad(sets), parameters);
        return session.query(select + " WHERE " + anyKey + " FOR UPDATE", parameters, mapper);
    }

    /** Asks the server, because a proxy may report another version. Each product accepts {@code SKIP LOCKED} only after its own clause. */
    @Override
    public String shareLock(Connection connection) throws SQLException {
        String version = String.valueOf(SqlSession.queryText(connection, "SELECT VERSION()"));
        return version.contains("MariaDB") ? "LOCK IN SHARE MODE" : "FOR SHARE";
    }

    @Override
    public boolean releasesLocksAtSavepoint() {
        return false;
    }

    @Override
    public boolean hasGapLocks() {
        return true;
    }

    @Override
    public boolean endsTransactionsUnseen() {
        return true;
    }

    /** {@link #idleLimit} restores the value after the transaction. */
    @Override
    public void shortenIdleLimit(SqlSession session, int seconds) throws SQLException {
        session.update("SET wait_timeout = " + seconds, Map.of());
    }

    /** The variable keeps the original value of the session. */
    @Override
    public void limitIdleTime(Connection connection, JournalStore.TaskTransaction transaction, int seconds)
            throws SQLException {
        // Hibernate may release the pooled connection with the commit.
        Connection physical = DataSourceUtils.getTargetConnection(connection).unwrap(Connection.class);
        SqlSession.execute(
                connection,
                List.of(
                        "SET @ha_wait_timeout = CAST(COALESCE(@ha_wait_timeout, @@wait_timeout) AS UNSIGNED), wait_timeout = "
                                + seconds));
        transaction.onCompletion(committed -> {
            try {
                SqlSession.execute(physical, List.of("SET wait_timeout = @ha_wait_timeout"));
            } catch (SQLException e) {
                log.debug("The wait_timeout of a broken connection is not restored", e);
            }
        });
    }

    @Override
    public Optional<SetupProblem> checkEncoding(SqlSession session, @Nullable String schema, List<String> tables)
            throws SQLException {
        Map<String, ?> parameters = Map.of("schema", SqlSession.nullable(schema, Types.VARCHAR), "tables", tables);
        String remedy = "Connect with utf8mb4, and give the columns the collations of HA Task's script.";
        return session.query(WRONG_ENCODINGS, parameters, row -> new SetupProblem(row.getString(1), remedy)).stream()
                .findFirst();
    }

    @Override
    public Optional<SetupProblem> checkSettings(SqlSession session) throws SQLException {
        String modes = String.valueOf(SqlSession.queryText(session.connection(), "SELECT @@sql_mode"));
        return modes.contains("EMPTY_STRING_IS_NULL")
                ? Optional.of(new SetupProblem(
                        "sql_mode has EMPTY_STRING_IS_NULL, but HA Task stores empty texts",
                        "Remove that mode, or name a data source without it in ha.task-store.data-source."))
                : Optional.empty();
    }

    @Override
    public String restartIds(String table, long next) {
        return "ALTER TABLE " + table + " AUTO_INCREMENT = " + next;
    }

    // Fence

    /** A duplicate key locks the row, so that branch must publish the writer too. */
    @Override
    public String createFence() {
        return """
                INSERT INTO {table} (name, epoch, passes, holder) VALUES (:name, :epoch, 0, CONNECTION_ID())
                ON DUPLICATE KEY UPDATE epoch = GREATEST(epoch, :epoch), passes = passes + 1, holder = CONNECTION_ID()
                """;
    }

    @Override
    public String raiseFence() {
        return "UPDATE {table} SET epoch = :epoch, passes = passes + 1, holder = CONNECTION_ID() WHERE name = :name AND epoch <= :epoch";
    }

    /** Without the word SESSION, the level applies to the next statement only. */
    @Override
    public <T> T readAt(Connection connection, int isolation, SqlCallback<Connection, T> query) throws SQLException {
        String level = isolation == Connection.TRANSACTION_READ_UNCOMMITTED ? "UNCOMMITTED" : "COMMITTED";
        SqlSession.execute(connection, List.of("SET TRANSACTION ISOLATION LEVEL READ " + level));
        return query.run(connection);
    }

    /** KILL takes no condition. The last read of the writers has just checked the session and the epoch. */
    @Override
    public boolean terminate(FenceLock lock, FenceWriter writer) throws SQLException {
        try {
            SqlSession.execute(lock.connection(), List.of("KILL CONNECTION " + writer.session()));
            return true;
        } catch (SQLException e) {
            if (e.getErrorCode() != ER_NO_SUCH_THREAD) {
                throw e;
            }
            return false;
        }
    }

    @Override
    public String terminationPrivilege() {
        return "CONNECTION_ADMIN (MariaDB: CONNECTION ADMIN)";
    }
}

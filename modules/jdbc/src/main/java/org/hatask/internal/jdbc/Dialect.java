package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Properties;
import org.hatask.internal.jdbc.SqlStates.ErrorKind;
import org.jspecify.annotations.Nullable;

/**
 * Supplies what differs between databases for connections, times and scripts. The defaults are standard SQL, or do nothing. The dialect
 * of a supported database also implements {@code TaskDialect} and {@code FenceDialect}, and is listed for {@link Dialects}. A dialect has
 * no state.
 */
public interface Dialect {

    /** The statements that apply a setting or take a lock, and the statements that undo the effect. */
    record Scope(List<String> enter, List<String> leave) {

        public static final Scope NONE = new Scope(List.of(), List.of());
    }

    /** Returns whether this dialect is for the product, whose name is in lower case. */
    boolean isFor(String product);

    /** Returns the oldest supported versions, as a text for users. */
    String oldestVersions();

    boolean supportsVersion(DatabaseMetaData database) throws SQLException;

    /** Returns the texts in {@code version()} that reveal an unsupported product, which only shares this dialect's protocol. */
    default List<String> otherProducts() {
        return List.of();
    }

    /** Returns the name of the folder with the scripts. */
    String scriptFolder();

    /** Returns whether missing scripts are applied even if the application has not asked for it. */
    default boolean isEmbedded() {
        return false;
    }

    /**
     * Takes the lock that lets one node at a time apply a script, inside a transaction. The lock must end with the connection.
     *
     * @return the statements that release the lock
     */
    default List<String> lockSchema(Connection connection, Duration timeout) throws SQLException {
        return List.of();
    }

    /** Returns the quoted schema in which the connection finds the table; null if it is unknown. */
    default @Nullable String schemaOf(Connection connection, String table) throws SQLException {
        return connection.getSchema();
    }

    /** Returns the catalog that limits which schemas a statement can name; null if there is no such limit. */
    default @Nullable String catalogOf(Connection connection) throws SQLException {
        return connection.getCatalog();
    }

    /** Returns the names of the types that the physical connections of the drivers have. */
    default List<String> connectionTypes() {
        return List.of();
    }

    /** Returns the end of a query that keeps the query from starting the snapshot of its transaction sooner than a write would. */
    default String withoutSnapshot() {
        return "";
    }

    /** Returns the statements that switch the {@link SnapshotCheck} of this session off and on again. Must not start a snapshot. */
    default Scope withoutSnapshotCheck(Connection connection) throws SQLException {
        return Scope.NONE;
    }

    /** Returns the kind of an error that the standard SQL states do not describe. Also receives the errors of other databases. */
    default @Nullable ErrorKind classify(SQLException error) {
        return null;
    }

    // Connections

    /** Adds the driver's timeouts for HA Task's own connections, and returns the URL to use. Also receives the URLs of other databases. */
    default String configureDriver(String url, Properties properties, Duration connectTimeout) {
        return url;
    }

    /** Returns the statements around each transaction of this connection that make the server end the transaction if it is idle. */
    default Scope idleLimit(Connection connection, int seconds) throws SQLException {
        return Scope.NONE;
    }

    /** Returns whether each transaction must set its isolation level, because the level of the session must not change. */
    default boolean setsIsolationPerTransaction() {
        return false;
    }

    default void setTimeout(Statement statement, int seconds) throws SQLException {
        statement.setQueryTimeout(seconds);
    }

    default void setBatchTimeout(Statement statement, int seconds) throws SQLException {
        setTimeout(statement, seconds);
    }

    /** Returns one statement that replaces a batch of this many rows, and takes their parameters in turn; null to run the batch. */
    default @Nullable String mergeBatch(String sql, int rows) {
        return null;
    }

    /** Makes the server limit the remaining statements of an application's transaction, if it would not notice a closed socket. */
    default void limitStatements(SqlSession session, Duration timeout) throws SQLException {}

    /** Makes the server plan the prepared statements of this connection again. */
    default void discardPlans(Connection connection) throws SQLException {}

    /** Makes the server plan each execution of this statement. Leaves nothing in the session. */
    default void avoidCachedPlan(Statement statement, String sql) throws SQLException {}

    // Values

    default String timeLiteral(String utcText) {
        return "TIMESTAMP WITH TIME ZONE '" + utcText + "+00'";
    }

    default Object timeParameter(Instant time) {
        return time.atOffset(ZoneOffset.UTC);
    }

    /** Returns the parameter for a column whose texts are equal only if all their characters are. */
    default Object exactText(String text) {
        return text;
    }

    default String readExactText(ResultSet row, String column) throws SQLException {
        return row.getString(column);
    }

    // Clauses

    /** Returns the expression for the database's current time, as a timestamp in whole milliseconds. */
    default String currentTime() {
        return "CURRENT_TIMESTAMP(3)";
    }

    default String plusMillis(String time, String millis) {
        return "(" + time + " + (" + millis + ") * INTERVAL '0.001' SECOND)";
    }

    /** Returns the expression for a number that differs between all servers of a database, whether they are replicas or writers. */
    default String serverId() {
        return "0";
    }

    /** Returns the hint after a table that forces an index. Otherwise the database may scan a small table, and lock other rows. */
    default String indexHint(String index) {
        return "";
    }

    /** Returns the start of an {@code ORDER BY} for the leading columns of an index, which the conditions have fixed to one value. */
    default String fixedColumns(String columns) {
        return "";
    }

    /** Returns the value in a form that the planner does not simplify, so that a comparison still matches its index. */
    default String hidden(String value) {
        return "(" + value + ")";
    }

    /** Returns a limit for which the planner prefers the plan that returns the first rows soonest. */
    default String limit(String rows) {
        return "LIMIT " + rows;
    }

    /** Returns the end of an insert that skips the row if its key exists; empty if the database has no such clause. */
    default String skipDuplicate(String keyColumns) {
        return "";
    }
}

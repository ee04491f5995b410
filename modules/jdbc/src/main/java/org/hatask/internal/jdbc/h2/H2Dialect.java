package org.hatask.internal.jdbc.h2;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlStates.ErrorKind;
import org.hatask.internal.jdbc.fence.FenceDialect;
import org.hatask.internal.jdbc.fence.FenceLock;
import org.hatask.internal.jdbc.fence.LockState.FenceWriter;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.jspecify.annotations.Nullable;

/** The dialect of H2, for tests and first tries. */
public final class H2Dialect implements TaskDialect, FenceDialect {

    /** The timeout is two seconds by default, and leaves the transaction intact. */
    private static final int LOCK_TIMEOUT = 50200;

    @Override
    public boolean isFor(String product) {
        return product.equals("h2");
    }

    @Override
    public String oldestVersions() {
        return "H2 2.2";
    }

    @Override
    public boolean supportsVersion(DatabaseMetaData database) throws SQLException {
        return Dialects.hasVersion(database, 2, 2);
    }

    @Override
    public String scriptFolder() {
        return "h2";
    }

    @Override
    public boolean isEmbedded() {
        return true;
    }

    @Override
    public @Nullable String schemaOf(Connection connection, String table) throws SQLException {
        return SqlSession.queryText(connection, "SELECT QUOTE_IDENT(CURRENT_SCHEMA)");
    }

    @Override
    public List<String> connectionTypes() {
        return List.of("org.h2.jdbc.JdbcConnection");
    }

    @Override
    public @Nullable ErrorKind classify(SQLException error) {
        // The last state is that of a missing schema.
        if (List.of("42S03", "42S04", "90079").contains(String.valueOf(error.getSQLState()))) {
            return ErrorKind.MISSING_TABLE;
        }
        if ("90096".equals(error.getSQLState())) {
            return ErrorKind.MISSING_PRIVILEGE;
        }
        return error.getErrorCode() == LOCK_TIMEOUT ? ErrorKind.REPEATABLE_LOCK_TIMEOUT : null;
    }

    /** Does nothing, because the driver would keep the limit for the whole session. */
    @Override
    public void setTimeout(Statement statement, int seconds) {}

    @Override
    public String currentTime() {
        return "DATE_TRUNC(MILLISECOND, CURRENT_TIMESTAMP)";
    }

    @Override
    public String plusMillis(String time, String millis) {
        return "DATEADD(MILLISECOND, CAST(" + millis + " AS BIGINT), " + time + ")";
    }

    @Override
    public String indexHint(String index) {
        return "USE INDEX (" + index + ")";
    }

    /** H2 follows an index only if the order names its leading columns. */
    @Override
    public String fixedColumns(String columns) {
        return columns + ",";
    }

    // Task store

    @Override
    public boolean scansIndexesBackwards() {
        return false;
    }

    /**
     * H2 reuses the result of a query if the data and the parameters are unchanged. For a part of a union, its parser leaves out the
     * parameter of the limit, so a condition that is always true repeats that parameter. A derived table would be parsed several times.
     */
    @Override
    public String first(Object rows, String query) {
        String withParameter =
                rows instanceof Number ? query : query.replaceFirst("\\bWHERE\\b", "WHERE " + rows + " >= 0 AND");
        return TaskDialect.super.first(rows, withParameter);
    }

    @Override
    public String hash(String text) {
        return "ORA_HASH(" + text + ")";
    }

    @Override
    public boolean mayHaveWritten(SqlSession session) throws SQLException {
        return SqlSession.queryText(session.connection(), "SELECT TRANSACTION_ID()") != null;
    }

    @Override
    public String upsert(String table, String key, String columns, String values) {
        return "MERGE INTO %s (%s) KEY (%s) VALUES (%s)".formatted(table, columns, key, values);
    }

    @Override
    public String returningId(String insert) {
        return "SELECT id FROM FINAL TABLE (" + insert + ")";
    }

    /** A query that locks reads and sorts all matching rows despite its limit. A subquery stops at the limit. */
    @Override
    public String lockFirst(String columns, String table, String search, String condition) {
        return "SELECT %1$s FROM %2$s t WHERE id IN (SELECT id FROM %2$s t %3$s) AND %4$s FOR UPDATE SKIP LOCKED"
                .formatted(columns, table, search, condition);
    }

    /** Without a sort, H2 follows the index and stops at the limit. */
    @Override
    public String lockInIndexOrder(String columns) {
        return "";
    }

    // Fence

    @Override
    public String createFence() {
        return "INSERT INTO {table} (name, epoch, passes, holder) VALUES (:name, :epoch, 0, SESSION_ID())";
    }

    @Override
    public String raiseFence() {
        return "UPDATE {table} SET epoch = :epoch, passes = passes + 1, holder = SESSION_ID() WHERE name = :name AND epoch <= :epoch";
    }

    @Override
    public <T> T readAt(Connection connection, int isolation, SqlCallback<Connection, T> query) throws SQLException {
        int original = connection.getTransactionIsolation();
        connection.setTransactionIsolation(isolation);
        try {
            return query.run(connection);
        } finally {
            connection.setTransactionIsolation(original);
        }
    }

    @Override
    public boolean terminate(FenceLock lock, FenceWriter writer) throws SQLException {
        SqlSession.execute(lock.connection(), List.of("SELECT ABORT_SESSION(" + writer.session() + ")"));
        return true;
    }

    @Override
    public String terminationPrivilege() {
        return "admin rights";
    }
}

package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Locale;

/** The supported database products, with the behavior that differs between them. */
public enum Database {
    H2("h2", "DATE_TRUNC(MILLISECOND, CURRENT_TIMESTAMP)"),
    /**
     * Uses the statement's start time, because a clock that advances during a statement cannot be used for an index
     * lookup.
     */
    POSTGRESQL("postgresql", "DATE_TRUNC('milliseconds', STATEMENT_TIMESTAMP())"),
    /** MySQL and MariaDB. The clock is read in UTC, because local time is ambiguous when daylight saving time ends. */
    MYSQL("mysql", "UTC_TIMESTAMP(3)"),
    /** Any other product. Uses H2's script and clock expression, which are closest to standard SQL. */
    OTHER(H2.folder, H2.currentTime);

    private final String folder;
    private final String currentTime;

    Database(String folder, String now) {
        this.folder = folder;
        this.currentTime = now;
    }

    /** Returns the SQL expression for the database's current time, as a timestamp in whole milliseconds. */
    public String currentTime() {
        return currentTime;
    }

    /** Returns the SQL expression that adds milliseconds to a timestamp. */
    public String plusMillis(String time, String millis) {
        return switch (this) {
            case POSTGRESQL -> "(" + time + " + (" + millis + ") * INTERVAL '1 millisecond')";
            case MYSQL -> "TIMESTAMPADD(MICROSECOND, (" + millis + ") * 1000, " + time + ")";
            case H2, OTHER -> "DATEADD(MILLISECOND, CAST(" + millis + " AS BIGINT), " + time + ")";
        };
    }

    /** Returns the SQL expression for the server's id. A PostgreSQL replica differs from its primary only in its start time. */
    String serverId() {
        return switch (this) {
            case POSTGRESQL -> "CAST(EXTRACT(EPOCH FROM pg_postmaster_start_time()) * 1000000 AS int8)";
            case MYSQL -> "@@server_id";
            case H2, OTHER -> "0";
        };
    }

    public static Database of(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName().toLowerCase(Locale.ROOT);
        if (product.contains("mysql") || product.contains("mariadb")) {
            return MYSQL;
        }
        return product.contains("postgresql") ? POSTGRESQL : product.equals("h2") ? H2 : OTHER;
    }

    /**
     * Returns whether an insert can skip an existing row, with {@code ON CONFLICT DO NOTHING} or {@code ON DUPLICATE
     * KEY UPDATE}. A failed insert would abort the transaction in PostgreSQL. In MySQL, a failed insert would leave a
     * shared lock, on which two transactions can deadlock. MySQL's clause takes an exclusive lock instead and, unlike
     * {@code IGNORE}, hides no other error.
     */
    public boolean ignoresDuplicates() {
        return this == POSTGRESQL || this == MYSQL;
    }

    /**
     * Inserts one row unless the row exists. The connection's current transaction stays usable in both cases.
     *
     * @param insert skips an existing row itself if the database {@link #ignoresDuplicates}
     */
    public void insertIfAbsent(Connection connection, SqlCallback.Action insert) throws SQLException {
        if (ignoresDuplicates()) {
            insert.run();
            return;
        }
        Savepoint before = connection.setSavepoint();
        try {
            insert.run();
        } catch (SQLException e) {
            if (!SqlStates.isConstraintViolation(e)) {
                throw e;
            }
            connection.rollback(before);
        }
    }

    /** Limits the time of a statement. Does nothing in H2, whose driver would keep the limit for the whole session. */
    public void setTimeout(Statement statement, int seconds) throws SQLException {
        if (this != H2) {
            statement.setQueryTimeout(seconds);
        }
    }

    /** Returns the name of the folder with the scripts for this database. */
    String folder() {
        return folder;
    }
}

package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Locale;

/** Which database a connection leads to, as far as anything here depends on it. */
public enum Database {
    H2("schema-h2.sql", "CAST(FLOOR(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000) AS BIGINT)"),
    /** The clock is that of the statement: one that runs on within it could not be compared with an index. */
    POSTGRESQL("schema-postgresql.sql", "CAST(FLOOR(EXTRACT(EPOCH FROM STATEMENT_TIMESTAMP()) * 1000) AS BIGINT)"),
    /** MariaDB too. The clock is read in UTC, as local time is ambiguous in one hour of the year. */
    MYSQL(
            "schema-mysql.sql",
            "(TIMESTAMPDIFF(MICROSECOND, TIMESTAMP '1970-01-01 00:00:00', UTC_TIMESTAMP(3)) DIV 1000)"),
    /** Any other; script and clock are those which come closest to the standard. */
    OTHER(H2.script, H2.now);

    private final String script;
    private final String now;

    Database(String script, String now) {
        this.script = script;
        this.now = now;
    }

    /** The time, in milliseconds since 1970. */
    public String now() {
        return now;
    }

    public static Database of(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName().toLowerCase(Locale.ROOT);
        if (product.contains("mysql") || product.contains("mariadb")) {
            return MYSQL;
        }
        return product.contains("postgresql") ? POSTGRESQL : product.equals("h2") ? H2 : OTHER;
    }

    /**
     * What follows the insert of a row that may be there. Databases have no common word for it: an ordinary insert that fails on
     * a duplicate key aborts the whole transaction in PostgreSQL, and leaves a shared lock in MySQL, where two that want to go on
     * from there lock each other out. There the duplicate gets the exclusive lock instead, and, unlike with IGNORE, no other
     * error is swallowed.
     *
     * @param keyColumns the columns of the key, divided by commas
     * @param anyColumn one of the table
     * @return empty where only a failure tells that the row is there
     */
    public String unlessItIsThere(String keyColumns, String anyColumn) {
        return switch (this) {
            case POSTGRESQL -> " ON CONFLICT (" + keyColumns + ") DO NOTHING";
            case MYSQL -> " ON DUPLICATE KEY UPDATE " + anyColumn + " = " + anyColumn;
            case H2, OTHER -> "";
        };
    }

    /** Whether an insert with {@link #unlessItIsThere} leaves a row alone that is there. */
    public boolean ignoresDuplicates() {
        return this == POSTGRESQL || this == MYSQL;
    }

    /** An insert with {@link #unlessItIsThere}. */
    public interface Insert {
        void run() throws SQLException;
    }

    /** Inserts one row unless it is there, in somebody's running transaction, which goes on in either case. */
    public void insertUnlessThere(Connection connection, Insert insert) throws SQLException {
        if (ignoresDuplicates()) {
            insert.run();
            return;
        }
        Savepoint before = connection.setSavepoint();
        try {
            insert.run();
        } catch (SQLException e) {
            if (e.getSQLState() == null || !e.getSQLState().startsWith("23")) {
                throw e;
            }
            connection.rollback(before);
        }
    }

    /**
     * Keeps the optimizer to an index. Without it, it would read the whole of a small table, or of one that was empty when its
     * statistics were taken, and so lock the rows of others or wait for them.
     */
    public String keptTo(String index) {
        return this == MYSQL ? " FORCE INDEX (" + index + ")" : "";
    }

    /**
     * The same end in PostgreSQL, which has no such hint: to it, a case hides how rare it believes the condition to be. If that were
     * rarer than what is asked for, as it is to its mind in a new table, it would read and sort all that is due to find the first.
     */
    public String seldomFalse(String condition) {
        return this == POSTGRESQL ? "CASE WHEN " + condition + " THEN TRUE ELSE FALSE END" : condition;
    }

    /** Whether one statement can change rows and return them. */
    public boolean returnsWhatItChanged() {
        return this == POSTGRESQL;
    }

    /** Whether a statement can take the values of many rows as an array for each column. */
    public boolean takesArrays() {
        return this == POSTGRESQL;
    }

    /** Whether a driver may, in a batch, not say which of its statements hit a row. */
    public boolean countsAreUncertain() {
        return this == MYSQL;
    }

    /** Limits the time of a statement. Does nothing in H2, whose driver would keep the limit for the whole session. */
    public void setTimeout(Statement statement, int seconds) throws SQLException {
        if (this != H2) {
            statement.setQueryTimeout(seconds);
        }
    }

    /** Returns the file name of the schema scripts for this database. */
    String script() {
        return script;
    }
}

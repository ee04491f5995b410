package org.hatask.internal.jdbc;

import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.Set;
import org.springframework.core.NestedExceptionUtils;

/** Classifies the errors of the supported databases. */
public final class SqlStates {

    /** The SQL states for a missing table in PostgreSQL, MySQL and H2. */
    private static final Set<String> MISSING_TABLE = Set.of("42P01", "42S02", "42S03", "42S04");

    /**
     * ER_OPTION_PREVENTS_STATEMENT and ER_READ_ONLY_MODE. MySQL and MariaDB report a read-only server with one of these
     * vendor codes and the unspecific SQL state HY000.
     */
    private static final Set<Integer> READ_ONLY_CODES = Set.of(1290, 1836);

    /** The codes of MySQL and MariaDB for the connection limits of the server and of a user. */
    private static final Set<Integer> SERVER_FULL_CODES = Set.of(1040, 1203, 1226);

    /** MariaDB reports a serialization failure with this vendor code and the unspecific SQL state HY000. */
    private static final int ER_CHECKREAD = 1020;

    private static final String QUERY_CANCELED = "57014";
    private static final String LOCK_NOT_AVAILABLE = "55P03";

    private SqlStates() {}

    /**
     * Returns whether the database rolled the transaction back after a deadlock or a serialization failure. Such a
     * transaction can be retried.
     */
    public static boolean isRolledBack(SQLException e) {
        return hasStatePrefix(e, "40") || e.getErrorCode() == ER_CHECKREAD;
    }

    /** Returns whether a schema, a table or a column is missing, or the user lacks the privilege for the access. */
    public static boolean isSchemaError(SQLException e) {
        return hasStatePrefix(e, "42") || hasStatePrefix(e, "3D") || hasStatePrefix(e, "3F");
    }

    /** Returns whether a write was rejected because the session or the server is read-only. Nothing was written. */
    public static boolean isReadOnly(SQLException e) {
        return "25006".equals(e.getSQLState()) || READ_ONLY_CODES.contains(e.getErrorCode());
    }

    static boolean isServerFull(SQLException e) {
        return "53300".equals(e.getSQLState()) || SERVER_FULL_CODES.contains(e.getErrorCode());
    }

    /** Returns the message with the root cause, because drivers use one message for all network errors. */
    public static String describe(Throwable error) {
        String message = String.valueOf(error.getMessage());
        Throwable root = NestedExceptionUtils.getMostSpecificCause(error);
        return message.contains(String.valueOf(root.getMessage())) ? message : message + " (" + root + ")";
    }

    static boolean isMissingTable(SQLException e) {
        return e.getSQLState() != null && MISSING_TABLE.contains(e.getSQLState());
    }

    /**
     * Returns whether the database cancelled a statement that ran or waited for too long. The connection is still
     * usable.
     */
    static boolean isStatementTimeout(SQLException e) {
        return e instanceof SQLTimeoutException
                || QUERY_CANCELED.equals(e.getSQLState())
                || LOCK_NOT_AVAILABLE.equals(e.getSQLState());
    }

    /** Returns whether a constraint rejected a row, for example because of a duplicate key. */
    public static boolean isConstraintViolation(SQLException e) {
        return hasStatePrefix(e, "23");
    }

    /** Returns whether a value was invalid, for example too long for its column, or violated a constraint. */
    static boolean isDataError(SQLException e) {
        return hasStatePrefix(e, "22") || isConstraintViolation(e);
    }

    /** Returns whether the SQL state starts with these two characters, which give the category of the error. */
    private static boolean hasStatePrefix(SQLException e, String prefix) {
        return e.getSQLState() != null && e.getSQLState().startsWith(prefix);
    }
}

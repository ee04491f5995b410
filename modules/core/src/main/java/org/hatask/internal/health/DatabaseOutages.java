package org.hatask.internal.health;

import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hatask.StoreUnavailableException;
import org.hatask.internal.attempt.Outcome;

/** Recognizes the failures that a lost, full or read-only database causes. Classes of optional libraries are given by name. */
public final class DatabaseOutages {

    /** The prefixes of SQL states. */
    private static final List<String> STATES = List.of(
            "08", // connection exception
            "25P03", // PostgreSQL has ended an idle transaction
            "25P04", // PostgreSQL has ended a transaction after its transaction_timeout
            "57P", // PostgreSQL stops, starts or has ended the session
            "90007"); // H2 has closed the connection

    /**
     * The SQL states and vendor codes of a read-only server. PostgreSQL has the same error for a transaction that the application has
     * declared read-only. Connector/J's own check of a read-only connection is missing, because its error is that of any illegal argument.
     */
    private static final Set<String> READ_ONLY_ERRORS = Set.of("25006/0", "HY000/1290", "HY000/1836");

    /** The SQL states and vendor codes for a limit of the server or of a user. A refusal before the handshake has no state of its own. */
    private static final Pattern SERVER_FULL_ERRORS = Pattern.compile("53300/0|(08004|42000|HY000)/(1040|1203|1226)");

    /** The errors of a statement that a driver reports as errors of the connection. */
    private static final Set<String> STATEMENT_ERRORS = Set.of(
            "08S01/1153", // MySQL and MariaDB: the statement is larger than max_allowed_packet
            "90055/90055", // H2: unknown cipher
            "90088/90088"); // H2: unknown mode

    /** MariaDB has only a general state for a killed connection, so the vendor code is added. */
    private static final String KILLED_CONNECTION = "70100/1927";

    private static final Set<String> CONNECTION_ERRORS = Set.of(
            "org.springframework.dao.DataAccessResourceFailureException",
            "org.springframework.dao.RecoverableDataAccessException",
            "org.springframework.jdbc.CannotGetJdbcConnectionException",
            "org.springframework.transaction.CannotCreateTransactionException");

    private static final Set<String> TRANSACTION_ERRORS =
            Set.of("org.hibernate.TransactionException", "org.springframework.transaction.TransactionSystemException");

    private DatabaseOutages() {}

    public static boolean caused(Outcome.Failed failed) {
        List<SQLException> errors = sqlErrors(failed).toList();
        if (failed.isCausedBy(StoreUnavailableException.class)
                || isReadOnly(failed)
                || errors.stream().anyMatch(DatabaseOutages::isOutage)) {
            return true;
        }
        // A pool closes a broken connection. The rollback then fails without a state, and hides the first exception.
        boolean closedByPool = !errors.isEmpty() && hasCause(failed, TRANSACTION_ERRORS);
        return errors.stream().allMatch(error -> error.getSQLState() == null)
                && (closedByPool || hasCause(failed, CONNECTION_ERRORS));
    }

    /** Returns whether a server has rejected a write as read-only, as a former primary does after a switchover. */
    public static boolean isReadOnly(Outcome.Failed failed) {
        return sqlErrors(failed).anyMatch(DatabaseOutages::isReadOnlyServer);
    }

    public static boolean isReadOnlyServer(SQLException error) {
        return READ_ONLY_ERRORS.contains(stateAndCode(error)) && !namesAnotherOption(error);
    }

    /** Returns whether the server has no free connection, or the user has reached a limit such as {@code max_user_connections}. */
    public static boolean isServerFull(SQLException error) {
        return SERVER_FULL_ERRORS.matcher(stateAndCode(error)).matches();
    }

    /**
     * MySQL and MariaDB use error 1290 for every option that forbids a statement, such as {@code --secure-file-priv}. Only the message
     * names the option, and no language translates that name.
     */
    private static boolean namesAnotherOption(SQLException error) {
        String message = String.valueOf(error.getMessage());
        return error.getErrorCode() == 1290 && message.contains("--") && !message.contains("read-only");
    }

    private static Stream<SQLException> sqlErrors(Outcome.Failed failed) {
        return failed.causes().filter(SQLException.class::isInstance).map(SQLException.class::cast);
    }

    private static String stateAndCode(SQLException error) {
        return error.getSQLState() + "/" + error.getErrorCode();
    }

    private static boolean isOutage(SQLException error) {
        if (STATEMENT_ERRORS.contains(stateAndCode(error))) {
            return false;
        }
        String state = String.valueOf(error.getSQLState());
        // MariaDB's driver uses the transient type
        // for every error whose state it does not classify, but never with the code 0.
        return (error instanceof SQLTransientConnectionException && error.getErrorCode() == 0)
                || error instanceof SQLNonTransientConnectionException
                || error instanceof SQLRecoverableException
                || isServerFull(error)
                || STATES.stream().anyMatch(state::startsWith)
                || stateAndCode(error).equals(KILLED_CONNECTION);
    }

    private static boolean hasCause(Outcome.Failed failed, Set<String> types) {
        return failed.causes().anyMatch(cause -> types.contains(cause.getClass().getName()));
    }
}

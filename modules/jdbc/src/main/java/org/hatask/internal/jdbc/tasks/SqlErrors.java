package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import org.hatask.TaskStoreException;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.jdbc.support.SQLExceptionTranslator;

/** What the errors of databases mean here, and what people can do about them. */
final class SqlErrors {

    private final SQLExceptionTranslator translator = new SQLExceptionSubclassTranslator();
    private final JdbcStoreSettings settings;

    SqlErrors(JdbcStoreSettings settings) {
        this.settings = settings;
    }

    /**
     * An error of a statement of a transaction that is rolled back. Only where the database says that the values are to blame, they
     * are: all else may be otherwise in a moment, such as a primary that is a replica for now, which MariaDB tells with the state of
     * any error.
     */
    TaskStoreException of(SQLException e, @Nullable Database database) {
        DataAccessException known = translator.translate("durable tasks", null, e);
        if (SqlStates.isAboutTables(e) || known instanceof BadSqlGrammarException) {
            return tables(e, database);
        }
        return known instanceof DataIntegrityViolationException || isTooLarge(e)
                ? new TaskStoreException(
                        "The database of durable tasks (data source " + settings.dataSourceName()
                                + ") cannot keep what it was given: " + e.getMessage(),
                        e)
                : unavailable(e);
    }

    /** After it nothing is known, unless it says so. */
    StoreUnavailableException unavailable(SQLException e) {
        if (SqlStates.isRolledBack(e) || isOfAbortedTransaction(e)) {
            return new StoreUnavailableException(
                    "The database of durable tasks (data source " + settings.dataSourceName()
                            + ") rolled the transaction back: " + e.getMessage()
                            + ". Nothing was done; it may be done again.",
                    e);
        }
        return new StoreUnavailableException(
                "The database of durable tasks (data source " + settings.dataSourceName()
                        + ") does not answer as it should: " + e.getMessage()
                        + ". Whether it did what it was asked for is not known. Check that the database runs, that it"
                        + " accepts writes and new connections, and that ha.task-store.statement-timeout ("
                        + settings.statementTimeout().toMillis() + " ms) is enough.",
                e);
    }

    private TaskTablesException tables(SQLException e, @Nullable Database database) {
        return new TaskTablesException(
                "The tables of durable tasks (" + settings.table() + " and others whose names begin so, data source "
                        + settings.dataSourceName() + ") are missing or not as they must be: " + e.getMessage(),
                settings.schema().remedy(database == null ? Database.OTHER : database),
                e);
    }

    /** What the drivers of MySQL and MariaDB do not even send. */
    private static boolean isTooLarge(SQLException e) {
        return String.valueOf(e.getMessage()).contains("max_allowed_packet");
    }

    /** An earlier statement of it, perhaps the application's, had failed. */
    private static boolean isOfAbortedTransaction(SQLException e) {
        return "25P02".equals(e.getSQLState());
    }
}

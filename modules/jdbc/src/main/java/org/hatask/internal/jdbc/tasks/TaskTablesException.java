package org.hatask.internal.jdbc.tasks;

import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if the tables of durable tasks are missing or have an unexpected structure, or if the database is not
 * supported. The operation had no effect, and can be retried when the tables are fixed.
 */
public class TaskTablesException extends StoreUnavailableException {

    /**
     * Creates the exception.
     *
     * @param problem names the tables and the data source, and includes the database's error message
     * @param remedy how to fix the problem
     */
    public TaskTablesException(String problem, String remedy, @Nullable Throwable cause) {
        super(problem, remedy, cause);
    }
}

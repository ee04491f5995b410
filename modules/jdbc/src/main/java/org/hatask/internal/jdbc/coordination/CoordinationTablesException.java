package org.hatask.internal.jdbc.coordination;

import org.hatask.HaException;
import org.jspecify.annotations.Nullable;

/** Thrown if the coordination tables are missing or have an unexpected structure. */
public class CoordinationTablesException extends HaException {

    /**
     * Creates the exception.
     *
     * @param problem names the tables and the data source, and includes the database's error message
     * @param remedy how to fix the problem
     */
    public CoordinationTablesException(String problem, String remedy, @Nullable Throwable cause) {
        super(problem, remedy, cause);
    }
}

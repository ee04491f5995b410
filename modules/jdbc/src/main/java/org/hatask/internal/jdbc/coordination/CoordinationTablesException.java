package org.hatask.internal.jdbc.coordination;

import org.hatask.HaException;
import org.jspecify.annotations.Nullable;

/** The tables by which nodes find each other are missing, or not what they must be. */
public class CoordinationTablesException extends HaException {

    /**
     * @param problem which tables of which data source, and what the database says of them
     * @param cure what to do
     */
    public CoordinationTablesException(String problem, String cure, @Nullable Throwable cause) {
        super(problem, cure, cause);
    }
}

package org.hatask.spi;

import org.hatask.HaException;
import org.jspecify.annotations.Nullable;

/** Signals that the table of a {@link JdbcFence} is missing or has the wrong columns. Nothing was written. */
public class FenceTableException extends HaException {

    /**
     * Creates the exception.
     *
     * @param problem the table and the error of the database
     * @param remedy the remedy, with the statement that creates the table
     */
    public FenceTableException(String problem, String remedy, @Nullable Throwable cause) {
        super(problem, remedy, cause);
    }
}

package org.hatask.spi;

import org.hatask.HaException;
import org.jspecify.annotations.Nullable;

/** The table of a {@link JdbcFence} is missing, or not what it must be. Nothing was written. */
public class FenceTableException extends HaException {

    /**
     * @param problem which table, and what the database says of it
     * @param cure what to do, with the statement that creates the table
     */
    public FenceTableException(String problem, String cure, @Nullable Throwable cause) {
        super(problem, cure, cause);
    }
}

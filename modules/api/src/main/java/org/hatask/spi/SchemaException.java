package org.hatask.spi;

import org.jspecify.annotations.Nullable;

/**
 * Signals that tables of HA Task are missing, inaccessible or of another version, or that the database is not supported. Nothing was
 * written, and the call may be repeated when the tables are corrected.
 */
public class SchemaException extends StoreUnavailableException {

    /**
     * Creates the exception.
     *
     * @param problem the data source and the error of the database
     * @param remedy how to correct the tables
     */
    public SchemaException(String problem, String remedy, @Nullable Throwable cause) {
        super(problem, remedy, cause);
    }
}

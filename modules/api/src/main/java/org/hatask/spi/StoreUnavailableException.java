package org.hatask.spi;

import org.hatask.TaskStoreException;
import org.jspecify.annotations.Nullable;

/** The store did not answer; whether it did what it was asked for is not known. The same may be tried again later. */
public class StoreUnavailableException extends TaskStoreException {

    public StoreUnavailableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    protected StoreUnavailableException(String problem, String cure, @Nullable Throwable cause) {
        super(problem, cure, cause);
    }
}

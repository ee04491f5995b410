package org.hatask;

import org.jspecify.annotations.Nullable;

/**
 * Reports that a {@link MasterOnly} bean was called on a node where it does not exist, because the node is on standby or is being
 * promoted or demoted. The method was not started. The bean's {@link HaTask} methods do not throw this exception, because their calls
 * are forwarded to the primary.
 */
public class StandbyException extends HaException {

    /** Creates an exception with a message. */
    public StandbyException(String message) {
        super(message);
    }

    /** Creates an exception with a message and an optional cause. */
    public StandbyException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}

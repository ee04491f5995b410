package org.hatask.internal.durable;

import java.time.Duration;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * Describes an old snapshot that keeps the database from removing many dead rows of tasks. Every scan of an index must then pass these
 * rows again.
 *
 * @param holder names the session, standby, replication slot or prepared transaction. Never contains the text of a query
 * @param age a lower bound of the age of the holder's transaction
 * @param deadRows the database's estimate for the task table
 */
public record CleanupBlocker(String holder, Duration age, long deadRows) {

    /** Implemented by a {@link TaskStore} that a blocker can slow down. */
    public interface Check {

        /** Returns the current blocker or null, and adapts the store's scans to the result. Called every few seconds. */
        @Nullable
        CleanupBlocker checkCleanup();
    }
}

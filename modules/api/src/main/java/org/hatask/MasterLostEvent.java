package org.hatask;

import org.hatask.internal.value.Events;

/**
 * Reports that this node is no longer the master of the cluster. The event arrives after the loss, and so cannot protect a write. Use
 * {@link TaskContext#checkMaster()} or {@link JdbcFence} for that.
 */
public interface MasterLostEvent extends HaEvent {

    /** Returns the epoch that has ended. */
    long epoch();

    /** Returns a human-readable reason for the loss. */
    String cause();

    /** Creates an event for a unit test of a listener. */
    static MasterLostEvent of(long epoch, String cause) {
        return new Events.MasterLost(epoch, cause);
    }
}

package org.hatask;

import org.hatask.internal.value.Events;

/** Reports that this node has become the master of the cluster. Published on that node only. */
public interface MasterGainedEvent extends HaEvent {

    /** Returns the epoch of the new mastership. */
    long epoch();

    /** Creates an event for a unit test of a listener. */
    static MasterGainedEvent of(long epoch) {
        return new Events.MasterGained(epoch);
    }
}

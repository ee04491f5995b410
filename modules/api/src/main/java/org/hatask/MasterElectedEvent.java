package org.hatask;

import java.time.Instant;
import org.hatask.internal.value.Events;

/** Reports that a node has become the master of the cluster. Published on every node. */
public interface MasterElectedEvent extends HaEvent {

    /** Returns the id of the new master. */
    String node();

    /** Returns the epoch of the new master. */
    long epoch();

    /** Returns the time of the change, by the clock of the coordination store or of the new master. */
    Instant since();

    /** Returns a human-readable reason for the change. */
    String cause();

    /** Creates an event for a unit test of a listener. */
    static MasterElectedEvent of(String node, long epoch, Instant since, String cause) {
        return new Events.MasterElected(node, epoch, since, cause);
    }
}

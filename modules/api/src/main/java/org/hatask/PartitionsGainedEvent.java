package org.hatask;

import java.util.Map;
import org.hatask.internal.value.Events;

/**
 * Reports that this node has become the master of partitions of {@linkplain HaTask#group() groups}. When the event arrives, tasks of
 * these partitions may already be running, and the node may already have lost the partitions again.
 */
public interface PartitionsGainedEvent extends HaEvent {

    /** Returns the new epoch by partition name, for example {@code accounts/17}. */
    Map<String, Long> epochs();

    /** Returns a human-readable reason for the change. */
    String cause();

    /** Creates an event for a unit test of a listener. */
    static PartitionsGainedEvent of(Map<String, Long> epochs, String cause) {
        return new Events.PartitionsGained(epochs, cause);
    }
}

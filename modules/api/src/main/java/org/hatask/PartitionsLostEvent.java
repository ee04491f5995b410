package org.hatask;

import java.util.Map;
import org.hatask.internal.value.Events;

/**
 * Reports that this node is no longer the master of partitions of {@linkplain HaTask#group() groups}. The event arrives after the
 * loss, and so cannot protect a write. Use {@link TaskContext#checkMaster()} or {@link JdbcFence} for that.
 *
 * <p>Use this event only to free cached data. To detect outdated data, index the cache by {@link TaskContext#partition()} and {@link
 * TaskContext#epoch()}.
 */
public interface PartitionsLostEvent extends HaEvent {

    /** Returns the epoch that has ended, by partition name, for example {@code accounts/17}. */
    Map<String, Long> epochs();

    /** Returns a human-readable reason for the change. */
    String cause();

    /** Creates an event for a unit test of a listener. */
    static PartitionsLostEvent of(Map<String, Long> epochs, String cause) {
        return new Events.PartitionsLost(epochs, cause);
    }
}

package org.hatask.internal.cluster;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One entry in the history of masters.
 *
 * @param epoch the new master's epoch
 * @param nodeId the new master's node id
 * @param incarnation the new master's incarnation
 * @param since when the node became master, on the new master's clock
 * @param cause why the master changed
 * @param gap the time from the previous master's last heartbeat to this change, on the store's clock; null if unknown or if there was no
 *     previous master
 */
public record MasterChange(
        long epoch,
        String nodeId,
        String incarnation,
        Instant since,
        String cause,
        @Nullable Duration gap) {}

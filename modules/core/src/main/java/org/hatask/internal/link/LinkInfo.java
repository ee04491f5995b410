package org.hatask.internal.link;

import java.time.Instant;
import org.hatask.internal.link.protocol.NodeReport;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one link, which is a connection to another node (the peer), for status reports and metrics.
 *
 * @param nodeId the id of the peer
 * @param incarnation the incarnation of the peer
 * @param dialled whether this node opened the link
 * @param since when the link was established
 * @param pending the number of this node's calls that are waiting for a response
 * @param serving the number of the peer's calls that have no response yet
 * @param lastSeen when data last arrived
 * @param report the report from the peer's last heartbeat, or null before the first heartbeat
 */
public record LinkInfo(
        String nodeId,
        String incarnation,
        boolean dialled,
        Instant since,
        int pending,
        int serving,
        Instant lastSeen,
        @Nullable NodeReport report) {

    /** Returns the peer's uptime in milliseconds at the report, or -1. Unlike {@link #lastSeen}, this value orders the reports of two links. */
    public long reportedAt() {
        return report == null ? -1 : report.uptimeMillis();
    }
}

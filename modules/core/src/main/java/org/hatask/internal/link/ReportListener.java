package org.hatask.internal.link;

import java.time.Duration;
import org.hatask.internal.link.protocol.NodeReport;

/** Receives the reports in the heartbeats of other nodes. Called on the thread that reads a link, and must not block. */
@FunctionalInterface
public interface ReportListener {

    /** Ignores all heartbeats. */
    ReportListener NONE = (nodeId, incarnation, report) -> {};

    /**
     * Handles the report from a heartbeat.
     *
     * @param nodeId the id of the sender
     * @param incarnation the incarnation of the sender
     * @param report the status of the sender
     */
    void onReport(String nodeId, String incarnation, NodeReport report);

    /**
     * Handles a round-trip time that was measured with heartbeats.
     *
     * @param nodeId the id of the peer
     * @param incarnation the incarnation of the peer
     * @param roundTrip the round-trip time, including the time in both send queues
     */
    default void onRoundTrip(String nodeId, String incarnation, Duration roundTrip) {}
}

package org.hatask;

import java.time.Instant;
import org.hatask.internal.value.Events;

/**
 * Reports that this node's failure detector has changed the status of a node, which may be this node itself. Published on this node
 * only. Each node evaluates its own calls, so two nodes may report different statuses for the same node.
 */
public interface NodeHealthChangedEvent {

    /** Returns the node whose status has changed. */
    HaNode node();

    /** Returns the previous status. */
    Status before();

    /** Returns the new status. */
    Status after();

    /** Returns a human-readable reason for the change. */
    String reason();

    /** Returns the time of the change, by this node's clock. */
    Instant since();

    /** Creates an event for a unit test of a listener. */
    static NodeHealthChangedEvent of(HaNode node, Status before, Status after, String reason, Instant since) {
        return new Events.NodeHealthChanged(node, before, after, reason, since);
    }

    /** Classifies the health of a node. If too many nodes are unhealthy, they receive calls nevertheless. */
    public enum Status {
        /** The node is healthy and receives its normal share of calls. */
        UP,
        /** The node could not be reached, and receives only an occasional trial call until one succeeds. */
        UNREACHABLE,
        /** Too many calls to the node were slow or got no response. The node is excluded for a period. */
        SICK,
        /** A task on the node still runs after its timeout. The node is excluded until that task finishes. */
        SUSPECT,
        /** The node receives a few calls, whose outcomes decide whether it has recovered. Ends after 30 s without a call. */
        PROBING,
        /** The node has recovered and receives a growing share of calls. */
        RAMPING
    }
}

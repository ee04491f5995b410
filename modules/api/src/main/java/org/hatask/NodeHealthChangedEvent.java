package org.hatask;

import java.time.Instant;
import org.hatask.internal.value.Events;

/**
 * Reports that the health of a member has changed, which may be this node itself. Every member starts as {@link Status#UP}. A new reason
 * for the same status causes no event, and a change that lasts less than a second can be missed. A killed node may cause only a
 * {@link NodeLeftEvent}.
 *
 * <p>Published on this node only. Each node also evaluates its own calls, so two nodes may report different statuses for the same node.
 */
public interface NodeHealthChangedEvent extends HaEvent {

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

    /** Classifies the health of a node. A node that is not up can still get work if too few other nodes are up. */
    public enum Status {
        /** The node has no known fault. It may be overloaded, or in the first two minutes of its startup. */
        UP,
        /** The node is slow, has a stuck task, keeps failing a task that works on another node, or is not ready. */
        UNHEALTHY,
        /** This node cannot connect to the node, or misses its heartbeats. */
        UNREACHABLE
    }
}

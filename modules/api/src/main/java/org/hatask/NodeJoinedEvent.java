package org.hatask;

import org.hatask.internal.value.Events;

/**
 * Reports that a node has joined the cluster. Published on every node. A starting node also publishes one event for each existing
 * member.
 */
public interface NodeJoinedEvent extends HaEvent {

    /** Returns the new member. */
    HaNode node();

    /** Creates an event for a unit test of a listener. */
    static NodeJoinedEvent of(HaNode node) {
        return new Events.NodeJoined(node);
    }
}

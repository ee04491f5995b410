package org.hatask;

import org.hatask.internal.value.Events;

/** Reports that a node has left the cluster because it stopped, died or was cut off. */
public interface NodeLeftEvent extends HaEvent {

    /** Returns the last known description of the node. */
    HaNode node();

    /** Creates an event for a unit test of a listener. */
    static NodeLeftEvent of(HaNode node) {
        return new Events.NodeLeft(node);
    }
}

package org.hatask.internal.cluster;

/** The state of a node, as published by the node or set by an operator. */
public enum NodeState {
    /** The node accepts tasks. */
    UP,
    /** The node is stopping. Running tasks finish, and new tasks are not accepted. */
    DRAINING,
    /**
     * An operator has drained the node. Running tasks finish. Until an operator resumes the node, the node accepts no tasks and does not
     * become master.
     */
    DRAINED
}

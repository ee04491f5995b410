package org.hatask;

/**
 * Names the role of a node, or the role that a node needs to execute a task.
 *
 * @see HaTask#role()
 */
public enum Role {
    /** The single node that was elected, or promoted by an operator. */
    MASTER,
    /** Every node except the master. */
    WORKER,
    /** Any one node. This value is for tasks only; a node is always {@link #MASTER} or {@link #WORKER}. */
    ANY,
    /**
     * Every node: one call runs the method once on each member, in parallel, and returns when all members have answered. If some members
     * fail, the call throws {@link AllNodesException}. This value is for direct {@code void} tasks only.
     */
    ALL
}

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
     *
     * <p>The call goes to the members that the calling node sees at the start of the call, including nodes that are drained, are sick, are
     * backups or accept no other tasks. Members that lack a required label or the task itself are not called. A node that accepts no
     * tasks, and has neither a web server nor a link port, receives only its own calls. A member that has stopped
     * accepting calls during its shutdown counts as neither failed nor succeeded. On a cold standby, a bean that does not exist is skipped
     * and counts as succeeded.
     *
     * <p>A member fails if it has the task with another signature, has no link, or cannot be reached for three seconds. The timeout and the
     * retries apply to each member separately. Nothing is stored, so a node that is not a member misses the call.
     */
    ALL
}

package org.hatask.internal.link;

/**
 * Describes why one node cannot open a link to another node. One of the two nodes is this node.
 *
 * @param nodeId the node that cannot be reached
 * @param text the dialling node, the address and the error; completes the sentence "Node X cannot be reached ..."
 * @param remedy what to change, as sentences without the last full stop
 * @param certainty what is known about the process of the node
 * @param onlyOwnCalls whether the problem affects only the direct calls of this node, which is a worker that accepts no
 *     links and whose generated key was refused. Such a problem is no outage of the cluster
 */
public record LinkProblem(String nodeId, String text, String remedy, Certainty certainty, boolean onlyOwnCalls) {

    /** Distinguishes a problem of the network or the configuration from a crash. */
    public enum Certainty {
        /** The node was reachable until recently, and has probably crashed or is paused. */
        PROBABLY_FAILED,
        /** The node was never reached. It may also have crashed before the first attempt. */
        PROBABLY_ALIVE,
        /** The node renews its session with the coordination store, so no failover will resolve the problem. */
        ALIVE
    }
}

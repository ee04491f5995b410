package org.hatask.internal.health;

/** The verdict of a node's circuit breaker. If too many nodes are unhealthy, they receive calls nevertheless. */
public enum BreakerStatus {
    /** The node is healthy and receives its normal share of calls. */
    UP,
    /** The node could not be reached, and receives calls only if no other node is reachable. */
    UNREACHABLE,
    /** Too many calls to the node were lost or have timed out, or an operator has forced the breaker open. The node is excluded. */
    SICK,
    /** The node receives a few calls, whose outcomes decide whether it has recovered. Ends after 30 s without a call. */
    PROBING
}

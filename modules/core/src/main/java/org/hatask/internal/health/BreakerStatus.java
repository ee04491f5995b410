package org.hatask.internal.health;

/** The verdict of a node's circuit breaker. If too many nodes are unhealthy, they receive calls nevertheless. */
public enum BreakerStatus {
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

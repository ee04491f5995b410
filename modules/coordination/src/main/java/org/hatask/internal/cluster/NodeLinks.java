package org.hatask.internal.cluster;

/**
 * The directions in which a node uses links, the connections that carry direct calls between nodes. Election, schedules and durable tasks
 * use only the stores, and work with every value.
 */
public enum NodeLinks {
    /** The node opens links and accepts links. */
    BOTH,
    /** The node opens links, but has no link port: it has no web server, and {@code ha.link.port} is not set. */
    OUTGOING,
    /** The node uses no links: {@code ha.link.enabled} is false, or the node has neither a link port nor a key. */
    NONE
}

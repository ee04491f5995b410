package org.hatask.internal.cluster;

import java.time.Instant;

/**
 * The stored record of the cluster's master.
 *
 * @param nodeId the master's node id
 * @param incarnation identifies the master's process; see {@link Node#incarnation()}
 * @param epoch a number that increases with every new master, so that a database can reject the writes of an earlier master
 * @param since when the node became master, on the master's clock; for display only
 * @param cause why the master changed
 */
public record Master(String nodeId, String incarnation, long epoch, Instant since, String cause) {

    /** Returns whether {@code node} is this master. */
    public boolean is(Node node) {
        return nodeId.equals(node.id()) && incarnation.equals(node.incarnation());
    }
}

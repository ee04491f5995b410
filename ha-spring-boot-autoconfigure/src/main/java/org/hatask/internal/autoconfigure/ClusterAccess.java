package org.hatask.internal.autoconfigure;

import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.node.NodeIdentity;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;

/**
 * The means with which this node reaches its cluster. They all depend on the kind of coordination store.
 *
 * @param coordination the connection of the store
 * @param server the ZooKeeper that the store uses; null for other stores
 * @param network replaces the sockets of a standalone node and of the test kit; null for other nodes
 */
record ClusterAccess(
        String name,
        NodeIdentity identity,
        ClusterKeys keys,
        CoordinationStore store,
        Coordination coordination,
        @Nullable CoordinationServer server,
        @Nullable MemoryNetwork network)
        implements AutoCloseable, Supervised {

    @Override
    public @Nullable String check() {
        String failure = server == null ? null : server.check();
        return failure == null && store instanceof Supervised client ? client.check() : failure;
    }

    /** Stops an embedded server only after its client. */
    @Override
    public void close() {
        try (server) {
            coordination.close();
        }
    }
}

package org.hatask.internal.autoconfigure.store;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.node.NodeIdentity;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/**
 * The means with which this node reaches its cluster. They all depend on the kind of coordination store.
 *
 * @param coordination the connection of the store
 * @param server the ZooKeeper that the store uses; null for other stores
 * @param network replaces the sockets of a standalone node and of the test kit; null for other nodes
 */
public record ClusterAccess(
        String name,
        NodeIdentity identity,
        ClusterKeys keys,
        CoordinationStore store,
        Coordination coordination,
        @Nullable CoordinationServer server,
        @Nullable MemoryNetwork network)
        implements AutoCloseable, Supervised {

    /** Returns whether the node is standalone or belongs to the test kit, and so is in no real cluster. */
    public static boolean isInMemory(HaProperties properties, ApplicationContext context) {
        return properties.standalone()
                || context.getBeanProvider(MemoryServer.class).getIfAvailable() != null;
    }

    /** Keeps the node out of any real cluster. The nodes of the test kit share their server and their network as beans. */
    public static ClusterAccess inMemory(String cluster, HaProperties properties, ApplicationContext context) {
        MemoryServer server = context.getBeanProvider(MemoryServer.class).getIfAvailable(MemoryServer::new);
        MemoryNetwork network = context.getBeanProvider(MemoryNetwork.class).getIfAvailable(MemoryNetwork::new);
        MemoryStore store = new MemoryStore(cluster, server);
        CoordinationEndpoint endpoint =
                new CoordinationEndpoint(store.name(), true, false, CoordinationEndpoint.DEFAULT_DIRECTORY);
        NodeIdentity identity = new NodeIdentity(properties.ownNode(), endpoint, context);
        return new ClusterAccess(cluster, identity, network.keys(), store, store, null, network);
    }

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

package org.hatask.internal.autoconfigure;

import org.hatask.HaException;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.node.NodeIdentity;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.util.ClassUtils;

/**
 * Configures the coordination store. The coordination store ({@link CoordinationStore})
 * holds the state that all nodes must agree on, such as the members and the master. The store is ZooKeeper, a database,
 * or memory for a standalone node and for tests.
 */
@AutoConfiguration
@EnableConfigurationProperties(HaProperties.class)
@Import(JdbcStores.Declaration.class)
public class HaCoordinationAutoConfiguration {

    /** Selects the store without bean conditions, which Spring AOT would fix at build time. */
    @Bean
    ClusterAccess haClusterAccess(HaProperties properties, ApplicationContext context) {
        String cluster = ClusterName.of(properties, context);
        if (properties.standalone()
                || context.getBeanProvider(MemoryServer.class).getIfAvailable() != null) {
            return inMemory(cluster, properties, context);
        }
        if (properties.coordination().type() == HaProperties.CoordinationProperties.CoordinationType.JDBC) {
            return JdbcStores.require("ha.coordination.type", context).coordination(cluster);
        }
        if (!ClassUtils.isPresent("org.hatask.internal.zookeeper.ZooKeeperStore", context.getClassLoader())) {
            throw new MissingModuleException();
        }
        return CoordinationServer.open(cluster, properties, context);
    }

    /** Keeps the node out of any real cluster. The nodes of the test kit share their server and their network as beans. */
    private static ClusterAccess inMemory(String cluster, HaProperties properties, ApplicationContext context) {
        MemoryServer server = context.getBeanProvider(MemoryServer.class).getIfAvailable(MemoryServer::new);
        MemoryNetwork network = context.getBeanProvider(MemoryNetwork.class).getIfAvailable(MemoryNetwork::new);
        MemoryStore store = new MemoryStore(cluster, server);
        CoordinationEndpoint endpoint =
                new CoordinationEndpoint(store.name(), true, false, CoordinationEndpoint.DEFAULT_DIRECTORY);
        NodeIdentity identity = new NodeIdentity(properties.ownNode(), endpoint, context);
        return new ClusterAccess(cluster, identity, network.keys(), store, store, null, network);
    }

    private static final class MissingModuleException extends HaException {

        MissingModuleException() {
            super(
                    "ha.coordination.type is zookeeper, the default, but org.hatask:ha-zookeeper is not on the class path.",
                    "Set ha.coordination.type=jdbc to use the application's database, or remove the exclusion of ha-zookeeper from the starter.",
                    null);
        }
    }
}

package org.hatask.autoconfigure;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.store.ClientCheck;
import org.hatask.internal.autoconfigure.store.ClusterAccess;
import org.hatask.internal.autoconfigure.store.ClusterName;
import org.hatask.internal.autoconfigure.store.CoordinationServer;
import org.hatask.internal.autoconfigure.store.JdbcStores;
import org.hatask.internal.config.ConfigurationException;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.util.ClassUtils;

/**
 * Configures the coordination store, which holds the state that all nodes must agree on, such as the members and the
 * master.
 *
 * <p>{@code ha.coordination.type} selects ZooKeeper or the application's database. If no store is configured, the nodes
 * of one machine share an embedded ZooKeeper. A node with {@code ha.standalone=true} keeps the state in memory.
 */
@AutoConfiguration
@Import({HaPropertiesConfiguration.class, JdbcStoresConfiguration.class})
public class HaCoordinationAutoConfiguration {

    /** Selects the store without bean conditions, which Spring AOT would fix at build time. */
    @Bean
    ClusterAccess haClusterAccess(HaProperties properties, ApplicationContext context) {
        ClientCheck.check(properties, context);
        String cluster = ClusterName.of(properties, context);
        if (ClusterAccess.isInMemory(properties, context)) {
            return ClusterAccess.inMemory(cluster, properties, context);
        }
        if (properties.coordination().usesDatabase()) {
            return JdbcStores.require("ha.coordination.type", context).coordination(cluster);
        }
        if (!ClassUtils.isPresent("org.hatask.internal.zookeeper.ZooKeeperStore", context.getClassLoader())) {
            throw new ConfigurationException(
                    "ha.coordination.type is zookeeper, the default, but org.hatask:ha-zookeeper is not on the class path.",
                    "Set ha.coordination.type=jdbc to use the application's database, or remove the exclusion of ha-zookeeper from the starter.");
        }
        return CoordinationServer.open(cluster, properties, context);
    }
}

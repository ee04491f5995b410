package org.hatask.internal.autoconfigure;

import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationSettings;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationStore;
import org.hatask.internal.link.ClusterKeys;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.node.EmbeddedServer;
import org.hatask.internal.node.NodeIdentity;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Configures the coordination store. The coordination store ({@link Store})
 * holds the state that all nodes must agree on, such as the members and the master. The store is ZooKeeper, a database,
 * or memory for a standalone node and for tests.
 */
@AutoConfiguration
@EnableConfigurationProperties(HaProperties.class)
@Import({ZooKeeperConfigurations.ForCoordination.class, ZooKeeperConfigurations.MissingForCoordination.class})
public class HaCoordinationAutoConfiguration {

    /** Overrides the configured store, so that a standalone node or the nodes of a test never join a real cluster. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnBean(MemoryServer.class)
    static class MemoryCoordinationConfiguration {

        @Bean
        CoordinationEndpoint haCoordinationEndpoint(MemoryStore store) {
            return new CoordinationEndpoint(store.name(), true, false, CoordinationEndpoint.DEFAULT_DIRECTORY);
        }

        @Bean
        ClusterKeys haClusterKeys(MemoryNetwork network) {
            return network.keys();
        }

        @Bean
        MemoryStore haCoordinationStore(ClusterName cluster, MemoryServer server) {
            return new MemoryStore(cluster.value(), server);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(MemoryServer.class)
    @ConditionalOnProperty(prefix = "ha.coordination", name = "type", havingValue = "jdbc")
    static class JdbcCoordinationConfiguration {

        private final ApplicationDataSource source;

        JdbcCoordinationConfiguration(HaProperties properties, ConfigurableListableBeanFactory beans) {
            if (!ClassUtils.isPresent("org.springframework.jdbc.core.JdbcTemplate", beans.getBeanClassLoader())) {
                throw new ApplicationDataSource.NoDataSourceException(
                        "ha.coordination.type is jdbc, but Spring JDBC is not on the class path.",
                        "Add spring-boot-starter-jdbc (or spring-boot-starter-data-jpa) and the driver of your database, or set"
                                + " another ha.coordination.type.");
            }
            source = ApplicationDataSource.find(
                    "ha.coordination", properties.coordination().dataSource(), beans);
        }

        @Bean
        CoordinationEndpoint haCoordinationEndpoint(HaProperties properties, Environment environment) {
            CloudCheck cloud = new CloudCheck(properties, environment);
            DatabaseAddress database = DatabaseAddress.of(source.dataSource());
            cloud.requireShared(database, "every instance would be the master of its own cluster");
            return cloud.external(database.endpoint(properties.security().key() != null));
        }

        @Bean
        @DependsOnDatabaseInitialization
        JdbcCoordinationStore haCoordinationStore(
                HaProperties properties, ClusterName cluster, NodeIdentity identity, CoordinationEndpoint endpoint) {
            source.registerDependent("haCoordinationStore");
            HaProperties.CoordinationProperties settings = properties.coordination();
            return JdbcCoordinationStore.create(
                    source.dataSource(),
                    new JdbcCoordinationSettings(
                            cluster.value(),
                            identity.id(),
                            source.name(),
                            endpoint.address(),
                            properties.jdbc().tablePrefix(),
                            settings.sessionTimeout(),
                            properties.jdbc().createsTables()));
        }
    }

    @Bean
    ClusterName haClusterName(HaProperties properties, Environment environment, ListableBeanFactory beans) {
        return ClusterName.of(properties, environment, beans);
    }

    @Bean
    NodeIdentity haNodeIdentity(HaProperties properties, CoordinationEndpoint endpoint, ApplicationContext context) {
        return new NodeIdentity(properties.ownNode(), endpoint, context);
    }

    @Bean
    @ConditionalOnMissingBean
    ClusterKeys haClusterKeys(HaProperties properties, CoordinationEndpoint endpoint, ApplicationContext context) {
        return ClusterKeyLookup.find(properties, endpoint, EmbeddedServer.willListen(context));
    }
}

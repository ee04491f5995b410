package org.hatask.internal.autoconfigure;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.GroupCommandHandler;
import org.hatask.internal.cluster.MasterDuties;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Membership;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.component.MasterComponents;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreCommandHandler;
import org.hatask.internal.coordination.StoreElection;
import org.hatask.internal.coordination.StoreElection.ElectionStrategy;
import org.hatask.internal.coordination.StoreMembership;
import org.hatask.internal.coordination.groups.DeclarationGate;
import org.hatask.internal.coordination.groups.StoreGroupCommandHandler;
import org.hatask.internal.coordination.groups.StoreGroups;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationSettings;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationStore;
import org.hatask.internal.lifecycle.ClusterEvents;
import org.hatask.internal.lifecycle.GroupRole;
import org.hatask.internal.lifecycle.MasterRole;
import org.hatask.internal.link.ClusterKeys;
import org.hatask.internal.link.MemoryNetwork;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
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
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures the coordination store, the membership and the election of masters. The coordination store ({@link Store})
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

    @Bean(destroyMethod = "close")
    HaThreads haThreads() {
        return HaThreads.start();
    }

    @Bean
    NodeIdentity haNodeIdentity(HaProperties properties, CoordinationEndpoint endpoint, ApplicationContext context) {
        return new NodeIdentity(properties.ownNode(), endpoint, context);
    }

    @Bean
    ClusterState haClusterState(NodeIdentity identity, HaThreads threads) {
        ClusterState cluster = new ClusterState(identity.provisional(), threads.events());
        cluster.setStartupThread(Thread.currentThread());
        return cluster;
    }

    @Bean
    @ConditionalOnMissingBean
    ClusterKeys haClusterKeys(HaProperties properties, CoordinationEndpoint endpoint, ApplicationContext context) {
        return ClusterKeyLookup.find(properties, endpoint, EmbeddedServer.willListen(context));
    }

    /**
     * Wraps the store to keep this node out of the cluster while its task declarations conflict with those of other
     * nodes. The wrapper is the {@code @Primary} bean, so that every bean that injects a {@link Store} gets this
     * wrapper and not the store itself.
     */
    @Bean
    @Primary
    DeclarationGate haDeclarationGate(HaProperties properties, Store store, ClusterState cluster, BeanFactory beans) {
        boolean inZooKeeper =
                properties.coordination().type() == HaProperties.CoordinationProperties.CoordinationType.ZOOKEEPER
                        && !(store instanceof MemoryStore);
        return new DeclarationGate(
                store,
                cluster,
                () -> placements(properties, beans),
                inZooKeeper
                        ? properties.zookeeper().connectionTimeout()
                        : properties.coordination().sessionTimeout());
    }

    private static Placements placements(HaProperties properties, BeanFactory beans) {
        return beans.getBean(TaskRegistrar.class)
                .registry()
                .placements(Objects.requireNonNullElse(properties.partitions(), Map.of()))
                .withComponents(beans.getBean(MasterComponents.class).groups());
    }

    @Bean
    @ConditionalOnMissingBean
    Membership haMembership(Store store, ClusterState cluster, NodeIdentity identity) {
        return new StoreMembership(store, cluster, identity::socket);
    }

    @Bean
    @ConditionalOnMissingBean
    MasterElection haMasterElection(HaProperties properties, Store store, ClusterState cluster, MasterRole role) {
        ElectionStrategy strategy =
                switch (properties.strategy()) {
                    case LEADER_LATCH -> ElectionStrategy.OLDEST;
                    case LOWEST_NODE_ID -> ElectionStrategy.LOWEST_NODE_ID;
                    case MANUAL -> ElectionStrategy.ASSIGNED;
                };
        return new StoreElection(strategy, store, cluster, role);
    }

    /**
     * Manages groups, which are masterships separate from that of the cluster. The bean exists even without groups,
     * because other beans also query the mastership of the cluster through this bean.
     */
    @Bean
    StoreGroups haGroups(
            HaProperties properties,
            Store store,
            ClusterState cluster,
            MasterElection election,
            BeanFactory beans,
            ClusterEvents events,
            Environment environment) {
        return new StoreGroups(
                store,
                cluster,
                election.mastership(),
                () -> placements(properties, beans).groups(),
                new GroupRole(
                        SingletonSupplier.of(() -> beans.getBean(TaskExecutor.class)),
                        beans.getBean(MasterComponents.class),
                        events,
                        cluster,
                        drainLimits(properties, environment)));
    }

    @Bean
    CommandHandler haOperations(HaProperties properties, Store store, ClusterState cluster) {
        return new StoreCommandHandler(
                store,
                cluster,
                properties.strategy() == HaProperties.ElectionMode.MANUAL,
                properties.election().waitTime());
    }

    @Bean
    GroupCommandHandler haGroupOperations(HaProperties properties, StoreGroups groups, ClusterName name) {
        return new StoreGroupCommandHandler(
                groups, name.value(), properties.election().waitTime());
    }

    /**
     * Looks up the role's dependencies lazily to break a cycle: the executor needs the mastership, and the role
     * notifies the executor of a demotion.
     */
    @Bean
    MasterRole haMasterRole(
            BeanFactory beans,
            HaThreads threads,
            ClusterEvents events,
            ObjectProvider<RoleReadiness> readiness,
            ObjectProvider<MasterDuties> duties,
            HaProperties properties,
            Environment environment) {
        return new MasterRole(
                SingletonSupplier.of(() -> new MasterRole.RoleCollaborators(
                        beans.getBean(TaskExecutor.class),
                        beans.getBean(MasterElection.class),
                        beans.getBean(CommandHandler.class),
                        duties.getIfAvailable(() -> MasterDuties.NONE),
                        beans.getBean(MasterComponents.class))),
                new MastershipEventPublisher(threads.events(), events, SingletonSupplier.of(readiness::getObject)),
                threads.duties(),
                drainLimits(properties, environment));
    }

    @Bean
    SmartInitializingSingleton haMasterRolePreparation(MasterRole role) {
        return role::prepare;
    }

    static Drains.DrainLimits drainLimits(HaProperties properties, Environment environment) {
        return new Drains.DrainLimits(
                ShutdownDeadline.drainTimeout(environment),
                properties.election().waitTime());
    }

    /** Updates the readiness and notifies the application's listeners, on the event thread. */
    private record MastershipEventPublisher(
            Executor eventExecutor, ClusterEvents events, Supplier<RoleReadiness> readiness)
            implements MastershipListener {

        @Override
        public void onGained(long epoch) {
            eventExecutor.execute(() -> {
                readiness.get().update();
                events.onGained(epoch);
            });
        }

        @Override
        public void onLost(long epoch, String cause) {
            eventExecutor.execute(() -> {
                readiness.get().update();
                events.onLost(epoch, cause);
            });
        }

        /**
         * Updates the readiness at a planned change of master, so that traffic is refused before the
         * {@code @MasterOnly} beans stop.
         */
        @Override
        public CompletableFuture<?> onHandOver(long epoch, String cause) {
            return CompletableFuture.runAsync(() -> readiness.get().update(), eventExecutor);
        }
    }
}

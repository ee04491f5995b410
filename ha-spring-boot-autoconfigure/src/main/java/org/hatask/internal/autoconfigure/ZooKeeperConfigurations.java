package org.hatask.internal.autoconfigure;

import java.nio.file.Path;
import org.hatask.HaException;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.link.ClusterKeys;
import org.hatask.internal.node.NodeIdentity;
import org.hatask.internal.zookeeper.ZooKeeperSettings;
import org.hatask.internal.zookeeper.ZooKeeperStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * The beans that need the module {@code ha-zookeeper}, and the startup failures if ZooKeeper is selected without that
 * module. An application may exclude that module, so no other configuration may use its classes.
 */
final class ZooKeeperConfigurations {

    private static final Logger log = LoggerFactory.getLogger(ZooKeeperConfigurations.class);

    private static final String STORE_CLASS = "org.hatask.internal.zookeeper.ZooKeeperStore";

    private ZooKeeperConfigurations() {}

    static boolean isModulePresent() {
        return ClassUtils.isPresent(STORE_CLASS, ZooKeeperConfigurations.class.getClassLoader());
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = STORE_CLASS)
    @ConditionalOnMissingBean(MemoryServer.class)
    @ConditionalOnProperty(prefix = "ha.coordination", name = "type", havingValue = "zookeeper", matchIfMissing = true)
    static class ForCoordination {

        @Bean
        CoordinationEndpoint haCoordinationEndpoint(HaProperties properties, Environment environment) {
            CloudCheck cloud = new CloudCheck(properties, environment);
            CoordinationEndpoint endpoint = CoordinationServer.endpoint(properties);
            return properties.zookeeper().isExternal() ? cloud.external(endpoint) : cloud.embedded(endpoint);
        }

        /** Depends on the cluster key, so that no server starts if the key is missing. */
        @Bean(destroyMethod = "close")
        CoordinationServer haCoordinationServer(
                HaProperties properties,
                ClusterName cluster,
                NodeIdentity identity,
                CoordinationEndpoint endpoint,
                ClusterKeys keys) {
            HaProperties.ZooKeeperProperties zookeeper = properties.zookeeper();
            String external = zookeeper.connectString();
            if (StringUtils.hasText(external)) {
                return CoordinationServer.external(zookeeper, external);
            }
            if (zookeeper.embedded().ensemble().isEmpty()) {
                return CoordinationServer.development(zookeeper, endpoint, keys);
            }
            Path configured = zookeeper.embedded().dataDir();
            Path dataDir = configured != null
                    ? configured
                    : Path.of(System.getProperty("user.home"), ".ha-task", cluster.value(), identity.id());
            return CoordinationServer.ensemble(zookeeper, identity.id(), dataDir, keys);
        }

        @Bean
        ZooKeeperStore haCoordinationStore(
                HaProperties properties,
                ClusterName cluster,
                CoordinationServer server,
                CoordinationEndpoint endpoint) {
            if (endpoint.isUnauthenticated() && server.login() == null) {
                log.info(
                        "[{}] no ha.zookeeper.auth is set. Any client that reaches ZooKeeper at {} can change the"
                                + " members and the master. Set ha.zookeeper.auth to prevent that",
                        cluster.value(),
                        server.connectString());
            }
            return new ZooKeeperStore(new ZooKeeperSettings(
                    cluster.value(),
                    server.connectString(),
                    properties.zookeeper().sessionTimeout(),
                    server.tickTime(),
                    properties.zookeeper().connectionTimeout(),
                    properties.zookeeper().auth(),
                    server.own(),
                    server.login()));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingClass(STORE_CLASS)
    @ConditionalOnMissingBean(MemoryServer.class)
    @ConditionalOnProperty(prefix = "ha.coordination", name = "type", havingValue = "zookeeper", matchIfMissing = true)
    static class MissingForCoordination {

        /**
         * Fails the startup. The return type is a post-processor, which Spring creates first, so that this failure
         * precedes any unsatisfied dependency on the missing store.
         */
        @Bean
        static BeanFactoryPostProcessor haCoordinationModuleCheck() {
            throw new MissingModuleException();
        }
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

package org.hatask.internal.autoconfigure;

import java.util.Map;
import java.util.function.Supplier;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.fence.TableFence;
import org.hatask.spi.JdbcFence;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.MapPropertySource;

/**
 * Lets a training run for class data sharing or the AOT cache ({@code spring.context.exit=onRefresh}) succeed while an
 * image is built: without secrets, without a store, and without writing a file. Spring ends such a run after it has
 * created the beans, and before the node joins.
 *
 * <p>This class replaces bean definitions, because {@code ha.enabled=false} has no effect after ahead-of-time processing.
 */
final class TrainingRun implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final Logger log = LoggerFactory.getLogger(TrainingRun.class);

    private static final String NAME = "training";

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        if (!"onRefresh".equalsIgnoreCase(SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME))
                || Boolean.getBoolean(AbstractAotProcessor.AOT_PROCESSING)) {
            return;
        }
        log.info("This is a training run (spring.context.exit=onRefresh): HA Task uses no store and no cluster key");
        // The application's values of these properties often refer to variables that exist only in the deployment.
        Map<String, Object> properties = Map.of(
                "ha.security.key", LocalKeyFile.newKey(),
                "ha.security.accepted-keys", "",
                "ha.zookeeper.auth", NAME + ":" + NAME,
                "ha.zookeeper.embedded.ensemble", "",
                "ha.node.id", NAME,
                "ha.node.host", "127.0.0.1",
                "ha.node.port", "",
                "ha.task-store.encrypt", "false",
                "ha.task-store.accept-unencrypted", "false");
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("ha-training-run", properties));
        context.addBeanFactoryPostProcessor(TrainingRun::replaceStores);
    }

    private static void replaceStores(ConfigurableListableBeanFactory beans) {
        BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
        remove(registry, "haCoordinationServer");
        replace(
                registry,
                "haCoordinationEndpoint",
                CoordinationEndpoint.class,
                () -> new CoordinationEndpoint(NAME, true, false, CoordinationEndpoint.DEFAULT_DIRECTORY));
        replace(registry, "haCoordinationStore", MemoryStore.class, () -> new MemoryStore(NAME, new MemoryServer()));
        remove(registry, HaTaskStoreAutoConfiguration.STORE_BEAN);
        // The proxy hides InitializingBean, through which a fence checks its table.
        replace(
                registry,
                "haFenceFactory",
                JdbcFence.Factory.class,
                () -> (dataSource, name) -> ProxyFactory.getProxy(
                        JdbcFence.class,
                        new SingletonTargetSource(new TableFence(dataSource, new Schema("ha_", false), name, null))));
    }

    private static <T> void replace(BeanDefinitionRegistry registry, String name, Class<T> type, Supplier<T> bean) {
        if (remove(registry, name)) {
            registry.registerBeanDefinition(name, new RootBeanDefinition(type, bean));
        }
    }

    private static boolean remove(BeanDefinitionRegistry registry, String name) {
        boolean exists = registry.containsBeanDefinition(name);
        if (exists) {
            registry.removeBeanDefinition(name);
        }
        return exists;
    }
}

package org.hatask.internal.autoconfigure.aot;

import java.util.Map;
import org.hatask.JdbcFence;
import org.hatask.internal.autoconfigure.store.LocalKeyFile;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.fence.TableFence;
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
 */
final class TrainingRun implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final Logger log = LoggerFactory.getLogger(TrainingRun.class);

    private static final String NAME = "training";
    private static final String FENCE_FACTORY = "haFenceFactory";

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        if (!"onRefresh".equalsIgnoreCase(SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME))
                || Boolean.getBoolean(AbstractAotProcessor.AOT_PROCESSING)) {
            return;
        }
        log.info("This is a training run (spring.context.exit=onRefresh): HA Task uses no store and no cluster key");
        // The application's values of these properties often refer to variables that exist only in the deployment.
        Map<String, Object> properties = Map.ofEntries(
                Map.entry("ha.cluster", NAME),
                Map.entry("ha.task-store.type", "none"),
                Map.entry("ha.security.key", LocalKeyFile.newKey()),
                Map.entry("ha.security.accepted-keys", ""),
                Map.entry("ha.zookeeper.auth", NAME + ":" + NAME),
                Map.entry("ha.node.id", NAME),
                Map.entry("ha.node.host", "127.0.0.1"),
                Map.entry("ha.node.port", ""),
                Map.entry("ha.link.address", "127.0.0.1"),
                Map.entry("ha.link.port", ""),
                Map.entry("ha.link.announced-port", ""),
                Map.entry("ha.task-store.encrypt", "false"),
                Map.entry("ha.task-store.accept-unencrypted", "false"));
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("ha-training-run", properties));
        // Unlike ha.standalone=true, this keeps a cold standby from creating its components.
        context.getBeanFactory().registerSingleton("haMemoryServer", new MemoryServer());
        context.addBeanFactoryPostProcessor(TrainingRun::replaceFences);
    }

    /** Hides {@code InitializingBean}, through which a fence checks its table, behind a proxy. */
    private static void replaceFences(ConfigurableListableBeanFactory beans) {
        JdbcFence.Factory factory = (dataSource, name) -> ProxyFactory.getProxy(
                JdbcFence.class,
                new SingletonTargetSource(
                        new TableFence(dataSource, new Schema("ha_", Schema.Mode.CHECK), name, null)));
        BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
        if (registry.containsBeanDefinition(FENCE_FACTORY)) {
            registry.removeBeanDefinition(FENCE_FACTORY);
            registry.registerBeanDefinition(
                    FENCE_FACTORY, new RootBeanDefinition(JdbcFence.Factory.class, () -> factory));
        }
    }
}

package org.hatask.test;

import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.context.SpringBootTestContextBootstrapper;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.SmartContextLoader;
import org.springframework.test.context.cache.DefaultCacheAwareContextLoaderDelegate;
import org.springframework.test.context.support.DefaultBootstrapContext;

/** Creates the application context of a node in the same way as {@code @SpringBootTest}. */
final class NodeBootstrapper extends SpringBootTestContextBootstrapper {

    private final List<Class<?>> classes;
    private final List<String> properties;
    private final ContextCustomizer customizer;

    private NodeBootstrapper(List<Class<?>> classes, List<String> properties, ContextCustomizer customizer) {
        this.classes = classes;
        this.properties = properties;
        this.customizer = customizer;
    }

    /**
     * Starts the context of one node.
     *
     * @param classes the configuration classes, or an empty list to detect them
     * @param properties the properties of this node; a later one overrides an earlier one
     * @param customizer called before the context is refreshed
     */
    static ConfigurableApplicationContext start(
            Class<?> test, List<Class<?>> classes, List<String> properties, ContextCustomizer customizer) {
        NodeBootstrapper bootstrapper = new NodeBootstrapper(classes, properties, customizer);
        bootstrapper.setBootstrapContext(
                new DefaultBootstrapContext(test, new DefaultCacheAwareContextLoaderDelegate()));
        MergedContextConfiguration configuration = bootstrapper.buildMergedContextConfiguration();
        try {
            return (ConfigurableApplicationContext)
                    ((SmartContextLoader) configuration.getContextLoader()).loadContext(configuration);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException("A node of the test cluster failed to start", e);
        }
    }

    @Override
    protected WebEnvironment getWebEnvironment(Class<?> test) {
        return WebEnvironment.MOCK;
    }

    @Override
    protected Class<?>[] getClasses(Class<?> test) {
        return classes.toArray(Class<?>[]::new);
    }

    @Override
    protected String[] getProperties(Class<?> test) {
        List<String> all = new ArrayList<>();
        all.add("ha.alerts.webhook-url="); // The faults of a test must not reach the application's chat.
        all.addAll(properties);
        return all.toArray(String[]::new);
    }

    @Override
    protected List<ContextCustomizerFactory> getContextCustomizerFactories() {
        List<ContextCustomizerFactory> all = new ArrayList<>(super.getContextCustomizerFactories());
        all.add((type, attributes) -> customizer);
        return all;
    }
}

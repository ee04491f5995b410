package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Two rules recognize the beans of HA Task by their package. After a move of a class, they would fail without an error. */
class OwnBeansTest {

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    HaAutoConfiguration.class,
                    HaCoordinationAutoConfiguration.class,
                    HaTaskStoreAutoConfiguration.class,
                    HaEndpointAutoConfiguration.class))
            .withConfiguration(Contexts.DATABASE)
            .withPropertyValues("ha.standalone=true", "ha.task-store.type=jdbc");

    @Test
    void lazyInitializationLeavesOutTheBeansOfTheEngine() {
        node.withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> assertThat(Stream.of(context.getBeanDefinitionNames())
                                .filter(name -> context.getBeanFactory()
                                        .getBeanDefinition(name)
                                        .isLazyInit()))
                        .contains("transactionTemplate")
                        .filteredOn(name -> name.matches("ha[A-Z]\\w+"))
                        .containsExactlyInAnyOrder("haTaskStore", "haJdbcStores"));
    }

    @Test
    void theShutdownDeadlineClosesTheBeansThatMayWaitForAStore() {
        node.run(context -> assertThat(context.getBeanDefinitionNames())
                .filteredOn(name ->
                        context.getBeanFactory().getMergedBeanDefinition(name) instanceof RootBeanDefinition bean
                                && bean.isExternallyManagedDestroyMethod("close"))
                .containsExactlyInAnyOrder("haClusterAccess", "haTaskManager", "haTaskStore"));
    }
}

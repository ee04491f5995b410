package org.hatask.internal.autoconfigure.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;
import org.hatask.HaCluster;
import org.hatask.autoconfigure.Contexts;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The stores are selected at run time, and a store that is not used costs nothing. */
class StoreSelectionTest {

    private final WebApplicationContextRunner node = new WebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    HaAutoConfiguration.class,
                    HaCoordinationAutoConfiguration.class,
                    HaTaskStoreAutoConfiguration.class,
                    HaEndpointAutoConfiguration.class))
            .withConfiguration(Contexts.DATABASE)
            .withPropertyValues(
                    Contexts.KEY, "ha.zookeeper.connect-string=127.0.0.1:1", "ha.zookeeper.connection-timeout=10ms");

    @Configuration(proxyBeanMethods = false)
    static class MigrationThatUsesTheCluster {

        @Bean
        DataSourceScriptDatabaseInitializer migration(DataSource dataSource, HaCluster cluster) {
            return new DataSourceScriptDatabaseInitializer(dataSource, new DatabaseInitializationSettings());
        }
    }

    /** Spring AOT fixes the bean definitions during the build, and would ignore a property that changes them. */
    @ParameterizedTest
    @ValueSource(strings = {"ha.standalone=true", "ha.coordination.type=jdbc", "ha.task-store.type=jdbc"})
    @Extended
    void theBeanDefinitionsDoNotDependOnTheStores(String property) {
        assertThat(beanNames(node.withPropertyValues(property))).isEqualTo(beanNames(node));
    }

    private static Set<String> beanNames(WebApplicationContextRunner runner) {
        Set<String> names = new TreeSet<>();
        runner.run(context -> names.addAll(List.of(context.getBeanDefinitionNames())));
        return names;
    }

    @Test
    void zooKeeperDoesNotWaitForTheMigrationsOfTheDatabase() {
        node.withUserConfiguration(MigrationThatUsesTheCluster.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void withoutTheZooKeeperModuleStartupFailsAndNamesTheAlternative() {
        node.withClassLoader(new FilteredClassLoader("org.hatask.internal.zookeeper"))
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("Set ha.coordination.type=jdbc"));
    }

    @Test
    void anApplicationWithoutDurableTasksOrGroupsHasNoStoreAndNoThreadsForThem() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();

        node.withPropertyValues("ha.coordination.type=jdbc").run(context -> {
            assertThat(context.getBeanFactory().containsSingleton(JdbcStores.TASK_STORE_BEAN))
                    .isFalse();
            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> !before.contains(thread))
                    .extracting(Thread::getName)
                    .contains("ha-coordination")
                    .noneMatch(name -> name.matches("ha-(durable|schedules|component).*"));
        });
    }
}

package org.hatask.internal.autoconfigure;

import java.util.UUID;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.intercept.TestSupport;
import org.hatask.internal.jdbc.tasks.JdbcStoreSettings;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.NoneNestedConditions;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/**
 * Configures the store for durable tasks, which are calls that are stored before execution. With {@code
 * ha.task-store.type=none}, there is no such bean.
 */
@AutoConfiguration(
        after = HaCoordinationAutoConfiguration.class,
        // Spring Boot 3 and 4 have these classes in different packages.
        afterName = {
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
        })
@EnableConfigurationProperties(HaProperties.class)
public class HaTaskStoreAutoConfiguration {

    static final String STORE_BEAN = "haTaskStore";

    private static final String SPRING_JDBC = "org.springframework.jdbc.core.JdbcTemplate";

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnProperty(prefix = "ha.task-store", name = "type", havingValue = "jdbc")
    @ConditionalOnClass(name = SPRING_JDBC)
    static class JdbcTaskStoreConfiguration {

        @Bean
        @DependsOnDatabaseInitialization
        TaskStore haTaskStore(HaProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {
            return create(properties, environment, beans);
        }

        static TaskStore create(
                HaProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {
            HaProperties.TaskStoreProperties settings = properties.taskStore();
            ApplicationDataSource source = ApplicationDataSource.find("ha.task-store", settings.dataSource(), beans);
            source.registerDependent(STORE_BEAN);
            DatabaseAddress.configured(source.dataSource())
                    .ifPresent(database -> new CloudCheck(properties, environment)
                            .requireShared(database, "durable tasks would be lost with their instance"));
            return new JdbcTaskStore(
                    source.dataSource(),
                    new JdbcStoreSettings(
                            source.name(),
                            properties.jdbc().tablePrefix(),
                            storedClusterName(properties, environment, beans),
                            settings.maxCharacters(),
                            settings.statementTimeout(),
                            properties.jdbc().createsTables(),
                            properties.taskEncryption()));
        }

        /**
         * Returns the cluster name in the rows of this node. A standalone node is its own master, so it must not claim the
         * tasks of the real cluster. Spring keeps the contexts of earlier tests running, so each of them needs another name.
         */
        private static String storedClusterName(
                HaProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {
            String name = ClusterName.of(properties, environment, beans).value();
            if (properties.enabled()) {
                return name;
            }
            return name + (TestSupport.isSpringBootTest(environment) ? ":test-" + UUID.randomUUID() : ":standalone");
        }
    }

    static final class OnNoTaskStoreType extends NoneNestedConditions {

        OnNoTaskStoreType() {
            super(ConfigurationPhase.REGISTER_BEAN);
        }

        @ConditionalOnProperty(prefix = "ha.task-store", name = "type")
        static class Chosen {}
    }

    /**
     * Without {@code ha.task-store.type}, nodes that coordinate through a database also store their tasks in a
     * database.
     */
    @Configuration(proxyBeanMethods = false)
    @Conditional(OnNoTaskStoreType.class)
    @ConditionalOnProperty(prefix = "ha.coordination", name = "type", havingValue = "jdbc")
    static class DefaultJdbcTaskStoreConfiguration {

        /** Creates the store lazily, because an application without durable tasks needs no store. */
        @Bean
        @Lazy
        @DependsOnDatabaseInitialization
        TaskStore haTaskStore(HaProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {
            return JdbcTaskStoreConfiguration.create(properties, environment, beans);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnProperty(prefix = "ha.task-store", name = "type", havingValue = "jdbc")
    @ConditionalOnMissingClass(SPRING_JDBC)
    static class WithoutSpringJdbc {

        WithoutSpringJdbc() {
            throw new ApplicationDataSource.NoDataSourceException(
                    "ha.task-store.type is jdbc, but Spring's JDBC is not on the class path.",
                    "Add spring-boot-starter-jdbc (or spring-boot-starter-data-jpa) and the driver of your database, or set"
                            + " ha.task-store.type=none.");
        }
    }
}

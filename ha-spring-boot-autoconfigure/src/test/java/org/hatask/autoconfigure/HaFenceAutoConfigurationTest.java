package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.hatask.JdbcFence;
import org.hatask.SchemaException;
import org.hatask.internal.autoconfigure.startup.HaFailureAnalyzer;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

class HaFenceAutoConfigurationTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(HaFenceAutoConfiguration.class))
            .withConfiguration(Contexts.DATABASE)
            .withPropertyValues("spring.application.name=pricing desk", "ha.standalone=true");

    static class Ledger {
        Ledger(JdbcFence fence) {}
    }

    @Configuration(proxyBeanMethods = false)
    static class WithLedger {
        @Bean
        Ledger ledger(JdbcFence fence) {
            return new Ledger(fence);
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class TwoDataSources {
        @Bean
        DataSource one() {
            return new DriverManagerDataSource("jdbc:h2:mem:one");
        }

        @Bean
        DataSource two() {
            return new DriverManagerDataSource("jdbc:h2:mem:two;DB_CLOSE_DELAY=-1");
        }
    }

    @Test
    void theApplicationsDatabaseHasAFenceOfTheClustersName() {
        runner.withUserConfiguration(WithLedger.class).run(context -> {
            JdbcFence fence = context.getBean(JdbcFence.class);
            assertThat(context.getBean(TransactionTemplate.class).<Long>execute(status -> fence.pass()))
                    .isZero();
            assertThat(new JdbcTemplate(context.getBean(DataSource.class))
                            .queryForObject("SELECT name FROM ha_fence", String.class))
                    .isEqualTo("pricing-desk");
        });
    }

    @Configuration(proxyBeanMethods = false)
    static class WithOwnFence {
        @Bean
        JdbcFence own(@Qualifier("two") DataSource two, JdbcFence.Factory fences) {
            return fences.create(two, "archive");
        }
    }

    @Test
    void theFactoryCreatesAFenceForOneOfSeveralDataSources() {
        runner.withUserConfiguration(TwoDataSources.class, WithOwnFence.class).run(context -> {
            DataSource two = context.getBean("two", DataSource.class);
            new TransactionTemplate(new DataSourceTransactionManager(two))
                    .execute(status -> context.getBean(JdbcFence.class).pass());
            assertThat(new JdbcTemplate(two).queryForObject("SELECT name FROM ha_fence", String.class))
                    .isEqualTo("archive");
        });
    }

    @Test
    void theTableCanHaveAnotherName() {
        runner.withUserConfiguration(WithLedger.class)
                .withPropertyValues("ha.jdbc.table-prefix=my_")
                .run(context -> assertThat(new JdbcTemplate(context.getBean(DataSource.class))
                                .queryForObject("SELECT COUNT(*) FROM my_fence", Long.class))
                        .isZero());
    }

    @Nested
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    class InPostgreSql {

        @ParameterizedTest
        @ValueSource(booleans = {true, false})
        void theTableIsCreatedOnlyWithInitializeSchemaAlways(boolean autoCommit, DatabaseServer server) {
            ApplicationContextRunner application = runner.withUserConfiguration(WithLedger.class)
                    .withPropertyValues(
                            "spring.datasource.url=" + server.url(),
                            "spring.datasource.username=" + server.user(),
                            "spring.datasource.hikari.auto-commit=" + autoCommit,
                            "ha.jdbc.table-prefix=fence_" + autoCommit + "_");

            application.run(context -> assertThat(context.getStartupFailure())
                    .hasStackTraceContaining("fence_" + autoCommit + "_schema is missing"));
            application
                    .withPropertyValues("ha.jdbc.initialize-schema=always")
                    .run(context -> assertThat(context).hasNotFailed());
            application.run(context -> assertThat(context).hasNotFailed());
        }
    }

    @Test
    void anUnusedFenceCreatesNoTable() {
        runner.run(context -> {
            assertThat(context.getBeanFactory().containsBeanDefinition("haFence"))
                    .isTrue();
            assertThat(context.getBeanFactory().containsSingleton("haFence")).isFalse();
            assertThat(new JdbcTemplate(context.getBean(DataSource.class))
                            .queryForList("SELECT 1 FROM information_schema.tables WHERE table_name ILIKE 'ha_fence'"))
                    .isEmpty();
        });
    }

    @Test
    void thereIsNoFenceWithoutAUniqueDataSourceOrWithoutSpringJdbc() {
        ApplicationContextRunner bare =
                new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(HaFenceAutoConfiguration.class));
        bare.run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("haFence"));
        bare.withUserConfiguration(TwoDataSources.class)
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("haFence"));
        bare.withClassLoader(new FilteredClassLoader("org.springframework.jdbc", "org.springframework.transaction"))
                .withBean(DataSource.class, JdbcDataSource::new)
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("haFence"));
    }

    @Test
    void anInvalidTableNameFailsStartup() {
        runner.withPropertyValues("ha.jdbc.table-prefix=x; DROP TABLE trade")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContaining("ha.jdbc.table-prefix")
                        .hasMessageContaining("plain SQL name"));
    }

    @Test
    void aMismatchedTableFailsStartupWithoutAdvisingTheScript() {
        // The application's own scripts run before the fence checks its table.
        runner.withUserConfiguration(WithLedger.class)
                .withPropertyValues(
                        "spring.sql.init.schema-locations=classpath:org/hatask/autoconfigure/another-fence.sql")
                .run(context -> {
                    assertThat(context).hasFailed();
                    assertThat(context.getStartupFailure()).rootCause().isInstanceOf(SQLException.class);
                    FailureAnalysis analysis = new HaFailureAnalyzer().analyze(context.getStartupFailure());
                    assertThat(analysis.getCause()).isInstanceOf(SchemaException.class);
                    assertThat(analysis.getDescription()).contains("ha_fence");
                    assertThat(analysis.getAction())
                            .contains("no table was changed")
                            .doesNotContain("Run the scripts");
                });
    }
}

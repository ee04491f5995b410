package org.hatask.internal.autoconfigure.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.autoconfigure.Contexts;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.hatask.autoconfigure.HaFenceAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration;
import org.springframework.boot.autoconfigure.r2dbc.R2dbcTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.transaction.TransactionManager;

@Extended
class TaskStoreAdviceTest {

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    HaAutoConfiguration.class,
                    HaCoordinationAutoConfiguration.class,
                    HaTaskStoreAutoConfiguration.class))
            .withConfiguration(Contexts.DATABASE)
            .withPropertyValues("ha.standalone=true")
            .withBean(Mails.class);

    static class Mails {
        @HaTask(delivery = Delivery.DURABLE)
        public void send() {}

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Integer> count() {
            return CompletableFuture.completedFuture(1);
        }
    }

    @Test
    void anApplicationWithADataSourceIsAdvisedToCoordinateThere() {
        node.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("Set ha.coordination.type=jdbc")
                .hasMessageNotContainingAny("spring-boot-starter-jdbc", "ha.task-store.type"));
        node.withPropertyValues("ha.coordination.type=jdbc")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void anApplicationThatEncryptsItsTasksIsAdvisedToCoordinateInTheDatabase() {
        node.withPropertyValues("ha.task-store.encrypt=true", Contexts.KEY)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("ha.coordination.type=jdbc"));
    }

    static class PrintedBean {
        @Bean(defaultCandidate = false)
        DataSource haDataSource(Environment environment) {
            return DataSourceBuilder.create()
                    .url(environment.getRequiredProperty("spring.datasource.url"))
                    .username(environment.getProperty("spring.datasource.username"))
                    .password(environment.getProperty("spring.datasource.password"))
                    .build();
        }
    }

    @Test
    void besideR2dbcThePrintedBeanStoresTasksAndAddsNoTransactionManager(@TempDir Path home) {
        ApplicationContextRunner reactive = node.withConfiguration(AutoConfigurations.of(
                        R2dbcAutoConfiguration.class,
                        R2dbcTransactionManagerAutoConfiguration.class,
                        HaFenceAutoConfiguration.class))
                .withPropertyValues("spring.datasource.url=jdbc:h2:mem:beside-r2dbc", "spring.sql.init.mode=never");
        ApplicationContextRunner checklist =
                reactive.withPropertyValues("ha.coordination.type=jdbc", "ha.standalone=false", "user.home=" + home);

        for (ApplicationContextRunner refused : List.of(reactive, checklist)) {
            refused.run(context -> assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("no DataSource beside R2DBC")
                    .hasStackTraceContaining("@Bean(defaultCandidate = false)"));
        }
        checklist.withUserConfiguration(PrintedBean.class).run(context -> {
            assertThat(context).hasSingleBean(TransactionManager.class);
            assertThat(context.getBean(Mails.class).count())
                    .succeedsWithin(Duration.ofMinutes(1))
                    .isEqualTo(1);
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ha.zookeeper.connect-string=zk:2181",
                "ha.coordination.type=zookeeper",
                "ha.task-store.type=none"
            })
    void anApplicationThatHasChosenAStoreIsAdvisedToAddOnlyTheTaskStore(String choice) {
        node.withPropertyValues(choice)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("ha.task-store.type=jdbc")
                        .hasMessageNotContaining("ha.coordination.type"));
    }
}

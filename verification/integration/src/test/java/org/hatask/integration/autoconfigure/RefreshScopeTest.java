package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Currency;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Every test starts with a refresh, which replaces the bean behind the scoped proxy. */
@TasksInH2
@HaClusterTest(nodes = 2, classes = RefreshScopeTest.Application.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@EachGeneration
@Timeout(120)
@Extended
class RefreshScopeTest {

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(RefreshAutoConfiguration.class)
    @EnableAsync(proxyTargetClass = true)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Application {

        @Bean
        JdbcTransactionManager transactionManager(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean
        @RefreshScope
        Prices prices(@Value("${currency:EUR}") String currency) {
            return new Prices(currency);
        }
    }

    static class Prices {

        private final String currency;

        Prices(String currency) {
            Currency.getInstance(currency);
            this.currency = currency;
        }

        @HaTask(role = Role.MASTER)
        public String currency() {
            return currency;
        }

        /** The exception takes the place of a crash just after the commit. */
        @HaTask(name = "post", delivery = Delivery.DURABLE)
        @Transactional
        public void post() {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    throw new IllegalStateException("after the commit");
                }
            });
        }

        @HaTask(name = "audit", delivery = Delivery.DURABLE)
        @Async
        public void audit() {
            throw new IllegalStateException("the prices are locked");
        }

        @HaTask(name = "report", delivery = Delivery.DURABLE)
        public void report() {}

        @HaTask
        @Async
        public CompletableFuture<String> thread() {
            return CompletableFuture.completedFuture(Thread.currentThread().getName());
        }
    }

    private final HaTestCluster cluster;

    RefreshScopeTest(HaTestCluster cluster) {
        this.cluster = cluster;
    }

    @BeforeEach
    void refresh() {
        for (String id : new String[] {"n1", "n2"}) {
            cluster.node(id)
                    .bean(org.springframework.cloud.context.scope.refresh.RefreshScope.class)
                    .refreshAll();
        }
    }

    private TaskState finalStateOf(String task) {
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        String id = tasks.prepare(task).submit().id();
        return await().until(() -> tasks.find(id).orElseThrow().state(), TaskState::isFinished);
    }

    @Test
    void aTaskRunsOnTheCurrentBeanOfTheExecutingNode() {
        HaTestNode master = cluster.master();
        Prices ofWorker = cluster.workers().get(0).bean(Prices.class);
        assertThat(ofWorker.currency()).isEqualTo("EUR");

        TestPropertyValues.of("currency=CHF").applyTo((ConfigurableApplicationContext) master.context());
        refresh();

        assertThat(ofWorker.currency()).isEqualTo("CHF");
        assertThat(master.bean(Prices.class).currency()).isEqualTo("CHF");
    }

    @Test
    void theSuccessOfADurableTaskCommitsWithItsTransaction() {
        assertThat(finalStateOf("post")).isEqualTo(TaskState.SUCCEEDED);
    }

    @Test
    void aTaskIsNotStoredUncheckedWhileItsBeanCannotBeCreated() {
        HaTestNode node = cluster.node("n1");
        var context = (ConfigurableApplicationContext) node.context();
        TestPropertyValues.of("currency=unknown").applyTo(context);
        refresh();
        try {
            assertThatThrownBy(() -> node.bean(HaTasks.class).prepare("report").submit())
                    .isInstanceOf(BeanCreationException.class);
        } finally {
            TestPropertyValues.of("currency=EUR").applyTo(context);
        }
    }

    @Test
    void asyncDoesNotMoveTheMethodOffItsTaskThread() {
        assertThat(finalStateOf("audit")).isEqualTo(TaskState.FAILED);
        assertThat(cluster.node("n1").bean(Prices.class).thread())
                .succeedsWithin(Duration.ofSeconds(30))
                .asString()
                .startsWith("ha-task-");
    }
}

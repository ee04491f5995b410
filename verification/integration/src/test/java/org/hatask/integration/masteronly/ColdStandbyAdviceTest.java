package org.hatask.integration.masteronly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.autoconfigure.HaStandbyAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.framework.AopContext;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** With a cold standby, a task's other annotations are on a bean that exists only on the primary, behind a separate proxy. */
@TasksInH2
@HaClusterTest(
        nodes = 2,
        classes = ColdStandbyAdviceTest.Application.class,
        properties = {"ha.topology=primary-backup", "ha.standby=cold"})
@Timeout(120)
@Extended
class ColdStandbyAdviceTest {

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaStandbyAutoConfiguration.class)
    @EnableAsync(proxyTargetClass = true)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Application {

        @Bean
        static BeanFactoryPostProcessor proxiesAreExposed() {
            return beans -> AopConfigUtils.forceAutoProxyCreatorToExposeProxy((BeanDefinitionRegistry) beans);
        }

        @Bean
        JdbcTransactionManager transactionManager(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean
        Books books() {
            return new Books();
        }
    }

    @MasterOnly
    static class Books {

        static final CompletableFuture<Void> CALL_RETURNED = new CompletableFuture<>();
        static final CompletableFuture<Void> PRINTED = new CompletableFuture<>();

        /** The exception takes the place of a crash just after the commit. */
        @HaTask(name = "post", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
        @Transactional
        public void post() {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    throw new IllegalStateException("after the commit");
                }
            });
        }

        @HaTask(name = "audit", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
        @Async
        public void audit() {
            throw new IllegalStateException("the books are locked");
        }

        @HaTask(name = "close", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
        @Transactional
        public void close() {
            assertThat(AopContext.currentProxy()).isInstanceOf(Books.class);
        }

        @HaTask
        @Async
        public void print() {
            CALL_RETURNED.join();
            PRINTED.complete(null);
        }
    }

    private static TaskState finalStateOf(HaTestCluster cluster, String task) {
        HaTasks tasks = cluster.node("n2").bean(HaTasks.class);
        String id = tasks.prepare(task).submit().id();
        return await().until(() -> tasks.find(id).orElseThrow().state(), TaskState::isFinished);
    }

    @Test
    void theSuccessOfADurableTaskCommitsWithItsTransaction(HaTestCluster cluster) {
        assertThat(finalStateOf(cluster, "post")).isEqualTo(TaskState.SUCCEEDED);
    }

    @Test
    void aTaskSeesTheExposedProxy(HaTestCluster cluster) {
        assertThat(finalStateOf(cluster, "close")).isEqualTo(TaskState.SUCCEEDED);
    }

    @Test
    void aDurableTaskIgnoresAsync(HaTestCluster cluster) {
        assertThat(finalStateOf(cluster, "audit")).isEqualTo(TaskState.FAILED);
    }

    @Test
    void aDirectCallWithAsyncDoesNotWaitForTheMethod(HaTestCluster cluster) {
        cluster.node("n2").bean(Books.class).print();

        Books.CALL_RETURNED.complete(null);

        assertThat(Books.PRINTED).succeedsWithin(Duration.ofSeconds(30));
    }
}

package org.hatask.integration.durable.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.integration.durable.batch.BatchesTest.eventually;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.StoreInternals;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Kills a parent just after it has committed a transaction that marks rows as queued and submits a child for each. */
@TasksInH2
@HaClusterTest(nodes = 1, classes = TransactionalParentTest.Application.class)
@Timeout(200)
@Extended
class TransactionalParentTest {

    private static volatile CompletableFuture<Void> committed;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableTransactionManagement
    @Import({BatchJobs.class, Orders.class})
    static class Application {

        @Bean
        FlakyDatabase database(Environment environment) {
            return new FlakyDatabase(environment);
        }

        @Bean
        DataSourceTransactionManager transactionManager(FlakyDatabase database) {
            return new DataSourceTransactionManager(database);
        }
    }

    static class Orders {
        private final ObjectProvider<HaTasks> tasks;
        private final FlakyDatabase database;

        Orders(ObjectProvider<HaTasks> tasks, FlakyDatabase database) {
            this.tasks = tasks;
            this.database = database;
        }

        @Transactional
        @HaTask(name = "annotated", delivery = Delivery.DURABLE, then = "close")
        public void annotated() {
            queue();
        }

        /** The success is not part of the transaction, so this parent runs again. */
        @HaTask(name = "repeated", delivery = Delivery.DURABLE, then = "close")
        public void repeated() {
            queueInTransaction();
        }

        private void queueInTransaction() {
            new TransactionTemplate(new DataSourceTransactionManager(database)).executeWithoutResult(status -> queue());
        }

        @HaTask(name = "replaced", delivery = Delivery.DURABLE, then = "close")
        public void replaced() {
            if (!committed.isDone()) {
                // On another thread, the submission is not a child.
                CompletableFuture.runAsync(() -> submitReplacing(tasks.getObject()), work -> new Thread(work).start())
                        .join();
            }
            queueInTransaction();
        }

        private void queue() {
            JdbcTemplate jdbc = new JdbcTemplate(database);
            jdbc.queryForList("SELECT id FROM orders WHERE NOT queued ORDER BY id", Integer.class)
                    .forEach(id -> BatchJobs.submitParts(tasks.getObject(), id));
            jdbc.update("UPDATE orders SET queued = TRUE");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    if (!committed.isDone()) {
                        database.disconnect();
                        committed.complete(null);
                    }
                }
            });
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"annotated", "repeated"})
    void theChildrenRunAlthoughTheNodeDiesJustAfterTheCommit(String parent, HaTestCluster cluster) {
        killAfterCommit(cluster, tasks -> tasks.prepare(parent).submit().id());

        eventually(() -> !BatchJobs.CLOSED.isEmpty());
        assertThat(BatchJobs.CLOSED.get(0).results()).containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
        assertThat(BatchJobs.CLOSED.get(0).batch().total()).isEqualTo(10);
    }

    @Test
    void theChildrenRunAlthoughASuccessorReplacesTheParent(HaTestCluster cluster) {
        String id = killAfterCommit(cluster, TransactionalParentTest::submitReplacing);

        HaTasks tasks = cluster.node("n2").bean(HaTasks.class);
        eventually(() -> tasks.findBatch(id)
                .filter(batch -> batch.succeeded() + batch.cancelled() == 10)
                .isPresent());
        assertThat(tasks.findBatch(id).orElseThrow().succeeded()).isEqualTo(10);
    }

    private static String submitReplacing(HaTasks tasks) {
        return tasks.prepare("replaced")
                .idempotencyKey("orders")
                .replaceWaiting()
                .submit()
                .id();
    }

    private static String killAfterCommit(HaTestCluster cluster, Function<HaTasks, String> submit) {
        BatchJobs.reset();
        committed = new CompletableFuture<>();
        new JdbcTemplate(cluster.node("n1").bean(DataSource.class))
                .execute("CREATE TABLE orders AS SELECT x AS id, FALSE AS queued FROM SYSTEM_RANGE(1, 10)");
        HaNode lost = cluster.node("n1").bean(HaCluster.class).self();

        String id = submit.apply(cluster.node("n1").bean(HaTasks.class));
        eventually(committed::isDone);
        cluster.kill("n1");
        StoreInternals.endLease(cluster.add("n2").context(), lost);
        return id;
    }
}

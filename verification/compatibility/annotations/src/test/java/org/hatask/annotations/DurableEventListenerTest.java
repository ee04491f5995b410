package org.hatask.annotations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.hatask.annotations.Probe.Behaviour.BLOCK;
import static org.hatask.annotations.Probe.Behaviour.FAIL_ONCE;
import static org.hatask.annotations.Probe.Behaviour.SUCCEED;
import static org.hatask.annotations.Probe.eventually;

import jakarta.persistence.EntityManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskArgumentException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A durable listener is a transactional outbox. The application has JPA, and no event publication registry of Spring Modulith. */
@HaClusterTest(
        nodes = 2,
        classes = DurableEventListenerTest.Shop.class,
        properties = {
            "ha.task-store.type=jdbc",
            "spring.artemis.mode=native",
            "spring.autoconfigure.exclude=org.springframework.modulith.events.config.EventPublicationAutoConfiguration,"
                    + "org.springframework.modulith.events.jdbc.JdbcEventPublicationAutoConfiguration,"
                    + "org.springframework.modulith.events.config.EventExternalizationAutoConfiguration"
        })
class DurableEventListenerTest {

    record Placed(String id, Object detail) {}

    record Reserved(String id) {}

    @SuppressWarnings("serial")
    static class Shipped extends ApplicationEvent {

        final String id;

        Shipped(Object source, String id) {
            super(source);
            this.id = id;
        }
    }

    static class Mailer {

        @ApplicationModuleListener
        @HaTask(name = "placed", delivery = Delivery.DURABLE, retry = @org.hatask.Retry(maxAttempts = 2))
        public void placed(Placed event) throws Exception {
            Probe.run(event.id());
        }

        @TransactionalEventListener
        @HaTask(delivery = Delivery.DURABLE)
        public void reserved(Reserved event) throws Exception {
            Probe.run(event.id());
        }

        @Transactional
        @TransactionalEventListener
        @HaTask(delivery = Delivery.DURABLE)
        public void shipped(Shipped event) {
            Probe.note(event.id, event.getSource() + " at " + event.getTimestamp());
        }
    }

    static class Buyer {

        private final Purchases purchases;

        Buyer(Purchases purchases) {
            this.purchases = purchases;
        }

        @HaTask
        public void buy(String id) {
            purchases.save(new Purchase(id, () -> {}));
        }
    }

    @SpringBootConfiguration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableAsync
    @Import({Mailer.class, Buyer.class})
    static class Shop {

        @Bean(defaultCandidate = false)
        @ConditionalOnProperty("ha.task-store.data-source")
        DataSource otherDatabase() {
            return new DriverManagerDataSource("jdbc:h2:mem:other-tasks;DB_CLOSE_DELAY=-1");
        }
    }

    private static HaTestCluster cluster;
    private static HaTestNode node;

    private final Probe probe = new Probe(SUCCEED);

    @BeforeAll
    static void start(HaTestCluster started) {
        cluster = started;
        node = cluster.node("n2");
    }

    private void publish() {
        node.context().publishEvent(new Placed(probe.id, null));
    }

    private static void inTransaction(HaTestNode on, Consumer<TransactionStatus> work) {
        on.bean(TransactionTemplate.class).executeWithoutResult(work);
    }

    /** Counts the committed tasks of the probe, on a connection of its own. */
    private int committedTasks() {
        try (Connection connection = node.bean(DataSource.class).getConnection()) {
            return new JdbcTemplate(new SingleConnectionDataSource(connection, true))
                    .queryForObject(
                            "SELECT count(*) FROM ha_task WHERE arguments LIKE ?", Integer.class, "%" + probe.id + "%");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Asserts that the task is committed before the first callback after the commit, so that no crash can lose it. */
    private void assertStoredWithCommit(Runnable work) {
        List<Integer> counts = new ArrayList<>();
        inTransaction(node, status -> {
            work.run();
            counts.add(committedTasks());
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public int getOrder() {
                    return HIGHEST_PRECEDENCE;
                }

                @Override
                public void afterCommit() {
                    counts.add(committedTasks());
                }
            });
        });
        assertThat(counts).containsExactly(0, 1);
        probe.awaitRun();
    }

    @Test
    void theEventIsStoredWithTheCommit() {
        assertStoredWithCommit(() -> {
            publish();
            assertThat(node.bean(JdbcTemplate.class)
                            .queryForObject(
                                    "SELECT count(*) FROM ha_task WHERE arguments LIKE ?",
                                    Integer.class,
                                    "%" + probe.id + "%"))
                    .as("the row is in the open transaction")
                    .isOne();
        });
    }

    @Test
    void anEventFromBeforeCommitIsStoredWithTheCommit() {
        assertStoredWithCommit(
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        publish();
                    }
                }));
    }

    @Test
    void anEventFromTheFlushOfTheCommitIsStoredWithTheCommit() {
        assertStoredWithCommit(() -> node.bean(EntityManager.class).persist(new Purchase(probe.id, this::publish)));
    }

    @Test
    void aDomainEventIsStoredWithTheCommit() {
        assertStoredWithCommit(() ->
                node.bean(Purchases.class).save(new Purchase(probe.id, () -> {}).with(new Placed(probe.id, null))));
    }

    @Test
    void theRepositoryOfADirectTaskCannotCommitApartFromTheCaller() {
        Buyer buyer = node.bean(Buyer.class);

        assertThatThrownBy(() -> inTransaction(node, _ -> buyer.buy(probe.id)))
                .hasMessageContaining("cannot begin a writable transaction");
        assertThat(node.bean(Purchases.class).existsById(probe.id)).isFalse();

        buyer.buy(probe.id);
        assertThat(node.bean(Purchases.class).existsById(probe.id)).isTrue();
    }

    @Test
    void aRollbackStoresNothing() {
        inTransaction(node, status -> {
            publish();
            status.setRollbackOnly();
        });
        assertThat(committedTasks()).isZero();
    }

    @Test
    void anEventWithoutATransactionIsStored() {
        publish();
        assertThat(committedTasks()).isOne();
    }

    @Test
    void anEventThatCannotBeSerializedRollsThePublisherBack() {
        assertRolledBack(new Placed(probe.id, Thread.currentThread()), TaskArgumentException.class);
    }

    @Test
    void anEventThatTheDatabaseRejectsRollsThePublisherBack() {
        node.bean(JdbcTemplate.class).execute("ALTER TABLE ha_task ADD CHECK (arguments NOT LIKE '%rejected%')");
        assertRolledBack(new Placed(probe.id, "rejected"), TaskStoreException.class);
    }

    private void assertRolledBack(Placed event, Class<?> failure) {
        Purchases purchases = node.bean(Purchases.class);
        assertThatThrownBy(() -> inTransaction(node, status -> {
                    purchases.save(new Purchase(probe.id, () -> {}));
                    catchThrowable(() -> node.context().publishEvent(event));
                }))
                .isInstanceOf(failure);
        assertThat(purchases.existsById(probe.id)).isFalse();
    }

    @Test
    void aFailedListenerIsRetried() {
        Probe flaky = new Probe(FAIL_ONCE);
        inTransaction(node, status -> node.context().publishEvent(new Placed(flaky.id, null)));
        node.bean(HaTasks.class)
                .result(flaky.awaitRun().context().taskId(), Void.class)
                .join();
        assertThat(flaky.runs).extracting(run -> run.context().attempt()).containsExactly(1, 2);
    }

    @Test
    void theEventSurvivesTheDeathOfThePublisherRightAfterTheCommit() {
        HaTestNode publisher = cluster.node("n1");
        Probe blocked = new Probe(BLOCK);
        catchThrowable(() -> inTransaction(publisher, status -> {
            publisher.context().publishEvent(new Placed(blocked.id, null));
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    cluster.kill("n1");
                }
            });
        }));
        assertThat(publisher.isRunning()).isFalse();
        blocked.release.countDown();
        String taskId = blocked.awaitRun().context().taskId();
        eventually(() -> node.bean(HaTasks.class).find(taskId).orElseThrow().state() == TaskState.SUCCEEDED);
    }

    @Test
    void theSourceOfAnApplicationEventIsCopiedUnlessItIsABeanOrNotSerializable() {
        Placed value = new Placed("42", null);
        Map.of(
                        node.bean(Mailer.class),
                        Mailer.class.getName(),
                        Thread.currentThread(),
                        Thread.currentThread().getClass().getName(),
                        value,
                        value.toString())
                .forEach((source, expected) -> {
                    Probe each = new Probe(SUCCEED);
                    Shipped event = new Shipped(source, each.id);
                    inTransaction(node, status -> node.context().publishEvent(event));
                    eventually(() -> !each.notes.isEmpty());
                    assertThat(each.notes).containsExactly(expected + " at " + event.getTimestamp());
                });
    }

    @Test
    void aStoreThatCannotJoinTheTransactionStoresOnlyACommittedEvent() {
        HaTestNode other = cluster.add("other", "ha.cluster=other", "ha.task-store.data-source=otherDatabase");
        for (boolean commit : List.of(false, true)) {
            inTransaction(other, status -> {
                other.context().publishEvent(new Placed(probe.id, null));
                if (!commit) {
                    status.setRollbackOnly();
                }
            });
        }
        probe.awaitRun();
        assertThat(other.bean(HaTasks.class).list("placed", EnumSet.allOf(TaskState.class), null, 10))
                .hasSize(1);
    }

    @Test
    void aReactiveTransactionThatCommitsOnAnEventLoopStoresItsEvent() {
        new TransactionalEventPublisher(node.context())
                .publishEvent(source -> new PayloadApplicationEvent<>(source, new Reserved(probe.id)))
                .as(TransactionalOperator.create(new TransactionsWithoutResource())::transactional)
                .subscribeOn(Schedulers.parallel())
                .block();

        probe.awaitRun();
    }

    @SuppressWarnings("serial")
    private static final class TransactionsWithoutResource extends AbstractReactiveTransactionManager {

        @Override
        protected Object doGetTransaction(
                org.springframework.transaction.reactive.TransactionSynchronizationManager manager) {
            return new Object();
        }

        @Override
        protected Mono<Void> doBegin(
                org.springframework.transaction.reactive.TransactionSynchronizationManager manager,
                Object transaction,
                TransactionDefinition definition) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doCommit(
                org.springframework.transaction.reactive.TransactionSynchronizationManager manager,
                GenericReactiveTransaction status) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doRollback(
                org.springframework.transaction.reactive.TransactionSynchronizationManager manager,
                GenericReactiveTransaction status) {
            return Mono.empty();
        }
    }
}

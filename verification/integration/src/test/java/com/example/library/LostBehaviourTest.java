package com.example.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.context.ContextRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.ServletWebRequest;
import reactor.core.publisher.Mono;

/** Checks the warnings about behaviour that a method loses as a task. Every task runs on another node than its caller. */
@HaClusterTest(nodes = 0, classes = LostBehaviourTest.Application.class)
@ExtendWith(OutputCaptureExtension.class)
@EachGeneration
@TasksInH2
class LostBehaviourTest {

    static final ThreadLocal<Reader> READER = new ThreadLocal<>();

    private static Desk desk;

    record Reader(long id, List<String> roles) {}

    @HaTask
    static class Desk {

        public void fill(List<String> basket, boolean really) {
            if (really) {
                basket.add("Emma");
            }
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Void> fillLater(List<String> basket) {
            basket.add("Emma");
            return CompletableFuture.completedFuture(null);
        }

        public void browse() {}

        public void show() {}

        @HaTask(delivery = Delivery.DURABLE)
        public void remind() {}

        public Mono<String> reserve() {
            return Mono.just("reserved");
        }

        @Transactional("reactive")
        public Mono<String> borrow() {
            return Mono.just("borrowed");
        }

        public Reader reader() {
            return READER.get();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @AutoConfigurationPackage
    @EnableTransactionManagement
    static class Application {

        @Bean
        @Primary
        DataSourceTransactionManager archive() {
            return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:lost-archive"));
        }

        @Bean
        ReactiveTransactions reactive() {
            return new ReactiveTransactions();
        }

        @Bean
        Desk desk() {
            return new Desk();
        }
    }

    /** Has no resource, because only the state that Spring keeps for a reactive transaction matters here. */
    static class ReactiveTransactions extends AbstractReactiveTransactionManager {

        @Override
        protected Object doGetTransaction(TransactionSynchronizationManager manager) {
            return manager.isActualTransactionActive();
        }

        @Override
        protected boolean isExistingTransaction(Object transaction) {
            return (Boolean) transaction;
        }

        @Override
        protected Mono<Void> doBegin(TransactionSynchronizationManager manager, Object tx, TransactionDefinition how) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doCommit(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doRollback(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }
    }

    @BeforeAll
    static void start(HaTestCluster cluster) {
        cluster.add("caller", "ha.node.accepts-tasks=false");
        cluster.add("executor");
        desk = cluster.node("caller").bean(Desk.class);
    }

    @Test
    void aChangedArgumentIsReportedForRemoteAndDurableTasks(CapturedOutput output) throws Exception {
        desk.fill(new ArrayList<>(), false);
        assertThat(output).doesNotContain("Task desk.fill modifies");

        desk.fill(new ArrayList<>(), true);
        desk.fillLater(new ArrayList<>()).get(60, TimeUnit.SECONDS);

        assertThat(output)
                .contains("Task desk.fill modifies its argument", "Task desk.fillLater modifies its argument");
    }

    @Test
    void theFirstCallThatHoldsAConnectionIsReportedWithItsPool(CapturedOutput output) {
        try (HikariDataSource pool = pool()) {
            TransactionTemplate reading = new TransactionTemplate(new DataSourceTransactionManager(pool));
            reading.setReadOnly(true);
            desk.browse();
            reading.executeWithoutResult(status -> desk.remind());
            assertThat(output).doesNotContain("Task desk.browse is called", "Task desk.remind is called");

            reading.executeWithoutResult(status -> desk.browse());
            reading.executeWithoutResult(status -> desk.browse());
        }
        assertThat(output.toString())
                .containsOnlyOnce(
                        "Task desk.browse is called while its caller holds a connection of the connection pool books.")
                .doesNotContain("open-in-view");
    }

    @Test
    @Extended
    void withOpenInViewACallIsReportedOnceTheRequestHasUsedTheDatabase(CapturedOutput output) {
        var jpa = new LocalContainerEntityManagerFactoryBean();
        var openInView = new OpenEntityManagerInViewInterceptor();
        var request = new ServletWebRequest(new MockHttpServletRequest());
        try (HikariDataSource pool = pool()) {
            jpa.setDataSource(pool);
            jpa.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            jpa.setManagedTypes(PersistenceManagedTypes.of());
            jpa.afterPropertiesSet();
            openInView.setEntityManagerFactory(jpa.getObject());
            openInView.preHandle(request);
            try {
                desk.show();
                assertThat(output).doesNotContain("Task desk.show is called");

                new TransactionTemplate(new JpaTransactionManager(jpa.getObject())).executeWithoutResult(status -> {});
                assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isOne();
                desk.show();
            } finally {
                openInView.afterCompletion(request, null);
                jpa.destroy();
            }
        }
        assertThat(output)
                .contains("Task desk.show is called while its caller holds a connection of the connection pool books.")
                .contains("silently undoes the task's changes");
    }

    private static HikariDataSource pool() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:h2:mem:lost-behaviour");
        pool.setPoolName("books");
        return pool;
    }

    @Test
    void aCallInsideAWritingReactiveTransactionIsReported(CapturedOutput output) {
        TransactionTemplate readOnly = new TransactionTemplate();
        readOnly.setReadOnly(true);
        TransactionalOperator.create(new ReactiveTransactions(), readOnly)
                .transactional(desk.reserve())
                .block();
        assertThat(output).doesNotContain("Task desk.reserve is called inside");

        TransactionalOperator.create(new ReactiveTransactions())
                .transactional(desk.reserve())
                .block();
        assertThat(output).contains("Task desk.reserve is called inside a writable reactive transaction");
    }

    @Test
    void aCallThatWouldHaveJoinedAWritingReactiveTransactionIsRefused() {
        assertThat(desk.borrow().block()).isEqualTo("borrowed");
        assertThatThrownBy(
                        TransactionalOperator.create(new ReactiveTransactions()).transactional(desk.borrow())::block)
                .hasMessageContaining("Task desk.borrow was not started");
    }

    @Test
    void aRegisteredThreadLocalOfAnApplicationTypeReachesTheTask() {
        Reader reader = new Reader(7, List.of("Bücherei\t"));
        ContextRegistry.getInstance().registerThreadLocalAccessor("reader", READER);
        try {
            READER.set(reader);
            assertThat(desk.reader()).isEqualTo(reader);
        } finally {
            READER.remove();
            ContextRegistry.getInstance().removeThreadLocalAccessor("reader");
        }
    }
}

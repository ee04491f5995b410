package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskException;
import org.hatask.TaskOutcome;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.EachGeneration;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** A direct task cannot commit through its services apart from the caller's transaction. Only the node "local" executes tasks. */
@HaClusterTest(nodes = 0, classes = ServiceTransactionTest.Application.class)
@EachGeneration
@TasksInH2
class ServiceTransactionTest {

    private static final String BOOKS = "Bücher, alt";
    private static final DataSource DATABASE = new DriverManagerDataSource("jdbc:h2:mem:services;DB_CLOSE_DELAY=-1");
    private static final JdbcTemplate JDBC = new JdbcTemplate(DATABASE);
    private static final AtomicInteger STARTS = new AtomicInteger();

    private static HaTestCluster cluster;

    static class Ledger {

        @Transactional
        public void credit() {
            JDBC.update("INSERT INTO credit VALUES (1)");
        }

        @Transactional(readOnly = true)
        public int count() {
            return JDBC.queryForObject("SELECT COUNT(*) FROM credit", Integer.class);
        }
    }

    @HaTask
    static class Bank {

        @Autowired
        private ApplicationContext node;

        @HaTask(retry = @Retry(maxAttempts = 3))
        public void credit() {
            STARTS.incrementAndGet();
            node.getBean(Ledger.class).credit();
        }

        public void creditIn(String manager) {
            in(node, manager, PROPAGATION_REQUIRED, () -> JDBC.update("INSERT INTO credit VALUES (1)"));
        }

        public void creditQuietly() {
            Throwable _ = catchThrowable(node.getBean(Ledger.class)::credit);
        }

        public CompletableFuture<Void> creditLater() {
            return CompletableFuture.runAsync(TaskContext.current().wrap(node.getBean(Ledger.class)::credit));
        }

        public Mono<Void> creditReactively() {
            return Mono.fromRunnable(node.getBean(Ledger.class)::credit);
        }

        @HaTask(role = Role.ALL)
        public void creditEverywhere() {
            node.getBean(Ledger.class).credit();
        }

        @HaTask(retry = @Retry(maxAttempts = 3))
        public void delegateQuietly() {
            Throwable _ = catchThrowable(node.getBean(Bank.class)::credit);
        }

        public void delegateToTransactionalTask() {
            node.getBean(Bank.class).creditAsTransactionalTask();
        }

        @Transactional
        public void creditAsTransactionalTask() {
            node.getBean(Ledger.class).credit();
        }

        public void delegateToDurableTask() {
            node.getBean(Bank.class).creditDurably().join();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Void> creditDurably() {
            node.getBean(Ledger.class).credit();
            return CompletableFuture.completedFuture(null);
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void creditSeparately() {
            node.getBean(Ledger.class).credit();
        }

        @jakarta.transaction.Transactional(jakarta.transaction.Transactional.TxType.NOT_SUPPORTED)
        public void delegateSeparately() {
            node.getBean(Bank.class).credit();
        }

        public int count() {
            return node.getBean(Ledger.class).count();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableTransactionManagement
    @Import({Ledger.class, Bank.class})
    static class Application {

        @Bean(BOOKS)
        @Primary
        DataSourceTransactionManager books() {
            return new DataSourceTransactionManager(DATABASE);
        }

        @Bean
        DataSourceTransactionManager twin() {
            return new DataSourceTransactionManager(DATABASE);
        }

        @Bean
        DataSourceTransactionManager other() {
            return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }
    }

    @BeforeAll
    static void start(HaTestCluster started) {
        cluster = started;
        cluster.add("local");
        cluster.add("remote", "ha.node.accepts-tasks=false");
    }

    @BeforeEach
    void reset() {
        JDBC.execute("DROP TABLE IF EXISTS credit; CREATE TABLE credit (amount INT)");
        STARTS.set(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "remote"})
    void aWritableTransactionCannotBeginInTheTask(String caller) {
        HaTestNode node = cluster.node(caller);
        Bank bank = node.bean(Bank.class);

        in(
                node.context(),
                BOOKS,
                PROPAGATION_REQUIRED,
                () -> List.<Runnable>of(
                                bank::credit,
                                () -> bank.creditIn(BOOKS),
                                () -> bank.creditIn("twin"),
                                bank::creditQuietly,
                                () -> bank.creditLater().join(),
                                () -> bank.creditReactively().block(),
                                bank::creditEverywhere,
                                bank::delegateToTransactionalTask)
                        .forEach(ServiceTransactionTest::assertRefused));

        assertThat(STARTS).hasValue(1);
        assertThat(bank.count()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "remote"})
    void aTaskThatCatchesTheRefusalOfItsNestedCallFailsWithoutARetry(String caller) {
        HaTestNode node = cluster.node(caller);

        in(node.context(), BOOKS, PROPAGATION_REQUIRED, () -> assertRefused(node.bean(Bank.class)::delegateQuietly));

        assertThat(STARTS).hasValue(1);
    }

    @Test
    void aTransactionOfAnotherManagerDoesNotHideTheEnclosingOne() {
        ApplicationContext node = cluster.node("remote").context();
        Runnable refused = () -> assertRefused(node.getBean(Bank.class)::credit);

        in(node, BOOKS, PROPAGATION_REQUIRED, () -> in(node, "other", PROPAGATION_REQUIRED, refused));
    }

    @ParameterizedTest
    @ValueSource(strings = {"local", "remote"})
    void aTaskThatReadsOrDeclaresASeparateCommitRuns(String caller) {
        ApplicationContext node = cluster.node(caller).context();
        Bank bank = node.getBean(Bank.class);

        in(node, BOOKS, PROPAGATION_REQUIRED, () -> {
            bank.creditSeparately();
            bank.delegateSeparately();
            bank.delegateToDurableTask();
            bank.creditIn("other");
            assertThat(bank.count()).isEqualTo(4);
        });
    }

    @Test
    void aCallerWhoseTransactionTheServiceWouldNotHaveWrittenInIsNotRefused() {
        ApplicationContext node = cluster.node("remote").context();
        Bank bank = node.getBean(Bank.class);
        TransactionTemplate reading = new TransactionTemplate(node.getBean(PlatformTransactionManager.class));
        reading.setReadOnly(true);
        reading.setPropagationBehavior(PROPAGATION_REQUIRES_NEW);

        in(node, "other", PROPAGATION_REQUIRED, bank::credit);
        in(node, BOOKS, PROPAGATION_REQUIRED, () -> {
            reading.executeWithoutResult(_ -> bank.credit());
            in(node, BOOKS, PROPAGATION_NOT_SUPPORTED, bank::credit);
            CommitFixture.afterCommit(bank::credit);
        });
        bank.credit();

        assertThat(bank.count()).isEqualTo(5);
    }

    private static void assertRefused(Runnable call) {
        Throwable thrown = catchThrowable(call::run);

        assertThat(thrown instanceof CompletionException ? thrown.getCause() : thrown)
                .hasMessageContainingAll("cannot begin a writable transaction", "NOT_SUPPORTED")
                .isInstanceOfSatisfying(
                        TaskException.class,
                        error -> assertThat(error.outcome()).isEqualTo(TaskOutcome.MAY_HAVE_RUN));
    }

    private static void in(ApplicationContext node, String manager, int propagation, Runnable work) {
        TransactionTemplate template = new TransactionTemplate(node.getBean(manager, PlatformTransactionManager.class));
        template.setPropagationBehavior(propagation);
        template.executeWithoutResult(_ -> work.run());
    }
}

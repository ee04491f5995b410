package org.hatask;

import java.util.ArrayList;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.context.ApplicationContext;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.BeforeEach;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.actuator.HaEndpoint;
import java.util.stream.Stream;
import java.util.stream.IntStream;
import java.util.stream.Collectors;
import java.util.function.Consumer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.Phaser;
import java.util.concurrent.FutureTask;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CompletableFuture;
import java.util.UUID;
import java.util.List;
import java.time.Duration;
import java.sql.Connection;
import java.io.IOException;
import jakarta.persistence.EntityManagerFactory;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.hatask.TaskState.SUCCEEDED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.CANCELLED;
import static org.awaitility.Awaitility.await;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.assertThat;
import com.zaxxer.hikari.HikariDataSource;
import java.util.Map;
import javax.sql.DataSource;
import org.hatask.internal.actuator.HaReport;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Runs the tasks on a routing data source behind a lazy proxy. */
@HaClusterTest(
        nodes = 0,
        classes = {CommitApplication.class, RoutedCommitBoundaryTest.Routing.class})
class RoutedCommitBoundaryTest extends CommitFixture {
@Extended
class RoutedCommitBoundaryTest extends CommitBoundaryTest {

    private static final String URL = "jdbc:h2:mem:routed-commit;DB_CLOSE_DELAY=-1";

    /** The target of the thread's next connection. */
    private static final ThreadLocal<String> NEXT_TARGET = new ThreadLocal<>();

    static class Routing {

        @Bean
        HikariDataSource pool() {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(URL);
            pool.setUsername("sa");
            return pool;
        }

        @Bean
        @Primary
        DataSource dataSource(HikariDataSource pool) {
            AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    String target = NEXT_TARGET.get();
                    NEXT_TARGET.remove();
                    return target;
                }
            };
            router.setDefaultTargetDataSource(pool);
            router.setTargetDataSources(Map.of("tenant", new DriverManagerDataSource("jdbc:h2:mem:routed-tenant")));
            router.afterPropertiesSet();
            return new LazyConnectionDataSourceProxy(router);
        }
    }

    RoutedCommitBoundaryTest(HaTestCluster cluster) {
        super(cluster, URL, "sa");
    }

    @Test
    void aTaskThatIsRoutedElsewhereSucceedsAfterItsCommit() {
        String id = submit("plain", () -> {
            NEXT_TARGET.set("tenant");
            TaskContext.current().saveCheckpoint(1);
            writeStateAtCommit();
        });

        assertEnds(id, SUCCEEDED, "RUNNING");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "jpa"})
    void aTaskThatIsRoutedToTheStoreCommitsItsSuccess(String task) {
        assertEnds(submit(task, this::writeStateAtCommit), SUCCEEDED, "SUCCEEDED");
    }

    @Test
    void aCheckpointCommitsWithItsPage() {
        assertEnds(submit("none", () -> pages(this::inNewTransaction)), SUCCEEDED, "0 1 2");
    }

    @Test
    void theEndpointDoesNotPromiseExactlyOnce() {
        assertPromise(HaReport.Promise.AT_LEAST_ONCE, "plain jpa future");
    }
}

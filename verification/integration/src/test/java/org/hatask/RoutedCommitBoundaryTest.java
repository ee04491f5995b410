package org.hatask;

import static org.hatask.TaskState.SUCCEEDED;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Map;
import javax.sql.DataSource;
import org.hatask.internal.actuator.HaReport;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Runs the tasks on a routing data source behind a lazy proxy. */
@HaClusterTest(
        nodes = 0,
        classes = {CommitApplication.class, RoutedCommitBoundaryTest.Routing.class})
@Extended
class RoutedCommitBoundaryTest extends CommitFixture {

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

package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.hatask.TaskState.SUCCEEDED;

import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.baomidou.dynamic.datasource.annotation.DSTransactional;
import com.baomidou.dynamic.datasource.aop.DynamicLocalTransactionInterceptor;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.hatask.HaTaskRejectedException;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/** Uses baomidou's router, which does not extend Spring's, as the data source of the task store. */
@HaClusterTest(
        nodes = 0,
        classes = {CommitApplication.class, BaomidouCommitBoundaryTest.Routing.class})
class BaomidouCommitBoundaryTest extends RoutedCommitFixture {

    static class Routing extends MainTarget {

        @Bean
        @Primary
        DataSource dataSource(HikariDataSource pool) {
            DynamicRoutingDataSource router = new DynamicRoutingDataSource(List.of()) {
                @Override
                public Connection getConnection() throws SQLException {
                    return getDataSource(nextTarget()).getConnection();
                }
            };
            router.setPrimary("main");
            targets(pool).forEach(router::addDataSource);
            return new LazyConnectionDataSourceProxy(router);
        }
    }

    BaomidouCommitBoundaryTest(HaTestCluster cluster) {
        super(cluster, "baomidou-commit");
    }

    @Test
    void aSubmissionUnderDsTransactionalIsRefused() {
        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> inDsTransaction(() -> submit("plain", () -> write("refused"))))
                .withMessageContainingAll("Task plain", "after the @DSTransactional method");
        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> inDsTransaction(() -> tasks.batch("then", () -> {})));

        assertEnds(submit("plain", () -> write("later")), SUCCEEDED, "later");
    }

    @Test
    void aTransactionOfSpringAroundDsTransactionalIsStillJoined() {
        AtomicReference<String> id = new AtomicReference<>();
        inNewTransaction(() -> id.set(inDsTransaction(() -> submit("plain", () -> write("a")))));

        assertEnds(id.get(), SUCCEEDED, "a");
    }

    private static String inDsTransaction(Supplier<String> work) {
        ProxyFactory factory = new ProxyFactory(new Orders());
        factory.addAdvice(new DynamicLocalTransactionInterceptor(true));
        return ((Orders) factory.getProxy()).place(work);
    }

    static class Orders {

        @DSTransactional
        public String place(Supplier<String> work) {
            return work.get();
        }
    }
}

package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.stereotype.Component;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Tests an endless recursion, and deadlocks on the application's resources, which last until a timeout. These failures can mark a node
 * or open its breaker, and the keys would then move. So each test has its own cluster.
 */
@HaClusterTest(
        nodes = 2,
        classes = FailingNestedCallsTest.Application.class,
        properties = {"ha.dispatch.balance=consistent-hash", "ha.executor.threads=16"})
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
class FailingNestedCallsTest {

    private static final int CONNECTIONS = 10;

    /** One key for each node. */
    private static final String[] KEYS = new String[2];

    private static volatile boolean spins;

    private HaTestCluster nodes;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableTransactionManagement
    @Import(Desk.class)
    static class Application {

        @Bean
        HikariDataSource dataSource(Environment environment) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl("jdbc:h2:mem:" + environment.getRequiredProperty("spring.datasource.name"));
            pool.setMaximumPoolSize(CONNECTIONS);
            return pool;
        }

        @Bean
        DataSourceTransactionManager transactionManager(DataSource database) {
            return new DataSourceTransactionManager(database);
        }

        @Bean
        @Lazy
        String callsATask(Desk desk) {
            return desk.needsALazyBean(KEYS[0]);
        }

        @Bean
        @Lazy
        String lazyBean() {
            return "created";
        }
    }

    @Component("desk")
    static class Desk {

        private final BeanFactory beans;

        Desk(BeanFactory beans) {
            this.beans = beans;
        }

        @HaTask
        public String node(@TaskKey String key) {
            return beans.getBean(HaCluster.class).self().id();
        }

        @HaTask
        public void forever(@TaskKey String key, boolean changeNode) {
            String other = KEYS[key.equals(KEYS[0]) ? 1 : 0];
            beans.getBean(Desk.class).forever(changeNode ? other : key, changeNode);
        }

        @HaTask(timeout = "2s")
        public void locked(@TaskKey String key) {
            synchronized (Desk.class) {
                // Only needs the lock.
            }
        }

        @HaTask(timeout = "2s")
        public String needsALazyBean(@TaskKey String key) {
            return beans.getBean("lazyBean", String.class);
        }

        @HaTask(timeout = "2s")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void innerTransaction(@TaskKey String key) {}

        @HaTask(timeout = "1s")
        public void busyLoop(@TaskKey String key) {
            while (spins) {
                Thread.onSpinWait();
            }
        }
    }

    private Desk desk() {
        return nodes.node("n1").bean(Desk.class);
    }

    @BeforeEach
    void findAKeyOfEachNode(HaTestCluster cluster) {
        nodes = cluster;
        Arrays.fill(KEYS, null);
        for (int i = 0; KEYS[0] == null || KEYS[1] == null; i++) {
            KEYS[desk().node("k" + i).equals("n1") ? 0 : 1] = "k" + i;
        }
    }

    @Test
    void anEndlessRecursionIsRefused() {
        for (boolean changeNode : List.of(false, true)) {
            assertThatThrownBy(() -> desk().forever(KEYS[0], changeNode))
                    .isInstanceOf(HaTaskRejectedException.class)
                    .hasMessageContaining("nested more than 100 levels deep");
        }
    }

    @Test
    void theStackTraceOfALocalFailureShowsTheCaller() {
        assertThatThrownBy(() -> desk().forever(KEYS[0], false))
                .hasStackTraceContaining("theStackTraceOfALocalFailureShowsTheCaller");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Extended
    void aTaskThatNeedsALockOfItsCallerTimesOutAndItsStackIsLogged(int node, CapturedOutput log) {
        synchronized (Desk.class) {
            assertThatThrownBy(() -> desk().locked(KEYS[node])).isInstanceOf(HaTaskTimeoutException.class);

            await().untilAsserted(() -> assertThat(log).containsPattern("is:\\s+at .*Desk.locked"));
        }
    }

    @Test
    @Extended
    void aTaskThatNeedsANewBeanWhileItsCallerIsBeingCreatedTimesOut() {
        assertThatThrownBy(() -> nodes.node("n1").context().getBean("callsATask"))
                .hasRootCauseInstanceOf(HaTaskTimeoutException.class);
    }

    @Test
    void aTaskWhoseCallersHoldAllConnectionsTimesOutAndItsStackIsLogged(CapturedOutput log) throws Exception {
        CyclicBarrier allHoldAConnection = new CyclicBarrier(CONNECTIONS);
        Callable<Object> caller = () -> new TransactionTemplate(nodes.node("n1").bean(PlatformTransactionManager.class))
                .execute(status -> {
                    ThrowingSupplier.of(allHoldAConnection::await).get();
                    try {
                        desk().innerTransaction(KEYS[0]);
                        return null;
                    } finally {
                        // A free connection would end the wait of the tasks before their stack is logged.
                        await().until(() -> log.toString().contains("HikariDataSource.getConnection"));
                    }
                });

        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<Object>> calls = threads.invokeAll(Collections.nCopies(CONNECTIONS, caller));
        threads.shutdown();

        assertThat(calls)
                .anySatisfy(call -> assertThatThrownBy(call::get).hasCauseInstanceOf(HaTaskTimeoutException.class));
        assertThat(log).contains("HikariDataSource.getConnection");
    }

    @Test
    void aLocalBusyLoopDoesNotHoldTheCallerBeyondTheTimeout() {
        spins = true;
        try {
            assertThatThrownBy(() -> desk().busyLoop(KEYS[0])).isInstanceOf(HaTaskTimeoutException.class);
        } finally {
            spins = false;
        }
    }
}

package org.hatask.integration.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.FlakyDatabase.Operation;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.stereotype.Component;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests scheduled runs whose node cannot reach the task store. The first start of each schedule waits at a gate. */
@TasksInH2
@HaClusterTest(
        nodes = 2,
        classes = {ScheduleOutageTest.Application.class, FlakyDatabase.class},
        properties = {"ha.durable.poll-interval=50ms", "ha.durable.lease=5s"})
@Timeout(120)
@Extended
class ScheduleOutageTest {

    private static final Duration LEASE = Duration.ofSeconds(5);
    private static final List<Start> STARTS = new CopyOnWriteArrayList<>();
    private static final Map<String, CountDownLatch> GATES = new ConcurrentHashMap<>();
    private static final Set<String> INTERRUPTED = ConcurrentHashMap.newKeySet();
    private static final List<Integer> TRANSACTION_RESULTS = new CopyOnWriteArrayList<>();
    private static HaTestCluster nodes;

    private record Start(String schedule, String node, String taskId) {}

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableTransactionManagement
    @Import(Jobs.class)
    static class Application {

        @Bean
        PlatformTransactionManager transactionManager(DataSource dataSource) {
            return new DataSourceTransactionManager(dataSource);
        }
    }

    @Component("jobs")
    static class Jobs {

        private final HaCluster cluster;

        Jobs(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void plain(String schedule) throws InterruptedException {
            run(schedule);
        }

        @HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once(String schedule) throws InterruptedException {
            run(schedule);
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(concurrency = 1))
        public void limited(String schedule) throws InterruptedException {
            run(schedule);
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER)
        public void master(String schedule) throws InterruptedException {
            run(schedule);
        }

        @HaTask(delivery = Delivery.DURABLE)
        @Transactional
        public void transactional(String schedule) throws InterruptedException {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    TRANSACTION_RESULTS.add(status);
                }
            });
            run(schedule);
        }

        private void run(String schedule) throws InterruptedException {
            boolean isFirst = starts(schedule).isEmpty();
            STARTS.add(new Start(
                    schedule, cluster.self().id(), TaskContext.current().taskId()));
            try {
                if (isFirst) {
                    GATES.get(schedule).await();
                }
            } catch (InterruptedException e) {
                INTERRUPTED.add(schedule);
                throw e;
            }
        }
    }

    @BeforeEach
    void start(HaTestCluster cluster) {
        nodes = cluster;
        INTERRUPTED.clear();
    }

    @AfterEach
    void reset() {
        databases().forEach(FlakyDatabase::reconnect);
        GATES.values().forEach(CountDownLatch::countDown);
    }

    @Test
    void anOutageInterruptsOnlyTheRunsOfAMasterOrALimit() {
        List<Start> continuing = List.of(
                schedule("plain", "ends-during"), schedule("plain", "ends-after"), schedule("once", "at-most-once"));
        schedule("limited", "limited");
        schedule("master", "master");

        databases().forEach(FlakyDatabase::disconnect);
        await().until(() -> INTERRUPTED.containsAll(Set.of("limited", "master")));
        await().during(LEASE).untilAsserted(() -> assertThat(INTERRUPTED).containsOnly("limited", "master"));
        GATES.get("ends-during").countDown();
        databases().forEach(FlakyDatabase::reconnect);

        await().until(() -> starts("ends-during").size() > 1);
        assertThat(starts("ends-after")).hasSize(1);
        GATES.values().forEach(CountDownLatch::countDown);
        for (Start first : continuing) {
            await().until(() -> state(first) == TaskState.SUCCEEDED);
            assertThat(attempts(first)).isOne();
        }
    }

    @Test
    void aFailedRunOverlapsTheNextRunUntilItsNodeReconnects() {
        Start first = schedule("once", "cut-off");

        database(first.node()).disconnect();
        await().until(() -> starts("cut-off").size() > 1);
        assertThat(INTERRUPTED).isEmpty();
        database(first.node()).reconnect();

        await().until(() -> INTERRUPTED.contains("cut-off"));
        assertThat(state(first)).isEqualTo(TaskState.FAILED);
        assertThat(attempts(first)).isOne();
    }

    @Test
    void aTransactionalRunCannotCommitBesideItsRepetition() {
        Start first = schedule("transactional", "transactional");
        nodes.node("n1").bean(HaSchedules.class).pause("jobs.transactional", "transactional");

        // The node does not detect the end of its worker, and its commit still reaches the database.
        database(first.node()).loseRequests(Operation.RENEW_LEASE::equals);
        await().until(() -> TRANSACTION_RESULTS.contains(TransactionSynchronization.STATUS_COMMITTED));
        GATES.get("transactional").countDown();

        await().untilAsserted(() -> assertThat(TRANSACTION_RESULTS)
                .containsExactly(
                        TransactionSynchronization.STATUS_COMMITTED, TransactionSynchronization.STATUS_ROLLED_BACK));
        assertThat(INTERRUPTED).isEmpty();
    }

    /** Creates a schedule, and waits until its first run has started. */
    private static Start schedule(String method, String id) {
        GATES.put(id, new CountDownLatch(1));
        nodes.node("n1").bean(HaSchedules.class).put("jobs." + method, id, Timing.fixedRate(Duration.ofSeconds(1)), id);
        return await().until(() -> starts(id), starts -> !starts.isEmpty()).get(0);
    }

    private static List<Start> starts(String schedule) {
        return STARTS.stream()
                .filter(start -> start.schedule().equals(schedule))
                .toList();
    }

    private static long attempts(Start run) {
        return STARTS.stream().map(Start::taskId).filter(run.taskId()::equals).count();
    }

    private static TaskState state(Start run) {
        return nodes.node("n1")
                .bean(HaTasks.class)
                .find(run.taskId())
                .orElseThrow()
                .state();
    }

    private static FlakyDatabase database(String node) {
        return nodes.node(node).bean(FlakyDatabase.class);
    }

    private static Stream<FlakyDatabase> databases() {
        return Stream.of("n1", "n2").map(ScheduleOutageTest::database);
    }
}

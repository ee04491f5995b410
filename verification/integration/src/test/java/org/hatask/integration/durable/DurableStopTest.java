package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.FlakyStore;
import org.hatask.internal.durable.FlakyStore.NetworkState;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Tests a node that shuts down gracefully while claiming tasks from a database. The connection pool closes with the node. */
@HaClusterTest(
        nodes = 0,
        classes = DurableStopTest.Application.class,
        properties = {"ha.task-store.type=jdbc", "ha.durable.poll-interval=50ms", "ha.durable.lease=30s"})
@Timeout(120)
@Extended
class DurableStopTest {

    private static final String STAYS = "stays";
    private static final String STOPS = "stops";

    private static final Map<String, FlakyStore> LINES = new ConcurrentHashMap<>();
    private static final Map<String, Claims> CLAIMS = new ConcurrentHashMap<>();
    private static final Map<String, List<String>> RAN_ON = new ConcurrentHashMap<>();
    private static HaTestCluster nodes;

    private String once;
    private String again;

    /** The point at which a claim is blocked. */
    enum Moment {
        BEFORE_THE_DATABASE_HEARS_OF_IT,
        WHEN_THE_DATABASE_HAS_DONE_IT
    }

    /** Wraps one node's access to the store, so that the test can block claims. */
    private static final class Claims {

        private final DurableStore target;
        private volatile Moment moment;
        private volatile CompletableFuture<Void> mayGoOn = CompletableFuture.completedFuture(null);
        private volatile boolean held;

        Claims(DurableStore target) {
            this.target = target;
        }

        void hold(Moment when) {
            mayGoOn = new CompletableFuture<>();
            moment = when;
        }

        void letGo() {
            moment = null;
            mayGoOn.complete(null);
        }

        private void pass(Moment now) {
            if (moment == now) {
                held = true;
                mayGoOn.join();
            }
        }

        DurableStore store() {
            return (DurableStore) Proxy.newProxyInstance(
                    DurableStore.class.getClassLoader(),
                    new Class<?>[] {DurableStore.class},
                    (proxy, method, arguments) -> {
                        if (method.getName().equals("reserved")) {
                            return proxy;
                        }
                        if (method.getName().equals("mayHaveDue")) {
                            return true; // Each poll claims, so that the test can block a claim before it submits.
                        }
                        boolean claim = method.getName().equals("claim");
                        if (claim) {
                            pass(Moment.BEFORE_THE_DATABASE_HEARS_OF_IT);
                        }
                        Object result;
                        try {
                            result = method.invoke(target, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getTargetException();
                        }
                        if (claim && !((List<?>) result).isEmpty()) {
                            pass(Moment.WHEN_THE_DATABASE_HAS_DONE_IT);
                        }
                        return result;
                    });
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Desk.class)
    static class Application {

        @Bean
        HikariDataSource dataSource() {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl("jdbc:h2:mem:stop;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000");
            return pool;
        }

        @Bean(destroyMethod = "")
        DurableStore haTaskStore(DataSource dataSource, Environment environment) {
            String node = environment.getRequiredProperty("ha.node.id");
            JdbcTaskStore real = new JdbcTaskStore(
                    dataSource,
                    new JdbcStoreSettings(
                            "desk",
                            "ha_",
                            "shop",
                            10_000,
                            Duration.ofSeconds(30),
                            Schema.Mode.CHECK,
                            Encryption.NONE,
                            false));
            real.afterPropertiesSet();
            FlakyStore line = new FlakyStore(real);
            Claims claims = new Claims(line.store());
            LINES.put(node, line);
            CLAIMS.put(node, claims);
            return claims.store();
        }
    }

    @Component("desk")
    static class Desk {

        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once(String trade) {
            ran(trade);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 5, delay = "10ms"))
        public void again(String trade) {
            ran(trade);
        }

        private void ran(String trade) {
            RAN_ON.computeIfAbsent(trade, id -> new CopyOnWriteArrayList<>())
                    .add(cluster.self().id());
        }
    }

    @BeforeAll
    static void start(HaTestCluster cluster) {
        nodes = cluster;
        nodes.add(STAYS);
    }

    /** Submits both tasks so that only the stopping node can claim them, and blocks that node's claim. */
    private void submitToBeHeld(Moment moment, String trade) {
        nodes.add(STOPS);
        ClaimFaults.set(LINES.get(STAYS), NetworkState.DISCONNECTED);
        CLAIMS.get(STOPS).hold(moment);
        if (moment == Moment.BEFORE_THE_DATABASE_HEARS_OF_IT) {
            // A claim that is already in progress could otherwise get the new tasks.
            await().until(() -> CLAIMS.get(STOPS).held);
        }
        HaTasks tasks = nodes.node(STAYS).bean(HaTasks.class);
        once = tasks.prepare("desk.once", trade + " once").submit().id();
        again = tasks.prepare("desk.again", trade + " again").submit().id();
        await().until(() -> CLAIMS.get(STOPS).held);
    }

    @AfterEach
    void letGo() {
        CLAIMS.get(STOPS).letGo();
        LINES.get(STAYS).set(NetworkState.CONNECTED);
        RAN_ON.clear();
    }

    private static DurableTask task(String id) {
        return nodes.node(STAYS).bean(HaTasks.class).find(id).orElseThrow();
    }

    private static void awaitState(String id, TaskState state) {
        await().untilAsserted(() -> assertThat(task(id).state()).isEqualTo(state));
    }

    /** Closes the context as at process exit, so that Spring closes the pool in its normal order. */
    private static void close() {
        ((ConfigurableApplicationContext) nodes.node(STOPS).context()).close();
        nodes.kill(STOPS);
    }

    private static boolean waitsForItsTasks() {
        return Thread.getAllStackTraces().values().stream()
                .map(stack ->
                        Stream.of(stack).map(StackTraceElement::getMethodName).toList())
                .anyMatch(methods -> methods.containsAll(List.of("finish", "parkNanos")));
    }

    @ParameterizedTest
    @EnumSource
    void tasksClaimedDuringShutdownAreReleasedAndRunOnceElsewhere(Moment moment) {
        submitToBeHeld(moment, "t");

        Thread stopping = new Thread(DurableStopTest::close);
        stopping.start();
        // The node waits for only three seconds, so poll quickly.
        await().pollInterval(Duration.ofMillis(10)).until(DurableStopTest::waitsForItsTasks);
        CLAIMS.get(STOPS).letGo();
        await().until(() -> !stopping.isAlive());

        assertThat(List.of(task(once).state(), task(again).state())).containsOnly(TaskState.PENDING);
        LINES.get(STAYS).set(NetworkState.CONNECTED);
        awaitState(once, TaskState.SUCCEEDED);
        awaitState(again, TaskState.SUCCEEDED);
        assertThat(RAN_ON).isEqualTo(Map.of("t once", List.of(STAYS), "t again", List.of(STAYS)));
    }

    /** The task is then marked RUNNING, and the stopped node can no longer release the task. */
    @Test
    void tasksStillClaimedAfterShutdownAreNeitherLostNorRunTwice() {
        submitToBeHeld(Moment.WHEN_THE_DATABASE_HAS_DONE_IT, "t");

        close();
        CLAIMS.get(STOPS).letGo();
        LINES.get(STAYS).set(NetworkState.CONNECTED);

        awaitState(again, TaskState.SUCCEEDED);
        awaitState(once, TaskState.FAILED);
        assertThat(task(once).error()).contains(STOPS);
        assertThat(RAN_ON).isEqualTo(Map.of("t again", List.of(STAYS)));
    }
}

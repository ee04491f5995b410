package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TestNodes;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.intercept.HaTaskBeanPostProcessor;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Tests the load balancing strategies on healthy nodes. Node n1 only makes calls. Node n2 has one thread, a queue for one more call, and
 * double weight. Node n3 is in another zone.
 */
@HaClusterTest(nodes = 0, classes = BalancingTest.Application.class, properties = TestNodes.LONG_CONNECT_TIMEOUT)
@Timeout(120)
class BalancingTest {

    static class Desk {

        static final Map<String, CountDownLatch> LATCHES = new ConcurrentHashMap<>();
        static final AtomicInteger HOLDING = new AtomicInteger();

        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(balance = Balance.WEIGHTED)
        public String weighted() {
            return cluster.self().id();
        }

        @HaTask(balance = Balance.CONSISTENT_HASH)
        public String keyed(@TaskKey String key) {
            return cluster.self().id();
        }

        @HaTask(balance = Balance.LEAST_ACTIVE)
        public String leastActive() {
            return cluster.self().id();
        }

        @HaTask
        public String byDefault() {
            return cluster.self().id();
        }

        @HaTask(balance = Balance.CONSISTENT_HASH)
        public String hold(@TaskKey String key, String latch) throws InterruptedException {
            HOLDING.incrementAndGet();
            latch(latch).await();
            return cluster.self().id();
        }

        static CountDownLatch latch(String name) {
            return LATCHES.computeIfAbsent(name, key -> new CountDownLatch(1));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

        @Bean
        Desk desk(HaCluster cluster) {
            return new Desk(cluster);
        }
    }

    private static HaTestCluster nodes;

    @BeforeAll
    static void start(HaTestCluster cluster) {
        nodes = cluster;
        nodes.add("n1", "ha.node.accepts-tasks=false");
        nodes.add("n2", "ha.node.weight=2", "ha.executor.threads=1", "ha.executor.queue-capacity=1");
        nodes.add("n3", "ha.node.zone=west");
    }

    /** The load that an earlier test has caused counts until the next heartbeat. */
    @BeforeEach
    void awaitIdleNodes() {
        await().until(() -> Stream.of("n1", "n2", "n3")
                .allMatch(caller -> hasInFlight(caller, "n2", 0) && hasInFlight(caller, "n3", 0)));
    }

    private static Desk desk(String node) {
        return nodes.node(node).bean(Desk.class);
    }

    private static Map<String, Long> share(Supplier<String> call) {
        return Stream.generate(call).limit(30).collect(Collectors.groupingBy(id -> id, Collectors.counting()));
    }

    private static TaskDefinition task(String name) {
        return nodes.node("n1").bean(HaTaskBeanPostProcessor.class).definitions("desk", Desk.class).values().stream()
                .filter(task -> task.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static boolean hasInFlight(String caller, String id, double tasks) {
        Engine engine = nodes.node(caller).bean(Engine.class);
        Node node = engine.cluster().state().view().member(id).orElseThrow();
        Double load = ReflectionTestUtils.invokeMethod(ReflectionTestUtils.getField(engine, "loads"), "load", node);
        return load == tasks;
    }

    /** Returns a key that n2 owns. */
    private static String keyOfN2() {
        return Stream.iterate(1, i -> i + 1)
                .map(i -> "key " + i)
                .filter(key -> desk("n1").keyed(key).equals("n2"))
                .findFirst()
                .orElseThrow();
    }

    private static CompletableFuture<String> holdOnN2(String caller, String latch) {
        String key = keyOfN2();
        int before = Desk.HOLDING.get();
        CompletableFuture<String> held = CompletableFuture.supplyAsync(() -> {
            try {
                return desk(caller).hold(key, latch);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
        await().until(() -> Desk.HOLDING.get() > before);
        return held;
    }

    @Test
    void callsAreSpreadByTheWeightsInTheMemberRecords() {
        assertThat(share(() -> desk("n1").weighted())).isEqualTo(Map.of("n2", 20L, "n3", 10L));
    }

    @Test
    void everyNodeFindsTheSameOwnerOfAKey() {
        for (int i = 0; i < 20; i++) {
            String key = "customer " + i;
            String owner = desk("n1").keyed(key);
            assertThat(List.of(desk("n2").keyed(key), desk("n3").keyed(key))).containsOnly(owner);
        }
    }

    @Test
    void aNodeInAZoneCallsItsZoneAndANodeWithoutAZoneCallsAll() {
        assertThat(share(() -> desk("n3").byDefault())).isEqualTo(Map.of("n3", 30L));
        assertThat(share(() -> desk("n1").byDefault())).isEqualTo(Map.of("n2", 15L, "n3", 15L));
    }

    @Test
    void leastActiveCountsTheCallsOfOtherNodesFromHeartbeats() throws Exception {
        CompletableFuture<String> held = holdOnN2("n3", "least-active");
        Map<String, Long> share = share(() -> {
            // A finished call is still counted briefly, and a heartbeat's count is used until the next heartbeat.
            await().pollDelay(Duration.ZERO).until(() -> hasInFlight("n1", "n2", 1) && hasInFlight("n1", "n3", 0));
            return desk("n1").leastActive();
        });

        assertThat(share).isEqualTo(Map.of("n3", 30L));

        Desk.latch("least-active").countDown();
        assertThat(held.get(30, TimeUnit.SECONDS)).isEqualTo("n2");
    }

    @Test
    void aBusyNodeReportsItsRetryDelayOverTheLink() throws Exception {
        CompletableFuture<String> running = holdOnN2("n1", "busy");
        LinkTransport link = nodes.node("n1").bean(Engine.class).transport();
        CompletableFuture<Outcome> waiting =
                link.send(n2(), attempt("waiting"), arguments("", "busy"), new CompletableFuture<>());
        AtomicReference<Outcome> refused = new AtomicReference<>();
        // Once the third call is refused, the second call must be waiting in the queue.
        await().until(() -> {
            refused.set(link.send(n2(), attempt("third"), arguments("", "free"), new CompletableFuture<>())
                    .get(30, TimeUnit.SECONDS));
            return refused.get() instanceof Outcome.Refused;
        });

        Outcome.Refused busy = (Outcome.Refused) refused.get();
        assertThat(busy.refusal()).isEqualTo(Refusal.BUSY);
        assertThat(busy.retryAfter()).isBetween(Duration.ofMillis(10), Duration.ofSeconds(5));
        assertThat(busy.message()).contains("is busy with 2 running or queued calls");

        Desk.latch("free").countDown();
        Desk.latch("busy").countDown();
        assertThat(running.get(30, TimeUnit.SECONDS)).isEqualTo("n2");
        assertThat(waiting.get(30, TimeUnit.SECONDS).decode()).isEqualTo(new Outcome.Succeeded("n2"));
    }

    private static Node n2() {
        return nodes.node("n1")
                .bean(ClusterParts.class)
                .state()
                .view()
                .member("n2")
                .orElseThrow();
    }

    private static byte[] arguments(Object... values) {
        return nodes.node("n1").bean(Engine.class).codec().writeArguments(task("desk.hold"), values);
    }

    private static Attempt attempt(String taskId) {
        return new Attempt(task("desk.hold"), taskId, 1, 0, System.nanoTime() + TimeUnit.MINUTES.toNanos(1), "n1");
    }
}

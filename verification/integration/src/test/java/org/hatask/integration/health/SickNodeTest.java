package org.hatask.integration.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTaskTimeoutException;
import org.hatask.NodeHealthChangedEvent;
import org.hatask.NodeHealthChangedEvent.Status;
import org.hatask.OffRole;
import org.hatask.Retry;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.internal.health.BreakerStatus;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;

/** Tests three running nodes, one of which becomes slow or stuck and then recovers. */
@HaClusterTest(
        classes = SickNodeTest.Application.class,
        properties = {
            "ha.failure-detection.window=5s",
            "ha.failure-detection.minimum-calls=3",
            "ha.tasks.[desk.batch].timeout=1s",
            "ha.tasks.[desk.report].timeout=1s",
            "management.endpoints.web.exposure.include=ha"
        })
@Timeout(120)
@Proof
class SickNodeTest {

    static class Desk {

        static final Map<String, CountDownLatch> SLOW = new ConcurrentHashMap<>();
        static final Map<String, CountDownLatch> STUCK = new ConcurrentHashMap<>();

        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        /** Exceeds {@code slowAfter} on a slow node. */
        @HaTask(slowAfter = "400ms", retry = @Retry(maxAttempts = 3))
        public String quote() throws InterruptedException {
            CountDownLatch slow = SLOW.get(cluster.self().id());
            if (slow != null) {
                slow.await(800, TimeUnit.MILLISECONDS);
            }
            return cluster.self().id();
        }

        /** Runs on the calling node. Ignores interrupts on the node that the test selects. */
        @HaTask(offRole = OffRole.REJECT)
        public String batch() {
            return hold();
        }

        @HaTask(offRole = OffRole.REJECT)
        public String report() {
            return hold();
        }

        private String hold() {
            CountDownLatch stuck = STUCK.get(cluster.self().id());
            while (stuck != null && stuck.getCount() > 0) {
                try {
                    stuck.await();
                } catch (InterruptedException e) {
                    // A stuck task ignores interrupts.
                }
            }
            return cluster.self().id();
        }
    }

    static class Listener {

        final Queue<NodeHealthChangedEvent> heard = new ConcurrentLinkedQueue<>();

        @EventListener
        void hear(NodeHealthChangedEvent event) {
            heard.add(event);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaEndpointAutoConfiguration.class)
    static class Application {

        @Bean
        Desk desk(HaCluster cluster) {
            return new Desk(cluster);
        }

        @Bean
        Listener listener() {
            return new Listener();
        }
    }

    private static HaTestCluster nodes;

    @BeforeEach
    void start(HaTestCluster cluster) {
        nodes = cluster;
    }

    @AfterAll
    static void stop() {
        Desk.STUCK.values().forEach(CountDownLatch::countDown);
    }

    private static String quote() {
        try {
            return nodes.node("n1").bean(Desk.class).quote();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static JsonNode health(String judge, String node) {
        JsonNode report = Operator.read(nodes.node(judge).context(), "members");
        for (JsonNode member : report.path("members")) {
            if (member.path("id").asText().equals(node)) {
                return member.path("health");
            }
        }
        throw new AssertionError(report.toString());
    }

    private static boolean hasStatus(String node, BreakerStatus status) {
        return health("n1", node).path("status").asText().equals(status.name());
    }

    private static Map<String, Long> share(int calls) {
        return IntStream.range(0, calls)
                .mapToObj(i -> quote())
                .collect(Collectors.groupingBy(node -> node, Collectors.counting()));
    }

    @Test
    void aSlowNodeGetsNoTasksUntilItRecovers() throws Exception {
        AtomicBoolean stopped = new AtomicBoolean();
        ExecutorService callers = Executors.newFixedThreadPool(4);
        try {
            for (int i = 0; i < 4; i++) {
                callers.execute(() -> {
                    while (!stopped.get()) {
                        quote();
                    }
                });
            }
            CountDownLatch healed = new CountDownLatch(1);
            Desk.SLOW.put("n3", healed);

            await().untilAsserted(() -> {
                JsonNode health = health("n1", "n3");
                assertThat(health.path("status").asText()).isEqualTo("SLOW");
                assertThat(health.path("reason").asText()).contains("were slow", "desk.quote");
                assertThat(health.path("since").asText()).isNotBlank();
            });
            // While the node is slow, all calls go to other nodes. Some return whenever its counts have aged out.
            await().until(() -> share(30).keySet().size() == 2);
            await().untilAsserted(() -> assertThat(
                            Operator.read(nodes.node("n1").context(), "status").findValuesAsText("text"))
                    .anyMatch(text -> text.startsWith("is SLOW")));

            Desk.SLOW.remove("n3");
            healed.countDown();
            await().until(() -> hasStatus("n3", BreakerStatus.UP));
        } finally {
            stopped.set(true);
            callers.shutdown();
            assertThat(callers.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
        }

        await().untilAsserted(() -> assertThat(share(90))
                .containsOnlyKeys("n1", "n2", "n3")
                .allSatisfy((node, count) -> assertThat(count).isBetween(20L, 40L)));
        await().untilAsserted(() -> assertThat(nodes.node("n1").bean(Listener.class).heard.stream()
                        .filter(event -> event.node().id().equals("n3"))
                        .map(NodeHealthChangedEvent::after))
                .startsWith(Status.UNHEALTHY)
                .endsWith(Status.UNHEALTHY, Status.UP));
    }

    @Test
    void aNodeReportsAStuckTaskAndRecoversWhenTheTaskFinishes() throws Exception {
        String stuckNode = nodes.workers().get(0).id();
        CountDownLatch ended = new CountDownLatch(1);
        Desk.STUCK.put(stuckNode, ended);
        Desk batch = nodes.node(stuckNode).bean(Desk.class);
        // Use a local call, so that the other nodes detect the stuck task only through the mark.
        FutureTask<String> call = new FutureTask<>(batch::batch);
        Thread caller = new Thread(call);
        for (String judge : new String[] {"n1", "n2", "n3"}) {
            for (int i = 0; i < 6; i++) {
                nodes.node(judge).bean(Desk.class).quote();
            }
        }
        caller.start();
        for (String judge : new String[] {"n1", "n2", "n3"}) {
            await().until(() -> health(judge, stuckNode).path("status").asText().equals("UNFIT"));
        }
        assertThat(share(30)).hasSize(2).doesNotContainKey(stuckNode);
        // A stuck task does not block its caller, even on the same node.
        assertThat(call)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withCauseInstanceOf(HaTaskTimeoutException.class)
                .withMessageContaining("no response within");

        ended.countDown();
        Desk.STUCK.remove(stuckNode);
        caller.join(30_000);
        await().until(() -> {
            quote();
            return hasStatus(stuckNode, BreakerStatus.UP);
        });
    }

    @Test
    void aMasterWithAStuckTaskGivesItsMastershipUp() throws Exception {
        String master = nodes.master().id();
        CountDownLatch ended = new CountDownLatch(1);
        Desk.STUCK.put(master, ended);
        Thread caller = new Thread(new FutureTask<>(nodes.node(master).bean(Desk.class)::report));
        caller.start();

        await().until(() -> nodes.node("n1").bean(HaCluster.class).master().isPresent()
                && !nodes.master().id().equals(master));

        Desk.STUCK.remove(master);
        ended.countDown();
        caller.join(30_000);
    }
}

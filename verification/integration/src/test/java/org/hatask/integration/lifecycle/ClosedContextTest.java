package org.hatask.integration.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.apache.curator.test.TestingServer;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.integration.TestNodes;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.support.TestZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts and closes applications with HikariCP, Micrometer, the actuator and links in one thread, as a test suite does. */
@Extended
@Timeout(180)
class ClosedContextTest {

    private static final Pattern OWN_THREAD = Pattern.compile("ha-.*|HttpClient-.*|Curator-.*|.*-(Send|Event)Thread.*");

    static class Desk {
        @HaTask(role = Role.MASTER)
        public void onMaster() {}

        @HaTask(role = Role.WORKER)
        public void onWorker() {}

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(concurrency = 2))
        public CompletableFuture<Integer> stored() {
            return CompletableFuture.completedFuture(1);
        }
    }

    @MasterOnly(group = "feeds")
    static class Feed {
        @Scheduled(cron = "-")
        void poll() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Desk.class, Feed.class})
    static class Application {}

    @Configuration(proxyBeanMethods = false)
    static class Empty {}

    static class FailsEarly implements SmartInitializingSingleton {
        @Override
        public void afterSingletonsInstantiated() {
            throw new IllegalStateException("cannot start");
        }
    }

    private final String database = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    private final Map<String, Reference<Object>> contexts = new HashMap<>();

    /** Outlive their contexts, as they do in HikariCP's thread-local. */
    private final List<MeterRegistry> registries = new ArrayList<>();

    @Test
    void closedAndFailedContextsAreCollectedAndLeaveNoThread() throws Exception {
        Set<Thread> threadsBefore = Thread.getAllStackTraces().keySet();

        useTwoNodesOnTheDatabase();
        AtomicReference<Engine> closedEngine = new AtomicReference<>(failOnceAndThenStartOnZooKeeper());

        // The threads must end even while another library references an engine.
        awaitAfterCollection(() -> assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(thread -> !threadsBefore.contains(thread))
                .noneMatch(thread -> OWN_THREAD.matcher(thread.getName()).matches()));

        closedEngine.set(null);
        // Spring Boot's logging system keeps the environment of the last application.
        new SpringApplicationBuilder(Empty.class)
                .web(WebApplicationType.NONE)
                .run()
                .close();
        awaitAfterCollection(() -> assertThat(contexts.keySet())
                .filteredOn(id -> contexts.get(id).get() != null)
                .isEmpty());
        Reference.reachabilityFence(registries);
    }

    private static void awaitAfterCollection(Runnable assertion) {
        await().pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
            System.gc();
            assertion.run();
        });
    }

    private Engine failOnceAndThenStartOnZooKeeper() throws Exception {
        try (TestingServer zooKeeper = TestZooKeeper.start(200)) {
            String[] onZooKeeper = {
                "ha.coordination.type=zookeeper", "ha.zookeeper.connect-string=" + zooKeeper.getConnectString()
            };
            assertThatThrownBy(() -> node("failed")
                            .sources(FailsEarly.class)
                            .properties(onZooKeeper)
                            .run())
                    .hasStackTraceContaining("cannot start");
            try (ConfigurableApplicationContext context =
                    node("on-zookeeper").properties(onZooKeeper).run()) {
                return context.getBean(Engine.class);
            }
        }
    }

    private void useTwoNodesOnTheDatabase() throws Exception {
        try (ConfigurableApplicationContext first = node("n1").run();
                ConfigurableApplicationContext second = node("n2").run()) {
            Desk desk = second.getBean(Desk.class);
            desk.onMaster();
            desk.onWorker();
            second.getBean(TransactionTemplate.class)
                    .execute(status -> desk.stored())
                    .get();

            // A running node must keep the sources of its gauges.
            System.gc();
            MeterRegistry registry = first.getBean(MeterRegistry.class);
            await().untilAsserted(() -> assertThat(List.of(
                            "ha.cluster.members",
                            "ha.concerns",
                            "ha.breaker.state",
                            "ha.executor.queued",
                            "ha.group.partitions",
                            "ha.durable.tasks",
                            "ha.limit.running"))
                    .allSatisfy(name ->
                            assertThat(registry.get(name).gauge().value()).isNotNaN()));
        }
    }

    private SpringApplicationBuilder node(String id) {
        MeterRegistry registry = new SimpleMeterRegistry();
        registries.add(registry);
        return TestNodes.application(Application.class)
                .initializers(context -> {
                    contexts.put(id, new WeakReference<>(context));
                    ((GenericApplicationContext) context).registerBean(MeterRegistry.class, () -> registry);
                })
                .properties(
                        TestNodes.KEY,
                        "spring.autoconfigure.exclude=",
                        // With tracing, Spring Boot's Prometheus registry references the context.
                        "management.prometheus.metrics.export.enabled=false",
                        "management.endpoints.web.exposure.include=health,ha",
                        "spring.datasource.url=" + database,
                        "ha.alerts.webhook-url=http://127.0.0.1:1/chat",
                        "ha.coordination.type=jdbc",
                        "ha.task-store.type=jdbc",
                        "ha.node.id=" + id);
    }
}

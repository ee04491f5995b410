package org.hatask.integration.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import jakarta.annotation.PreDestroy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hatask.HaCluster;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.MasterElectedEvent;
import org.hatask.MasterGainedEvent;
import org.hatask.MasterLostEvent;
import org.hatask.NodeJoinedEvent;
import org.hatask.NodeLeftEvent;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests nodes that join and leave the cluster. */
@HaClusterTest(nodes = 2, classes = LifecycleTest.InMemory.class)
@Timeout(300)
@Extended
class LifecycleTest {

    static class Desk {

        static final Queue<String> HELD = new ConcurrentLinkedQueue<>();

        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask
        public String any() throws InterruptedException {
            new CountDownLatch(1).await(3, TimeUnit.MILLISECONDS);
            return cluster.self().id();
        }

        @HaTask(role = Role.MASTER)
        public void hold() throws InterruptedException {
            HELD.add("held");
            try {
                new CountDownLatch(1).await();
            } finally {
                HELD.add("let go");
            }
        }

        @HaTask(role = Role.MASTER)
        public String master() throws InterruptedException {
            long epoch = TaskContext.current().epoch().orElseThrow();
            new CountDownLatch(1).await(3, TimeUnit.MILLISECONDS);
            TaskContext.current().checkMaster();
            return cluster.self().id() + " " + epoch;
        }
    }

    static class Events {

        final Queue<Object> seen = new ConcurrentLinkedQueue<>();

        @EventListener({
            MasterElectedEvent.class,
            MasterGainedEvent.class,
            MasterLostEvent.class,
            NodeJoinedEvent.class,
            NodeLeftEvent.class
        })
        void on(Object event) {
            seen.add(event);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application extends Beans {}

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class InMemory extends Beans {}

    static class Beans {

        @Bean
        Desk desk(HaCluster cluster) {
            return new Desk(cluster);
        }

        @Bean
        Events events() {
            return new Events();
        }
    }

    /** Background work of the application that continues during the shutdown. */
    static class Worker {

        static final int CALLS_AFTER_THE_STOP = 300;
        static final Queue<Object> SEEN = new ConcurrentLinkedQueue<>();

        private final Desk desk;
        private final CountDownLatch began = new CountDownLatch(1);
        private volatile boolean stopping;

        Worker(Desk desk) {
            this.desk = desk;
        }

        @EventListener
        void on(ContextClosedEvent event) {
            stopping = true;
        }

        @Scheduled(fixedDelay = 1)
        void loop() {
            if (stopping) {
                return; // Fired once more before the scheduler was stopped.
            }
            for (int left = CALLS_AFTER_THE_STOP; left > 0; ) {
                boolean counts = stopping;
                call(counts);
                left -= counts ? 1 : 0;
                began.countDown();
            }
        }

        @PreDestroy
        void end() {
            call(true);
        }

        private void call(boolean counts) {
            try {
                String node = desk.any();
                if (counts) {
                    SEEN.add(node);
                }
            } catch (Throwable e) {
                SEEN.add(e);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @Import(Application.class)
    static class WorkingApplication {

        @Bean
        Worker worker(Desk desk) {
            return new Worker(desk);
        }
    }

    private final List<AutoCloseable> open = new ArrayList<>();

    /** Runs blocking callers. The JDK's common pool is unsuitable, because its size depends on the machine. */
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void closeAll() throws Exception {
        threads.shutdownNow();
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
    }

    private TestNodes nodes() throws Exception {
        TestNodes nodes = new TestNodes(Application.class);
        open.add(nodes);
        return nodes;
    }

    @Proof
    @Test
    void anOrderlyStopOfTheMasterUnderLoadFailsNoCall() throws Exception {
        TestNodes nodes = nodes().startAll("n1", "n2", "n3");
        String master = nodes.masterId();
        long epoch = nodes.mastership(master).heldEpoch();
        AtomicBoolean stop = new AtomicBoolean();
        Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
        Map<String, Integer> mastersSeen = new ConcurrentHashMap<>();
        List<CompletableFuture<Void>> callers = new ArrayList<>();
        // Callers on the master would be HTTP requests, for which the web server waits.
        // A test with real processes covers those.
        for (String id : nodes.workerIds()) {
            Desk desk = nodes.bean(id, Desk.class);
            for (int i = 0; i < 4; i++) {
                callers.add(CompletableFuture.runAsync(
                        () -> {
                            while (!stop.get()) {
                                try {
                                    desk.any();
                                    mastersSeen.merge(desk.master(), 1, Integer::sum);
                                } catch (Throwable e) {
                                    failures.add(e);
                                }
                            }
                        },
                        threads));
            }
        }
        await().until(() -> mastersSeen.values().stream().anyMatch(count -> count > 50));

        nodes.stop(master);

        await().until(() -> mastersSeen.keySet().stream().anyMatch(seen -> !seen.startsWith(master)));
        stop.set(true);
        callers.forEach(CompletableFuture::join);
        assertThat(failures).isEmpty();
        assertThat(mastersSeen.keySet()).hasSize(2).anyMatch(seen -> seen.equals(master + " " + epoch));
        assertThat(nodes.bean(nodes.masterId(), HaCluster.class).epoch()).hasValue(epoch + 1);
    }

    @Test
    void backgroundWorkCanCallTasksUntilItHasFinished() throws Exception {
        TestNodes nodes = nodes().startAll("n1");
        nodes.start(WorkingApplication.class, "n2");
        nodes.awaitAgreement();
        nodes.bean("n2", Worker.class).began.await();

        nodes.stop("n2");

        assertThat(Worker.SEEN).hasSize(Worker.CALLS_AFTER_THE_STOP + 1).allMatch(seen -> seen instanceof String);
    }

    @Test
    void aTaskIsCancelledWhenItsCallerCrashes(HaTestCluster nodes) throws Exception {
        String other = nodes.workers().get(0).id();
        CompletableFuture<Void> call = CompletableFuture.runAsync(
                () -> {
                    try {
                        nodes.node(other).bean(Desk.class).hold();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                },
                threads);
        await().until(() -> Desk.HELD.contains("held"));

        // Simulates a kill as the master sees one. The links break first, and the member record disappears later.
        nodes.node(other).bean(Engine.class).transport().close();
        await().during(Duration.ofSeconds(1)).until(() -> !Desk.HELD.contains("let go"));
        nodes.node(other).bean(ClusterParts.class).membership().close();

        await().until(() -> Desk.HELD.contains("let go"));
        assertThat(call).failsWithin(TestNodes.TIMEOUT).withThrowableThat().withCauseInstanceOf(HaException.class);
    }

    @Test
    void aChangeOfMasterAndOfMembersIsPublishedAsEventsOnAnotherNode(HaTestCluster nodes) throws Exception {
        String master = nodes.master().id();
        String other = nodes.workers().get(0).id();
        Queue<Object> seen = nodes.node(other).bean(Events.class).seen;

        nodes.stop(master);

        await().until(() -> seen.contains(MasterGainedEvent.of(2)));
        await().until(() -> seen.stream()
                .anyMatch(event ->
                        event instanceof NodeLeftEvent left && left.node().id().equals(master)));
        await().until(() -> seen.stream()
                .anyMatch(event -> event instanceof MasterElectedEvent elected
                        && elected.epoch() == 2
                        && elected.node().equals(other)
                        && elected.cause().contains(master)));
        assertThat(seen).filteredOn(NodeJoinedEvent.class::isInstance).hasSize(2);
    }

    @Test
    void aPureDispatcherCallsButExecutesNothingAndNeverLeads(HaTestCluster nodes) throws Exception {
        // Make the dispatcher the first node of the cluster, which would normally become master.
        List.of("n1", "n2").forEach(nodes::stop);
        nodes.add("d1", "ha.node.accepts-tasks=false");
        nodes.restart("n1");

        for (int i = 0; i < 10; i++) {
            assertThat(nodes.node("d1").bean(Desk.class).any()).isEqualTo("n1");
        }
        assertThat(nodes.node("d1").bean(Desk.class).master()).startsWith("n1 ");
    }

    @Test
    void aNodeStartedBeforeZooKeeperIsNotReadyUntilItHasJoined() throws Exception {
        TestNodes nodes = nodes();
        nodes.zooKeeper().stop();
        ConfigurableApplicationContext node = nodes.start("n1");
        ApplicationAvailability availability = node.getBean(ApplicationAvailability.class);
        assertThat(availability.getReadinessState()).isEqualTo(ReadinessState.REFUSING_TRAFFIC);

        nodes.zooKeeper().restart();

        await().atMost(Duration.ofSeconds(150))
                .until(() -> availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC);
        nodes.awaitAgreement();
        assertThat(node.getBean(Desk.class).master()).startsWith("n1 ");
    }

    @Test
    void duringAZooKeeperOutageAnyTasksContinueAndMasterTasksResumeAfterIt() throws Exception {
        TestNodes nodes = nodes().startAll("n1", "n2");
        String other = nodes.workerIds().get(0);
        Desk desk = nodes.bean(other, Desk.class);
        String master = nodes.masterId();

        nodes.zooKeeper().stop();
        // The lease expires.
        await().until(() -> !nodes.mastership(master).isHeld());
        for (int i = 0; i < 50; i++) {
            assertThat(desk.any()).isIn("n1", "n2");
        }
        nodes.zooKeeper().restart();

        assertThat(desk.master()).isNotBlank();
        await().until(() -> nodes.bean("n1", HaCluster.class).members().size() == 2);
    }
}

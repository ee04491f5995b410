package org.hatask.integration.masteronly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.masteronly.ComponentMonitor;
import org.hatask.internal.masteronly.ComponentStatus;
import org.hatask.internal.masteronly.ComponentStatus.ComponentState;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests {@link MasterOnly} beans in a cluster with an elected master. */
@HaClusterTest(
        nodes = 0,
        classes = MasterOnlyTest.Application.class,
        properties = "management.endpoints.web.exposure.include=ha")
@Timeout(180)
class MasterOnlyTest {

    /** The events of all nodes, in order, such as {@code start feed n1}. */
    private static final List<String> LOG = new CopyOnWriteArrayList<>();

    /** The events that throw. */
    private static final Set<String> FAILING = ConcurrentHashMap.newKeySet();

    /** The events that block until {@link #release} opens. */
    private static final Set<String> BLOCKING = ConcurrentHashMap.newKeySet();

    private static volatile CountDownLatch release = new CountDownLatch(0);

    @BeforeEach
    void clear() {
        LOG.clear();
        FAILING.clear();
        BLOCKING.clear();
        release = new CountDownLatch(1);
    }

    @AfterEach
    void unblock() {
        release.countDown();
    }

    private static void record(String event) {
        LOG.add(event);
        if (FAILING.contains(event)) {
            throw new IllegalStateException("no line to the exchange");
        }
        if (BLOCKING.contains(event)) {
            try {
                release.await();
                LOG.add("finished " + event);
            } catch (InterruptedException e) {
                LOG.add("interrupted " + event);
            }
        }
    }

    static class Feed implements SmartLifecycle {

        final String id;
        volatile boolean running;
        volatile TaskContext context;

        Feed(String id) {
            this.id = id;
        }

        @Override
        public void start() {
            record("start " + id);
            context = TaskContext.current();
            running = true;
        }

        @Override
        public void stop() {
            record("stop " + id);
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }

    @MasterOnly
    static class Ticker {

        private final String node;

        Ticker(String node) {
            this.node = node;
        }

        @Scheduled(fixedDelay = 3_600_000)
        public void tick() {
            record("tick " + node);
        }

        @Scheduled(fixedDelay = 50)
        public void poll() {
            if (FAILING.contains("poll " + node)) {
                record("poll " + node);
            }
        }

        @EventListener
        public void on(String event) {
            record(event + " " + node + " in epoch "
                    + TaskContext.current().epoch().orElseThrow());
        }
    }

    static class Prices extends Feed {

        private final Ledger ledger;

        Prices(String id, Ledger ledger) {
            super(id);
            this.ledger = ledger;
        }

        @HaTask(role = Role.MASTER, group = "${prices.group:prices}")
        public String quote() {
            return id + " " + running;
        }

        @Scheduled(fixedDelay = 50)
        @HaTask(role = Role.MASTER, group = "${prices.group:prices}")
        public void refresh() {
            LOG.add("refresh " + id + " " + running + " " + ledger.where());
        }
    }

    static class Ledger {

        private final String node;

        Ledger(String node) {
            this.node = node;
        }

        @HaTask(role = Role.MASTER)
        public String where() {
            return node;
        }

        @HaTask(role = Role.MASTER, timeout = "2m")
        public void settle() {
            record("settle " + node);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @ImportAutoConfiguration({HaEndpointAutoConfiguration.class, HaTaskStoreAutoConfiguration.class})
    static class Application {

        @Value("${ha.node.id}")
        private String node = "";

        @Bean
        Ledger ledger() {
            return new Ledger(node);
        }

        @Bean
        Ticker ticker() {
            return new Ticker(node);
        }

        /** Calls a task of its own master while it stops. */
        @Bean
        @MasterOnly
        Feed feed(Ledger ledger) {
            return new Feed("feed " + node) {
                @Override
                public void stop() {
                    super.stop();
                    if (LOG.contains("flush")) {
                        LOG.add("flushed to " + ledger.where());
                    }
                }
            };
        }

        @Bean
        @MasterOnly(group = "${news.group:news}", requires = "${news.requires:}")
        @ConditionalOnProperty("news")
        Feed news() {
            return new Feed("news " + node);
        }

        @Bean
        @MasterOnly(group = "${extra}")
        @ConditionalOnProperty("extra")
        Feed extra() {
            return new Feed("extra " + node);
        }

        @Bean
        @MasterOnly(group = "${prices.group:prices}")
        @ConditionalOnProperty("prices")
        Prices prices(Ledger ledger) {
            return new Prices("prices " + node, ledger);
        }
    }

    private static ComponentStatus status(HaTestNode node, String name) {
        return node.bean(MasterComponents.class).statuses().stream()
                .filter(status -> status.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the state and the node of a bean, as the endpoint of the given node shows them. */
    private static String shown(HaTestNode node, String name) {
        return node.bean(HaEndpoint.class).report().components().stream()
                .filter(component -> component.name().equals(name))
                .map(component -> component.state() + " on " + component.node())
                .findFirst()
                .orElseThrow();
    }

    private static void awaitState(HaTestNode node, String name, ComponentState state) {
        await().atMost(Duration.ofSeconds(60)).until(() -> status(node, name).state(), state::equals);
    }

    private static void awaitLog(String event) {
        await().atMost(Duration.ofSeconds(60)).until(() -> LOG, log -> log.contains(event));
    }

    /** Waits until {@code /actuator/ha/status} of a node has a concern about the affected node. */
    private static void awaitConcern(HaTestNode node, String runbook, String affected) {
        await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            var response = (WebEndpointResponse<?>) node.bean(HaEndpoint.class).reportSection("status");
            HaReport.ClusterStatus status = (HaReport.ClusterStatus) response.getBody();
            assertThat(status.level()).isEqualTo(HaReport.StatusLevel.DEGRADED);
            assertThat(status.concerns())
                    .anyMatch(concern -> concern.runbook().endsWith(runbook) && affected.equals(concern.node()));
        });
    }

    /** Returns how often a bean was started on another node than before. */
    private static long moves(String bean) {
        List<String> starts =
                LOG.stream().filter(event -> event.startsWith("start " + bean)).toList();
        return IntStream.range(1, starts.size())
                .filter(i -> !starts.get(i).equals(starts.get(i - 1)))
                .count();
    }

    private static Feed feed(HaTestNode node) {
        return node.context().getBean("feed", Feed.class);
    }

    private static CompletableFuture<?> promote(HaTestNode node) {
        return CompletableFuture.supplyAsync(() -> Operator.execute(node.context(), CommandKind.PROMOTE, node.id()));
    }

    @Test
    @Extended
    void aBeanWithAGroupMovesWhileAStoppingMasterFinishesItsTasks(HaTestCluster cluster) {
        BLOCKING.add("settle n1");
        // The weight keeps the group on n1 when n2 joins.
        HaTestNode n1 =
                cluster.add("n1", "news=true", "ha.node.weight=100", "spring.lifecycle.timeout-per-shutdown-phase=2m");
        awaitLog("start news n1");
        HaTestNode n2 = cluster.add("n2", "news=true");
        CompletableFuture<Void> task = CompletableFuture.runAsync(n2.bean(Ledger.class)::settle);
        awaitLog("settle n1");
        assertThat(status(n1, "news").state()).isEqualTo(ComponentState.RUNNING);

        CompletableFuture<Void> stop = cluster.beginStop("n1");
        awaitLog("start news n2");
        awaitLog("stop feed n1");
        assertThat(task).isNotDone();
        assertThat(LOG).doesNotContain("start feed n2");

        release.countDown();
        stop.join();
        awaitLog("start feed n2");
    }

    @Test
    void beansRunOnlyOnTheMasterAndHaveStoppedBeforeTheyStartOnTheNextOne(HaTestCluster cluster) {
        BLOCKING.add("tick n1");
        HaTestNode n1 = cluster.add("n1");
        HaTestNode n2 = cluster.add("n2");
        awaitLog("tick n1");
        n1.context().publishEvent("order");
        n2.context().publishEvent("order");
        assertThat(LOG).containsExactly("start feed n1", "tick n1", "order n1 in epoch 1");
        TaskContext first = feed(n1).context;

        LOG.add("flush");
        promote(n2);
        await().until(first::isCancelled);
        first.checkMaster();
        release.countDown();
        awaitLog("tick n2");
        assertThat(LOG).containsSubsequence("finished tick n1", "stop feed n1", "flushed to n1", "start feed n2");
        assertThat(status(n2, "feed").epoch()).isEqualTo(2);

        LOG.clear();
        cluster.stop("n2");
        awaitLog("tick n1");
        assertThat(LOG).containsSubsequence("stop feed n2", "start feed n1", "tick n1");
        feed(n1).context.checkMaster();
        assertThatThrownBy(first::checkMaster).isInstanceOf(StaleEpochException.class);
    }

    @Test
    void aLostLeaseInterruptsAndStopsTheBeansAtOnce(HaTestCluster cluster) {
        BLOCKING.add("tick n1");
        HaTestNode n1 = cluster.add("n1", "news=true", "spring.lifecycle.timeout-per-shutdown-phase=10m");
        awaitLog("tick n1");
        awaitLog("start news n1");
        cluster.add("n2", "news=true", "ha.node.master-eligible=false");

        cluster.cut("n1");

        awaitLog("interrupted tick n1");
        awaitState(n1, "feed", ComponentState.STANDBY);
        awaitState(n1, "news", ComponentState.STANDBY);
        assertThatThrownBy(feed(n1).context::checkMaster).isInstanceOf(StaleEpochException.class);
    }

    @Test
    @Extended
    void groupsSpreadOverTheNodesAndASlowStartDelaysOnlyTheTasksOfItsBean(HaTestCluster cluster) {
        BLOCKING.add("start prices n1");
        HaTestNode n1 = cluster.add("n1", "prices=true", "news=true");
        awaitLog("start prices n1");
        CompletableFuture<String> quote = n1.call(Prices.class, Prices::quote);
        awaitLog("start news n1");
        awaitLog("tick n1");
        assertThat(n1.bean(Ledger.class).where()).isEqualTo("n1");
        release.countDown();
        assertThat(quote.join()).isEqualTo("prices n1 true");

        HaTestNode n2 = cluster.add("n2", "prices=true", "news=true");

        awaitLog("start news n2");
        assertThat(LOG).containsSubsequence("stop news n1", "start news n2").containsOnlyOnce("start prices n1");
        assertThat(n2.bean(Prices.class).quote()).isEqualTo("prices n1 true");
        await().atMost(Duration.ofSeconds(60)).until(() -> shown(n1, "news"), "RUNNING on n2"::equals);
        await().atMost(Duration.ofSeconds(60)).until(() -> shown(n2, "feed"), "RUNNING on n1"::equals);
    }

    @Proof
    @Test
    void aBeanWithTasksAndAScheduleMovesToTheNodeWithItsLabel(HaTestCluster cluster) {
        String[] version = {"prices=true", "news=true", "news.group=prices", "news.requires=eu"};
        HaTestNode n1 = cluster.add("n1", version);
        cluster.add("n2", version[0], version[1], version[2], version[3], "ha.node.labels=eu");

        awaitLog("refresh prices n2 true n1");

        assertThat(n1.bean(Prices.class).quote()).isEqualTo("prices n2 true");
        assertThat(LOG).contains("start news n2").noneMatch(event -> event.matches(".*(prices|news) n1.*|.*false.*"));
    }

    @Test
    @Extended
    void aBeanThatKeepsFailingMovesTheMastershipToAnotherNode(HaTestCluster cluster) {
        HaTestNode n1 = cluster.add("n1");
        awaitState(n1, "feed", ComponentState.RUNNING);
        feed(n1).running = false;
        await().until(() -> LOG.lastIndexOf("start feed n1") > LOG.indexOf("stop feed n1")
                && LOG.contains("stop feed n1")
                && feed(n1).running);
        HaTestNode n2 = cluster.add("n2");

        FAILING.add("start feed n1");
        feed(n1).running = false;

        awaitState(n2, "feed", ComponentState.RUNNING);
        assertThat(status(n1, "feed").problem()).contains("no line to the exchange");
        assertThat(LOG).containsOnlyOnce("tick n1");

        AtomicLong nanos = new AtomicLong();
        ClusterState state = n1.bean(ClusterParts.class).state();
        ComponentMonitor monitor =
                new ComponentMonitor(n1.bean(MasterComponents.class), state, () -> {}, stuck -> {}, nanos::get);
        await().until(() -> {
            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            monitor.check();
            return state.view().self().components().failedGroups().isEmpty();
        });
        assertThat(status(n1, "feed").problem()).isNull();
    }

    @Extended
    @ParameterizedTest
    @ValueSource(strings = {"leader-latch", "lowest-node-id"})
    void beansThatFailEverywhereCauseNoElectionLoop(String strategy, HaTestCluster cluster) {
        HaTestNode n1 = cluster.add("n1", "news=true", "ha.election.strategy=" + strategy, "ha.node.weight=100");
        HaTestNode n2 = cluster.add("n2", "news=true", "ha.election.strategy=" + strategy, "ha.node.weight=1");
        awaitState(n1, "feed", ComponentState.RUNNING);
        awaitState(n1, "news", ComponentState.RUNNING);

        // The lower id and the higher weight would both bring the masterships back to n1.
        FAILING.addAll(List.of("start feed n1", "start feed n2", "start news n1", "start news n2"));
        feed(n1).running = false;
        n1.context().getBean("news", Feed.class).running = false;

        ClusterState state = n1.bean(ClusterParts.class).state();
        await().atMost(Duration.ofSeconds(60))
                .until(() -> state.view().members().stream()
                        .allMatch(node -> node.components().failedGroups().equals(Set.of("", "news"))));

        await().during(Duration.ofSeconds(10))
                .atMost(Duration.ofSeconds(20))
                .until(() -> Stream.of("feed", "news").allMatch(bean -> moves(bean) == 1));
        for (HaTestNode node : List.of(n1, n2)) {
            awaitConcern(node, "component-failed", "n1");
            awaitConcern(node, "component-failed", "n2");
        }
        long groupEpoch = state.view().assignment().lastEpoch();
        assertThat(cluster.master().bean(Ledger.class).where())
                .isEqualTo(cluster.master().id());
        assertThat(status(cluster.master(), "feed").problem()).contains("no line");

        FAILING.clear();
        awaitState(cluster.master(), "feed", ComponentState.RUNNING);
        assertThat(state.view().assignment().lastEpoch()).isEqualTo(groupEpoch);
    }

    @Proof
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBeanThatDoesNotStopBreaksTheLivenessAndBlocksTheHandOver(boolean stopThrows, HaTestCluster cluster) {
        (stopThrows ? FAILING : BLOCKING).add("stop feed n1");
        HaTestNode n1 = cluster.add("n1", "spring.lifecycle.timeout-per-shutdown-phase=1s");
        HaTestNode n2 = cluster.add("n2");
        ApplicationAvailability availability = n1.bean(ApplicationAvailability.class);
        awaitState(n1, "feed", ComponentState.RUNNING);

        promote(n2);

        awaitState(n1, "feed", ComponentState.STUCK);
        await().until(() -> availability.getLivenessState() == LivenessState.BROKEN);
        awaitConcern(n1, "component-stuck", "n1");
        awaitConcern(n2, "component-stuck", "n1");
        assertThat(LOG).doesNotContain("start feed n2");
        FAILING.clear();
        release.countDown();
        awaitLog("start feed n2");
        await().until(() -> availability.getLivenessState() == LivenessState.CORRECT);
    }

    @Test
    @Extended
    void aScheduledMethodThatThrowsIsReportedOnAllNodesUntilItSucceeds(HaTestCluster cluster) {
        HaTestNode n1 = cluster.add("n1");
        HaTestNode n2 = cluster.add("n2");
        awaitState(n1, "ticker", ComponentState.RUNNING);

        FAILING.add("poll n1");

        awaitConcern(n1, "component-failed", "n1");
        awaitConcern(n2, "component-failed", "n1");
        assertThat(status(n1, "ticker").problem()).contains("poll", "no line to the exchange");
        FAILING.clear();
        await().until(() -> status(n1, "ticker").problem() == null);
        assertThat(LOG).containsOnlyOnce("tick n1").doesNotContain("tick n2");
    }

    @Test
    void aHandOverWaitsWhileStopThrowsAndTheBeanKeepsRunning(HaTestCluster cluster) {
        FAILING.add("stop feed n1");
        HaTestNode n1 = cluster.add("n1");
        HaTestNode n2 = cluster.add("n2");
        awaitState(n1, "feed", ComponentState.RUNNING);

        promote(n2);

        awaitConcern(n2, "component-failed", "n1");
        await().until(() -> LOG.indexOf("stop feed n1") < LOG.lastIndexOf("stop feed n1"));
        assertThat(LOG).doesNotContain("start feed n2");
        FAILING.clear();
        awaitLog("start feed n2");
        assertThat(feed(n1).running).isFalse();
    }

    @Proof
    @Test
    void aHangingStartIsInterruptedAndMovesTheMastershipToAnotherNode(HaTestCluster cluster) {
        BLOCKING.add("start feed n1");
        HaTestNode n1 = cluster.add("n1", "ha.master-only.start-timeout=1s");
        awaitLog("tick n1");
        awaitConcern(n1, "component-failed", "n1");

        cluster.add("n2");

        awaitLog("start feed n2");
        assertThat(LOG).containsSubsequence("interrupted start feed n1", "stop feed n1", "start feed n1");
        assertThat(status(n1, "feed").problem()).contains("has not returned within 1s");
    }

    @Proof
    @Test
    void aBeanThatOnlyTheNewVersionHasMovesItsGroupToThatVersionOrIsReportedMissing(HaTestCluster cluster) {
        // The weight keeps load balancing from moving the group.
        cluster.add("n1", "news=true", "ha.node.weight=100");
        awaitLog("start news n1");

        cluster.add("n2", "news=true", "extra=news", "ha.node.weight=1");
        awaitLog("start extra n2");

        HaTestNode n3 = cluster.add("n3", "prices=true", "prices.group=");
        assertThat(shown(n3, "prices")).isEqualTo("MISSING on n1");
    }

    @Proof
    @Test
    void aGroupFollowsTheMasterThatAnOperatorChooses(HaTestCluster cluster) {
        cluster.add("n1", "news=true", "ha.topology=primary-backup");
        cluster.add("n2", "news=true", "ha.topology=primary-backup");
        awaitLog("start news n1");

        cluster.promote("n2");

        awaitLog("start news n2");
        assertThat(LOG).containsSubsequence("stop news n1", "start news n2");
    }

    @Proof
    @Test
    void aVersionThatMovesABeanToAnotherGroupIsRefused(HaTestCluster cluster) {
        cluster.add("n1", "news=true");

        assertThatThrownBy(() -> cluster.add("n2", "news=true", "news.group=other"))
                .hasStackTraceContaining("@MasterOnly bean 'news' has role MASTER in group 'other' here");
    }
}

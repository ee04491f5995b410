package org.hatask.integration.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseServer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests that a master which an operator has chosen works through an outage of a real coordination store. */
@Proof
@Timeout(180)
class AppointedMasterOutageTest {

    private static final List<String> IDS = List.of("n1", "n2");
    private static final List<String> EVENTS = new CopyOnWriteArrayList<>();
    private static volatile CountDownLatch endOfRun;

    @WithoutLogin
    @EnableScheduling
    @Import({TopologiesTest.Desk.class, Poller.class, Report.class})
    static class Application {}

    @MasterOnly
    static class Poller implements SmartLifecycle {

        private volatile boolean running;

        @Override
        public void start() {
            running = true;
            EVENTS.add("bean started");
        }

        @Override
        public void stop() {
            running = false;
            EVENTS.add("bean stopped");
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }

    static class Report {

        @HaTask(role = Role.MASTER)
        @Scheduled(fixedDelay = 3_600_000)
        public void write() throws InterruptedException {
            EVENTS.add("run started");
            endOfRun.await();
            EVENTS.add("run finished");
        }
    }

    @BeforeEach
    void reset() {
        EVENTS.clear();
        endOfRun = new CountDownLatch(1);
    }

    @Test
    void aPrimaryWorksWithoutZooKeeperUntilItsLeaseEnds() throws Exception {
        try (TestNodes nodes = new TestNodes(Application.class, "ha.topology=primary-backup", "ha.standby=cold")) {
            start(nodes);

            nodes.zooKeeper().stop();
            assertThatWorkContinues(nodes, "n1");
            nodes.zooKeeper().restart();
            assertThatNothingRestarts(nodes);

            nodes.zooKeeper().stop();
            Instant outage = Instant.now();

            await().atMost(TestNodes.TIMEOUT).until(() -> IDS.stream().noneMatch(id -> canRunOnMaster(nodes, id)));
            for (String id : IDS) {
                // The backup learns of the expiry from heartbeats, which reach its two links at different times.
                HaReport report =
                        await().until(nodes.bean(id, HaEndpoint.class)::report, each -> each.masterless() != null);
                assertThat(report.masterless().since()).isAfter(outage.plusSeconds(5));
                assertThat(report.status().toString()).contains("The appointed node becomes primary when ZooKeeper");
            }
            await().until(() -> EVENTS.contains("bean stopped") && !isReady(nodes, "n1"));
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aMasterAndItsSlaveWorkWithoutTheDatabase() throws Exception {
        try (DatabaseServer database = DatabaseServer.postgreSql();
                TestNodes nodes = new TestNodes(
                        Application.class,
                        "ha.topology=master-slave",
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=" + database.url(),
                        "spring.datasource.username=" + database.user(),
                        "ha.jdbc.initialize-schema=always",
                        "ha.coordination.type=jdbc")) {
            start(nodes);

            database.kill();
            assertThatWorkContinues(nodes, "n2");
            database.restart();
            assertThatNothingRestarts(nodes);
        }
    }

    private static void start(TestNodes nodes) {
        for (String id : IDS) {
            nodes.start(id, "ha.coordination.session-timeout=24s", "ha.task-store.type=none");
            nodes.awaitAgreement();
        }
        await().until(() -> EVENTS.containsAll(List.of("bean started", "run started")));
    }

    private static void assertThatWorkContinues(TestNodes nodes, String worker) throws InterruptedException {
        await().until(() -> IDS.stream().noneMatch(id -> isConnected(nodes, id)));
        assertThat(nodes.bean("n1", HaCluster.class).isMaster()).isTrue();
        for (String id : IDS) {
            TopologiesTest.Desk desk = nodes.bean(id, TopologiesTest.Desk.class);
            assertThat(desk.master()).isEqualTo("n1");
            assertThat(desk.worker()).isEqualTo(worker);
            assertThat(desk.any()).isIn("n1", worker);
            assertThat(canRunOnMaster(nodes, id)).isTrue();
            assertThat(status(nodes, id).toString())
                    .contains("coordination-lost")
                    .doesNotContain("no-master");
        }
        assertThat(isReady(nodes, "n1")).isTrue();
        assertThat(isReady(nodes, worker)).isTrue();
        endOfRun.countDown();
    }

    private static void assertThatNothingRestarts(TestNodes nodes) {
        await().until(() -> IDS.stream().allMatch(id -> isConnected(nodes, id)));
        StoreSession session = nodes.bean("n1", ClusterParts.class).store().session();
        await("a renewal").until(session::isConfirmed);

        assertThat(nodes.mastership("n1").heldEpoch()).isEqualTo(1);
        assertThat(EVENTS).containsExactlyInAnyOrder("bean started", "run started", "run finished");
    }

    private static boolean isConnected(TestNodes nodes, String id) {
        return nodes.bean(id, ClusterParts.class).store().session() != null;
    }

    private static boolean isReady(TestNodes nodes, String id) {
        return nodes.bean(id, ApplicationAvailability.class).getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC;
    }

    private static JsonNode status(TestNodes nodes, String id) {
        return Operator.read(nodes.node(id), "status");
    }

    private static boolean canRunOnMaster(TestNodes nodes, String id) {
        return status(nodes, id).path("canRun").path("MASTER").asBoolean();
    }
}

package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.support.Extended;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.hatask.takeover.TakeoverNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import tools.jackson.databind.JsonNode;

/**
 * Other nodes take over the mastership and the claimed tasks of a killed node, but not those of a paused node. Sessions and leases
 * outlast the test, so their expiry cannot be the cause.
 */
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class CrashTakeoverIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofMinutes(10);

    /** Long enough that the links close, which takes 15 s with this session. */
    private static final Duration PAUSE = Duration.ofSeconds(17);

    private final DeskClient client = new DeskClient(TIMEOUT);

    @Test
    @Extended
    void withZooKeeperKilledNodesAreReplacedButAPausedMasterIsNot() throws Exception {
        assertThatOnlyKilledNodesAreReplaced("zookeeper");
    }

    @Test
    @Proof
    void withTheDatabaseKilledNodesAreReplacedButAPausedMasterIsNot() throws Exception {
        assertThatOnlyKilledNodesAreReplaced("jdbc");
    }

    private void assertThatOnlyKilledNodesAreReplaced(String coordination) throws Exception {
        startCluster(
                SESSION,
                program(TakeoverNode.class),
                "--ha.coordination.type=" + coordination,
                "--ha.durable.lease=" + SESSION.toSeconds() + "s");
        Observation first = awaitAgreement();
        NodeProcess master = startTask("lead");
        // ZooKeeper may grant a shorter session than a node requests.
        assertThat(haReport(master).at("/coordination/sessionTimeout").asString())
                .isEqualTo(SESSION.toString());

        master.pause();
        Polling.pause(PAUSE);
        master.resume();
        connectAllNodes();
        assertThat(awaitAgreement().epoch()).as("the epoch after the pause").isEqualTo(first.epoch());

        master.kill();
        NodeProcess successor = awaitNodeThatRuns("lead");
        assertThat(awaitMasterAfter(first.epoch()).master()).isEqualTo(successor.id());

        // The former master returns as the second worker.
        master.start();
        master.awaitReady(TIMEOUT);
        NodeProcess worker = startTask("work");
        worker.kill();
        awaitNodeThatRuns("work");
    }

    private NodeProcess startTask(String task) throws Exception {
        connectAllNodes();
        post(livingNodes().get(0), "/call/" + task, "");
        return awaitNodeThatRuns(task);
    }

    /** A node can only witness the death of a process that it has reached. */
    private void connectAllNodes() {
        for (NodeProcess node : livingNodes()) {
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(haReport(node).path("members")).hasSameSizeAs(livingNodes());
                post(node, "/call/ping", "");
            });
        }
    }

    private NodeProcess awaitNodeThatRuns(String task) {
        return await("a living node runs the task " + task)
                .atMost(TIMEOUT)
                .until(() -> nodeThatRuns(task), Optional::isPresent)
                .orElseThrow();
    }

    private Optional<NodeProcess> nodeThatRuns(String task) {
        return livingNodes().stream()
                .filter(node -> node.process().log().contains(TakeoverNode.STARTED + task))
                .findFirst();
    }

    private List<NodeProcess> livingNodes() {
        return cluster.nodes().stream().filter(node -> node.process().isAlive()).toList();
    }

    private JsonNode haReport(NodeProcess node) {
        return Polling.untilPresent(TIMEOUT, () -> client.ha(node.uri())).orElseThrow();
    }
}

package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.LinkReports;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when {@link Reachability} finds that its node is isolated. The test runs the checks, and owns their clock. */
@Extended
class IsolationTest implements LinkReports {

    private static final NodeMarks LAST_RESORT = new NodeMarks(false, null, Map.of(), null, true, Map.of(), List.of());

    private final List<TestNode> running = new ArrayList<>();
    private Runnable check;
    private long now;

    @AfterEach
    void close() throws Exception {
        for (TestNode node : running) {
            node.close();
        }
    }

    @ParameterizedTest
    @CsvSource({
        // reachable peers, unreachable peers, whether those are marked, isolated
        "0, 1, false, false",
        "1, 1, false, false",
        "0, 2, true, true",
        "1, 2, false, true",
        "1, 2, true, false",
        "2, 2, false, false",
        "1, 3, true, true"
    })
    void aNodeIsIsolatedIfItIsCutOffFromMostOfItsPeersAndFromAtLeastTwo(
            int reachable, int unreachable, boolean marked, boolean isolated) {
        TestNode self = start("self");
        List<Node> members = new ArrayList<>(List.of(self.node()));
        for (int i = 0; i < reachable; i++) {
            Node peer = start("near" + i).node();
            self.awaitLink(peer);
            members.add(peer);
        }
        for (int i = 0; i < unreachable; i++) {
            Node peer = TestNode.node("far" + i, 1).withMarks(marked ? LAST_RESORT : NodeMarks.NONE);
            self.call(peer, "x");
            await().until(() -> self.transport.failedDial(peer) != null);
            members.add(peer);
        }
        ClusterState cluster = new ClusterState(self.node(), Runnable::run);
        cluster.setMembers(members, OperatorCommands.NONE);
        Reachability reachability = new Reachability(this, cluster, self.transport, false);

        check.run();
        assertThat(reachability.isIsolated()).as("the peers may have crashed").isFalse();
        now += Duration.ofSeconds(9).toNanos();
        check.run();

        assertThat(reachability.isIsolated()).isEqualTo(isolated);
    }

    private TestNode start(String id) {
        TestNode node = TestNode.start(id);
        running.add(node);
        return node;
    }

    @Override
    public void schedule(Duration delay, Runnable next) {
        check = next;
    }

    @Override
    public long nanoTime() {
        return now;
    }

    @Override
    public Duration sessionTimeout() {
        return Duration.ofSeconds(6);
    }

    @Override
    public void publish(Node self, List<String> lines) {}

    @Override
    public List<String> of(Node author) {
        return List.of();
    }
}

package org.hatask.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.MemoryPort;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;

/** Tests elections beside nodes that reach the coordination store, but have no link. The node that was added first is master. */
@HaClusterTest(nodes = 0, classes = IsolatedNodeTest.Desk.class)
@EngineAlone
@Extended
class IsolatedNodeTest {

    private static final String LOWEST_ID = "ha.election.strategy=lowest-node-id";

    /** Covers several checks of the links, which could change a mark. */
    private static final Duration SEVERAL_CHECKS = Duration.ofSeconds(4);

    static class Desk {
        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(role = Role.MASTER)
        public String master() {
            return cluster.self().id();
        }
    }

    @Test
    void anIsolatedNodeIsElectedOnlyAsTheLastResort(HaTestCluster cluster) {
        // Without the crash takeover, only one peer dials the node by itself.
        Stream.of("n1", "n2", "n3").forEach(id -> cluster.add(id, "ha.election.crash-takeover=false"));
        isolate(cluster, "n2");

        cluster.stop("n1");
        assertThat(cluster.node("n3").bean(Desk.class).master()).isEqualTo("n3");

        cluster.stop("n3");
        assertThat(cluster.master().id()).isEqualTo("n2");
    }

    @Test
    void anIsolatedNodeWithTheLowestIdDeposesTheSuccessorOnlyWhenItsLinksWork(HaTestCluster cluster) {
        Stream.of("n1", "n2", "n3").forEach(id -> cluster.add(id, LOWEST_ID));
        isolate(cluster, "n2");

        cluster.stop("n1");
        assertMasterStays(cluster, "n3");

        port(cluster.node("n2")).restore();
        await().until(cluster.node("n2")::isMaster);
    }

    @Test
    void twoIsolatedNodesOfFiveMarkNoOtherNodeAlsoAfterTheMasterHasDied(HaTestCluster cluster) {
        Stream.of("n1", "n2", "n3", "n4", "n5").forEach(id -> cluster.add(id, LOWEST_ID));
        isolate(cluster, "n2", "n3");

        cluster.kill("n1");

        assertMasterStays(cluster, "n4");
        assertThat(markedNodes(cluster)).containsExactly("n2", "n3");
        assertThat(cluster.node("n5").bean(Desk.class).master()).isEqualTo("n4");
    }

    @Test
    void anIsolatedNodeStaysMasterAndCanBePromoted(HaTestCluster cluster) {
        Stream.of("n1", "n2", "n3").forEach(cluster::add);

        isolate(cluster, "n1");
        assertMasterStays(cluster, "n1");

        cluster.promote("n2");
        cluster.promote("n1");
        assertMasterStays(cluster, "n1");
    }

    @Test
    void aClusterWithoutAnyLinkElectsAMasterAndUnmarksTheNodesThatRecover(HaTestCluster cluster) {
        Stream.of("n1", "n2", "n3", "n4").forEach(cluster::add);
        isolate(cluster, "n1", "n2", "n3", "n4");

        cluster.stop("n1");
        assertThat(cluster.master().id()).isIn("n2", "n3", "n4");

        port(cluster.node("n3")).restore();
        port(cluster.node("n4")).restore();
        await().untilAsserted(() -> assertThat(markedNodes(cluster)).containsExactly("n2"));
    }

    private static void isolate(HaTestCluster cluster, String... ids) {
        Stream.of(ids).map(cluster::node).forEach(node -> port(node).cut());
        await().atMost(Duration.ofSeconds(90))
                .untilAsserted(() -> assertThat(markedNodes(cluster)).containsExactly(ids));
    }

    private static MemoryPort port(HaTestNode node) {
        return node.bean(Engine.class).memoryPort();
    }

    private static List<String> markedNodes(HaTestCluster cluster) {
        return cluster.master().bean(Engine.class).cluster().state().view().members().stream()
                .filter(node -> node.marks().backingOff())
                .map(Node::id)
                .sorted()
                .toList();
    }

    private static void assertMasterStays(HaTestCluster cluster, String id) {
        assertThat(cluster.master().id()).isEqualTo(id);
        await().during(SEVERAL_CHECKS).until(cluster.node(id)::isMaster);
    }
}

package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Orders;
import org.hatask.internal.coordination.Standing.Meaning;
import org.junit.jupiter.api.Test;

class StandingTest {

    private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");
    private static final Node N1 = node("n1", NodeState.UP, true);
    private static final Node N2 = node("n2", NodeState.UP, true);

    private static Node node(String id, NodeState state, boolean eligible) {
        return aNode(id, "i-" + id)
                .at("http://" + id + ":80")
                .masterEligible(eligible)
                .startedAt(NOON)
                .build()
                .withState(state);
    }

    private static Standing standing(Node self, List<Node> members, Orders orders, boolean inVain) {
        Master master = new Master("n9", "i-n9", 4, NOON, "x");
        return Standing.of(
                new ClusterView(self, members, master, null, null, 4, orders, new CompletableFuture<>()), null, inVain);
    }

    private static Meaning meaning(Node self, List<Node> members, Orders orders) {
        return standing(self, members, orders, false).meaning();
    }

    private static Orders promoted(Node node) {
        return Orders.NONE.withAppointment(
                new Orders.Appointment(node.id(), node.incarnation(), null, null, "a1", null, NOON, "alice"));
    }

    private static Orders demoted(Node node) {
        return Orders.NONE.withAppointment(
                new Orders.Appointment(null, null, node.id(), node.incarnation(), "a1", node.id(), NOON, "alice"));
    }

    @Test
    void withoutOrdersTheStrategyDecides() {
        assertThat(meaning(N1, List.of(N1, N2), Orders.NONE)).isEqualTo(Meaning.ELECTABLE);
        assertThat(meaning(N1, List.of(N2), Orders.NONE)).isEqualTo(Meaning.NO_MEMBER);
        Node pure = node("n3", NodeState.UP, false);
        assertThat(meaning(pure, List.of(N1, pure), Orders.NONE)).isEqualTo(Meaning.BARRED);
        Node stopping = node("n1", NodeState.DRAINING, true);
        assertThat(standing(stopping, List.of(stopping, N2), Orders.NONE, false))
                .isEqualTo(new Standing(Meaning.BARRED, "shutdown of n1"));
    }

    @Test
    void aStoppingNodeMayLeadIfAllOthersStopToo() {
        Node other = N2.withState(NodeState.DRAINING);
        Node stopping = N1.withState(NodeState.DRAINING);
        assertThat(meaning(stopping, List.of(stopping, other), Orders.NONE)).isEqualTo(Meaning.ELECTABLE);
        Node pure = node("n3", NodeState.DRAINING, false);
        assertThat(meaning(pure, List.of(pure, other), Orders.NONE)).isEqualTo(Meaning.BARRED);
    }

    @Test
    void whosePlaceIsTakenByAnotherProcessDoesNotLead() {
        Node twin = aNode("n1", "another").at("http://n1:80").startedAt(NOON).build();

        assertThat(standing(N1, List.of(twin, N2), Orders.NONE, false))
                .isEqualTo(new Standing(
                        Meaning.BARRED,
                        "the place of n1 among the members is taken by another process at http://n1:80"));
    }

    @Test
    void theOthersDeferToThePromotedProcessAsLongAsItLives() {
        assertThat(standing(N1, List.of(N1, N2), promoted(N2), false))
                .isEqualTo(new Standing(Meaning.DEFERS, "promotion of n2 by alice"));
        assertThat(meaning(N2, List.of(N1, N2), promoted(N2))).isEqualTo(Meaning.APPOINTED);
        assertThat(meaning(N1, List.of(N1), promoted(N2))).isEqualTo(Meaning.ELECTABLE);
        Node restarted =
                aNode("n2", "another").at("http://n2:80").startedAt(NOON).build();
        assertThat(meaning(N1, List.of(N1, restarted), promoted(N2))).isEqualTo(Meaning.ELECTABLE);
        Node leaving = N2.withState(NodeState.DRAINING);
        assertThat(meaning(N1, List.of(N1, leaving), promoted(N2))).isEqualTo(Meaning.ELECTABLE);
    }

    @Test
    void aPromotedNodeThatNeverTakesOverIsNotWaitedForForEver() {
        assertThat(standing(N1, List.of(N1, N2), promoted(N2), true).meaning()).isEqualTo(Meaning.ELECTABLE);
        assertThat(standing(N2, List.of(N1, N2), promoted(N2), true).meaning()).isEqualTo(Meaning.APPOINTED);
    }

    @Test
    void aDemotedProcessIsTakenAgainWhenTheOthersDoNotTakeOver() {
        assertThat(standing(N1, List.of(N1, N2), demoted(N1), true).meaning()).isEqualTo(Meaning.ELECTABLE);
    }

    @Test
    void aDemotedProcessIsOutWhileAnotherCanLead() {
        assertThat(meaning(N1, List.of(N1, N2), demoted(N1))).isEqualTo(Meaning.BARRED);
        assertThat(meaning(N1, List.of(N1), demoted(N1))).isEqualTo(Meaning.ELECTABLE);
        assertThat(meaning(N1, List.of(N1, node("n2", NodeState.UP, false)), demoted(N1)))
                .isEqualTo(Meaning.ELECTABLE);
        assertThat(meaning(N2, List.of(N1, N2), demoted(N1))).isEqualTo(Meaning.ELECTABLE);
    }

    @Test
    void whoStandsAsideDoesSoWhileAnotherCanLeadEvenIfPromoted() {
        assertThat(aside(N1, List.of(N1, N2), Orders.NONE)).isEqualTo(new Standing(Meaning.STANDS_ASIDE, "stuck"));
        assertThat(aside(N1, List.of(N1, N2), promoted(N1)).meaning()).isEqualTo(Meaning.STANDS_ASIDE);
        assertThat(aside(N1, List.of(N1), Orders.NONE).meaning()).isEqualTo(Meaning.ELECTABLE);
        assertThat(aside(N1, List.of(N1, node("n2", NodeState.UP, false)), promoted(N1))
                        .meaning())
                .isEqualTo(Meaning.APPOINTED);
    }

    private static Standing aside(Node self, List<Node> members, Orders orders) {
        return Standing.of(
                new ClusterView(self, members, null, null, null, 4, orders, new CompletableFuture<>()), "stuck", false);
    }

    @Test
    void aDrainStandsAboveEverything() {
        Orders.Drain drain = new Orders.Drain(NOON, "bob", null);
        Orders orders = promoted(N1).withDrained("n1", drain);

        assertThat(standing(N1, List.of(N1, N2), orders, false))
                .isEqualTo(new Standing(Meaning.BARRED, "drain of n1 by bob"));
        assertThat(orders.drained()).isEqualTo(Map.of("n1", drain));
    }
}

package org.hatask.internal.coordination.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.election.Eligibility.EligibilityStatus;
import org.junit.jupiter.api.Test;

class EligibilityTest {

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

    private static Eligibility eligibility(
            Node self, List<Node> members, OperatorCommands commands, boolean appointmentExpired) {
        Master master = new Master("n9", "i-n9", 4, NOON, "x");
        return Eligibility.of(
                new ClusterView(
                        self, members, master, null, null, 4, commands, Assignment.NONE, new CompletableFuture<>()),
                appointmentExpired);
    }

    private static EligibilityStatus status(Node self, List<Node> members, OperatorCommands commands) {
        return eligibility(self, members, commands, false).status();
    }

    private static OperatorCommands promoted(Node node) {
        return OperatorCommands.NONE.withAppointment(
                new OperatorCommands.Appointment(node.id(), node.incarnation(), null, null, "a1", null, NOON, "alice"));
    }

    private static OperatorCommands demoted(Node node) {
        return OperatorCommands.NONE.withAppointment(new OperatorCommands.Appointment(
                null, null, node.id(), node.incarnation(), "a1", node.id(), NOON, "alice"));
    }

    @Test
    void withoutCommandsTheStrategyDecides() {
        assertThat(status(N1, List.of(N1, N2), OperatorCommands.NONE)).isEqualTo(EligibilityStatus.ELECTABLE);
        assertThat(status(N1, List.of(N2), OperatorCommands.NONE)).isEqualTo(EligibilityStatus.NOT_A_MEMBER);
        Node pure = node("n3", NodeState.UP, false);
        assertThat(status(pure, List.of(N1, pure), OperatorCommands.NONE)).isEqualTo(EligibilityStatus.BARRED);
        Node stopping = node("n1", NodeState.DRAINING, true);
        assertThat(eligibility(stopping, List.of(stopping, N2), OperatorCommands.NONE, false))
                .isEqualTo(new Eligibility(EligibilityStatus.BARRED, "n1 began to shut down"));
    }

    @Test
    void aStoppingNodeMayLeadIfAllOthersStopToo() {
        Node other = N2.withState(NodeState.DRAINING);
        Node stopping = N1.withState(NodeState.DRAINING);
        assertThat(status(stopping, List.of(stopping, other), OperatorCommands.NONE))
                .isEqualTo(EligibilityStatus.ELECTABLE);
        Node pure = node("n3", NodeState.DRAINING, false);
        assertThat(status(pure, List.of(pure, other), OperatorCommands.NONE)).isEqualTo(EligibilityStatus.BARRED);
    }

    @Test
    void aNodeWhoseIdIsUsedByAnotherProcessDoesNotLead() {
        Node twin = aNode("n1", "another").at("http://n1:80").startedAt(NOON).build();

        assertThat(eligibility(N1, List.of(twin, N2), OperatorCommands.NONE, false))
                .isEqualTo(new Eligibility(
                        EligibilityStatus.BARRED, "node id n1 is in use by another process at http://n1:80"));
    }

    @Test
    void otherNodesDeferToAPromotedProcessUntilItStops() {
        assertThat(eligibility(N1, List.of(N1, N2), promoted(N2), false))
                .isEqualTo(new Eligibility(EligibilityStatus.DEFERS, "alice promoted n2"));
        assertThat(status(N2, List.of(N1, N2), promoted(N2))).isEqualTo(EligibilityStatus.APPOINTED);
        assertThat(status(N1, List.of(N1), promoted(N2))).isEqualTo(EligibilityStatus.ELECTABLE);
        Node restarted =
                aNode("n2", "another").at("http://n2:80").startedAt(NOON).build();
        assertThat(status(N1, List.of(N1, restarted), promoted(N2))).isEqualTo(EligibilityStatus.ELECTABLE);
        Node leaving = N2.withState(NodeState.DRAINING);
        assertThat(status(N1, List.of(N1, leaving), promoted(N2))).isEqualTo(EligibilityStatus.ELECTABLE);
    }

    @Test
    void otherNodesBecomeElectableIfThePromotedNodeNeverTakesOver() {
        assertThat(eligibility(N1, List.of(N1, N2), promoted(N2), true).status())
                .isEqualTo(EligibilityStatus.ELECTABLE);
        assertThat(eligibility(N2, List.of(N1, N2), promoted(N2), true).status())
                .isEqualTo(EligibilityStatus.APPOINTED);
    }

    @Test
    void aDemotedProcessBecomesElectableIfNoOtherNodeTakesOver() {
        assertThat(eligibility(N1, List.of(N1, N2), demoted(N1), true).status()).isEqualTo(EligibilityStatus.ELECTABLE);
    }

    @Test
    void aDemotedProcessIsBarredWhileAnotherNodeCanBeMaster() {
        assertThat(status(N1, List.of(N1, N2), demoted(N1))).isEqualTo(EligibilityStatus.BARRED);
        assertThat(status(N1, List.of(N1), demoted(N1))).isEqualTo(EligibilityStatus.ELECTABLE);
        assertThat(status(N1, List.of(N1, node("n2", NodeState.UP, false)), demoted(N1)))
                .isEqualTo(EligibilityStatus.ELECTABLE);
        assertThat(status(N2, List.of(N1, N2), demoted(N1))).isEqualTo(EligibilityStatus.ELECTABLE);
    }

    @Test
    void aNodePrefersOthersWhileAnotherCanLeadEvenIfPromoted() {
        assertThat(preferringOthers(N1, List.of(N1, N2), OperatorCommands.NONE))
                .isEqualTo(new Eligibility(EligibilityStatus.PREFERS_OTHERS, "stuck"));
        assertThat(preferringOthers(N1, List.of(N1, N2), promoted(N1)).status())
                .isEqualTo(EligibilityStatus.PREFERS_OTHERS);
        assertThat(preferringOthers(N1, List.of(N1), OperatorCommands.NONE).status())
                .isEqualTo(EligibilityStatus.ELECTABLE);
        assertThat(preferringOthers(N1, List.of(N1, node("n2", NodeState.UP, false)), promoted(N1))
                        .status())
                .isEqualTo(EligibilityStatus.APPOINTED);
    }

    @Test
    void aStartingNodeLeadsOnlyIfItIsMasterAlreadyPromotedOrAlone() {
        NodeMarks starting = new NodeMarks(true, null, Map.of(), null, false, Map.of(), List.of());
        Node self = N1.withMarks(starting);
        Node master = node("n9", NodeState.UP, true).withMarks(starting);

        assertThat(status(self, List.of(self, N2), OperatorCommands.NONE)).isEqualTo(EligibilityStatus.PREFERS_OTHERS);
        assertThat(status(self, List.of(self, N2), promoted(N1))).isEqualTo(EligibilityStatus.APPOINTED);
        assertThat(status(self, List.of(self), OperatorCommands.NONE)).isEqualTo(EligibilityStatus.ELECTABLE);
        assertThat(status(master, List.of(master, N2), OperatorCommands.NONE)).isEqualTo(EligibilityStatus.ELECTABLE);
    }

    private static Eligibility preferringOthers(Node self, List<Node> members, OperatorCommands commands) {
        return Eligibility.of(
                new ClusterView(
                        self.withMarks(new NodeMarks(false, "stuck", Map.of(), "stuck", true, Map.of(), List.of())),
                        members,
                        null,
                        null,
                        null,
                        4,
                        commands,
                        Assignment.NONE,
                        new CompletableFuture<>()),
                false);
    }

    @Test
    void aDrainOverridesAPromotion() {
        OperatorCommands.DrainCommand drain = new OperatorCommands.DrainCommand(NOON, "bob", null);
        OperatorCommands commands = promoted(N1).withDrained("n1", drain);

        assertThat(eligibility(N1, List.of(N1, N2), commands, false))
                .isEqualTo(new Eligibility(EligibilityStatus.BARRED, "bob drained n1"));
        assertThat(commands.drained()).isEqualTo(Map.of("n1", drain));
    }
}

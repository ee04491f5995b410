package org.hatask.internal.dispatch;

import java.util.Optional;
import java.util.function.Predicate;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a call of a {@code MASTER} task should wait or fail at once when no master accepts the call. Waiting
 * helps during an election or a hand-over, but not if an operator must first appoint a master.
 */
@FunctionalInterface
interface MasterWaitPolicy {

    /** The policy for elected masters: wait, unless this node is stopping and no other node can become master. */
    MasterWaitPolicy ELECTED = view -> {
        Node self = view.self();
        boolean isLastCandidate =
                self.state() == NodeState.DRAINING && view.masterNode().isEmpty() && !view.canAnotherNodeBecomeMaster();
        return isLastCandidate
                ? Optional.of("This node is stopping, and no other node can become master.")
                : Optional.empty();
    };

    /**
     * Returns empty if a master can be expected soon, so that the call should wait. Otherwise returns the reason for
     * failing the call now, in full sentences, with a remedy if there is one.
     */
    Optional<String> reasonNotToWait(ClusterView view);

    /**
     * Returns the policy for a master that only an operator appoints.
     *
     * @param hasTerminated tests whether the process of a node has ended, although the coordination store still lists
     *     the node as a member
     */
    static MasterWaitPolicy manual(Predicate<Node> hasTerminated) {
        return view -> {
            OperatorCommands.Appointment appointment = view.commands().appointment();
            if (appointment == null) {
                return Optional.empty(); // The first node is just starting.
            }
            String appointedId = appointment.nodeId();
            if (appointedId == null) {
                // An appointment without a node records that an operator has demoted the master.
                return Optional.of("There is no master: " + appointment.demoted() + " was demoted by "
                        + appointment.by() + " at " + appointment.at() + "." + promotionHint(view, null));
            }
            Master master = view.master();
            if (master != null && !master.nodeId().equals(appointedId)) {
                return Optional.empty(); // A hand-over is under way.
            }
            Node node = view.member(appointedId).orElse(null);
            if (node != null && master == null && appointment.hasFailedOn(node)) {
                return Optional.of("The appointed master " + appointedId + " could not be promoted: "
                        + appointment.problem() + ". That node keeps trying." + promotionHint(view, null));
            }
            boolean isStopping = node != null && master == null && node.state() == NodeState.DRAINING;
            if (node != null && !isStopping && !hasTerminated.test(node)) {
                return Optional.empty();
            }
            Master latestMaster = master != null ? master : view.formerMaster();
            String epochClause = latestMaster != null && latestMaster.nodeId().equals(appointedId)
                    ? " of epoch " + latestMaster.epoch()
                    : "";
            String absenceClause = node != null || view.masterlessSince() == null
                    ? " is unreachable."
                    : " has been missing since " + view.masterlessSince() + ", as seen from this node.";
            return Optional.of("The appointed master " + appointedId + epochClause + absenceClause
                    + " That node becomes master again when it restarts with the same id."
                    + promotionHint(view, appointedId));
        };
    }

    /**
     * Returns the sentence that tells an operator how to promote a node.
     *
     * @param excludedId the id of a node that must not be suggested, or null if any node may be
     */
    private static String promotionHint(ClusterView view, @Nullable String excludedId) {
        String candidate = view.members().stream()
                .filter(node -> node.mayBecomeMaster() && !node.id().equals(excludedId))
                .map(Node::id)
                .findFirst()
                .orElse("<node>");
        // The application configures the address of the endpoint, so the message cannot contain a complete command.
        return " To promote another node: POST {\"action\": \"promote\", \"node\": \"" + candidate
                + "\"} to the actuator endpoint 'ha' of any node (/actuator/ha unless configured otherwise).";
    }
}

package org.hatask.internal.dispatch;

import java.util.Optional;
import java.util.function.Predicate;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;

/** Decides whether a call should wait when no master accepts the call. */
@FunctionalInterface
interface MasterWaitPolicy {

    /** The policy for elected masters: wait, unless this node is stopping and no other node can become master. */
    MasterWaitPolicy ELECTED = view -> {
        Node self = view.self();
        boolean last = self.state() == NodeState.DRAINING && view.masterNode().isEmpty() && !view.canAnotherNodeLead();
        return last ? Optional.of("This node is stopping, and no other node can become master.") : Optional.empty();
    };

    /**
     * Returns why no master can be expected until an operator acts or the former master returns, in full sentences that
     * include the remedy. Returns empty if the call should wait.
     */
    Optional<String> reasonNotToWait(ClusterView view);

    /**
     * Returns the policy for a master that only an operator appoints.
     *
     * @param gone whether a member has terminated although its record still exists
     */
    static MasterWaitPolicy manual(Predicate<Node> gone) {
        return view -> {
            OperatorCommands.Appointment appointment = view.commands().appointment();
            if (appointment == null) {
                return Optional.empty(); // The first node is just starting.
            }
            String appointed = appointment.nodeId();
            if (appointed == null) {
                return Optional.of("There is no master: " + appointment.demoted() + " was demoted by "
                        + appointment.by() + " at " + appointment.at() + "." + remedy(view, ""));
            }
            Master master = view.master();
            if (master != null && !master.nodeId().equals(appointed)) {
                return Optional.empty(); // A hand-over is under way.
            }
            Node node = view.member(appointed).orElse(null);
            if (node != null && master == null && appointment.hasFailedOn(node)) {
                return Optional.of("The appointed master " + appointed + " could not be promoted: "
                        + appointment.problem() + "." + remedy(view, ""));
            }
            boolean resigned = node != null && master == null && node.state() == NodeState.DRAINING;
            if (node != null && !resigned && !gone.test(node)) {
                return Optional.empty();
            }
            Master last = master != null ? master : view.formerMaster();
            String epoch = last != null && last.nodeId().equals(appointed) ? " of epoch " + last.epoch() : "";
            String state = node != null || view.masterlessSince() == null
                    ? " is unreachable."
                    : " has been missing since " + view.masterlessSince() + ", as seen from this node.";
            return Optional.of("The appointed master " + appointed + epoch + state + remedy(view, appointed));
        };
    }

    private static String remedy(ClusterView view, String appointed) {
        String candidate = view.members().stream()
                .filter(node -> node.mayLead() && !node.id().equals(appointed))
                .map(Node::id)
                .findFirst()
                .orElse("<node>");
        // The application configures the address of the endpoint, so the message cannot contain a complete command.
        return (appointed.isEmpty() ? "" : " That node becomes master again when it restarts with the same id.")
                + " To promote another node: POST {\"action\": \"promote\", \"node\": \"" + candidate
                + "\"} to the actuator endpoint 'ha' of any node (/actuator/ha unless configured otherwise).";
    }
}

package org.hatask.internal.coordination.election;

import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.Partition;
import org.jspecify.annotations.Nullable;

/**
 * The effect of the operator commands and the node's state on this node's part in an election. A command overrides the election strategy as
 * long as the process named in the command is alive. A promote command appoints a node as master. {@link ElectedCandidacy} acts on the
 * result.
 *
 * @param status how this node takes part
 * @param cause the reason for the status, for the history
 */
record Eligibility(EligibilityStatus status, String cause) {

    private static final String CLUSTER = Partition.CLUSTER.group();

    enum EligibilityStatus {
        /** An operator has appointed this node. */
        APPOINTED,
        /** The election strategy decides. */
        ELECTABLE,
        /** An operator has appointed another node. */
        DEFERS,
        /** This node prefers not to be master, and another node can lead. */
        PREFERS_OTHERS,
        /** This node must not be master: the node is drained, demoted, stopping or not eligible, another process uses the node's id, or the node accepts no links and another candidate does. */
        BARRED,
        /** This node is not a member at the moment, and keeps its current part in the election. */
        NOT_A_MEMBER
    }

    /**
     * Computes the eligibility of this node.
     *
     * @param appointmentExpired whether the appointment has left the cluster without a master for too long, and no longer binds other nodes
     */
    static Eligibility of(ClusterView view, boolean appointmentExpired) {
        Node self = view.self();
        OperatorCommands.DrainCommand drain = view.commands().drained().get(self.id());
        if (drain != null) {
            return new Eligibility(EligibilityStatus.BARRED, drain.by() + " drained " + self.id());
        }
        if (self.state() == NodeState.DRAINING) {
            // If all nodes stop at once, their running tasks still need a master. This ends when the node resigns.
            boolean lastResort = self.withState(NodeState.UP).mayBecomeMaster()
                    && view.isJoined()
                    && !view.canAnotherNodeBecomeMaster();
            return new Eligibility(
                    lastResort ? EligibilityStatus.ELECTABLE : EligibilityStatus.BARRED,
                    self.id() + " began to shut down");
        }
        if (!self.mayBecomeMaster()) {
            return new Eligibility(EligibilityStatus.BARRED, self.id() + " is " + self.state());
        }
        if (!view.isJoined()) {
            return findIdConflict(view)
                    .map(cause -> new Eligibility(EligibilityStatus.BARRED, cause))
                    .orElseGet(() -> new Eligibility(EligibilityStatus.NOT_A_MEMBER, ""));
        }
        boolean anotherCanLead = view.canAnotherNodeBecomeMaster();
        Optional<Node> withLinks =
                otherCandidates(view).filter(Node::acceptsLinks).findFirst();
        if (self.components().hasFailed(CLUSTER) && replacements(view).findAny().isPresent()) {
            return new Eligibility(
                    EligibilityStatus.PREFERS_OTHERS, "a @MasterOnly bean keeps failing on " + self.id());
        }
        boolean yieldsToFitNode = self.marks().avoidsMastership()
                && replacements(view).anyMatch(node -> !node.marks().avoidsMastership());
        String handOver = self.marks().handOver();
        if (yieldsToFitNode && handOver != null) {
            return new Eligibility(EligibilityStatus.PREFERS_OTHERS, handOver);
        }
        Eligibility eligibility =
                ofAppointment(view, view.commands().appointment(), anotherCanLead, appointmentExpired);
        // The other marks neither depose a master nor override an operator.
        if (yieldsToFitNode && eligibility.status() == EligibilityStatus.ELECTABLE && !view.isMaster(self)) {
            return new Eligibility(EligibilityStatus.PREFERS_OTHERS, self.id() + " is not ready to lead");
        }
        // Other nodes cannot call a master that accepts no links. Only an operator overrides this preference.
        return eligibility.status() == EligibilityStatus.ELECTABLE && !self.acceptsLinks() && withLinks.isPresent()
                ? new Eligibility(
                        EligibilityStatus.BARRED,
                        withLinks.get().id() + " accepts links and " + self.id() + " does not")
                : eligibility;
    }

    /**
     * Returns the members that would lead if this node did not. A member without links leaves the mastership to a node with links,
     * and a member whose components fail leaves it to any other node, so this node must not wait for such members.
     */
    private static Stream<Node> replacements(ClusterView view) {
        return otherCandidates(view)
                .filter(node -> (node.acceptsLinks() || !view.self().acceptsLinks())
                        && !node.components().hasFailed(CLUSTER));
    }

    /** Returns the other members that may become master and have not been demoted. */
    private static Stream<Node> otherCandidates(ClusterView view) {
        OperatorCommands.Appointment appointment = view.commands().appointment();
        return view.otherMembers()
                .filter(Node::mayBecomeMaster)
                .filter(node -> appointment == null || !appointment.demotes(node));
    }

    /** Describes the conflict if another process is registered under this node's id, so that other nodes cannot find this node. */
    static Optional<String> findIdConflict(ClusterView view) {
        Node self = view.self();
        return view.member(self.id())
                .filter(member -> !member.isSameProcessAs(self))
                .map(member -> "node id " + self.id() + " is in use by another process at " + member.uri());
    }

    private static Eligibility ofAppointment(
            ClusterView view,
            OperatorCommands.@Nullable Appointment appointment,
            boolean anotherCanLead,
            boolean appointmentExpired) {
        Node self = view.self();
        if (appointment == null) {
            return new Eligibility(EligibilityStatus.ELECTABLE, "");
        }
        Optional<Node> appointed = view.members().stream()
                .filter(node -> appointment.appoints(node) && node.mayBecomeMaster())
                .findFirst();
        if (appointed.isPresent()) {
            String cause = appointment.describe();
            if (appointed.get().isSameProcessAs(self)) {
                return new Eligibility(EligibilityStatus.APPOINTED, cause);
            }
            return new Eligibility(appointmentExpired ? EligibilityStatus.ELECTABLE : EligibilityStatus.DEFERS, cause);
        }
        return appointment.demotes(self) && anotherCanLead && !appointmentExpired
                ? new Eligibility(EligibilityStatus.BARRED, appointment.describe())
                : new Eligibility(EligibilityStatus.ELECTABLE, "");
    }
}

package org.hatask.internal.coordination;

import java.util.Optional;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.jspecify.annotations.Nullable;

/**
 * What the operators' orders mean for this node where masters are elected: they stand above the strategy as long as the process
 * they speak of lives.
 *
 * @param status what to do
 * @param cause the order behind it, for the history
 */
record Eligibility(EligibilityStatus status, String cause) {

    enum EligibilityStatus {
        /** It is to be master. */
        APPOINTED,
        /** The strategy decides. */
        ELECTABLE,
        /** Another one is to be master. */
        DEFERS,
        /** It would rather not be master, and another one can. */
        PREFERS_OTHERS,
        /** It is not to be master: drained, demoted, about to stop, never eligible, or its place is taken by another process. */
        BARRED,
        /** It is no member (yet): what it does already it goes on doing. */
        NOT_A_MEMBER
    }

    /**
     * @param standingAside why this node would rather not lead, or null
     * @param inVain whether the present appointment was waited for in vain, so that it binds nobody else any more
     */
    static Eligibility of(ClusterView view, @Nullable String standingAside, boolean inVain) {
        Node self = view.self();
        OperatorCommands.DrainCommand drain = view.commands().drained().get(self.id());
        if (drain != null) {
            return new Eligibility(EligibilityStatus.BARRED, "drain of " + self.id() + " by " + drain.by());
        }
        if (self.state() == NodeState.DRAINING) {
            // If all nodes stop at once, their running tasks still need a master. This ends when the node resigns.
            boolean lastResort =
                    self.withState(NodeState.UP).mayLead() && view.isJoined() && !view.canAnotherNodeLead();
            return new Eligibility(
                    lastResort ? EligibilityStatus.ELECTABLE : EligibilityStatus.BARRED, "shutdown of " + self.id());
        }
        if (!self.mayLead()) {
            return new Eligibility(EligibilityStatus.BARRED, self.id() + " is " + self.state());
        }
        if (!view.isJoined()) {
            return findIdConflict(view)
                    .map(because -> new Eligibility(EligibilityStatus.BARRED, because))
                    .orElseGet(() -> new Eligibility(EligibilityStatus.NOT_A_MEMBER, ""));
        }
        boolean another = view.canAnotherNodeLead();
        if (standingAside != null && another) {
            return new Eligibility(EligibilityStatus.PREFERS_OTHERS, standingAside);
        }
        return ofAppointment(view, view.commands().appointment(), another, inVain);
    }

    /** Why nobody finds this node any more: another process has its id. */
    static Optional<String> findIdConflict(ClusterView view) {
        Node self = view.self();
        return view.member(self.id())
                .filter(member -> !member.isSameProcessAs(self))
                .map(member -> "the place of " + self.id() + " among the members is taken by another process at "
                        + member.uri());
    }

    private static Eligibility ofAppointment(
            ClusterView view, OperatorCommands.@Nullable Appointment appointment, boolean another, boolean inVain) {
        Node self = view.self();
        if (appointment == null) {
            return new Eligibility(EligibilityStatus.ELECTABLE, "");
        }
        Optional<Node> appointed = view.members().stream()
                .filter(node -> appointment.appoints(node) && node.mayLead())
                .findFirst();
        if (appointed.isPresent()) {
            String because = "promotion of " + appointed.get().id() + " by " + appointment.by();
            if (appointed.get().isSameProcessAs(self)) {
                return new Eligibility(EligibilityStatus.APPOINTED, because);
            }
            return new Eligibility(inVain ? EligibilityStatus.ELECTABLE : EligibilityStatus.DEFERS, because);
        }
        return appointment.demotes(self) && another && !inVain
                ? new Eligibility(EligibilityStatus.BARRED, "demotion of " + self.id() + " by " + appointment.by())
                : new Eligibility(EligibilityStatus.ELECTABLE, "");
    }
}

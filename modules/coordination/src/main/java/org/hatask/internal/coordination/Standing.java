package org.hatask.internal.coordination;

import java.util.Optional;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Orders;
import org.jspecify.annotations.Nullable;

/**
 * What the operators' orders mean for this node where masters are elected: they stand above the strategy as long as the process
 * they speak of lives.
 *
 * @param meaning what to do
 * @param because the order behind it, for the history
 */
record Standing(Meaning meaning, String because) {

    enum Meaning {
        /** It is to be master. */
        APPOINTED,
        /** The strategy decides. */
        ELECTABLE,
        /** Another one is to be master. */
        DEFERS,
        /** It would rather not be master, and another one can. */
        STANDS_ASIDE,
        /** It is not to be master: drained, demoted, about to stop, never eligible, or its place is taken by another process. */
        BARRED,
        /** It is no member (yet): what it does already it goes on doing. */
        NO_MEMBER
    }

    /**
     * @param standingAside why this node would rather not lead, or null
     * @param inVain whether the present appointment was waited for in vain, so that it binds nobody else any more
     */
    static Standing of(ClusterView view, @Nullable String standingAside, boolean inVain) {
        Node self = view.self();
        Orders.Drain drain = view.orders().drained().get(self.id());
        if (drain != null) {
            return new Standing(Meaning.BARRED, "drain of " + self.id() + " by " + drain.by());
        }
        if (self.state() == NodeState.DRAINING) {
            // If all nodes stop at once, their running tasks still need a master. This ends when the node resigns.
            boolean lastResort = self.withState(NodeState.UP).mayLead() && view.isJoined() && !view.mayAnotherLead();
            return new Standing(lastResort ? Meaning.ELECTABLE : Meaning.BARRED, "shutdown of " + self.id());
        }
        if (!self.mayLead()) {
            return new Standing(Meaning.BARRED, self.id() + " is " + self.state());
        }
        if (!view.isJoined()) {
            return placeTaken(view)
                    .map(because -> new Standing(Meaning.BARRED, because))
                    .orElseGet(() -> new Standing(Meaning.NO_MEMBER, ""));
        }
        boolean another = view.mayAnotherLead();
        if (standingAside != null && another) {
            return new Standing(Meaning.STANDS_ASIDE, standingAside);
        }
        return ofAppointment(view, view.orders().appointment(), another, inVain);
    }

    /** Why nobody finds this node any more: another process has its id. */
    static Optional<String> placeTaken(ClusterView view) {
        Node self = view.self();
        return view.member(self.id())
                .filter(member -> !member.isSameProcessAs(self))
                .map(member -> "the place of " + self.id() + " among the members is taken by another process at "
                        + member.uri());
    }

    private static Standing ofAppointment(
            ClusterView view, Orders.@Nullable Appointment appointment, boolean another, boolean inVain) {
        Node self = view.self();
        if (appointment == null) {
            return new Standing(Meaning.ELECTABLE, "");
        }
        Optional<Node> appointed = view.members().stream()
                .filter(node -> appointment.appoints(node) && node.mayLead())
                .findFirst();
        if (appointed.isPresent()) {
            String because = "promotion of " + appointed.get().id() + " by " + appointment.by();
            if (appointed.get().isSameProcessAs(self)) {
                return new Standing(Meaning.APPOINTED, because);
            }
            return new Standing(inVain ? Meaning.ELECTABLE : Meaning.DEFERS, because);
        }
        return appointment.demotes(self) && another && !inVain
                ? new Standing(Meaning.BARRED, "demotion of " + self.id() + " by " + appointment.by())
                : new Standing(Meaning.ELECTABLE, "");
    }
}

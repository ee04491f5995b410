package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.List;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.jspecify.annotations.Nullable;

/**
 * Holds the rules for one member of an {@link AllNodesCall}. A <em>pinned</em> execution never uses another node, and ignores the load
 * balancer and the circuit breakers. It ends without an error if its member shuts down gracefully, because the local state of that member
 * ends with its process. Not thread-safe.
 */
final class PinnedTarget implements Target {

    /** How long to try to reach the member. No election can help, so the wait is short. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(3);

    private enum MemberState {
        RUNNING,
        /** The member has announced its shutdown. The announcement disappears when the member leaves, but this state stays. */
        STOPPING
    }

    private final Call call;
    private final Node member;
    private final CallEnvironment environment;
    private MemberState state;

    PinnedTarget(Call call, Node member, CallEnvironment environment) {
        this.call = call;
        this.member = member;
        this.environment = environment;
        this.state = member.state() == NodeState.DRAINING ? MemberState.STOPPING : MemberState.RUNNING;
    }

    @Override
    public List<Node> candidates(ClusterView view) {
        return List.of(member);
    }

    @Override
    public List<Node> possibleNodes() {
        return List.of(member);
    }

    @Override
    public Node choose(List<Node> nodes) {
        return member;
    }

    @Override
    public long endOfWait(ClusterView view, long sinceNanos) {
        return sinceNanos + Math.min(environment.waits().electionWait().toNanos(), MAX_WAIT.toNanos());
    }

    @Override
    public @Nullable Action finalAction(ClusterView view, @Nullable String permanentRefusal) {
        refresh(view);
        String reason = whyUnavailable(view, permanentRefusal);
        if (reason == null) {
            return null;
        }
        return state == MemberState.STOPPING
                ? new Action.Return(null)
                : call.noNode(call.label() + " was not executed: " + reason + ".");
    }

    private @Nullable String whyUnavailable(ClusterView view, @Nullable String permanentRefusal) {
        if (view.membersAndSelf().noneMatch(member::isSameProcessAs)) {
            return "the node has left the cluster";
        }
        return permanentRefusal != null
                ? permanentRefusal
                : RoleRouter.exclusionReason(view, member, call.task(), Partition.CLUSTER);
    }

    @Override
    public void refresh() {
        refresh(environment.view().get());
    }

    private void refresh(ClusterView view) {
        if (environment.isLeaving().test(member)
                || view.membersAndSelf()
                        .anyMatch(node -> node.isSameProcessAs(member) && node.state() == NodeState.DRAINING)) {
            state = MemberState.STOPPING;
        }
    }

    /** Returns whether the attempt has no result only because the member shuts down gracefully. */
    @Override
    public boolean excuses(Outcome outcome) {
        boolean stops = state == MemberState.STOPPING;
        return switch (outcome) {
            case Outcome.Unknown unknown ->
                unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED || (stops && !unknown.timedOut());
            case Outcome.NotSent _ -> stops;
            case Outcome.Refused refused -> stops && refused.refusal() == Refusal.DRAINING;
            case Outcome.Succeeded _, Outcome.Failed _, Outcome.Cancelled _, Outcome.Snoozed _, Outcome.Undecoded _ ->
                false;
        };
    }
}

package org.hatask.internal.dispatch;

import java.util.List;
import org.hatask.Role;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/** Lets the load balancer choose among the nodes that have the role of the task. */
record BalancedTarget(Call call, CallEnvironment environment) implements Target {

    /** How long a node may take to restart after a graceful stop, as a multiple of {@code ha.election.wait}. */
    static final int RESTART_WAITS = 4;

    /** Returns draining nodes only as a last resort, if no other node has the task. */
    @Override
    public List<Node> candidates(ClusterView view) {
        TaskDefinition task = call.task();
        List<Node> regularNodes = allowed(view, RoleRouter.candidates(view, task, call.partition(view)));
        if (task.placement().role() == Role.MASTER
                || !RoleRouter.compatible(regularNodes, task).isEmpty()) {
            return regularNodes;
        }
        List<Node> drainingNodes = allowed(view, RoleRouter.lastResort(view, task, call.isNested()));
        return drainingNodes.isEmpty() ? regularNodes : drainingNodes;
    }

    private List<Node> allowed(ClusterView view, List<Node> nodes) {
        Node self = view.self();
        return RoleRouter.filter(nodes, call.localOnly() ? self::isSameProcessAs : self::canCall);
    }

    @Override
    public List<Node> possibleNodes() {
        return RoleRouter.compatible(candidates(environment.view().get()), call.task());
    }

    @Override
    public @Nullable Node choose(List<Node> nodes) {
        return environment
                .routing()
                .chooser()
                .choose(call.task(), call.key(), nodes)
                .orElse(null);
    }

    /**
     * Waits longer after a member has stopped gracefully, because the only worker of a two-node cluster may need more time to restart than
     * an election takes.
     */
    @Override
    public long endOfWait(ClusterView view, long sinceNanos) {
        long wait = environment.waits().electionWait().toNanos();
        Long lastStopNanos = environment.waits().lastStop().get();
        if (lastStopNanos == null
                || call.task().placement().role() == Role.MASTER
                || view.self().state() == NodeState.DRAINING) {
            return sinceNanos + wait;
        }
        return sinceNanos + Math.max(wait, lastStopNanos + RESTART_WAITS * wait - sinceNanos);
    }
}

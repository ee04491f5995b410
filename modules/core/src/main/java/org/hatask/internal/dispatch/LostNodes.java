package org.hatask.internal.dispatch;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskOutcomeUnknownException.Reason;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one call from killing a whole cluster, as an argument that needs too much memory can. A call that has lost two nodes does not start
 * again if only one other node could run it. The losses of the calls that its method has made count too, because a retry repeats those
 * calls. Not thread-safe.
 */
final class LostNodes {

    private final Call call;

    /** By the id of the node, so that a restarted node counts once. */
    private final Map<String, TaskOutcomeUnknownException> losses = new LinkedHashMap<>();

    private final Set<String> lostIncarnations = new HashSet<>();

    LostNodes(Call call) {
        this.call = call;
    }

    /** Records the error if it reports a lost node. A timeout or an interruption is no such loss. */
    void record(Throwable error, ClusterView view) {
        if (error instanceof TaskOutcomeUnknownException loss && loss.reason() == Reason.LOST && loss.node() != null) {
            losses.put(loss.node(), loss);
            view.member(loss.node()).map(Node::incarnation).ifPresent(lostIncarnations::add);
        }
    }

    /**
     * Returns the error that ends the call, or null if its next attempt may start. Must be asked before each offer, because nodes join and
     * leave while a call waits.
     */
    @Nullable
    TaskOutcomeUnknownException protectLastNode(ClusterView view) {
        if (losses.size() < 2) {
            return null;
        }
        List<TaskOutcomeUnknownException> all = List.copyOf(losses.values());
        // The calls of the method can reach other nodes than this call.
        List<Node> endangered = all.stream().allMatch(loss -> call.id().equals(loss.taskId()))
                ? RoleRouter.possibleExecutors(view, call.task())
                : RoleRouter.filter(view.members(), Node::canReceiveTasks);
        List<Node> others = RoleRouter.filter(endangered, node -> !lostIncarnations.contains(node.incarnation()));
        if (others.size() != 1) {
            return null;
        }
        String message = call.label() + " was lost on the nodes " + String.join(" and ", losses.keySet())
                + ", and may have run. It is not retried, because the call itself may have killed these nodes, and only node "
                + others.get(0).id()
                + " is left to run it. Check why the nodes failed, for example whether the call's arguments need too much memory.";
        // The error names the last loss, and its cause the first. So a calling task that fails with this error has lost
        // two nodes too.
        String lastNode = String.valueOf(all.get(all.size() - 1).node());
        return new TaskOutcomeUnknownException(
                message, call.task().name(), call.id(), lastNode, Reason.LOST, all.get(0));
    }
}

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
import org.hatask.internal.cluster.NodeState;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one call from killing a whole cluster, as an argument that needs too much memory can. A call during which two nodes have crashed
 * does not start again if only one other node could run it. A lost node has <em>crashed</em> if it refuses connections, and was neither
 * leaving nor draining.
 *
 * <p>The crashes during the calls that the method has made count too, because a retry repeats those calls. Only the node that made such a
 * call has the proof, so the call's error carries a {@link CrashProof}. Not thread-safe.
 */
final class LostNodes {

    private final Call call;
    private final CallEnvironment environment;

    /** By the id of the node, so that a restarted node counts once. */
    private final Map<String, TaskOutcomeUnknownException> losses = new LinkedHashMap<>();

    private final Set<String> lostIncarnations = new HashSet<>();

    /** Whether the node of the last lost attempt was a member that was not draining. */
    private boolean wasUp;

    LostNodes(Call call, CallEnvironment environment) {
        this.call = call;
        this.environment = environment;
    }

    /** Reads the state of a node that has just lost an attempt. The node may leave the view while its outcome is queried. */
    void onLoss(Node node) {
        wasUp = environment.view().get().members().stream()
                .anyMatch(member -> member.isSameProcessAs(node) && member.state() == NodeState.UP);
    }

    /** Adds the proof to the error of the last lost attempt, if its node has crashed. */
    void markIfCrashed(Node node, Throwable error) {
        if (wasUp && environment.hasCrashed().test(node)) {
            CrashProof.addTo(error, node.id());
        }
    }

    /** Records the error if it reports a crash. */
    void record(Throwable error) {
        if (error instanceof TaskOutcomeUnknownException loss
                && loss.reason() == Reason.LOST
                && CrashProof.isIn(loss)) {
            losses.put(loss.node(), loss);
            environment.view().get().member(loss.node()).map(Node::incarnation).ifPresent(lostIncarnations::add);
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
        // The error names the last loss, and its cause the first.
        // So a calling task that fails with this error has lost two nodes too.
        String lastNode = String.valueOf(all.get(all.size() - 1).node());
        var error = new TaskOutcomeUnknownException(
                message, call.task().name(), call.id(), lastNode, Reason.LOST, all.get(0));
        CrashProof.addTo(error, lastNode);
        return error;
    }
}

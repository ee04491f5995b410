package org.hatask.internal.dispatch;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.Role;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;

/** Which members may execute a task of a role. */
public final class RoleRouter {

    private RoleRouter() {}

    /** The candidates, ordered by id; empty when there is none at the moment. */
    static List<Node> candidates(ClusterView view, Role role, Partition partition) {
        return filter(view.members(), node -> acceptsCalls(node, role) && hasRole(view, node, role, partition));
    }

    /** A draining master serves {@code MASTER} calls until it has handed over. */
    private static boolean acceptsCalls(Node node, Role role) {
        return role == Role.MASTER ? node.acceptsTasks() : node.canReceiveTasks();
    }

    /**
     * Returns the draining nodes that may execute a call for which there is no other node. The task is not a {@code MASTER} task.
     *
     * @param nested whether a task makes the call; a node that an operator has drained takes only such calls
     */
    static List<Node> lastResort(ClusterView view, TaskDefinition task, boolean nested) {
        List<Node> draining = compatible(view.members(), task).stream()
                .filter(node -> node.state() == NodeState.DRAINING || nested && node.state() == NodeState.DRAINED)
                .filter(node -> node.acceptsTasks() && hasRole(view, node, task.role(), Partition.CLUSTER))
                .toList();
        // A stopping node that has no other choice executes its own calls, even after it has left the cluster.
        Node self = view.self();
        boolean stopping = self.state() == NodeState.DRAINING && self.acceptsTasks();
        return draining.isEmpty() && stopping ? List.of(self) : draining;
    }

    /** Returns whether a node other than this one is up and can execute the task. Ignores the partitions of keys. */
    public static boolean anotherNodeCanExecute(ClusterView view, TaskDefinition task) {
        return compatible(candidates(view, task.role(), view.partition(task.group(), null)), task).stream()
                .anyMatch(node -> !node.isSameProcessAs(view.self()));
    }

    /**
     * Whether a task of this role is for the node.
     *
     * @param partition whose master executes it, if it is for one
     */
    public static boolean hasRole(ClusterView view, Node node, Role role, Partition partition) {
        return switch (role) {
            case MASTER -> view.isMaster(node, partition);
            case WORKER -> !view.isMaster(node);
            case ANY -> true;
        };
    }

    /** Why a member may not execute the task, as the end of a sentence; null when it may. */
    static @Nullable String exclusionReason(ClusterView view, Node node, TaskDefinition task, Partition partition) {
        if (!node.acceptsTasks()) {
            return "it executes no tasks (ha.node.accepts-tasks=false, or no link can come in: its log says why)";
        }
        if (!acceptsCalls(node, task.role())) {
            return "its state is " + node.state();
        }
        String wrongRole =
                switch (task.role()) {
                    case MASTER ->
                        view.isMaster(node, partition)
                                ? null
                                : "it is not the master of " + partition + ", and the task is for that one";
                    case WORKER -> view.isMaster(node) ? "it is the master, and the task is for workers" : null;
                    case ANY -> null;
                };
        return wrongRole != null
                ? wrongRole
                : node.findIncompatibility(task.nameOn(node), task.signature())
                        .map(lack -> "it " + lack)
                        .orElse(null);
    }

    /** Those of the candidates that can execute the task, as far as their records tell. */
    static List<Node> compatible(List<Node> candidates, TaskDefinition task) {
        return filter(candidates, node -> node.findIncompatibility(task.nameOn(node), task.signature())
                .isEmpty());
    }

    /** The list itself when all are kept: so it is as a rule, and every call asks. */
    private static List<Node> filter(List<Node> nodes, Predicate<Node> which) {
        List<Node> kept = null;
        for (int i = 0; i < nodes.size(); i++) {
            Node node = nodes.get(i);
            boolean keeps = which.test(node);
            if (!keeps && kept == null) {
                kept = new ArrayList<>(nodes.subList(0, i));
            } else if (keeps && kept != null) {
                kept.add(node);
            }
        }
        return kept == null ? nodes : kept;
    }

    /** What the candidates lack for the task, as words for a message; empty when all may execute it. */
    static String describeIncompatibilities(
            ClusterView view, List<Node> candidates, TaskDefinition task, Partition partition) {
        return candidates.stream()
                .flatMap(node -> node.findIncompatibility(task.nameOn(node), task.signature()).stream()
                        .map(lack ->
                                (view.isMaster(node, partition) ? "the master " : "node ") + node.id() + " " + lack))
                .collect(Collectors.joining(", "));
    }

    /** Why there is no candidate, and what the operator can do, as a sentence. */
    static String describeNoCandidate(ClusterView view, Role role, Partition partition) {
        if (view.members().isEmpty()) {
            return "This node has not joined the cluster: see the log and /actuator/health for the state of ZooKeeper.";
        }
        String members = view.members().stream()
                .map(node -> node.id() + " " + (view.isMaster(node) ? "(master, " : "(worker, ")
                        + (node.acceptsTasks() ? node.state().toString() : "takes no tasks") + ")")
                .reduce((a, b) -> a + ", " + b)
                .orElse("none");
        if (!partition.isCluster()) {
            if (view.master() != null && !view.assignment().groups().containsKey(partition.group())) {
                return "Group " + partition.group()
                        + " has no masters yet. At least one node that declares the group must be master-eligible. Members: "
                        + members + ".";
            }
            Assignment.Leader master = view.assignment().state(partition).master();
            return (master == null
                            ? "Nobody is master of " + partition
                            : "The master of " + partition + ", " + master.nodeId() + ", takes no tasks at the moment")
                    + ". Members: " + members + ".";
        }
        return switch (role) {
            case MASTER ->
                view.master() == null
                        ? "No master is elected. Members: " + members + "."
                        : "The master " + view.master().nodeId() + " of epoch "
                                + view.master().epoch() + " takes no tasks at the moment. Members: " + members + ".";
            case WORKER -> "No worker takes tasks; members: " + members + ". Start another node.";
            case ANY -> "No member takes tasks; members: " + members + ".";
        };
    }
}

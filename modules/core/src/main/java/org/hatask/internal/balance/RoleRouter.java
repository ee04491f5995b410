package org.hatask.internal.balance;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.Role;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.RoleRule;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Determines which members of the cluster may execute a task, and describes why the others may not. A
 * <em>candidate</em> is a member that has the task's {@link Role} and accepts calls. It is <em>compatible</em> if its
 * version of the application has the task with the same signature. A <em>draining</em> node is finishing its work
 * before it stops.
 */
public final class RoleRouter {

    private RoleRouter() {}

    /** Returns the members that have the role and accept calls, ordered by id. The list may be empty. */
    static List<Node> candidates(ClusterView view, Role role, Partition partition) {
        return filter(
                view.members(), node -> acceptsCalls(node, role) && RoleRule.allowsByView(view, node, role, partition));
    }

    /** Returns the candidates for the task's role that have its labels. */
    public static List<Node> candidates(ClusterView view, TaskDefinition task, Partition partition) {
        return filter(
                candidates(view, task.placement().role(), partition),
                node -> task.labelsMissingOn(node).isEmpty());
    }

    /** Returns the members that can execute the task now. For a {@code MASTER} task, returns those that can after an election. */
    public static List<Node> possibleExecutors(ClusterView view, TaskDefinition task) {
        List<Node> withRole = task.placement().role() == Role.MASTER
                ? filter(view.members(), Node::mayBecomeMaster)
                : candidates(view, task.placement().role(), Partition.CLUSTER);
        return compatible(filter(withRole, node -> task.labelsMissingOn(node).isEmpty()), task);
    }

    /** Returns the labels for lack of which no member can execute the task. Empty if labels are not the obstacle. */
    public static Set<String> missingLabels(ClusterView view, TaskDefinition task) {
        if (task.placement().role() == Role.MASTER) {
            return view.labelsMissingForGroup(task.placement().group());
        }
        List<Set<String>> missing =
                compatible(candidates(view, task.placement().role(), Partition.CLUSTER), task).stream()
                        .map(task::labelsMissingOn)
                        .toList();
        return missing.stream().anyMatch(Set::isEmpty)
                ? Set.of()
                : missing.stream().flatMap(Set::stream).collect(Collectors.toSet());
    }

    /**
     * A draining master serves {@code MASTER} calls until it has handed over. Every member accepts {@code ALL} calls,
     * because a node that executes no other tasks may still serve requests from its local state.
     */
    private static boolean acceptsCalls(Node node, Role role) {
        return role == Role.ALL || (role == Role.MASTER ? node.acceptsTasks() : node.canReceiveTasks());
    }

    /**
     * Returns the nodes that a call of an {@code ALL} task addresses. They include this node even if it is no longer a
     * member. The list is empty while a starting node has not read the members. A {@linkplain Node#runsAsCommand command}
     * serves no requests, so it receives only its own calls.
     */
    public static List<Node> recipients(ClusterView view, TaskDefinition task) {
        boolean addsSelf =
                !view.isJoined() && (!view.members().isEmpty() || view.self().state() == NodeState.DRAINING);
        return filter(
                addsSelf ? view.membersAndSelf().toList() : view.members(),
                node -> node.mayHaveTask(task.name())
                        && (!node.runsAsCommand() || node.isSameProcessAs(view.self()))
                        && task.labelsMissingOn(node).isEmpty());
    }

    /**
     * Returns the draining nodes that may execute a call for which there is no other node. The task is not a
     * {@code MASTER} task.
     *
     * @param nested whether a task makes the call; a node that an operator has drained takes only such calls
     */
    public static List<Node> lastResort(ClusterView view, TaskDefinition task, boolean nested) {
        List<Node> draining = compatible(view.members(), task).stream()
                .filter(node -> node.state() == NodeState.DRAINING || (nested && node.state() == NodeState.DRAINED))
                .filter(node -> node.acceptsTasks()
                        && RoleRule.allowsByView(view, node, task.placement().role(), Partition.CLUSTER))
                .filter(node ->
                        view.self().canCall(node) && task.labelsMissingOn(node).isEmpty())
                .toList();
        // A stopping node that has no other choice executes its own calls, even after it has left the cluster.
        Node self = view.self();
        boolean stopping = self.state() == NodeState.DRAINING
                && self.acceptsTasks()
                && task.labelsMissingOn(self).isEmpty();
        return draining.isEmpty() && stopping ? List.of(self) : draining;
    }

    /** Returns whether a node other than this one is up and can execute the task. Ignores the partitions of keys. */
    public static boolean anotherNodeCanExecute(ClusterView view, TaskDefinition task) {
        return compatible(candidates(view, task, view.partition(task.placement().group(), null)), task).stream()
                .anyMatch(node -> !node.isSameProcessAs(view.self()));
    }

    /** Returns the reason by id for each member that may not execute the task for any key. */
    public static Map<String, String> exclusionReasons(ClusterView view, TaskDefinition task) {
        int partitions = view.assignment()
                .groups()
                .getOrDefault(task.placement().group(), List.of())
                .size();
        Map<String, String> reasons = new TreeMap<>();
        for (Node node : view.members()) {
            Partition partition = IntStream.range(0, partitions)
                    .mapToObj(number -> new Partition(task.placement().group(), number))
                    .filter(each -> view.isMaster(node, each))
                    .findFirst()
                    .orElseGet(() -> view.partition(task.placement().group(), null));
            String reason = exclusionReason(view, node, task, partition);
            if (reason != null) {
                reasons.put(node.id(), reason);
            }
        }
        return reasons;
    }

    /** Returns why a member may not execute the task, as a clause for a message, or null if the member may. */
    public static @Nullable String exclusionReason(
            ClusterView view, Node node, TaskDefinition task, Partition partition) {
        if (node.isClient()) {
            return "the node is a client, which only calls tasks";
        }
        if (!node.acceptsTasks() && task.placement().role() != Role.ALL) {
            return "the node does not accept tasks (ha.node.accepts-tasks=false)";
        }
        if (!acceptsCalls(node, task.placement().role())) {
            return "the node's state is " + node.state();
        }
        Set<String> missingLabels = task.placement().group().isEmpty()
                ? task.labelsMissingOn(node)
                : node.missingLabels().ofGroup(task.placement().group());
        if (!missingLabels.isEmpty()) {
            return "the node lacks " + Labels.describe(missingLabels);
        }
        if (!RoleRule.allowsByView(view, node, task.placement().role(), partition)) {
            return task.placement().role() == Role.MASTER
                    ? "the task requires the master of " + partition + ", and the node is not that master"
                    : "the task requires a worker, and the node is the master";
        }
        if (!task.isStored() && !view.self().canCall(node)) {
            return MissingLinks.describe(view.self(), List.of(node));
        }
        return node.findIncompatibility(task.name(), task.signature().text())
                .map(incompatibility -> "the node " + incompatibility)
                .orElse(null);
    }

    /** Returns the candidates that declare the task with a matching signature. */
    public static List<Node> compatible(List<Node> candidates, TaskDefinition task) {
        return filter(
                candidates,
                node -> node.findIncompatibility(task.name(), task.signature().text())
                        .isEmpty());
    }

    public static List<Node> filter(List<Node> nodes, Predicate<Node> condition) {
        List<Node> matching = new ArrayList<>(nodes);
        matching.removeIf(condition.negate());
        return matching;
    }

    /** Describes why candidates are incompatible with the task. Returns an empty string if all are compatible. */
    public static String describeIncompatibilities(
            ClusterView view, List<Node> candidates, TaskDefinition task, Partition partition) {
        return candidates.stream()
                .flatMap(node -> node
                        .findIncompatibility(task.name(), task.signature().text())
                        .stream()
                        .map(incompatibility -> (view.isMaster(node, partition) ? "the master " : "node ") + node.id()
                                + " " + incompatibility))
                .collect(Collectors.joining(", "));
    }

    /** Describes in full sentences why there is no candidate, with a remedy if there is one. */
    public static String describeNoCandidate(ClusterView view, TaskDefinition task, Partition partition) {
        Role role = task.placement().role();
        if (view.members().isEmpty()) {
            return "This node has not joined the cluster. See the log and /actuator/health for the state of the"
                    + " coordination store.";
        }
        Set<String> missingLabels = missingLabels(view, task);
        if (!missingLabels.isEmpty()) {
            return switch (role) {
                        case MASTER ->
                            "No node that may become master of group "
                                    + task.placement().group();
                        case WORKER -> "No available node other than the master";
                        default -> "No available node";
                    }
                    + " has " + Labels.describe(missingLabels) + ". Start or resume such a node; see ha.node.labels.";
        }
        List<Node> candidates = candidates(view, task, partition);
        if (!candidates.isEmpty() && candidates.stream().noneMatch(view.self()::canCall)) {
            return "The call cannot be sent: " + MissingLinks.describe(view.self(), candidates) + ". "
                    + MissingLinks.remedy(view.self(), MissingLinks.isPartitioned(view, partition.group())) + ".";
        }
        String members = view.members().stream()
                .map(node -> node.id() + " (" + describeMember(view, node) + ")")
                .collect(Collectors.joining(", "));
        if (task.isImported() && view.members().stream().noneMatch(node -> node.mayHaveTask(task.name()))) {
            return "No member has this imported task. Members: " + members
                    + ". Start the executing application with the same ha.cluster and coordination store. In a test,"
                    + " replace the interface with @MockitoBean, or start both applications with @HaClusterTest.";
        }
        if (!partition.isCluster()) {
            if (view.master() != null && !view.assignment().groups().containsKey(partition.group())) {
                return "Group " + partition.group()
                        + " has no masters yet. At least one node that declares the group must be master-eligible. Members: "
                        + members + ".";
            }
            Assignment.Leader master = view.assignment().state(partition).master();
            return (master == null
                            ? "There is no master of " + partition
                            : "The master of " + partition + ", " + master.nodeId() + ", is not accepting tasks")
                    + ". Members: " + members + ".";
        }
        return switch (role) {
            case MASTER ->
                view.master() == null
                        ? "No master is elected. Members: " + members + "."
                                + (view.members().stream().anyMatch(Node::mayBecomeMaster)
                                        ? " Check the coordination store and /actuator/ha/status."
                                        : " No member may become master. Start a node that is master-eligible.")
                        : "The master " + view.master().nodeId() + " of epoch "
                                + view.master().epoch() + " is not accepting tasks. Members: " + members + ".";
            case WORKER -> "No worker is accepting tasks. Members: " + members + ". Start another node.";
            case ANY, ALL -> "No member is accepting tasks. Members: " + members + ".";
        };
    }

    private static String describeMember(ClusterView view, Node node) {
        if (node.isClient()) {
            return "client";
        }
        return (view.isMaster(node) ? "master, " : "worker, ")
                + (node.acceptsTasks() ? node.state().toString() : "accepts no tasks");
    }
}

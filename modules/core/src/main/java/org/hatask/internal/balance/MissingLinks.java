package org.hatask.internal.balance;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * The rules for direct calls in a cluster in which some or all nodes have no links (see {@link NodeLinks}). Such a call
 * runs on the calling node if the role allows that, and otherwise fails without waiting.
 */
public final class MissingLinks {

    /**
     * The direct calls that this node cannot make now, although another node could execute the tasks.
     *
     * @param tasks the names of the tasks
     * @param intended whether this node uses no links at all, so that the application is configured for local calls
     * @param reason a clause
     * @param remedy a sentence without the period
     */
    public record BlockedCalls(List<String> tasks, boolean intended, String reason, String remedy) {}

    private MissingLinks() {}

    /** Returns the direct calls that fail for lack of links, or null if there are none. */
    public static @Nullable BlockedCalls findBlockedCalls(ClusterView view, Collection<TaskDefinition> tasks) {
        Node self = view.self();
        List<Node> uncallable =
                view.members().stream().filter(node -> !self.canCall(node)).toList();
        if (uncallable.isEmpty() || self.state() == NodeState.DRAINING) {
            return null;
        }
        List<TaskDefinition> blocked = tasks.stream()
                .filter(task -> !task.isDurable()
                        && !task.schedule().isDeclared()
                        && task.placement().offRole() == OffRole.FORWARD)
                .filter(task -> isBlocked(view, task, uncallable))
                .toList();
        if (blocked.isEmpty()) {
            return null;
        }
        return new BlockedCalls(
                blocked.stream().map(TaskDefinition::name).sorted().toList(),
                self.links() == NodeLinks.NONE,
                describe(self, uncallable),
                blocked.stream().allMatch(task -> task.placement().role() == Role.ALL)
                        ? "Give every node a web server or ha.link.port, ha.link.enabled=true and ha.security.key, or exclude the nodes without links with @HaTask(requires)"
                        : remedy(
                                self,
                                blocked.stream()
                                        .allMatch(task -> isPartitioned(
                                                view, task.placement().group()))));
    }

    private static boolean isBlocked(ClusterView view, TaskDefinition task, List<Node> uncallable) {
        if (task.placement().role() == Role.ALL) {
            return RoleRouter.recipients(view, task).stream()
                    .anyMatch(node -> node.state() != NodeState.DRAINING && uncallable.contains(node));
        }
        if (task.placement().role() == Role.MASTER && !task.placement().group().isEmpty()) {
            return view.assignment().groups().getOrDefault(task.placement().group(), List.of()).stream()
                    .map(Assignment.PartitionState::master)
                    .anyMatch(master -> master != null && uncallable.stream().anyMatch(master::is));
        }
        List<Node> candidates = RoleRouter.candidates(view, task, Partition.CLUSTER);
        return !candidates.isEmpty() && candidates.stream().noneMatch(view.self()::canCall);
    }

    /**
     * Returns why a call that has no node must fail now, in full sentences with a remedy. Returns empty if links are
     * not the obstacle, or if the call may get a node soon.
     *
     * @param elected whether the master is elected, and not appointed by an operator
     */
    public static Optional<String> reasonNotToWait(
            ClusterView view, TaskDefinition task, Partition partition, boolean elected) {
        Node self = view.self();
        List<Node> candidates = RoleRouter.candidates(view, task, partition);
        if (candidates.isEmpty()
                || task.placement().offRole() != OffRole.FORWARD
                || mayGetNodeSoon(view, task, partition, elected)) {
            return Optional.empty();
        }
        String ownReason = Objects.requireNonNullElse(
                RoleRouter.exclusionReason(view, self, task, partition), "the node is not a member");
        return Optional.of("Node " + self.id() + " cannot execute the task, because " + ownReason
                + ". It cannot send the call to another node: " + describe(self, candidates) + ". "
                + remedy(self, isPartitioned(view, task.placement().group())) + ".");
    }

    private static boolean mayGetNodeSoon(ClusterView view, TaskDefinition task, Partition partition, boolean elected) {
        Node self = view.self();
        if (!view.isJoined()) {
            return self.mayBecomeMaster()
                    || (self.canReceiveTasks() && task.placement().role() != Role.MASTER);
        }
        // A master without links hands over to a node that accepts links.
        return task.placement().role() == Role.MASTER
                && self.links() != NodeLinks.NONE
                && (!partition.isCluster() || (elected && !isMasterAppointed(view)))
                && view.members().stream().anyMatch(node -> node.acceptsLinks() && node.mayBecomeMaster());
    }

    private static boolean isMasterAppointed(ClusterView view) {
        OperatorCommands.Appointment appointment = view.commands().appointment();
        return appointment != null
                && view.masterNode()
                        .filter(master -> master.state() == NodeState.UP && appointment.appoints(master))
                        .isPresent();
    }

    /** Describes, as a clause, why this node cannot call the targets. */
    static String describe(Node self, List<Node> targets) {
        if (self.links() == NodeLinks.NONE) {
            return "links are off on this node (ha.link.enabled=false, or neither a web server nor ha.security.key)";
        }
        return targets.stream().map(Node::id).collect(Collectors.joining(", "))
                + (targets.size() == 1 ? " accepts" : " accept")
                + " no links (ha.link.enabled=false, or neither a web server nor ha.link.port)";
    }

    /** Returns the remedy for calls that fail for lack of links, as a sentence without the period. */
    static String remedy(Node self, boolean partitioned) {
        // A task of a partitioned group cannot be durable.
        return (partitioned
                        ? "Call a task with a key only where HaCluster.isMaster(group, key) is true, or "
                        : "Declare the task with delivery = DURABLE, which needs no links, or ")
                + (self.links() == NodeLinks.NONE
                        ? "set ha.link.enabled=true and ha.security.key on all nodes"
                        : "give a node of that role a web server or ha.link.port, and ha.link.enabled=true");
    }

    /** Returns whether the group has several partitions. The empty group stands for the cluster. */
    static boolean isPartitioned(ClusterView view, String group) {
        return view.assignment().groups().getOrDefault(group, List.of()).size() > 1;
    }
}

package org.hatask.internal.definition;

import java.util.stream.Stream;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.RoleRule;

/** Finds the members that may execute a task now, regardless of their health. Not for tasks of groups with several partitions. */
public final class EligibleNodes {

    private EligibleNodes() {}

    public static Stream<Node> all(ClusterView view, TaskDefinition task) {
        return view.members().stream()
                .filter(node -> node.canReceiveTasks()
                        && task.labelsMissingOn(node).isEmpty()
                        && RoleRule.allowsByView(view, node, task.placement().role(), partition(task))
                        && node.mayHaveTask(task.name()));
    }

    /** Returns the eligible members except this node. */
    public static Stream<Node> others(ClusterView view, TaskDefinition task) {
        return all(view, task).filter(node -> !node.isSameProcessAs(view.self()));
    }

    /** Returns the partition of a task. The index is always 0, because groups with several partitions cannot have durable tasks. */
    public static Partition partition(TaskDefinition task) {
        return task.placement().group().isEmpty()
                ? Partition.CLUSTER
                : new Partition(task.placement().group(), 0);
    }
}

package org.hatask.internal.actuator.status;

import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.definition.TaskRegistry;

/** The problem of a {@code MASTER} task, which belongs to the category {@code MASTER} or {@code GROUP}. */
public record FailingMasterTask(String node, String task, TaskCategory category, NodeMarks.MasterTaskProblem problem) {

    /** Returns the problems that the members have published, except those of former masters. */
    public static List<FailingMasterTask> findAll(ClusterView view, TaskRegistry registry) {
        List<FailingMasterTask> found = new ArrayList<>();
        for (Node node : view.members()) {
            node.marks().masterTasks().forEach((task, problem) -> {
                String group = registry.find(task)
                        .map(definition -> definition.placement().group())
                        .orElse("");
                boolean hasGroup = !group.isEmpty();
                if (hasGroup ? isMasterInGroup(view, node, group) : view.isMaster(node)) {
                    found.add(new FailingMasterTask(
                            node.id(), task, hasGroup ? TaskCategory.GROUP : TaskCategory.MASTER, problem));
                }
            });
        }
        return found;
    }

    private static boolean isMasterInGroup(ClusterView view, Node node, String group) {
        return view.assignment().groups().getOrDefault(group, List.of()).stream()
                .anyMatch(partition ->
                        partition.master() != null && partition.master().is(node));
    }
}

package org.hatask.internal.actuator.status;

import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskRegistry;

/**
 * A {@code MASTER} task that blocks its master.
 *
 * @param category {@code MASTER} or {@code GROUP}
 * @param how a phrase that follows the name of the task
 */
public record BlockingMasterTask(String node, String task, TaskCategory category, String how) {

    /** Returns the tasks that the members have published, except those of former masters. */
    public static List<BlockingMasterTask> findAll(ClusterView view, TaskRegistry registry) {
        List<BlockingMasterTask> found = new ArrayList<>();
        for (Node node : view.members()) {
            node.marks().blocking().forEach((task, how) -> {
                String group = registry.find(task)
                        .map(definition -> definition.placement().group())
                        .orElse("");
                boolean hasGroup = !group.isEmpty();
                if (hasGroup ? isMasterInGroup(view, node, group) : view.isMaster(node)) {
                    found.add(new BlockingMasterTask(
                            node.id(), task, hasGroup ? TaskCategory.GROUP : TaskCategory.MASTER, how));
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

package org.hatask.internal.actuator.status;

import java.util.List;
import org.hatask.Role;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;

/** Finds the tasks that a client imports and that no member executes. */
public final class MissingImports {

    private MissingImports() {}

    /** Returns the sorted names. A name has a remark if only its signature differs. Empty unless this node is a client and a member. */
    public static List<String> find(ClusterView view, TaskRegistry registry) {
        if (!registry.isClient() || !view.isJoined()) {
            return List.of();
        }
        return registry.all().stream()
                .filter(task -> !hasExecutor(view, task))
                .map(task -> task.name() + (nodesWithName(view, task).isEmpty() ? "" : " (with this signature)"))
                .sorted()
                .toList();
    }

    /** A stored task needs only the name, because the worker reads its arguments by the rules for changed tasks. */
    private static boolean hasExecutor(ClusterView view, TaskDefinition task) {
        List<Node> nodes = nodesWithName(view, task);
        return !(task.isDurable() ? nodes : RoleRouter.compatible(nodes, task)).isEmpty();
    }

    private static List<Node> nodesWithName(ClusterView view, TaskDefinition task) {
        return RoleRouter.filter(
                view.members(),
                node -> (node.acceptsTasks() || task.placement().role() == Role.ALL) && node.mayHaveTask(task.name()));
    }
}

package org.hatask.internal.balance;

import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a call of a task without slots away from a node on which such calls wait, while another candidate is less busy. The news of a queue
 * is as old as a heartbeat. Without the comparison of the loads, all calls would therefore move from node to node together.
 */
public record QueueAvoidingChooser(NodeChooser balancer, BiPredicate<TaskDefinition, Node> hasQueue, NodeLoads loads)
        implements NodeChooser {

    @Override
    public Optional<Node> choose(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        if (task.flow().slots() > 0 || !task.placement().takesAnyNode()) {
            return balancer.choose(task, key, candidates);
        }
        return new AvoidingChooser(balancer, (_, node) -> hasQueue.test(task, node) && hasLessBusy(candidates, node))
                .choose(task, key, candidates);
    }

    private boolean hasLessBusy(List<Node> candidates, Node node) {
        double load = loads.load(node);
        return candidates.stream().anyMatch(other -> loads.load(other) < load);
    }
}

package org.hatask.internal.balance;

import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Lets the balancer choose among the candidates that are not <em>avoided</em>, such as a late or a slow node. This is only a preference: an
 * avoided node still gets the calls for which no other node has room, or for which the balancer selects no other node.
 */
public record AvoidingChooser(NodeChooser balancer, BiPredicate<TaskDefinition, Node> isAvoided)
        implements NodeChooser {

    @Override
    public Optional<Node> choose(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        List<Node> preferred = RoleRouter.filter(candidates, node -> !isAvoided.test(task, node));
        if (preferred.isEmpty() || preferred.size() == candidates.size()) {
            return balancer.choose(task, key, candidates);
        }
        return balancer.choose(task, key, preferred).or(() -> balancer.choose(task, key, candidates));
    }
}

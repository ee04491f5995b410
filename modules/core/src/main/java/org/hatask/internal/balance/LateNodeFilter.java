package org.hatask.internal.balance;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Lets the balancer choose among the candidates that are not <em>late</em> with their response to a ping. A late node may be dead,
 * which its heartbeats show only after seconds. It may also have paused for a moment, so it keeps the calls that follow a key, and those
 * for which the balancer selects no other node.
 */
public record LateNodeFilter(NodeChooser balancer, Predicate<Node> isLate) implements NodeChooser {

    @Override
    public Optional<Node> choose(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        List<Node> responsive =
                task.placement().takesAnyNode() ? RoleRouter.filter(candidates, isLate.negate()) : candidates;
        if (responsive.isEmpty() || responsive.size() == candidates.size()) {
            return balancer.choose(task, key, candidates);
        }
        return balancer.choose(task, key, responsive).or(() -> balancer.choose(task, key, candidates));
    }
}

package org.hatask.internal.dispatch;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the calling node unless that node is busy or not a candidate. Otherwise delegates to a fallback strategy.
 *
 * @param load returns the number of tasks in flight on a node
 * @param busyThreshold the number of tasks in flight at which this node counts as busy
 */
record LocalFirstStrategy(Predicate<Node> isSelf, ToDoubleFunction<Node> load, int busyThreshold, Strategy fallback)
        implements Strategy {

    @Override
    public Node choose(String task, @Nullable String key, List<Node> candidates) {
        for (Node node : candidates) {
            if (isSelf.test(node)) {
                return load.applyAsDouble(node) < busyThreshold ? node : fallback.choose(task, key, candidates);
            }
        }
        return fallback.choose(task, key, candidates);
    }

    @Override
    public Scores scores(@Nullable String key, List<Node> candidates) {
        return new Scores(
                "tasks in flight; this node is chosen while it has fewer than " + busyThreshold
                        + ", otherwise the less loaded of two random nodes",
                candidates.stream().map(load::applyAsDouble).toList());
    }
}

package org.hatask.internal.dispatch;

import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Picks two nodes at random and chooses the one with fewer tasks in flight, or the first on a tie. The load of other
 * nodes is slightly out of date. So if all nodes were compared, every caller would choose the same node and overload
 * it.
 *
 * @param load returns the estimated number of tasks in flight on a node
 * @param random returns a number from 0 (inclusive) to its argument (exclusive)
 */
record LeastActiveStrategy(ToDoubleFunction<Node> load, IntUnaryOperator random) implements Strategy {

    @Override
    public Node choose(String task, @Nullable String key, List<Node> candidates) {
        int size = candidates.size();
        if (size == 1) {
            return candidates.get(0);
        }
        int first = random.applyAsInt(size);
        int second = (first + 1 + random.applyAsInt(size - 1)) % size;
        Node one = candidates.get(first);
        Node other = candidates.get(second);
        return load.applyAsDouble(other) < load.applyAsDouble(one) ? other : one;
    }

    @Override
    public Scores scores(@Nullable String key, List<Node> candidates) {
        return new Scores(
                "tasks in flight; the less loaded of two random nodes is chosen",
                candidates.stream().map(load::applyAsDouble).toList());
    }
}

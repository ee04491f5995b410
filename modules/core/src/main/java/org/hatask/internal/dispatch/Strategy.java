package org.hatask.internal.dispatch;

import java.util.List;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * A built-in load balancing algorithm, which chooses among the nodes that may execute a call (the candidates).
 * Implementations are thread-safe and do not block for long.
 */
interface Strategy {

    /**
     * Chooses one of the candidates.
     *
     * @param task the name of the task
     * @param key the call's key argument as text, or null if the task has no key
     * @param candidates at least one node
     */
    Node choose(String task, @Nullable String key, List<Node> candidates);

    /**
     * Returns the values on which a choice would be based now, for the explain endpoint. Has no side effects.
     * By default, all candidates get the same share of the calls.
     *
     * @param key the key of a call, or null for calls in general
     * @return one score for each candidate, in the order of the candidates
     */
    default Scores scores(@Nullable String key, List<Node> candidates) {
        return Scores.shares(candidates, node -> 1);
    }

    /**
     * @param meaning a description of the scores
     * @param values one score for each candidate
     */
    record Scores(String meaning, List<Double> values) {

        /** Returns the weights as fractions of their sum. */
        static Scores shares(List<Node> nodes, ToDoubleFunction<Node> weight) {
            double sum = nodes.stream().mapToDouble(weight).sum();
            return new Scores(
                    "share of the calls",
                    nodes.stream().map(node -> weight.applyAsDouble(node) / sum).toList());
        }
    }
}

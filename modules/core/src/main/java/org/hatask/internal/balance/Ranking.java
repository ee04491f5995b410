package org.hatask.internal.balance;

import java.util.List;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * The scores that a load balancing strategy currently gives to the candidate nodes of a task. Used only for an {@code
 * Explanation}.
 *
 * @param strategy the name of the strategy
 * @param scoreMeaning a description of the scores, or null if there are no scores
 * @param ranks one entry for each candidate, in the order of the candidates
 */
public record Ranking(String strategy, @Nullable String scoreMeaning, List<Rank> ranks) {

    /**
     * The result of the strategy for one node.
     *
     * @param node the candidate
     * @param score the score from the strategy, or null
     * @param excluded why the strategy ignores the node, or null if the node is considered
     */
    public record Rank(
            Node node, @Nullable Double score, @Nullable String excluded) {}

    /** Returns a ranking without scores, for a custom strategy. */
    static Ranking unknown(String strategy, List<Node> candidates) {
        return new Ranking(
                strategy,
                null,
                candidates.stream().map(node -> new Rank(node, null, null)).toList());
    }
}

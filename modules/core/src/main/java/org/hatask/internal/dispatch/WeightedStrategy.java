package org.hatask.internal.dispatch;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Implements the smooth weighted round robin of nginx. Before every choice, each candidate gains its weight as credit.
 * The candidate with the most credit is chosen, and loses the sum of all weights. The credits of a task are guarded by
 * the monitor of their map.
 */
final class WeightedStrategy implements Strategy {

    private final Map<String, Map<String, Long>> creditsByTask = new ConcurrentHashMap<>();

    @Override
    public Node choose(String task, @Nullable String key, List<Node> candidates) {
        Map<String, Long> credits = creditsByTask.get(task);
        if (credits == null) {
            credits = creditsByTask.computeIfAbsent(task, name -> new HashMap<>());
        }
        synchronized (credits) {
            return choose(credits, candidates);
        }
    }

    private static Node choose(Map<String, Long> credits, List<Node> candidates) {
        Node chosen = candidates.get(0);
        long highestCredit = Long.MIN_VALUE;
        long totalWeight = 0;
        for (Node node : candidates) {
            long credit = credits.merge(node.incarnation(), (long) node.weight(), Long::sum);
            totalWeight += node.weight();
            if (credit > highestCredit) {
                highestCredit = credit;
                chosen = node;
            }
        }
        credits.merge(chosen.incarnation(), -totalWeight, Long::sum);
        if (credits.size() > 2 * candidates.size() + 16) {
            // Most entries belong to incarnations that have left the cluster.
            Set<String> present = new HashSet<>();
            candidates.forEach(node -> present.add(node.incarnation()));
            credits.keySet().retainAll(present);
        }
        return chosen;
    }

    @Override
    public Scores scores(@Nullable String key, List<Node> candidates) {
        return Scores.shares(candidates, Node::weight);
    }
}

package org.hatask.internal.balance;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.cluster.Node;

/**
 * Implements the smooth weighted round robin of nginx. Before every choice, each candidate gains its weight as credit.
 * The candidate with the most credit is chosen, and loses the sum of all weights. The credits of a task are guarded by
 * the monitor of their map.
 */
final class WeightedStrategy {

    private final Map<String, Map<String, Long>> creditsByTask = new ConcurrentHashMap<>();

    Node choose(String task, List<Node> candidates) {
        Map<String, Long> credits = creditsByTask.computeIfAbsent(task, name -> new HashMap<>());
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
            credits.keySet()
                    .retainAll(candidates.stream().map(Node::incarnation).toList());
        }
        return chosen;
    }
}

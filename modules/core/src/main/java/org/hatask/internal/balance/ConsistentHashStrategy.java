package org.hatask.internal.balance;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the same node for all calls with the same {@code @TaskKey} argument (the key), by {@linkplain Rendezvous
 * rendezvous hashing} with weights (Schindelhauer and Schomaker). When a node is lost, only its keys move, each to its
 * second choice. A node that restarts with the same id gets its keys back.
 *
 * <p>All nodes must compute the same scores on any JVM, so this class uses {@link StrictMath}.
 */
final class ConsistentHashStrategy implements NodeBalancer.Strategy {

    /** Chooses the highest score. Candidates are ordered by id, so all nodes break a tie in the same way. */
    @Override
    public Node choose(@Nullable String key, List<Node> candidates) {
        long hash = Rendezvous.hash(key == null ? "" : key);
        return Collections.max(candidates, Comparator.comparingDouble(node -> score(hash, node)));
    }

    private static double score(long keyHash, Node node) {
        long mixed = Rendezvous.score(keyHash, node.id());
        // Map the top 53 bits to a number strictly between 0 and 1. With the formula below, the chance of a node to
        // have the highest score is proportional to its weight.
        double uniform = ((mixed >>> 11) + 0.5) * 0x1p-53;
        return node.weight() / -StrictMath.log(uniform);
    }
}

package org.hatask.internal.dispatch;

import java.util.List;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * The same node for the same key: {@linkplain Rendezvous rendezvous hashing}, with weights after Schindelhauer and
 * Schomaker. When a node is lost exactly its keys move, and each of them to its own second choice; a node that comes back under its id, in
 * whatever incarnation, finds its keys again. All nodes of a cluster compute the same, so nothing here may depend on the JVM: {@link StrictMath}.
 */
final class ConsistentHashStrategy implements Strategy {

    @Override
    public Node choose(String task, @Nullable String key, List<Node> candidates) {
        long hash = Rendezvous.hash(key == null ? "" : key);
        Node highest = candidates.get(0);
        double most = Double.NEGATIVE_INFINITY;
        for (Node node : candidates) {
            double score = score(hash, node);
            // Candidates are ordered by id, so even a tie ends the same everywhere.
            if (score > most) {
                most = score;
                highest = node;
            }
        }
        return highest;
    }

    private static double score(long keyHash, Node node) {
        long mixed = Rendezvous.score(keyHash, node.id());
        double uniform = ((mixed >>> 11) + 0.5) * 0x1p-53;
        return node.weight() / -StrictMath.log(uniform);
    }

    @Override
    public Scores scores(@Nullable String key, List<Node> candidates) {
        if (key == null) {
            Scores shares = Scores.shares(
                    candidates.stream().map(node -> (double) node.weight()).toList());
            return new Scores("share of the keys; add ?key=… to see where one goes", shares.values());
        }
        long hash = Rendezvous.hash(key);
        return new Scores(
                "the highest has the key",
                candidates.stream().map(node -> score(hash, node)).toList());
    }
}

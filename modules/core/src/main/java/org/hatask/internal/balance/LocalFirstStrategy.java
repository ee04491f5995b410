package org.hatask.internal.balance;

import java.util.List;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/** Chooses this node while it has fewer tasks in flight than the threshold, and otherwise the less busy of two nodes. */
record LocalFirstStrategy(NodeLoads loads, int busyThreshold) implements NodeBalancer.Strategy {

    @Override
    public Node choose(@Nullable String key, List<Node> nodes) {
        return nodes.stream()
                .filter(node -> loads.isSelf(node) && loads.load(node) < busyThreshold)
                .findFirst()
                .orElseGet(() -> new LeastActiveStrategy(loads).choose(key, nodes));
    }
}

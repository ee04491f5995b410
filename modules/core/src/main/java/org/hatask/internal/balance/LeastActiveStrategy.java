package org.hatask.internal.balance;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the less busy of two random nodes. The load of other nodes is slightly out of date. So if all nodes were compared, every caller
 * would choose the same node and overload it.
 */
record LeastActiveStrategy(NodeLoads loads) implements NodeBalancer.Strategy {

    @Override
    public Node choose(@Nullable String key, List<Node> nodes) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        int first = random.nextInt(nodes.size());
        Node one = nodes.get(first);
        Node other = nodes.get((first + random.nextInt(1, nodes.size())) % nodes.size());
        return loads.load(other) < loads.load(one) ? other : one;
    }
}

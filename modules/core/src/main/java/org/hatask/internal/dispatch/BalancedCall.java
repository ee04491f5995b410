package org.hatask.internal.dispatch;

import java.util.List;
import org.hatask.Balance;
import org.hatask.internal.cluster.Node;
import org.hatask.spi.CandidateRequest;
import org.jspecify.annotations.Nullable;

/**
 * Presents a call and its candidate nodes to an application's own load balancing strategy. The key is the call's key
 * argument as text, or null if the task has none.
 */
record BalancedCall(
        String taskName, Balance balance, @Nullable String key, List<Node> nodes, Strategies builtIn)
        implements CandidateRequest {

    @Override
    public <T> List<T> candidates(Class<T> type) {
        return nodes.stream().map(CandidateInstance::new).map(type::cast).toList();
    }

    @Override
    public <T> T chooseBuiltIn(Class<T> type) {
        return type.cast(new CandidateInstance(builtIn.choose(balance, taskName, key, nodes)));
    }
}

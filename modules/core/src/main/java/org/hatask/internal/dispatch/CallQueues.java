package org.hatask.internal.dispatch;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.NodeHealthGate;

/**
 * Holds the {@link CallQueue}s of this node. Each depth of nesting has its own, because a task that waits for a nested call keeps its
 * place. Thread-safe.
 */
final class CallQueues {

    private record Key(String task, int depth) {}

    private final Map<Key, CallQueue> queues = new ConcurrentHashMap<>();
    private final NodeHealthGate health;
    private final LongSupplier nanoTime;

    CallQueues(NodeHealthGate health, LongSupplier nanoTime) {
        this.health = health;
        this.nanoTime = nanoTime;
    }

    CallQueue of(Call call) {
        return queues.computeIfAbsent(
                new Key(call.task().name(), call.depth()), key -> new CallQueue(key.task(), health, nanoTime));
    }

    void forgetDepartedNodes(ClusterView view) {
        Set<String> present = view.membersAndSelf().map(Node::incarnation).collect(Collectors.toSet());
        queues.values().forEach(queue -> queue.retainNodes(present));
    }
}

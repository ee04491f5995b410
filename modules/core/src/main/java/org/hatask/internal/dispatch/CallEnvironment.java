package org.hatask.internal.dispatch;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.text.LogThrottle;

/**
 * The services of the local node that all executions share.
 *
 * @param view supplies the current view of the cluster
 * @param stopped whether this node has left the cluster and can no longer send or execute calls
 * @param isLeaving whether a node has announced its shutdown over a link
 * @param hasCrashed whether the process of a node has ended without such an announcement
 * @param nanoTime the monotonic clock
 * @param keyQueues orders this node's calls of ordered tasks
 * @param keyWaitLimit limits the wait in {@code keyQueues}
 * @param callQueues keeps calls at this node until a node has a free slot
 * @param lossWarnings limits the warnings about lost attempts, by task name
 */
record CallEnvironment(
        Supplier<ClusterView> view,
        Routing routing,
        WaitRules waits,
        BooleanSupplier stopped,
        Predicate<Node> isLeaving,
        Predicate<Node> hasCrashed,
        LongSupplier nanoTime,
        KeyQueues keyQueues,
        WaitLimit keyWaitLimit,
        CallQueues callQueues,
        LogThrottle<String> lossWarnings) {}

package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;

/**
 * The services of the local node that all executions share.
 *
 * @param view supplies the current view of the cluster
 * @param chooser chooses among the candidates
 * @param verdict decides which nodes are healthy, and is notified of every attempt
 * @param masterWaitPolicy decides whether a call should wait for a master
 * @param missingMasters the masters for which calls have waited in vain
 * @param stopped whether this node has left the cluster and can no longer send or execute calls
 * @param electionWait how long a call waits for a node that can accept the call
 * @param lastStop when a member was last seen stopping gracefully, on the monotonic clock; null if never
 * @param expectsLabelledNode whether a node with labels may join soon; see {@link LabelledNodeWatch}
 * @param isLeaving whether a node has announced its shutdown over a link
 * @param hasCrashed whether the process of a node has ended without such an announcement
 * @param nanoTime the monotonic clock
 * @param budget limits the number of retries
 * @param keyQueues orders this node's calls of ordered tasks
 * @param keyWaitLimit limits the wait in {@code keyQueues}
 * @param callQueues keeps calls at this node until a node has a free slot
 * @param lossWarnings limits the warnings about lost attempts, by task name
 */
record CallEnvironment(
        Supplier<ClusterView> view,
        NodeChooser chooser,
        Verdict verdict,
        MasterWaitPolicy masterWaitPolicy,
        MissingMasters missingMasters,
        BooleanSupplier stopped,
        Duration electionWait,
        Supplier<@Nullable Long> lastStop,
        Predicate<ClusterView> expectsLabelledNode,
        Predicate<Node> isLeaving,
        Predicate<Node> hasCrashed,
        LongSupplier nanoTime,
        RetryBudget budget,
        KeyQueues keyQueues,
        WaitLimit keyWaitLimit,
        CallQueues callQueues,
        LogThrottle<String> lossWarnings) {}

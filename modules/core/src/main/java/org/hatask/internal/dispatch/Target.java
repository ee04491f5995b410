package org.hatask.internal.dispatch;

import java.util.List;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/** Determines where one {@link Execution} may send its attempts: to any node with the task's role, or to one member. */
sealed interface Target permits BalancedTarget, PinnedTarget {

    /** Returns the nodes that have the role of the task. */
    List<Node> candidates(ClusterView view);

    /** Returns the nodes that could run the next attempt. */
    List<Node> possibleNodes();

    /** Returns one of the nodes, or null if the load balancer selects none. */
    @Nullable
    Node choose(List<Node> nodes);

    /** Returns the time at which a search that has found no node since {@code sinceNanos} stops waiting. */
    long endOfWait(ClusterView view, long sinceNanos);

    /**
     * Returns the final action if the target can never execute the call, and otherwise null.
     *
     * @param permanentRefusal why a node has refused the call permanently, as a clause; null if no node has
     */
    default @Nullable Action finalAction(ClusterView view, @Nullable String permanentRefusal) {
        return null;
    }

    /** Reads the state of the target again, because an outcome has arrived. */
    default void refresh() {}

    /** Returns whether the execution ends without an error, although the attempt has no result. */
    default boolean excuses(Outcome outcome) {
        return false;
    }
}

package org.hatask.internal.health;

import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Receives the changes that {@link NodeHealth} detects, in order. Called on the thread
 * that detects the change, and must not block.
 */
public interface HealthListener {

    /** Reports that the health status of a node has changed, as observed by this node. */
    void healthChanged(Node node, NodeCondition before, NodeCondition after);

    /**
     * Reports the first finding that a node is slow, or that the node has not been slow for a whole window.
     *
     * @param reason a clause for messages; null at the end
     */
    void slownessChanged(Node node, @Nullable String reason);

    /**
     * Reports the start or the end of panic, the state in which so many nodes look sick or slow that none is excluded.
     *
     * @param sick the number of nodes that look sick or slow
     * @param living the number of reachable nodes that can receive tasks
     */
    void panicChanged(boolean panic, int sick, int living);
}

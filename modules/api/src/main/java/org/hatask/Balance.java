package org.hatask;

/**
 * Lists the strategies that choose a node when several nodes may execute a direct call.
 *
 * @see HaTask#balance()
 */
public enum Balance {
    /** Uses the strategy of {@code ha.dispatch.balance}, which is {@link #ROUND_ROBIN} unless configured. */
    DEFAULT,
    /** Chooses the nodes in turn. Each task has its own rotation. */
    ROUND_ROBIN,
    /** Chooses a node at random, with equal probability. */
    RANDOM,
    /** Chooses the nodes in turn, in proportion to their {@code ha.node.weight}. */
    WEIGHTED,
    /** Picks two nodes at random and chooses the one with fewer calls in progress. */
    LEAST_ACTIVE,
    /**
     * Chooses the same node for all calls with the same {@link TaskKey} argument. When a node is lost, only its keys move to other
     * nodes. They move back when the node returns.
     *
     * <p>Give the nodes a stable {@code ha.node.id}. This strategy ignores zones and is not a lock: while nodes join or leave, two callers
     * may choose different nodes for the same key.
     */
    CONSISTENT_HASH,
    /**
     * Chooses the calling node unless that node is busy, and otherwise behaves like {@link #LEAST_ACTIVE}. A node is busy when it runs
     * eight tasks per processor, and at least 16. If {@code ha.executor.threads} is set, that value applies instead. A call
     * also leaves if the task's {@link HaTask#slots} on the calling node are taken, and another node has a free one.
     */
    LOCAL_FIRST
}

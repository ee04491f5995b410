package org.hatask;

/**
 * Determines how a started task is handled when its node is lost, or when HA Task interrupts the task for a shutdown, a hand-over or a
 * lost lease.
 *
 * @see HaTask#onNodeLoss()
 */
public enum NodeLoss {

    /**
     * A durable task or a scheduled run starts again and can read its {@linkplain TaskContext#checkpoint checkpoint}. This uses up
     * none of its {@link Retry#maxAttempts()}. The method should be idempotent. A direct call starts again only if the task has
     * {@link HaTask#retry()}.
     */
    RERUN,

    /**
     * The task fails with an unknown outcome, even if it has {@link HaTask#retry()}. Without {@code retry} the method starts at
     * most once.
     */
    FAIL
}

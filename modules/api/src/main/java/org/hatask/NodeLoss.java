package org.hatask;

/**
 * Determines what happens to a started task when its node is lost, or when the engine interrupts the task for a shutdown, a
 * hand-over or a lost lease.
 */
public enum NodeLoss {

    /**
     * A durable task or a scheduled run starts again, from its checkpoint, and uses up none of its {@link Retry#maxAttempts()}.
     * The method should be idempotent. A direct call starts again only if the task has {@link HaTask#retry()}.
     */
    RERUN,

    /**
     * The task fails with an unknown outcome, even if it has {@link HaTask#retry()}. Without {@code retry} the method starts at
     * most once.
     */
    FAIL
}

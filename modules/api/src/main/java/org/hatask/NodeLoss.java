package org.hatask;

/**
 * Determines how a started task is handled when its node is lost, or when HA Task interrupts the task for a shutdown, a hand-over or a
 * lost lease.
 *
 * <p>An interrupted attempt has not succeeded, even if the method then returns normally. During a shutdown, a task always counts
 * as interrupted if it fails with {@code RejectedExecutionException}, {@code CancellationException}, {@link NoNodeAvailableException}
 * or {@link NoMasterException}, directly or as a cause. An {@code OutOfMemoryError} is always a failure.
 *
 * @see HaTask#onNodeLoss()
 */
public enum NodeLoss {

    /**
     * A durable task or a scheduled run starts again and can read its {@linkplain TaskContext#checkpoint checkpoint}. This uses up
     * none of its {@link Retry#maxAttempts()}. Changes in a {@code @Transactional} method commit once if they use the data source of the
     * task store. Other effects should be idempotent. A direct call starts again only if the task has
     * {@link HaTask#retry()}.
     *
     * <p>The next attempt starts without a pause. A durable task also starts again if it fails because one of its direct calls was
     * interrupted or lost its node. After three node deaths, a durable task is {@linkplain TaskState#PARKED parked} and a scheduled run
     * fails (after two without a task store).
     * A node that was shutting down does not count, and a frozen or disconnected node no longer counts once it returns. If the lost
     * attempt had changed its checkpoint or stored a step, the death counts as the first one, at most ten times.
     *
     * <p>After a shutdown has begun, any exception counts as an interruption. That excludes {@link Retry#noRetryFor()}, a rejection by
     * authorization or validation, an {@code OutOfMemoryError}, and an exception outside the steps once a step is stored.
     */
    RERUN,

    /**
     * The task fails with an unknown outcome, even if it has {@link HaTask#retry()}. Without {@code retry} the method starts at
     * most once.
     *
     * <p>A node that cannot renew its lease lets such a task continue, unless the task has a {@linkplain Limit#concurrency()
     * concurrency limit}, an order or the role {@link Role#MASTER}. The task may therefore be reported as failed while its method
     * still runs. A scheduled run that has failed in this way can overlap later runs, and is interrupted when its node reconnects.
     */
    FAIL
}

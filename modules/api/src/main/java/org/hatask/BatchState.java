package org.hatask;

/** Lists the states of a batch. A batch normally moves from {@link #STAGING} through the next three states to {@link #SUCCEEDED}. */
public enum BatchState {
    /** The parent still submits children, or its success is not recorded yet. */
    STAGING,
    /** The parent has succeeded, and the children are being released. The first children already run. */
    RELEASING,
    /** All children are released, and some have not finished. */
    RUNNING,
    /** All children have finished. The {@code then} task is submitted and has not finished. */
    COMPLETING,
    /** An operator has cancelled the batch, and some of its tasks have not stopped yet. */
    CANCELLING,
    /** The parent has not succeeded, and some of its committed children have not finished. {@link #ABANDONED} follows. */
    ABANDONING,
    /** The {@code then} task has succeeded. Children may have failed. */
    SUCCEEDED,
    /** The {@code then} task has failed or was parked. */
    FAILED,
    /** The batch or its {@code then} task was cancelled. */
    CANCELLED,
    /** The parent has failed or was cancelled, or its transaction was rolled back. Only committed children have run. */
    ABANDONED;

    /** Returns whether only a retry can change this state. */
    public boolean isFinished() {
        return this == SUCCEEDED || this == FAILED || this == CANCELLED || this == ABANDONED;
    }
}

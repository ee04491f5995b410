package org.hatask;

/** Lists the states of a durable task. A task normally moves from {@link #PENDING} through {@link #RUNNING} to {@link #SUCCEEDED}. */
public enum TaskState {

    /** The task belongs to a batch, which has not released the task yet. A staged task cannot be cancelled on its own. */
    STAGED,
    /** The task is stored and waits for its due time, or for a suitable node. */
    PENDING,
    /** A node has claimed the task. The method is running or is about to be called. */
    RUNNING,
    /** An attempt has failed or {@linkplain SnoozeException snoozed}, and the next one starts after a pause. */
    RETRY_WAIT,
    /** The method has returned. This state is final. */
    SUCCEEDED,
    /**
     * The last attempt failed or has an unknown outcome, or the time to live has expired. Only a retry or a cancellation changes this final
     * state.
     */
    FAILED,
    /** The application or an operator has cancelled the task. This state is final. */
    CANCELLED,
    /**
     * The task is suspended, because several nodes died while executing it, or because it is unknown whether the transaction that submitted
     * it has committed. An operator must retry or cancel it.
     */
    PARKED;

    /** Returns whether the state is {@link #SUCCEEDED}, {@link #FAILED} or {@link #CANCELLED}. */
    public boolean isFinished() {
        return this == SUCCEEDED || this == FAILED || this == CANCELLED;
    }

    /** Returns whether the task proceeds without an operator, which is the case unless the state is final or {@link #PARKED}. */
    public boolean isOpen() {
        return this == STAGED || this == PENDING || this == RUNNING || this == RETRY_WAIT;
    }
}

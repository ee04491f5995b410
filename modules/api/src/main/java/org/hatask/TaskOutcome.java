package org.hatask;

/**
 * States whether the method of a task ran, after a call has ended with a {@link TaskException}. The caller uses this value to decide
 * whether the call can be repeated.
 */
public enum TaskOutcome {
    /** The method was not started on any node. Repeating the call is safe. */
    NOT_RUN,

    /** The method may have run in part or completely, and may still be running. Repeat the call only if the method is idempotent. */
    MAY_HAVE_RUN,

    /** The method returned or threw, but its result or exception could not be delivered. Repeating the call runs the method again. */
    RAN
}

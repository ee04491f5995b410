package org.hatask.internal.durable.model;

/** Thrown when the current state of a task's record does not allow a change, such as cancelling a finished task. */
public final class IllegalTransitionException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    public IllegalTransitionException(String message) {
        super(message);
    }
}

package org.hatask.internal.durable;

/** Thrown when the current state of a task's record does not allow a change, such as cancelling a finished task. */
final class IllegalTransitionException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    IllegalTransitionException(String message) {
        super(message);
    }
}

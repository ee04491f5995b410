package org.hatask.internal.execute;

import org.hatask.internal.attempt.Attempt;
import org.jspecify.annotations.Nullable;

/**
 * Carries an exception past the {@code catch} blocks of a durable task that HA Task would start again even without {@code retry}.
 * Such a block might undo a step, which the next attempt would then skip.
 *
 * <p>Outside of the task's method, advice and the engine get the exception itself.
 */
public final class RerunError extends Error {

    private static final long serialVersionUID = 1L;

    private final Exception exception;

    RerunError(Attempt attempt, Exception exception) {
        super(
                "Task " + attempt
                        + " must end this attempt, and HA Task decides whether it runs again. Do not catch this error.",
                exception);
        this.exception = exception;
    }

    public Exception exception() {
        return exception;
    }

    public static @Nullable Throwable unwrap(@Nullable Throwable thrown) {
        return thrown instanceof RerunError rerun ? rerun.exception : thrown;
    }
}

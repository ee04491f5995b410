package org.hatask;

import org.jspecify.annotations.Nullable;

/**
 * Serves as the base class of the exceptions that HA Task throws, as opposed to those that the method of a task throws. The subclass
 * {@link TaskException} reports a failed call and identifies its task, node and outcome.
 */
public class HaException extends RuntimeException {

    private final String problem;
    private final @Nullable String remedy;

    /** Creates an exception with a message. */
    public HaException(String message) {
        this(message, (Throwable) null);
    }

    /** Creates an exception with a message and an optional cause. */
    public HaException(String message, @Nullable Throwable cause) {
        super(message, cause);
        this.problem = message;
        this.remedy = null;
    }

    /**
     * Creates an exception for a configuration error. If the error occurs at startup, Spring Boot shows the problem and the remedy
     * instead of a stack trace.
     *
     * @param problem a sentence that describes the error and its location
     * @param remedy a sentence that describes the required change
     */
    protected HaException(String problem, String remedy, @Nullable Throwable cause) {
        super(problem + " " + remedy, cause);
        this.problem = problem;
        this.remedy = remedy;
    }

    /** Returns the message without the {@linkplain #remedy() remedy}. */
    public String problem() {
        return problem;
    }

    /** Returns the change that fixes a configuration error, or null if this exception has no separate remedy. */
    public @Nullable String remedy() {
        return remedy;
    }
}

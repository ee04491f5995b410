package org.hatask;

import org.jspecify.annotations.Nullable;

/** Base of the errors that come from HA Task and not from the task's method. */
public class HaException extends RuntimeException {

    private final String problem;
    private final @Nullable String remedy;

    public HaException(String message) {
        this(message, (Throwable) null);
    }

    public HaException(String message, @Nullable Throwable cause) {
        super(message, cause);
        this.problem = message;
        this.remedy = null;
    }

    /**
     * Something that whoever sets the application up has to change. At the start Spring Boot shows both sentences instead of a
     * stack trace.
     *
     * @param problem what is wrong, and where
     * @param remedy what to do
     */
    protected HaException(String problem, String remedy, @Nullable Throwable cause) {
        super(problem + " " + remedy, cause);
        this.problem = problem;
        this.remedy = remedy;
    }

    /** What is wrong. */
    public String problem() {
        return problem;
    }

    /** What to do; null where there is nothing to say beside the problem. */
    public @Nullable String remedy() {
        return remedy;
    }
}

package org.hatask;

import org.jspecify.annotations.Nullable;

/** Base of the errors that come from HA Task and not from the task's method. */
public class HaException extends RuntimeException {

    private final String problem;
    private final @Nullable String cure;

    public HaException(String message) {
        this(message, (Throwable) null);
    }

    public HaException(String message, @Nullable Throwable cause) {
        super(message, cause);
        this.problem = message;
        this.cure = null;
    }

    /**
     * Something that whoever sets the application up has to change. At the start Spring Boot shows both sentences instead of a
     * stack trace.
     *
     * @param problem what is wrong, and where
     * @param cure what to do
     */
    protected HaException(String problem, String cure, @Nullable Throwable cause) {
        super(problem + " " + cure, cause);
        this.problem = problem;
        this.cure = cure;
    }

    /** What is wrong. */
    public String problem() {
        return problem;
    }

    /** What to do; null where there is nothing to say beside the problem. */
    public @Nullable String cure() {
        return cure;
    }
}

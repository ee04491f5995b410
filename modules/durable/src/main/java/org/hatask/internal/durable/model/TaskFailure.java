package org.hatask.internal.durable.model;

import java.util.Objects;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Describes why a task failed or was {@linkplain org.hatask.TaskState#PARKED parked}.
 *
 * @param kind the kind of failure
 * @param message a description for operators, shortened to one line of {@value #MAX_MESSAGE} characters
 * @param error the serialized exception of the method, or null
 * @param step the name of the step in which the failure has happened, or null. A {@linkplain TaskRecord#summary summary} omits the step
 */
public record TaskFailure(
        Kind kind,
        String message,
        @Nullable String error,
        @Nullable String step) {

    /** The maximum length of a message, in characters. */
    public static final int MAX_MESSAGE = 500;

    /** Classifies a failure. */
    public enum Kind {
        /** The method threw. */
        THREW,
        /** The method threw, because its database was read-only. */
        READ_ONLY,
        /** The last attempt took too long. */
        TIMED_OUT,
        /** An attempt started, and its outcome is unknown. */
        OUTCOME_UNKNOWN,
        /** The time to live ended before the next attempt. */
        EXPIRED,
        /** Several nodes died while they executed the task, or the task is a {@linkplain Transitions#placeholder placeholder}. */
        PARKED,
        /** A node could not read a stored value. The task has not failed, and waits for another node. */
        UNREADABLE
    }

    public TaskFailure {
        Objects.requireNonNull(kind);
        message = OneLine.of(message, MAX_MESSAGE);
        step = step == null ? null : OneLine.of(step, MAX_MESSAGE);
    }

    /** Creates a failure that did not happen in a step. */
    public TaskFailure(Kind kind, String message, @Nullable String error) {
        this(kind, message, error, null);
    }

    /** Returns whether the method has thrown an exception. */
    public boolean hasThrown() {
        return kind == Kind.THREW || kind == Kind.READ_ONLY;
    }
}

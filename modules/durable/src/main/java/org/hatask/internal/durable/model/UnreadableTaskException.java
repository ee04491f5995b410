package org.hatask.internal.durable.model;

import org.hatask.internal.attempt.CodecException;
import org.jspecify.annotations.Nullable;

/** Thrown if this node cannot read a stored value that a task needs. If this ends the task's method, the task waits for another node. */
public final class UnreadableTaskException extends CodecException {

    public UnreadableTaskException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    public UnreadableTaskException(RuntimeException cause) {
        this(String.valueOf(cause.getMessage()), cause);
    }

    /** Creates the exception for a value of another task, which this node does not declare. */
    public static UnreadableTaskException forUnknownTask(String name) {
        return new UnreadableTaskException(
                "The values of task '" + name
                        + "' cannot be read, because no task has this name. If its method was renamed,"
                        + " keep the old name in @HaTask(name = \"…\")",
                null);
    }
}

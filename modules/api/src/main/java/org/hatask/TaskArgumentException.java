package org.hatask;

import org.jspecify.annotations.Nullable;

/**
 * An argument cannot travel, such as a stream in an attribute of type {@code Object}, or is too large. The method was not started
 * anywhere. The message names the argument and the field; it is the same whichever node would have executed the task.
 */
public class TaskArgumentException extends HaException {

    public TaskArgumentException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}

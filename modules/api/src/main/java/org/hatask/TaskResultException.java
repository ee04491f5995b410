package org.hatask;

import org.jspecify.annotations.Nullable;

/**
 * The method ran and returned, but its result cannot travel to the caller, or is too large. It is not executed again, whatever
 * {@link Retry} says, since it has succeeded. Thrown on the node that executed it, too, so that tests on one node show it.
 */
public class TaskResultException extends HaException {

    public TaskResultException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}

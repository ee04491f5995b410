package org.hatask.internal.execute;

import org.hatask.HaException;

/** A method annotated with {@link org.hatask.HaTask} cannot be a task. Ends the start of the application. */
public class InvalidTaskException extends HaException {

    /**
     * @param problem what is wrong, with bean and method
     * @param cure what to change
     */
    public InvalidTaskException(String problem, String cure) {
        super(problem, cure, null);
    }
}

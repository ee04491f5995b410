package org.hatask.internal.definition;

import org.hatask.HaException;

/** Thrown at startup if a method with {@link org.hatask.HaTask} is not a valid task. */
public class InvalidTaskException extends HaException {

    /**
     * @param problem a description of the problem that names the bean and the method
     * @param remedy the remedy
     */
    public InvalidTaskException(String problem, String remedy) {
        super(problem, remedy, null);
    }
}

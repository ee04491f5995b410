package org.hatask.internal.standby;

import org.hatask.HaException;

/** Thrown at startup if a bean does not support {@link org.hatask.PrimaryOnly}. */
public class InvalidPrimaryOnlyException extends HaException {

    /**
     * @param problem a description of the problem that names the bean
     * @param remedy the remedy
     */
    public InvalidPrimaryOnlyException(String problem, String remedy) {
        super(problem, remedy, null);
    }
}

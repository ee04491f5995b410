package org.hatask.internal.standby;

import org.hatask.HaException;

/** A bean marked with {@link org.hatask.PrimaryOnly} cannot be one that lives only on the primary. Ends the start. */
public class InvalidPrimaryOnlyException extends HaException {

    /**
     * @param problem what is wrong, with the bean's name
     * @param cure what to change
     */
    public InvalidPrimaryOnlyException(String problem, String cure) {
        super(problem, cure, null);
    }
}

package org.hatask.internal.masteronly;

import org.hatask.HaException;

/** Thrown at startup if a bean does not support {@link org.hatask.MasterOnly}. */
public class InvalidMasterOnlyException extends HaException {

    /**
     * @param problem a description of the problem that names the bean
     * @param remedy the remedy
     */
    public InvalidMasterOnlyException(String problem, String remedy) {
        super(problem, remedy, null);
    }
}

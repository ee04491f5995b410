package org.hatask.sample.booking;

/** The reference stands for another order already. Trying again is of no use. */
public class DuplicateReferenceException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public DuplicateReferenceException(String message) {
        super(message);
    }
}

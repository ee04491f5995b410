package org.hatask.sample.booking;

/** Thrown if a different order was already booked with the same reference. A retry cannot succeed. */
public class DuplicateReferenceException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public DuplicateReferenceException(String message) {
        super(message);
    }
}

package org.hatask.campaign.app;

/** Reports that a write to the register failed or may have failed. Callers treat this as an application error. */
class RegisterException extends RuntimeException {

    RegisterException(String message, Throwable cause) {
        super(message, cause);
    }
}

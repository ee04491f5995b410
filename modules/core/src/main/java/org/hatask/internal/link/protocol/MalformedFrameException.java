package org.hatask.internal.link.protocol;

/**
 * Signals that received data violates the protocol or is not authentic, which closes the link. The message completes the sentence "the
 * peer sent ..." and contains no input from the peer.
 */
public final class MalformedFrameException extends Exception {

    public MalformedFrameException(String message) {
        super(message);
    }
}

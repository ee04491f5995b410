package org.hatask.internal.link;

/**
 * Signals that received data violates the protocol or is not authentic, which closes the link. The message completes the sentence "the
 * peer sent ..." and contains no input from the peer.
 */
final class MalformedFrameException extends Exception {

    MalformedFrameException(String message) {
        super(message);
    }
}

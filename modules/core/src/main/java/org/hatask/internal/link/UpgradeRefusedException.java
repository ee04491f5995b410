package org.hatask.internal.link;

/**
 * Rejects the WebSocket upgrade request with which a client tries to open a link, with an HTTP status. The status
 * reveals nothing that would help an attacker.
 */
public final class UpgradeRefusedException extends Exception {

    private final int status;

    private UpgradeRefusedException(int status, String message) {
        super(message);
        this.status = status;
    }

    /**
     * Returns the same rejection for every kind of invalid greeting, which is the first message of the
     * {@code Handshake}.
     */
    static UpgradeRefusedException unauthenticated() {
        return new UpgradeRefusedException(403, "missing or invalid greeting");
    }

    static UpgradeRefusedException tooManyHandshakes() {
        return new UpgradeRefusedException(429, "too many handshakes");
    }

    static UpgradeRefusedException stopping() {
        return new UpgradeRefusedException(503, "this node is about to stop");
    }

    public int status() {
        return status;
    }
}

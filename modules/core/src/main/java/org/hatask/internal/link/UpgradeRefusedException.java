package org.hatask.internal.link;

/** A request to upgrade is answered with an HTTP status, which says nothing that helps a stranger. */
final class UpgradeRefusedException extends Exception {

    private final int status;

    private UpgradeRefusedException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** Whatever is wrong with its greeting. */
    static UpgradeRefusedException unauthenticated() {
        return new UpgradeRefusedException(403, "no greeting of a node");
    }

    static UpgradeRefusedException tooManyHandshakes() {
        return new UpgradeRefusedException(429, "too many handshakes");
    }

    static UpgradeRefusedException stopping() {
        return new UpgradeRefusedException(503, "this node is about to stop");
    }

    int status() {
        return status;
    }
}

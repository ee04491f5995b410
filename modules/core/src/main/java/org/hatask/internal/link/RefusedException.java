package org.hatask.internal.link;

/** A request to upgrade is answered with an HTTP status, which says nothing that helps a stranger. */
final class RefusedException extends Exception {

    private final int status;

    private RefusedException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** Whatever is wrong with its greeting. */
    static RefusedException stranger() {
        return new RefusedException(403, "no greeting of a node");
    }

    static RefusedException tooMany() {
        return new RefusedException(429, "too many handshakes");
    }

    static RefusedException stopping() {
        return new RefusedException(503, "this node is about to stop");
    }

    int status() {
        return status;
    }
}

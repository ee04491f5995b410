package org.hatask.internal.link.protocol;

/** The WebSocket status codes with which a link is closed (RFC 6455, section 7.4.1). */
public enum CloseCode {
    NORMAL_CLOSURE(1000),
    GOING_AWAY(1001),
    PROTOCOL_ERROR(1002),
    CANNOT_ACCEPT(1003),
    /** The connection ended without a close frame. This code is never sent. */
    CLOSED_ABNORMALLY(1006),
    VIOLATED_POLICY(1008),
    TOO_BIG(1009);

    private final int number;

    CloseCode(int number) {
        this.number = number;
    }

    public int number() {
        return number;
    }
}

package org.hatask.internal.link;

import java.nio.ByteBuffer;
import org.hatask.internal.link.Handshake.FailedException;

/** The side that was called. Until the caller has confirmed who it is, it costs a few kilobytes and two seconds at the most. */
final class AcceptingEndpoint extends LinkEndpoint {

    private final Handshake.Acceptor acceptor;
    private final ClientAddress client;
    private final long deadlineNanos;
    private final Host host;

    /** Who keeps the endpoints. Called on the thread that reads the connection, or the timer's. */
    interface Host {

        /** Makes a link of a connection whose handshake is over, and makes it known. */
        Link established(AcceptingEndpoint endpoint, Handshake.Agreement agreement, Wire wire);

        /** No link came of it. */
        void failed(AcceptingEndpoint endpoint, String reason);
    }

    /**
     * @param acceptor has found the greeting right
     * @param deadlineNanos when the handshake must be over
     */
    AcceptingEndpoint(Handshake.Acceptor acceptor, ClientAddress client, long deadlineNanos, Host host) {
        this.acceptor = acceptor;
        this.client = client;
        this.deadlineNanos = deadlineNanos;
        this.host = host;
    }

    ClientAddress client() {
        return client;
    }

    boolean isOverdue(long now) {
        return now - deadlineNanos > 0;
    }

    @Override
    void opened(Wire wire) throws FailedException {
        wire.send(ByteBuffer.wrap(acceptor.answer()), problem -> {});
    }

    @Override
    Link handshake(Wire wire, ByteBuffer message) throws FailedException {
        return host.established(this, acceptor.confirmed(message), wire);
    }

    @Override
    void failed(String reason) {
        host.failed(this, reason);
    }
}

package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hatask.internal.link.Handshake.FailedException;
import org.hatask.internal.link.MessageAssembler.TooLargeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Our end of a WebSocket, whatever library the socket is of: first the handshake, then the link. What reads the socket calls it
 * with one part of a message at a time, in order; {@link #abandon} comes from the timer, {@link #onClose} from anywhere.
 */
abstract class LinkEndpoint {

    private static final Logger log = LoggerFactory.getLogger(LinkEndpoint.class);

    private final MessageAssembler assembler = new MessageAssembler();
    private final AtomicBoolean textReceived = new AtomicBoolean();
    private @Nullable Wire wire;
    private boolean abandoned;
    private boolean socketClosed;
    private volatile @Nullable Link link;

    /** The session is open and nothing has been said. */
    void startHandshake(Wire wire) throws FailedException {}

    /** The other side's message, with which the handshake is over. */
    abstract Link completeHandshake(Wire wire, ByteBuffer message) throws FailedException;

    /** The handshake failed; called at most once with a reason that matters, from any thread. */
    abstract void onHandshakeFailed(String reason);

    /** The socket is open. */
    final void onOpen(Wire created) {
        boolean tooLate;
        synchronized (this) {
            wire = created;
            tooLate = abandoned;
        }
        if (tooLate) {
            created.close(CloseCode.VIOLATED_POLICY);
            return;
        }
        try {
            startHandshake(created);
        } catch (FailedException e) {
            reject(CloseCode.VIOLATED_POLICY, String.valueOf(e.getMessage()));
        }
    }

    /**
     * A part of a binary message has come. The buffer is the caller's again afterwards.
     *
     * @param last whether the message ends with it
     */
    final void onBinary(ByteBuffer part, boolean last) {
        Link established = link;
        try {
            if (established != null) {
                established.recordActivity();
            }
            int limit = established == null ? Handshake.MAX_MESSAGE : Outbox.MAX_MESSAGE;
            ByteBuffer message = assembler.add(part, last, limit);
            if (message == null) {
                return;
            }
            if (established != null) {
                established.onMessage(message);
            } else {
                onHandshakeMessage(message);
            }
        } catch (TooLargeException e) {
            if (established != null) {
                log.warn("Closing the {}: it sent {}", established, e.getMessage());
                established.close(CloseCode.TOO_BIG, established + " was closed: " + e.getMessage());
            } else {
                reject(CloseCode.TOO_BIG, "its message is too large for a handshake");
            }
        } catch (FailedException e) {
            reject(CloseCode.VIOLATED_POLICY, String.valueOf(e.getMessage()));
        }
    }

    /** Closes the connection, before or after the handshake, because a text message or a part of one has arrived. */
    final void onText() {
        reject(CloseCode.CANNOT_ACCEPT, "it sent text");
        Link established = link;
        if (established != null && textReceived.compareAndSet(false, true)) {
            log.warn("Closing the {}: the peer sent a text message, and the protocol allows only binary", established);
            established.close(CloseCode.CANNOT_ACCEPT, established + " was closed: the peer sent a text message");
        }
    }

    private void onHandshakeMessage(ByteBuffer message) throws FailedException {
        Wire current;
        synchronized (this) {
            current = wire;
            if (abandoned || current == null) {
                return;
            }
        }
        Link created = completeHandshake(current, message);
        boolean tooLate;
        synchronized (this) {
            link = created;
            tooLate = socketClosed;
        }
        if (tooLate) {
            // Closed in between, so that closed() has not seen the link.
            closeLink(created);
        }
    }

    /** Closes a connection whose handshake is not complete, and reports the failure once. */
    final void reject(CloseCode code, String reason) {
        if (abandon(code)) {
            onHandshakeFailed(reason);
        }
    }

    /**
     * Closes a session whose handshake is not over.
     *
     * @return whether this call did it
     */
    final boolean abandon(CloseCode code) {
        Wire current;
        synchronized (this) {
            if (abandoned || link != null) {
                return false;
            }
            abandoned = true;
            current = wire;
        }
        if (current != null) {
            current.close(code);
        }
        return true;
    }

    /**
     * The socket is closed. Only the first call counts.
     *
     * @param code what the other end gave as the reason, by its number
     */
    final void onClose(int code) {
        Link established;
        boolean first;
        synchronized (this) {
            established = link;
            socketClosed = true;
            first = established == null && !abandoned;
            abandoned = abandoned || first;
        }
        if (established != null) {
            closeLink(established);
        } else if (first) {
            onHandshakeFailed(
                    code == CloseCode.VIOLATED_POLICY.number()
                            ? "it refused the handshake, its log says why"
                            : "it closed the connection during the handshake");
        }
    }

    private static void closeLink(Link link) {
        link.close(CloseCode.GOING_AWAY, "the connection to " + link.peer().nodeId() + " was closed");
    }

    /** Something went wrong on the socket; if that was its end, {@link #onClose} comes as well. */
    final void onError(Throwable problem) {
        log.debug("An error on a connection: {}", problem.toString());
    }
}

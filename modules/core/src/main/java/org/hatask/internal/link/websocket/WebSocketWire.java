package org.hatask.internal.link.websocket;

import jakarta.websocket.CloseReason;
import jakarta.websocket.CloseReason.CloseCodes;
import jakarta.websocket.SendResult;
import jakarta.websocket.Session;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.hatask.internal.link.Wire;
import org.hatask.internal.link.protocol.CloseCode;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Wire} over a Jakarta WebSocket session. A servlet container allows only one outstanding send. The container
 * reports completion on its own thread, possibly after the peer's reply has arrived, so further messages are queued
 * here. The monitor of {@code queue} guards the queue and {@code sending}.
 */
final class WebSocketWire implements Wire {

    private static final Logger log = LoggerFactory.getLogger(WebSocketWire.class);

    private final Session session;
    private final Executor closer;
    private final Queue<QueuedMessage> queue = new ArrayDeque<>();
    private boolean sending;

    /** Creates a wire that closes the session on {@code closer}, because closing blocks in servlet containers. */
    WebSocketWire(Session session, Executor closer) {
        this.session = session;
        this.closer = closer;
    }

    private record QueuedMessage(ByteBuffer message, Consumer<@Nullable Throwable> done) {}

    @Override
    public void send(ByteBuffer message, Consumer<@Nullable Throwable> done) {
        synchronized (queue) {
            if (sending) {
                queue.add(new QueuedMessage(message, done));
                return;
            }
            sending = true;
        }
        start(message, done);
    }

    private void start(ByteBuffer message, Consumer<@Nullable Throwable> done) {
        try {
            session.getAsyncRemote().sendBinary(message, result -> onSent(result, done));
        } catch (RuntimeException e) {
            // The session is closed.
            done.accept(e);
        }
    }

    private void onSent(SendResult result, Consumer<@Nullable Throwable> done) {
        QueuedMessage next;
        synchronized (queue) {
            next = queue.poll();
            sending = next != null;
        }
        if (next != null) {
            start(next.message(), next.done());
        }
        if (result.isOK()) {
            done.accept(null);
        } else {
            Throwable problem = result.getException();
            done.accept(problem == null ? new IOException("the WebSocket message was not sent") : problem);
        }
    }

    @Override
    public void close(CloseCode code) {
        try {
            closer.execute(() -> closeNow(code));
        } catch (RejectedExecutionException e) {
            closeNow(code);
        }
    }

    private void closeNow(CloseCode code) {
        try {
            session.close(new CloseReason(CloseCodes.getCloseCode(code.number()), ""));
        } catch (IOException | RuntimeException e) {
            log.debug("Failed to close a WebSocket session: {}", e.toString());
        }
    }
}

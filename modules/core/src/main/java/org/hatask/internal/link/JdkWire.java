package org.hatask.internal.link;

import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.hatask.internal.link.protocol.CloseCode;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Wire} over the JDK's WebSocket client. The client allows only one outstanding send, so each send is chained
 * to the previous send.
 * {@code lock} guards {@code lastSend}.
 */
final class JdkWire implements Wire {

    /** The longest wait for the peer's close frame. */
    private static final long CLOSE_SECONDS = 1;

    private final WebSocket socket;
    private final Object lock = new Object();
    private CompletableFuture<WebSocket> lastSend;

    JdkWire(WebSocket socket) {
        this.socket = socket;
        this.lastSend = CompletableFuture.completedFuture(socket);
    }

    @Override
    public void send(ByteBuffer message, Consumer<@Nullable Throwable> done) {
        CompletableFuture<WebSocket> sent;
        synchronized (lock) {
            sent = lastSend.exceptionally(problem -> socket).thenCompose(open -> open.sendBinary(message, true));
            lastSend = sent;
        }
        sent.whenComplete((open, problem) -> done.accept(problem));
    }

    @Override
    public void close(CloseCode code) {
        if (socket.isInputClosed() && socket.isOutputClosed()) {
            // Return quickly, because this thread may also read other links.
            socket.abort();
            return;
        }
        socket.sendClose(clientCloseCode(code), "");
        Timeouts.completeAfter(new CompletableFuture<Void>(), null, TimeUnit.SECONDS.toNanos(CLOSE_SECONDS))
                .thenRun(socket::abort);
    }

    /** Maps the code to one of the few codes that the JDK allows a client to send. */
    private static int clientCloseCode(CloseCode code) {
        return switch (code) {
            case NORMAL_CLOSURE, GOING_AWAY -> code.number();
            default -> CloseCode.VIOLATED_POLICY.number();
        };
    }
}

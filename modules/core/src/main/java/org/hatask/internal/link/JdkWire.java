package org.hatask.internal.link;

import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A wire over a WebSocket of the Java platform, which takes one message at a time: so each is handed over when the one before is
 * sent. The lock guards the last one.
 */
final class JdkWire implements Wire {

    /** Longest wait for the peer to agree to the end. */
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
            socket.abort(); // Nobody is left to tell, and this thread may have other links to read.
            return;
        }
        socket.sendClose(clientCloseCode(code), "");
        // Without an executor this would wait for the common pool, which the application can saturate.
        CompletableFuture.delayedExecutor(CLOSE_SECONDS, TimeUnit.SECONDS, Runnable::run)
                .execute(socket::abort);
    }

    /** The platform lets clients send only some; the rest all say that this end wants no more of it. */
    private static int clientCloseCode(CloseCode code) {
        return switch (code) {
            case NORMAL_CLOSURE, GOING_AWAY -> code.number();
            default -> CloseCode.VIOLATED_POLICY.number();
        };
    }
}

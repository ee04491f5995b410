package org.hatask.internal.link.tcp;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the link port, and accepts its connections on the thread {@code ha-link-accept}. No error closes the port,
 * because other nodes conclude from a refused connection that this process has died.
 */
final class TcpListener {

    private static final Logger log = LoggerFactory.getLogger(TcpListener.class);

    private static final int BACKLOG = 1024;
    private static final long PAUSE_AFTER_ERROR_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long CLOSE_MILLIS = 1000;

    private final ServerSocketChannel socket;
    private final Thread thread;

    /** Starts accepting. The handler owns each connection that it receives. */
    TcpListener(ServerSocketChannel socket, Consumer<SocketChannel> handler) {
        this.socket = socket;
        this.thread = EngineThreads.create("ha-link-accept", () -> acceptUntilClosed(handler));
        thread.start();
    }

    /** Opens the first free port of the inclusive range. */
    static ServerSocketChannel bind(@Nullable InetAddress address, int firstPort, int lastPort) throws IOException {
        for (int port = firstPort; ; port++) {
            ServerSocketChannel socket = ServerSocketChannel.open();
            try {
                return socket.bind(new InetSocketAddress(address, port), BACKLOG);
            } catch (IOException | RuntimeException e) {
                socket.close();
                if (port == lastPort || !(e instanceof BindException)) {
                    throw e;
                }
            }
        }
    }

    private void acceptUntilClosed(Consumer<SocketChannel> handler) {
        while (socket.isOpen()) {
            try {
                handler.accept(socket.accept());
            } catch (IOException | RuntimeException | Error e) {
                if (socket.isOpen()) {
                    // The usual causes, a lack of memory or of file descriptors, need time to end.
                    GuardedScheduler.logFailure(e);
                    LockSupport.parkNanos(PAUSE_AFTER_ERROR_NANOS);
                }
            }
        }
    }

    /** Closes the port. The operating system releases the port only when the thread has stopped waiting for a connection. */
    void close() {
        try {
            socket.close();
            thread.join(CLOSE_MILLIS);
        } catch (IOException e) {
            log.debug("Failed to close the link port: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

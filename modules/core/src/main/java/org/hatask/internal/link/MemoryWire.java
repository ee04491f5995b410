package org.hatask.internal.link;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One end of a connection between two {@link MemoryPort}s. Messages are delivered in order, on the receiving port's thread. */
final class MemoryWire implements Wire {

    private final MemoryPort port;
    private final LinkEndpoint endpoint;
    private final AtomicBoolean closed;
    private @Nullable MemoryWire otherEnd;

    private MemoryWire(MemoryPort port, LinkEndpoint endpoint, AtomicBoolean closed) {
        this.port = port;
        this.endpoint = endpoint;
        this.closed = closed;
    }

    /** Creates both ends of a connection and returns the end at {@code port}. */
    static MemoryWire connect(
            MemoryPort port, LinkEndpoint endpoint, MemoryPort otherPort, LinkEndpoint otherEndpoint) {
        AtomicBoolean closed = new AtomicBoolean();
        MemoryWire local = new MemoryWire(port, endpoint, closed);
        MemoryWire remote = new MemoryWire(otherPort, otherEndpoint, closed);
        local.otherEnd = remote;
        remote.otherEnd = local;
        port.add(local);
        otherPort.add(remote);
        return local;
    }

    MemoryWire otherEnd() {
        return Objects.requireNonNull(otherEnd);
    }

    @Override
    public void send(ByteBuffer message, Consumer<@Nullable Throwable> done) {
        if (closed.get()) {
            done.accept(new IOException("the connection is closed"));
            return;
        }
        MemoryWire remote = otherEnd();
        remote.port.dispatch(() -> remote.endpoint.onMessage(message));
        done.accept(null);
    }

    @Override
    public Executor thread() {
        return port.reader();
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            notifyClosed();
            otherEnd().notifyClosed();
        }
    }

    private void notifyClosed() {
        port.remove(this);
        port.dispatch(() -> endpoint.onClose(new EOFException()));
    }
}

package org.hatask.internal.link;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One end of a connection between two {@link MemoryPort}s. What is sent is handled at the other end, in order, on that node's thread. */
final class MemoryWire implements Wire {

    private final MemoryPort port;
    private final LinkEndpoint endpoint;
    private final AtomicBoolean closed;
    private @Nullable MemoryWire other;

    private MemoryWire(MemoryPort port, LinkEndpoint end, AtomicBoolean closed) {
        this.port = port;
        this.endpoint = end;
        this.closed = closed;
    }

    /** The first one's end of a new connection. */
    static MemoryWire connect(MemoryPort port, LinkEndpoint end, MemoryPort otherPort, LinkEndpoint otherEnd) {
        AtomicBoolean closed = new AtomicBoolean();
        MemoryWire here = new MemoryWire(port, end, closed);
        MemoryWire there = new MemoryWire(otherPort, otherEnd, closed);
        here.other = there;
        there.other = here;
        port.add(here);
        otherPort.add(there);
        return here;
    }

    MemoryWire other() {
        return Objects.requireNonNull(other);
    }

    @Override
    public void send(ByteBuffer message, Consumer<@Nullable Throwable> done) {
        if (closed.get()) {
            done.accept(new IOException("the connection is closed"));
            return;
        }
        MemoryWire there = other();
        there.port.dispatch(() -> there.endpoint.onBinary(message, true));
        done.accept(null);
    }

    @Override
    public void close(CloseCode code) {
        if (closed.compareAndSet(false, true)) {
            notifyClosed(code);
            other().notifyClosed(code);
        }
    }

    private void notifyClosed(CloseCode code) {
        port.remove(this);
        port.dispatch(() -> endpoint.onClose(code.number()));
    }
}

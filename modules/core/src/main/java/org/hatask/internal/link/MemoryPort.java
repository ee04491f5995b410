package org.hatask.internal.link;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import org.hatask.internal.execute.DaemonThreads;
import org.jspecify.annotations.Nullable;

/** Where a node is joined to a {@link MemoryNetwork}, and can be cut off from it. Thread-safe. */
public final class MemoryPort implements Connector {

    private static final ClientAddress LOOPBACK = ClientAddress.of("127.0.0.1");

    private final MemoryNetwork network;
    private final ExecutorService reader = Executors.newSingleThreadExecutor(new DaemonThreads("ha-link-memory-"));

    /** The ends of connections that are here. */
    private final Set<MemoryWire> wires = ConcurrentHashMap.newKeySet();

    private volatile @Nullable LinkAcceptor acceptor;
    private volatile boolean cut;

    public MemoryPort(MemoryNetwork network) {
        this.network = network;
    }

    /** From now on others can come in. */
    void serve(LinkAcceptor links) {
        acceptor = links;
        network.add(this);
    }

    boolean listensAt(URI uri) {
        LinkAcceptor links = acceptor;
        return links != null && links.uri().equals(uri);
    }

    /** The one thread on which all is handled that comes to this node. Nothing does while it is held up. */
    public Executor reader() {
        return reader;
    }

    /** All connections break, and nobody gets through either way before {@link #restore()}. */
    public void cut() {
        cut = true;
        closeAllConnections();
    }

    /** Connections can be opened again. */
    public void restore() {
        cut = false;
    }

    /** All connections break, and nobody listens here any more: what others see when a process dies. */
    @Override
    public void close() {
        network.remove(this);
        closeAllConnections();
        reader.shutdown();
    }

    private void closeAllConnections() {
        List.copyOf(wires).forEach(wire -> wire.close(CloseCode.CLOSED_ABNORMALLY));
    }

    void add(MemoryWire wire) {
        wires.add(wire);
    }

    void remove(MemoryWire wire) {
        wires.remove(wire);
    }

    /** Something has come to this node. */
    void dispatch(Runnable what) {
        try {
            reader.execute(what);
        } catch (RejectedExecutionException e) {
            // It is gone.
        }
    }

    @Override
    public void prepare() {}

    @Override
    public void probe(URI uri) throws ConnectException {
        if (!cut) {
            network.findPort(uri);
        }
    }

    @Override
    public void connect(URI uri, ClientTls tls, String greeting, LinkEndpoint end)
            throws ExecutionException, ConnectException {
        MemoryPort other = network.findPort(uri);
        LinkAcceptor there = other.acceptor;
        if (cut || other.cut || there == null) {
            throw new ExecutionException(new IOException("it does not answer"));
        }
        LinkEndpoint accepting;
        try {
            accepting = there.accept(LOOPBACK, greeting, false);
        } catch (UpgradeRefusedException e) {
            throw new ExecutionException(new IOException("it refused the connection: " + e.getMessage()));
        }
        MemoryWire wire = MemoryWire.connect(this, end, other, accepting);
        end.onOpen(wire);
        accepting.onOpen(wire.other());
        if (cut || other.cut) {
            wire.close(CloseCode.CLOSED_ABNORMALLY); // In between, perhaps unseen.
        }
    }
}

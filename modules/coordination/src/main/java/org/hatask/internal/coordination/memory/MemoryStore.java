package org.hatask.internal.coordination.memory;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.store.AbstractCoordinationStore;
import org.hatask.internal.coordination.store.ContentsWatcher;
import org.hatask.internal.coordination.store.CoordinationProblems;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.SingleThreadLoop;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreSession;
import org.jspecify.annotations.Nullable;

/**
 * One node's client of a {@link MemoryServer}, the coordination store for nodes that run in one process. The coordination thread (the
 * {@link Loop}) executes all requests. This object's lock guards the opening and closing of the session, because tests close the session
 * from other threads.
 */
public final class MemoryStore extends AbstractCoordinationStore implements Coordination {

    /** Sessions do not expire. This value only sets the intervals of the periodic checks. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(1);

    private final MemoryServer server;
    private final SingleThreadLoop loop = new SingleThreadLoop("ha-coordination");
    private final ContentsWatcher watcher = new ContentsWatcher(loop);
    private volatile ConnectivitySince connectivity = new ConnectivitySince(Connectivity.CONNECTING, Instant.now());
    private volatile @Nullable MemorySession session;
    private boolean disconnected;

    private record ConnectivitySince(Connectivity state, Instant since) {}

    /** @param cluster the cluster name, for the log */
    public MemoryStore(String cluster, MemoryServer server) {
        super(new StorePaths(cluster), new CoordinationProblems(cluster, System::nanoTime));
        this.server = server;
    }

    @Override
    public void start() {
        loop.execute(this::connect);
    }

    /** Simulates a network partition: closes the session and opens no new session before {@link #reconnect()}. */
    public synchronized void disconnect() {
        disconnected = true;
        endSession();
    }

    /** Closes the session, as if the session had expired. */
    public synchronized void endSession() {
        MemorySession current = session;
        if (current != null) {
            server.closeSession(current);
        }
    }

    /** Makes the server reachable again. */
    public synchronized void reconnect() {
        disconnected = false;
        start();
    }

    private void connect() {
        MemorySession opened;
        synchronized (this) {
            if (disconnected || session != null) {
                return;
            }
            opened = server.open(this);
            session = opened;
        }
        connectivity = new ConnectivitySince(Connectivity.CONNECTED, loop.now());
        watcher.update(server.contents());
        listeners.forEach(listener -> listener.onConnected(opened));
    }

    /** Schedules a refresh after the server's contents or sessions have changed. */
    void scheduleRefresh() {
        loop.execute(this::refresh);
    }

    private void refresh() {
        MemorySession current = session;
        if (current == null) {
            return;
        }
        if (current.isOpen()) {
            watcher.update(server.contents());
            return;
        }
        session = null;
        connectivity = new ConnectivitySince(Connectivity.LOST, loop.now());
        listeners.forEach(SessionListener::onInterrupted);
        listeners.forEach(SessionListener::onSessionLost);
        connect();
    }

    /** Executes a request after all earlier requests, on the server's current contents. */
    <T extends @Nullable Object> CompletableFuture<T> execute(
            MemorySession requester, Supplier<T> request, Supplier<T> ifClosed) {
        return CompletableFuture.supplyAsync(
                () -> {
                    refresh();
                    return session == requester ? request.get() : ifClosed.get();
                },
                loop);
    }

    MemoryServer server() {
        return server;
    }

    ContentsWatcher watches() {
        return watcher;
    }

    @Override
    public String name() {
        return "the memory of this process";
    }

    @Override
    public Loop loop() {
        return loop;
    }

    @Override
    public Duration sessionTimeout() {
        return SESSION_TIMEOUT;
    }

    @Override
    public @Nullable StoreSession session() {
        return session;
    }

    @Override
    public LocalCopy localCopy(String path, boolean children, Runnable loaded, Runnable changed) {
        return watcher.localCopy(path, children, loaded, changed);
    }

    @Override
    public CoordinationStatus status() {
        ConnectivitySince now = connectivity;
        return new CoordinationStatus(now.state(), now.since(), name(), SESSION_TIMEOUT, problems.summary());
    }

    @Override
    public void close() {
        disconnect();
        loop.close();
    }
}

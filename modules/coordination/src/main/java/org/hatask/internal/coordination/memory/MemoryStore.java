package org.hatask.internal.coordination.memory;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.CandidateQueue;
import org.hatask.internal.coordination.ContentsWatcher;
import org.hatask.internal.coordination.CoordinationProblems;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.coordination.RecordQueue;
import org.hatask.internal.coordination.SingleThreadLoop;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StorePaths;
import org.hatask.internal.coordination.StoreSession;
import org.jspecify.annotations.Nullable;

/**
 * A node's way to a {@link MemoryServer}. The loop carries out all its requests; its monitor guards whether there is a session, as a test
 * ends that from outside.
 */
public final class MemoryStore implements Store, Coordination {

    /** Nothing ends after this time; it is how often the node looks whether all is as it should be. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(1);

    private final String cluster;
    private final MemoryServer server;
    private final SingleThreadLoop loop = new SingleThreadLoop("ha-coordination");
    private final ContentsWatcher watches = new ContentsWatcher(loop);
    private final List<SessionListener> listeners = new CopyOnWriteArrayList<>();
    private final StorePaths paths;
    private final CoordinationProblems problems;
    private volatile ConnectivitySince condition = new ConnectivitySince(Connectivity.CONNECTING, Instant.now());
    private volatile @Nullable MemorySession session;
    private boolean disconnect;

    private record ConnectivitySince(Connectivity state, Instant since) {}

    /** @param cluster its name, for the log */
    public MemoryStore(String cluster, MemoryServer server) {
        this.cluster = cluster;
        this.server = server;
        this.paths = new StorePaths(cluster);
        this.problems = new CoordinationProblems(cluster, loop::nanoTime);
    }

    @Override
    public void start() {
        loop.execute(this::connect);
    }

    /** The session ends at once, and there is no other before {@link #reconnect()}: what a node sees that is cut off from all others. */
    public synchronized void disconnect() {
        disconnect = true;
        endSession();
    }

    /** The session ends, as if nothing had been heard of this node for too long. */
    public synchronized void endSession() {
        MemorySession current = session;
        if (current != null) {
            server.closeSession(current);
        }
    }

    /** The server can be reached again. */
    public synchronized void reconnect() {
        disconnect = false;
        start();
    }

    private void connect() {
        MemorySession opened;
        synchronized (this) {
            if (disconnect || session != null) {
                return;
            }
            opened = server.open(this);
            session = opened;
        }
        condition = new ConnectivitySince(Connectivity.CONNECTED, loop.now());
        watches.update(server.contents());
        listeners.forEach(listener -> listener.onConnected(opened));
    }

    /** Something is another than before. */
    void scheduleRefresh() {
        loop.execute(this::look);
    }

    private void look() {
        MemorySession current = session;
        if (current == null) {
            return;
        }
        if (current.isOpen()) {
            watches.update(server.contents());
            return;
        }
        session = null;
        condition = new ConnectivitySince(Connectivity.LOST, loop.now());
        listeners.forEach(SessionListener::onInterrupted);
        listeners.forEach(SessionListener::onSessionLost);
        connect();
    }

    /** Carries a request out after all before it, with what the server has at that moment. */
    <T extends @Nullable Object> CompletableFuture<T> execute(
            MemorySession by, Supplier<T> request, Supplier<T> ended) {
        return CompletableFuture.supplyAsync(
                () -> {
                    look();
                    return session == by ? request.get() : ended.get();
                },
                loop);
    }

    MemoryServer server() {
        return server;
    }

    ContentsWatcher watches() {
        return watches;
    }

    @Override
    public String name() {
        return "the memory of this process";
    }

    @Override
    public String cluster() {
        return cluster;
    }

    @Override
    public StorePaths paths() {
        return paths;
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
    public Duration confirmationDelay() {
        return Duration.ZERO;
    }

    @Override
    public @Nullable StoreSession session() {
        return session;
    }

    @Override
    public void addListener(SessionListener listener) {
        listeners.add(listener);
    }

    @Override
    public LocalCopy localCopy(String path, boolean below, Runnable filled, Runnable changed) {
        return watches.localCopy(path, below, filled, changed);
    }

    @Override
    public CandidateQueue queue(ClusterState state, Runnable changed) {
        return new RecordQueue(this, state, changed);
    }

    @Override
    public CoordinationProblems problems() {
        return problems;
    }

    @Override
    public CoordinationStatus status() {
        ConnectivitySince now = condition;
        return new CoordinationStatus(now.state(), now.since(), name(), SESSION_TIMEOUT, problems.summary());
    }

    @Override
    public void close() {
        disconnect();
        loop.close();
    }
}

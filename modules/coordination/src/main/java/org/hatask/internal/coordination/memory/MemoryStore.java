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
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.coordination.OwnThread;
import org.hatask.internal.coordination.Paths;
import org.hatask.internal.coordination.Problems;
import org.hatask.internal.coordination.RecordQueue;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.Watches;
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
    private final OwnThread loop = new OwnThread("ha-coordination");
    private final Watches watches = new Watches(loop);
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final Paths paths;
    private final Problems problems;
    private volatile Condition condition = new Condition(State.CONNECTING, Instant.now());
    private volatile @Nullable MemorySession session;
    private boolean cut;

    private record Condition(State state, Instant since) {}

    /** @param cluster its name, for the log */
    public MemoryStore(String cluster, MemoryServer server) {
        this.cluster = cluster;
        this.server = server;
        this.paths = new Paths(cluster);
        this.problems = new Problems(cluster, loop::nanoTime);
    }

    @Override
    public void start() {
        loop.execute(this::connect);
    }

    /** The session ends at once, and there is no other before {@link #restore()}: what a node sees that is cut off from all others. */
    public synchronized void cut() {
        cut = true;
        endSession();
    }

    /** The session ends, as if nothing had been heard of this node for too long. */
    public synchronized void endSession() {
        MemorySession current = session;
        if (current != null) {
            server.end(current);
        }
    }

    /** The server can be reached again. */
    public synchronized void restore() {
        cut = false;
        start();
    }

    private void connect() {
        MemorySession opened;
        synchronized (this) {
            if (cut || session != null) {
                return;
            }
            opened = server.open(this);
            session = opened;
        }
        condition = new Condition(State.CONNECTED, loop.now());
        watches.learn(server.contents());
        listeners.forEach(listener -> listener.connected(opened));
    }

    /** Something is another than before. */
    void changed() {
        loop.execute(this::look);
    }

    private void look() {
        MemorySession current = session;
        if (current == null) {
            return;
        }
        if (current.isOpen()) {
            watches.learn(server.contents());
            return;
        }
        session = null;
        condition = new Condition(State.LOST, loop.now());
        listeners.forEach(Listener::interrupted);
        listeners.forEach(Listener::lost);
        connect();
    }

    /** Carries a request out after all before it, with what the server has at that moment. */
    <T extends @Nullable Object> CompletableFuture<T> ask(MemorySession by, Supplier<T> request, Supplier<T> ended) {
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

    Watches watches() {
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
    public Paths paths() {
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
    public Duration proofDelay() {
        return Duration.ZERO;
    }

    @Override
    public @Nullable StoreSession session() {
        return session;
    }

    @Override
    public void addListener(Listener listener) {
        listeners.add(listener);
    }

    @Override
    public Copy copy(String path, boolean below, Runnable filled, Runnable changed) {
        return watches.copy(path, below, filled, changed);
    }

    @Override
    public CandidateQueue queue(ClusterState state, Runnable changed) {
        return new RecordQueue(this, state, changed);
    }

    @Override
    public Problems problems() {
        return problems;
    }

    @Override
    public Status status() {
        Condition now = condition;
        return new Status(now.state(), now.since(), name(), SESSION_TIMEOUT, problems.summary());
    }

    @Override
    public void close() {
        cut();
        loop.close();
    }
}

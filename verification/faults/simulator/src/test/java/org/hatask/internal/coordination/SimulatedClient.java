package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hatask.internal.coordination.store.CoordinationProblems;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;

/**
 * A process's client of the {@link SimulatedServer}. The client has one connection at a time, which delivers messages in order, late or
 * never. If the connection breaks, the outcome of the pending requests is unknown.
 */
public final class SimulatedClient implements CoordinationStore, SimulatedConnection {

    private static final Duration NEAR = Duration.ofMillis(1);
    private static final Duration FAR = Duration.ofMillis(30);

    private final Simulation simulation;
    private final SimulatedServer server;
    private final SimulatedProcess process;
    private final Duration sessionTimeout;
    private final StorePaths paths = new StorePaths("simulated");
    private final CoordinationProblems problems;
    private final List<SessionListener> listeners = new ArrayList<>();
    private final List<SimulatedCopy> copies = new ArrayList<>();

    /** One-time callbacks by path, for changes of the children and for deletions. */
    private final Map<String, Set<Runnable>> nameWatches = new HashMap<>();

    private final Map<String, Set<Runnable>> endWatches = new HashMap<>();
    private @Nullable Link link;
    private @Nullable Session session;
    private int interruptions = 1;
    private long lastReceivedNanos;

    /** Whether the network holds back all messages without reporting an error. */
    private boolean silent;

    private final Deque<Runnable> delayed = new ArrayDeque<>();

    /** The next write to this path completes with an exception, as after a bug in a store. */
    public @Nullable String failNextWriteTo;

    private boolean unreachable;
    private boolean closed;

    /** One connection to the server. */
    private static final class Link {
        private boolean broken;
        private long lastToServer;
        private long lastToClient;
        private final Map<Object, Runnable> underWay = new LinkedHashMap<>();
    }

    SimulatedClient(Simulation simulation, SimulatedServer server, SimulatedProcess process, Duration sessionTimeout) {
        this.sessionTimeout = sessionTimeout;
        this.simulation = simulation;
        this.server = server;
        this.process = process;
        this.problems = new CoordinationProblems("simulated", process::nanoTime);
        server.add(this);
    }

    @Override
    public void start() {
        connect();
        ping();
    }

    @Override
    public void close() {
        closed = true;
        Session last = session;
        if (last != null && link != null && !unreachable && !silent && server.isUp()) {
            server.close(last.id);
        }
        server.remove(this);
    }

    @Override
    public void died() {
        closed = true;
        server.remove(this);
    }

    @Override
    public CoordinationStore store() {
        return this;
    }

    // ---- network faults

    @Override
    public void cut() {
        Link broken = link;
        if (broken != null) {
            broken.broken = true;
            process.deliver(() -> lost(broken));
        }
    }

    @Override
    public void setUnreachable(boolean now) {
        unreachable = now;
        if (now) {
            cut();
        }
    }

    @Override
    public void setSilent(boolean now) {
        silent = now;
        while (!silent && !delayed.isEmpty()) {
            simulation.at(simulation.now(), delayed.remove());
        }
    }

    private void deliver(long arrival, Runnable action) {
        simulation.at(arrival, () -> {
            if (silent) {
                delayed.add(action);
            } else {
                action.run();
            }
        });
    }

    // ---- the connection

    private void connect() {
        simulation.after(
                simulation.between(Duration.ofMillis(5), Duration.ofMillis(400)),
                () -> process.deliver(() -> {
                    if (closed || link != null) {
                        return;
                    }
                    Session known = session;
                    if (known != null && process.nanoTime() - lastReceivedNanos > sessionTimeout.toNanos()) {
                        ended(known);
                        known = null;
                    }
                    if (unreachable || silent || !server.isUp()) {
                        connect();
                        return;
                    }
                    if (known != null && !server.isOpen(known.id)) {
                        ended(known);
                        known = null;
                    }
                    connected(known == null ? new Session(server.open(sessionTimeout)) : known);
                }));
    }

    private void connected(Session current) {
        link = new Link();
        session = current;
        lastReceivedNanos = process.nanoTime();
        server.recordHeartbeat(current.id);
        // Fires the watches for changes during the interruption. Some notifications may be spurious.
        nameWatches.keySet().stream().sorted().toList().forEach(this::namesChanged);
        endWatches.keySet().stream().sorted().toList().forEach(path -> {
            if (server.read(List.of(path)).recordAt(0) == null) {
                recordEnded(path);
            }
        });
        copies.forEach(SimulatedCopy::refresh);
        listeners.forEach(listener -> listener.onConnected(current));
    }

    private void lost(Link which) {
        if (link == which) {
            link = null;
            interruptions++;
            listeners.forEach(SessionListener::onInterrupted);
            List.copyOf(which.underWay.values()).forEach(Runnable::run);
            if (!closed) {
                connect();
            }
        }
    }

    private void ended(Session old) {
        if (session == old) {
            session = null;
            nameWatches.clear();
            endWatches.clear();
            interruptions++;
            listeners.forEach(SessionListener::onSessionLost);
        }
    }

    void sessionClosed(long id) {
        if (session != null && session.id == id) {
            cut();
        }
    }

    /** Keeps the session alive, and detects a connection that no longer delivers messages. */
    private void ping() {
        if (closed) {
            return;
        }
        Session current = session;
        Link now = link;
        Duration timeout = sessionTimeout;
        if (now != null && current != null) {
            if (process.nanoTime() - lastReceivedNanos > timeout.toNanos() * 2 / 3) {
                now.broken = true;
                lost(now);
            } else {
                request(() -> Optional.empty(), nothing -> {}, () -> {});
            }
        }
        process.schedule(timeout.dividedBy(4), this::ping);
    }

    /** @param unknown runs if the connection breaks before the response arrives */
    private <T> void request(Supplier<T> atServer, Consumer<T> onResponse, Runnable unknown) {
        Link via = link;
        Session current = session;
        if (via == null || current == null) {
            process.execute(unknown);
            return;
        }
        Object number = new Object();
        via.underWay.put(number, unknown);
        via.lastToServer = Math.max(via.lastToServer, simulation.now() + latency());
        deliver(via.lastToServer, () -> {
            if (via.broken || !server.isUp() || !server.isOpen(current.id)) {
                return;
            }
            server.recordHeartbeat(current.id);
            T response = atServer.get();
            toClient(via, () -> {
                if (via.underWay.remove(number) != null) {
                    onResponse.accept(response);
                }
            });
        });
    }

    private void toClient(Link via, Runnable action) {
        via.lastToClient = Math.max(via.lastToClient, simulation.now() + latency());
        deliver(via.lastToClient, () -> {
            if (!via.broken) {
                process.deliver(() -> {
                    if (link == via) {
                        lastReceivedNanos = process.nanoTime();
                        action.run();
                    }
                });
            }
        });
    }

    private long latency() {
        Duration most = simulation.chance(0.02) ? FAR.multipliedBy(20) : simulation.chance(0.1) ? FAR : NEAR;
        return simulation.between(Duration.ofNanos(50_000), most).toNanos();
    }

    // ---- changes

    /** Delivers the change of a record. A null record was deleted. */
    void changed(String path, @Nullable StoreRecord now) {
        Link via = link;
        if (via == null) {
            return; // The next connection delivers the change.
        }
        toClient(via, () -> {
            if (now == null) {
                recordEnded(path);
            }
            namesChanged(path.substring(0, path.lastIndexOf('/')));
            copies.forEach(copy -> copy.changed(path, now));
        });
    }

    private void namesChanged(String parent) {
        Set<Runnable> watchers = nameWatches.remove(parent);
        if (watchers != null) {
            watchers.forEach(Runnable::run);
        }
    }

    private void recordEnded(String path) {
        Set<Runnable> watchers = endWatches.remove(path);
        if (watchers != null) {
            watchers.forEach(Runnable::run);
        }
    }

    // ---- the store

    @Override
    public String name() {
        return "the simulated store";
    }

    @Override
    public String cluster() {
        return "simulated";
    }

    @Override
    public StorePaths paths() {
        return paths;
    }

    @Override
    public Loop loop() {
        return process;
    }

    @Override
    public Duration sessionTimeout() {
        return sessionTimeout;
    }

    @Override
    public Duration confirmationDelay() {
        return Duration.ZERO;
    }

    @Override
    public @Nullable StoreSession session() {
        return link == null ? null : session;
    }

    @Override
    public void addListener(SessionListener listener) {
        listeners.add(listener);
    }

    @Override
    public LocalCopy localCopy(String path, boolean below, Runnable filled, Runnable changed) {
        SimulatedCopy copy = new SimulatedCopy(path, below, filled, changed);
        copies.add(copy);
        return copy;
    }

    @Override
    public CoordinationProblems problems() {
        return problems;
    }

    private final class SimulatedCopy implements LocalCopy {

        private final String path;
        private final boolean below;
        private final Runnable filled;
        private final Runnable changed;
        private final TreeMap<String, StoreRecord> entries = new TreeMap<>();
        private boolean started;
        private boolean complete;

        SimulatedCopy(String path, boolean below, Runnable filled, Runnable changed) {
            this.path = path;
            this.below = below;
            this.filled = filled;
            this.changed = changed;
        }

        @Override
        public void start() {
            started = true;
            refresh();
        }

        private void refresh() {
            if (started && link != null) {
                request(
                        () -> below
                                ? server.below(path)
                                : Optional.ofNullable(server.read(List.of(path)).recordAt(0)).stream()
                                        .toList(),
                        this::filled,
                        () -> {});
            }
        }

        private void filled(List<StoreRecord> found) {
            entries.clear();
            found.forEach(entry -> entries.put(entry.path(), entry));
            process.execute(complete ? changed : filled);
            complete = true;
        }

        private void changed(String which, @Nullable StoreRecord now) {
            boolean ours = below ? which.startsWith(path + "/") : which.equals(path);
            if (ours && started) {
                if (now == null) {
                    entries.remove(which);
                } else {
                    entries.put(which, now);
                }
                process.execute(changed);
            }
        }

        @Override
        public Optional<StoreRecord> get(String wanted) {
            return Optional.ofNullable(entries.get(wanted));
        }

        @Override
        public List<StoreRecord> all() {
            return List.copyOf(entries.values());
        }

        @Override
        public void close() {
            started = false;
        }
    }

    /** One acknowledged write confirms the lease, because the server extends the session before responding. */
    private final class Session implements StoreSession {

        private final long id;
        private boolean confirmed;
        private long confirmedSendNanos;
        private int confirmedInterruptions;

        Session(long id) {
            this.id = id;
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public Duration timeout() {
            return sessionTimeout;
        }

        @Override
        public Duration leaseRemaining() {
            long length = timeout().toNanos() / 10 * 9;
            long left = confirmed && !closed && session == this ? confirmedSendNanos + length - process.nanoTime() : 0;
            return left > 0 ? Duration.ofNanos(left) : Duration.ZERO;
        }

        @Override
        public boolean isConfirmed() {
            return confirmedInterruptions == interruptions;
        }

        @Override
        public CompletableFuture<StoreResponse> write(List<StoreWrite> writes) {
            if (writes.stream().anyMatch(write -> write.path().equals(failNextWriteTo))) {
                failNextWriteTo = null;
                return CompletableFuture.failedFuture(new IllegalStateException("Injected by the test"));
            }
            CompletableFuture<StoreResponse> response = new CompletableFuture<>();
            long sent = process.nanoTime();
            int interruption = interruptions;
            if (session != this) {
                return CompletableFuture.completedFuture(unanswered());
            }
            request(
                    () -> server.write(id, writes),
                    written -> {
                        if (written.isDone() && (!confirmed || sent - confirmedSendNanos > 0)) {
                            confirmed = true;
                            confirmedSendNanos = sent;
                            confirmedInterruptions = Math.max(confirmedInterruptions, interruption);
                        }
                        response.complete(written);
                    },
                    () -> response.complete(unanswered()));
            return response;
        }

        @Override
        public String toString() {
            return id + (server.isOpen(id) ? "" : ", which is over");
        }

        private StoreResponse unanswered() {
            return StoreResponse.failure(
                    session == this ? ResultCode.UNKNOWN : ResultCode.SESSION_ENDED, -1, "no answer");
        }

        @Override
        public CompletableFuture<StoreResponse> read(List<String> wanted) {
            CompletableFuture<StoreResponse> response = new CompletableFuture<>();
            if (session != this) {
                return CompletableFuture.completedFuture(unanswered());
            }
            request(() -> server.read(wanted), response::complete, () -> response.complete(unanswered()));
            return response;
        }

        @Override
        public CompletableFuture<@Nullable List<String>> listChildren(String path, @Nullable Runnable changed) {
            CompletableFuture<@Nullable List<String>> response = new CompletableFuture<>();
            if (changed != null) {
                nameWatches.computeIfAbsent(path, any -> new LinkedHashSet<>()).add(changed);
            }
            request(
                    () -> server.below(path).stream()
                            .map(entry -> entry.path().substring(path.length() + 1))
                            .toList(),
                    response::complete,
                    () -> response.complete(null));
            return response;
        }

        @Override
        public void watchDeletion(String path, Runnable ended) {
            endWatches.computeIfAbsent(path, any -> new LinkedHashSet<>()).add(ended);
        }

        @Override
        public CompletableFuture<StoreResponse> createMissing(List<String> wanted) {
            CompletableFuture<StoreResponse> response = new CompletableFuture<>();
            request(
                    () -> {
                        wanted.forEach(path -> server.write(id, List.of(StoreWrite.create(path, new byte[0]))));
                        return StoreResponse.done(null);
                    },
                    response::complete,
                    () -> response.complete(unanswered()));
            return response;
        }
    }
}

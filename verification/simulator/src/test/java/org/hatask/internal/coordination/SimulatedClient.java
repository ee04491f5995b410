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
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.coordination.StoreResponse.ResultCode;
import org.jspecify.annotations.Nullable;

/**
 * A process's way to the {@link SimulatedServer}: one connection at a time, on which everything arrives in order, late, or never.
 * What was under way when it breaks was done or not, and nobody says which.
 */
final class SimulatedClient implements Store, SimulatedWay {

    private static final Duration NEAR = Duration.ofMillis(1);
    private static final Duration FAR = Duration.ofMillis(30);

    private final Simulation simulation;
    private final SimulatedServer server;
    private final SimulatedProcess process;
    private final StorePaths paths = new StorePaths("simulated");
    private final CoordinationProblems problems;
    private final List<SessionListener> listeners = new ArrayList<>();
    private final List<SimulatedCopy> copies = new ArrayList<>();

    /** Told once of a change below a path, and once of the end of a record. */
    private final Map<String, Set<Runnable>> nameWatches = new HashMap<>();

    private final Map<String, Set<Runnable>> endWatches = new HashMap<>();
    private @Nullable Link link;
    private @Nullable Session session;
    private int interruptions = 1;
    private long heard;

    /** Whether nothing gets through, without anybody being told. */
    private boolean silent;

    private final Deque<Runnable> delayed = new ArrayDeque<>();

    /** The next write to this path completes with an exception, as after a bug in a store. */
    @Nullable
    String failNextWriteTo;

    private boolean unreachable;
    private boolean closed;

    /** One connection. */
    private static final class Link {
        private boolean broken;
        private long lastToServer;
        private long lastToClient;
        private final Map<Object, Runnable> underWay = new LinkedHashMap<>();
    }

    SimulatedClient(Simulation simulation, SimulatedServer server, SimulatedProcess process) {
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

    /** Ends the session, as an orderly stop does. */
    @Override
    public void close() {
        closed = true;
        Session last = session;
        if (last != null && link != null && !unreachable && !silent && server.isUp()) {
            server.close(last.id);
        }
        server.remove(this);
    }

    /** The process has died: whoever it was connected to sees that, but its session lives on. */
    @Override
    public void died() {
        closed = true;
        server.remove(this);
    }

    @Override
    public Store store() {
        return this;
    }

    // ---- what happens to the network

    /** The connection breaks and both ends notice. */
    @Override
    public void cut() {
        Link broken = link;
        if (broken != null) {
            broken.broken = true;
            process.reach(() -> lost(broken));
        }
    }

    @Override
    public void setUnreachable(boolean now) {
        unreachable = now;
        if (now) {
            cut();
        }
    }

    /** Nothing gets through. What was sent comes late, or never when one end gives the connection up before. */
    @Override
    public void setSilent(boolean now) {
        silent = now;
        while (!silent && !delayed.isEmpty()) {
            simulation.at(simulation.now(), delayed.remove());
        }
    }

    private void carry(long arrival, Runnable what) {
        simulation.at(arrival, () -> {
            if (silent) {
                delayed.add(what);
            } else {
                what.run();
            }
        });
    }

    // ---- the connection

    private void connect() {
        simulation.after(
                simulation.between(Duration.ofMillis(5), Duration.ofMillis(400)),
                () -> process.reach(() -> {
                    if (closed || link != null) {
                        return;
                    }
                    Session known = session;
                    if (known != null
                            && process.nanoTime() - heard
                                    > server.sessionTimeout().toNanos()) {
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
                    connected(known == null ? new Session(server.open()) : known);
                }));
    }

    private void connected(Session current) {
        link = new Link();
        session = current;
        heard = process.nanoTime();
        server.hear(current.id);
        // What has changed meanwhile is told now, and perhaps a little more.
        nameWatches.keySet().stream().sorted().toList().forEach(this::namesChanged);
        endWatches.keySet().stream().sorted().toList().forEach(path -> {
            if (server.read(List.of(path)).entry(0) == null) {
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

    /** Keeps the session alive, and notices a connection on which nothing comes any more. */
    private void ping() {
        if (closed) {
            return;
        }
        Session current = session;
        Link now = link;
        Duration timeout = server.sessionTimeout();
        if (now != null && current != null) {
            if (process.nanoTime() - heard > timeout.toNanos() * 2 / 3) {
                now.broken = true;
                lost(now);
            } else {
                request(() -> Optional.empty(), nothing -> {}, () -> {});
            }
        }
        process.schedule(timeout.dividedBy(4), this::ping);
    }

    /**
     * @param unknown what to do when the connection breaks before the answer has come
     */
    private <T> void request(Supplier<T> atServer, Consumer<T> answered, Runnable unknown) {
        Link via = link;
        Session current = session;
        if (via == null || current == null) {
            process.execute(unknown);
            return;
        }
        Object number = new Object();
        via.underWay.put(number, unknown);
        via.lastToServer = Math.max(via.lastToServer, simulation.now() + latency());
        carry(via.lastToServer, () -> {
            if (via.broken || !server.isUp() || !server.isOpen(current.id)) {
                return;
            }
            server.hear(current.id);
            T answer = atServer.get();
            toClient(via, () -> {
                if (via.underWay.remove(number) != null) {
                    answered.accept(answer);
                }
            });
        });
    }

    private void toClient(Link via, Runnable what) {
        via.lastToClient = Math.max(via.lastToClient, simulation.now() + latency());
        carry(via.lastToClient, () -> {
            if (!via.broken) {
                process.reach(() -> {
                    if (link == via) {
                        heard = process.nanoTime();
                        what.run();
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

    /** A record is another one now, or gone. */
    void changed(String path, @Nullable StoreRecord now) {
        Link via = link;
        if (via == null) {
            return; // The next connection brings it.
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
        Set<Runnable> told = nameWatches.remove(parent);
        if (told != null) {
            told.forEach(Runnable::run);
        }
    }

    private void recordEnded(String path) {
        Set<Runnable> told = endWatches.remove(path);
        if (told != null) {
            told.forEach(Runnable::run);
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
        return server.sessionTimeout();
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
    public CandidateQueue queue(ClusterState state, Runnable changed) {
        return new RecordQueue(this, state, changed);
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
                                : Optional.ofNullable(server.read(List.of(path)).entry(0)).stream()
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

    /** One write is proof enough here: the server hears of it before it answers. */
    private final class Session implements StoreSession {

        private final long id;
        private boolean proved;
        private long provedSend;
        private int provedInterruptions;

        Session(long id) {
            this.id = id;
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public Duration timeout() {
            return server.sessionTimeout();
        }

        @Override
        public Duration leaseRemaining() {
            long length = timeout().toNanos() / 10 * 9;
            long left = proved ? provedSend + length - process.nanoTime() : 0;
            return left > 0 ? Duration.ofNanos(left) : Duration.ZERO;
        }

        @Override
        public boolean isConfirmed() {
            return provedInterruptions == interruptions;
        }

        @Override
        public CompletableFuture<StoreResponse> write(List<StoreWrite> writes) {
            if (writes.stream().anyMatch(write -> write.path().equals(failNextWriteTo))) {
                failNextWriteTo = null;
                return CompletableFuture.failedFuture(new IllegalStateException("Injected by the test"));
            }
            CompletableFuture<StoreResponse> answer = new CompletableFuture<>();
            long sent = process.nanoTime();
            int interruption = interruptions;
            if (session != this) {
                return CompletableFuture.completedFuture(unanswered());
            }
            request(
                    () -> server.write(id, writes),
                    written -> {
                        if (written.isDone() && (!proved || sent - provedSend > 0)) {
                            proved = true;
                            provedSend = sent;
                            provedInterruptions = Math.max(provedInterruptions, interruption);
                        }
                        answer.complete(written);
                    },
                    () -> answer.complete(unanswered()));
            return answer;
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
            CompletableFuture<StoreResponse> answer = new CompletableFuture<>();
            if (session != this) {
                return CompletableFuture.completedFuture(unanswered());
            }
            request(() -> server.read(wanted), answer::complete, () -> answer.complete(unanswered()));
            return answer;
        }

        @Override
        public CompletableFuture<@Nullable List<String>> listChildren(String path, @Nullable Runnable changed) {
            CompletableFuture<@Nullable List<String>> answer = new CompletableFuture<>();
            if (changed != null) {
                nameWatches.computeIfAbsent(path, any -> new LinkedHashSet<>()).add(changed);
            }
            request(
                    () -> server.below(path).stream()
                            .map(entry -> entry.path().substring(path.length() + 1))
                            .toList(),
                    answer::complete,
                    () -> answer.complete(null));
            return answer;
        }

        @Override
        public void watchDeletion(String path, Runnable ended) {
            endWatches.computeIfAbsent(path, any -> new LinkedHashSet<>()).add(ended);
        }

        @Override
        public CompletableFuture<StoreResponse> createMissing(List<String> wanted) {
            CompletableFuture<StoreResponse> answer = new CompletableFuture<>();
            request(
                    () -> {
                        wanted.forEach(path -> server.write(id, List.of(StoreWrite.create(path, new byte[0]))));
                        return StoreResponse.done(null);
                    },
                    answer::complete,
                    () -> answer.complete(unanswered()));
            return answer;
        }
    }
}

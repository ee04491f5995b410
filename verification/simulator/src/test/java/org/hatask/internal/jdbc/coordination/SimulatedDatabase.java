package org.hatask.internal.jdbc.coordination;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.coordination.SimulatedProcess;
import org.hatask.internal.coordination.SimulatedStore;
import org.hatask.internal.coordination.SimulatedWay;
import org.hatask.internal.coordination.Simulation;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreContents;
import org.hatask.internal.coordination.StoreRecord;
import org.hatask.internal.coordination.StoreResponse;
import org.hatask.internal.coordination.StoreWrite;
import org.hatask.internal.jdbc.SqlCallback;
import org.jspecify.annotations.Nullable;

/** The tables in memory, and for each process a pool through which it reaches them late, or never. */
public final class SimulatedDatabase implements SimulatedStore, CoordinationTables {

    private static final Duration NEAR = Duration.ofMillis(1);
    private static final Duration FAR = Duration.ofMillis(30);
    private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(2);

    private final Simulation simulation;
    private final Duration sessionTimeout;
    private final Map<Long, Instant> expiries = new HashMap<>();
    private @Nullable StoreContents contents;
    private Instant signedAt = Instant.EPOCH;
    private boolean up = true;
    private boolean steady;

    /** What was last made a text, and what came back: once for all who read it. */
    private @Nullable StoreContents written;

    private @Nullable StoreContents readBack;

    /** What each way takes at least. */
    private Duration least = Duration.ofNanos(50_000);

    public SimulatedDatabase(Simulation simulation, Duration sessionTimeout) {
        this.simulation = simulation;
        this.sessionTimeout = sessionTimeout;
    }

    /** From now on each question and each answer takes at least this time. */
    public void beSlow(Duration eachWay) {
        least = eachWay;
    }

    /** Turns off the random long delays. */
    public void beSteady() {
        steady = true;
    }

    private Instant now() {
        return Instant.ofEpochSecond(2_000_000, simulation.now());
    }

    // ---- the tables

    @Override
    public Optional<VersionProbe> probeVersion() {
        StoreContents current = contents;
        return current == null
                ? Optional.empty()
                : Optional.of(new VersionProbe(
                        current.revision(),
                        signedAt,
                        now(),
                        expiries.keySet().stream().mapToLong(Long::longValue).sum(),
                        (int) expiries.values().stream()
                                .filter(end -> !end.isAfter(now()))
                                .count()));
    }

    @Override
    public Optional<StoreContents> contents() {
        if (written != contents) {
            written = contents;
            readBack = contents == null ? null : RecordsJson.read(contents.revision(), RecordsJson.write(contents));
        }
        return Optional.ofNullable(readBack);
    }

    @Override
    public Set<Long> sessions() {
        return Set.copyOf(expiries.keySet());
    }

    @Override
    public void create(StoreContents first) {
        if (contents == null) {
            contents = first;
        }
    }

    @Override
    public boolean replace(long revision, StoreContents next, long session) {
        boolean done = isAt(revision) && expiries.containsKey(session);
        if (done) {
            contents = next;
        }
        return done;
    }

    private boolean isAt(long revision) {
        return contents != null && contents.revision() == revision;
    }

    @Override
    public boolean heartbeat(long revision, long session) {
        boolean done = isAt(revision) && expiries.containsKey(session);
        if (done) {
            signedAt = now();
        }
        return done;
    }

    @Override
    public void openSession(long session) {
        expiries.put(session, now().plus(sessionTimeout));
    }

    @Override
    public boolean renewSession(long session) {
        return expiries.computeIfPresent(session, (id, before) -> now().plus(sessionTimeout)) != null;
    }

    @Override
    public void deleteExpiredSessions() {
        expiries.values().removeIf(end -> !end.isAfter(now()));
    }

    @Override
    public void deleteSession(long session) {
        expiries.remove(session);
    }

    // ---- what happens to it, and what strangers do

    @Override
    public boolean isUp() {
        return up;
    }

    @Override
    public void stop(boolean empty) {
        up = false;
        if (empty) {
            contents = null;
            expiries.clear();
        }
    }

    @Override
    public void start() {
        up = true;
    }

    private StoreContents known() {
        return contents == null ? StoreContents.EMPTY : contents.retainSessions(expiries.keySet());
    }

    @Override
    public StoreResponse read(List<String> paths) {
        List<@Nullable StoreRecord> found = new ArrayList<>();
        paths.forEach(path -> found.add(known().get(path)));
        return StoreResponse.read(found, Set.of());
    }

    @Override
    public List<StoreRecord> below(String parent) {
        return known().below(parent);
    }

    @Override
    public StoreResponse write(long session, List<StoreWrite> writes) {
        contents = known().apply(writes, session, known().revision() + 1, now()).contents();
        return StoreResponse.done(now());
    }

    @Override
    public String toString() {
        return known().records().values().stream()
                .map(entry -> entry.path().substring(entry.path().lastIndexOf('/') + 1) + ":" + entry.owner())
                .toList()
                .toString();
    }

    @Override
    public SimulatedWay way(SimulatedProcess process) {
        return new Pool(process);
    }

    /** Of one process. Its requests wait for each other, as their thread does; one that was given up may arrive all the same. */
    private final class Pool implements SimulatedWay, SqlExecutor {

        private final SimulatedProcess process;
        private final JdbcCoordinationStore store;
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        private final Deque<Runnable> delayed = new ArrayDeque<>();
        private @Nullable CompletableFuture<?> current;
        private boolean unreachable;
        private boolean silent;

        Pool(SimulatedProcess process) {
            this.process = process;
            this.store = new JdbcCoordinationStore(
                    new JdbcCoordinationSettings("simulated", "", "simulated", "nowhere", "", sessionTimeout, false),
                    process,
                    this,
                    simulation.random,
                    () -> {});
        }

        @Override
        public <T> CompletableFuture<T> execute(SqlCallback<CoordinationTables, T> callback) {
            CompletableFuture<T> answer = new CompletableFuture<>();
            waiting.add(() -> carryOut(callback, answer));
            next();
            return answer;
        }

        private void next() {
            if (current == null && !waiting.isEmpty()) {
                waiting.remove().run();
            }
        }

        private <T> void carryOut(SqlCallback<CoordinationTables, T> callback, CompletableFuture<T> answer) {
            current = answer;
            if (unreachable || !up) {
                simulation.after(NEAR, () -> process.reach(() -> fail(answer)));
                return;
            }
            process.schedule(NETWORK_TIMEOUT, () -> fail(answer));
            carry(() -> {
                if (!up) {
                    process.reach(() -> fail(answer));
                    return;
                }
                T value;
                try {
                    value = callback.run(SimulatedDatabase.this);
                } catch (SQLException e) {
                    throw new AssertionError(e);
                }
                carry(() -> process.reach(() -> {
                    if (current == answer) {
                        current = null;
                        answer.complete(value);
                        next();
                    }
                }));
            });
        }

        private void fail(CompletableFuture<?> answer) {
            if (current == answer) {
                current = null;
                answer.completeExceptionally(new SQLException("simulated"));
                next();
            }
        }

        private void carry(Runnable what) {
            Duration most = simulation.chance(0.02) ? FAR.multipliedBy(20) : simulation.chance(0.1) ? FAR : NEAR;
            simulation.after(least.plus(simulation.between(Duration.ZERO, steady ? NEAR : most)), () -> {
                if (silent) {
                    delayed.add(what);
                } else {
                    what.run();
                }
            });
        }

        @Override
        public Store store() {
            return store;
        }

        @Override
        public void start() {
            store.start();
        }

        @Override
        public void close() {
            var unused = store.closeSession();
        }

        @Override
        public void died() {}

        @Override
        public void cut() {
            CompletableFuture<?> broken = current;
            if (broken != null) {
                process.reach(() -> fail(broken));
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
    }
}

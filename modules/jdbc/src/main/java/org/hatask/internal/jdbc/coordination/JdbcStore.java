package org.hatask.internal.jdbc.coordination;

import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import javax.sql.DataSource;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.CandidateQueue;
import org.hatask.internal.coordination.ContentsWatcher;
import org.hatask.internal.coordination.CoordinationProblems;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.coordination.RecordQueue;
import org.hatask.internal.coordination.SingleThreadLoop;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreContents;
import org.hatask.internal.coordination.StoreContents.ApplyResult;
import org.hatask.internal.coordination.StorePaths;
import org.hatask.internal.coordination.StoreRecord;
import org.hatask.internal.coordination.StoreResponse;
import org.hatask.internal.coordination.StoreResponse.ResultCode;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.StoreWrite;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.coordination.Tables.VersionProbe;
import org.hatask.internal.supervision.FirstError;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.HeapGuard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A database as the {@link Store} of coordination. All records of the cluster are one row, which is replaced under the condition that it
 * has not changed; so every change is one statement, and nobody ever holds a lock while he thinks, or is stopped. A session is a row
 * that its node renews; once it has expired, by the database's clock, whoever sees it first deletes it, and the records it owned are
 * nobody's. Whether something has changed is asked now and then: often after a change, and more and more seldom in the quiet.
 *
 * <p>The loop owns all state. One statement is under way at a time, on a connection that only this store uses.
 */
public final class JdbcStore implements Store, Coordination {

    private static final Logger log = LoggerFactory.getLogger(JdbcStore.class);
    private static final String PROBLEM = "database";

    private static final Duration SOONEST_LOOK = Duration.ofMillis(50);
    private static final Duration LATEST_LOOK = Duration.ofMillis(500);

    /** Of many nodes each looks less often, so that all together ask no more than thirty times a second. */
    private static final Duration LATEST_LOOK_PER_NODE = Duration.ofMillis(33);

    private static final Duration FIRST_RETRY = Duration.ofMillis(20);
    private static final Duration LAST_RETRY = Duration.ofSeconds(1);
    private static final int RENEWALS_PER_SESSION = 4;
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);

    /** Revisions grow by a random step: after a failover that lost some, new ones are not taken for those. */
    private static final int LARGEST_STEP = 1 << 20;

    /** Their sum is a number, too. */
    private static final long LARGEST_ID = 1L << 48;

    private static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

    private final JdbcCoordinationSettings settings;
    private final Loop loop;
    private final SqlExecutor executor;
    private final Runnable end;
    private final RandomGenerator random;
    private final StorePaths paths;
    private final CoordinationProblems problems;
    private final ContentsWatcher watches;
    private final List<SessionListener> listeners = new CopyOnWriteArrayList<>();
    private volatile Condition condition;
    private volatile @Nullable JdbcSession session;

    // All below belongs to the loop.

    /** The last session, connected or not. */
    private @Nullable JdbcSession last;

    /** Completes with the last request. */
    private CompletableFuture<?> requests = CompletableFuture.completedFuture(null);

    private Set<Long> sessions = Set.of();
    private Instant signedAt = Instant.EPOCH;
    private Instant clock = Instant.EPOCH;
    private long clockNanos;
    private Duration pause = SOONEST_LOOK;
    private Duration retry = FIRST_RETRY;

    /** Since when an answer is awaited, or null. */
    private @Nullable Long askedNanos;

    private boolean connecting;
    private boolean closed;

    private record Condition(Connectivity state, Instant since) {}

    /** @param dataSource of the application; the store opens one connection of its own to the same database */
    public static JdbcStore over(DataSource dataSource, JdbcCoordinationSettings settings) {
        JdbcTables tables = new JdbcTables(dataSource, settings);
        SingleThreadLoop loop = new SingleThreadLoop("ha-coordination");
        SingleThreadLoop statements = new SingleThreadLoop("ha-coordination-jdbc");
        try {
            tables.require();
        } catch (SQLException e) {
            log.warn(
                    "[{}] the coordination tables could not be checked; trying again at their first use: {}",
                    settings.cluster(),
                    e.getMessage());
        }
        SqlExecutor executor = new SqlExecutor() {
            @Override
            public <T> CompletableFuture<T> execute(SqlCallback<Tables, T> callback) {
                CompletableFuture<T> answer = new CompletableFuture<>();
                statements.execute(() -> {
                    try {
                        T value = callback.run(tables);
                        HeapGuard.awaitAvailable();
                        answer.complete(value);
                    } catch (SQLException | RuntimeException e) {
                        HeapGuard.awaitAvailable();
                        answer.completeExceptionally(e);
                    } catch (Error e) {
                        // A statement has no state here. Its outcome is unknown, as after a lost connection.
                        GuardedScheduler.logFailure(e);
                        answer.completeExceptionally(new SQLException(e.toString(), e));
                    }
                });
                return answer;
            }
        };
        return new JdbcStore(settings, loop, executor, new SecureRandom(), () -> {
            loop.close();
            statements.close();
            tables.close();
        });
    }

    /**
     * @param end of the loop and the line
     */
    JdbcStore(
            JdbcCoordinationSettings settings, Loop loop, SqlExecutor executor, RandomGenerator random, Runnable end) {
        this.settings = settings;
        this.loop = loop;
        this.executor = executor;
        this.random = random;
        this.end = end;
        this.paths = new StorePaths(settings.cluster());
        this.problems = new CoordinationProblems(settings.cluster(), loop::nanoTime);
        this.watches = new ContentsWatcher(loop);
        this.condition = new Condition(Connectivity.CONNECTING, loop.now());
    }

    /** Starts to connect. Returns at once, whether or not the database can be reached. */
    @Override
    public void start() {
        loop.execute(() -> {
            connect();
            look();
            watchForSilence();
        });
    }

    // ---- the session

    private void connect() {
        if (closed || connecting || session != null) {
            return;
        }
        connecting = true;
        long asked = loop.nanoTime();
        JdbcSession former = last;
        JdbcSession next = former != null ? former : new JdbcSession(this, 1 + random.nextLong(LARGEST_ID), asked);
        execute(tables -> {
                    if (former != null) {
                        return tables.renew(former.id());
                    }
                    tables.open(next.id());
                    return true;
                })
                .thenCompose(stands -> {
                    if (!stands) {
                        lost();
                        return CompletableFuture.completedFuture(false);
                    }
                    last = next;
                    next.renewed(asked);
                    return refresh().thenApply(read -> connected(next));
                })
                .exceptionally(error -> failed(error, false))
                .thenRun(() -> {
                    connecting = false;
                    if (session == null) {
                        loop.schedule(retry, this::connect);
                        retry = shorter(retry.multipliedBy(2), LAST_RETRY);
                    }
                })
                .whenComplete(loop::reportFailure);
    }

    /** Handles the failure of a request. A failed statement was already logged; an {@link Error} comes from a step on the loop. */
    private <T extends @Nullable Object> T failed(Throwable error, T result) {
        if (FirstError.isError(error)) {
            loop.reportFailure(null, error);
        }
        return result;
    }

    private boolean connected(JdbcSession current) {
        if (closed) {
            return false;
        }
        log.info(
                "[{}] connected to the database at {} after {} ms",
                settings.cluster(),
                settings.address(),
                Duration.between(condition.since(), loop.now()).toMillis());
        retry = FIRST_RETRY;
        pause = SOONEST_LOOK;
        problems.clear(PROBLEM);
        session = current;
        condition = new Condition(Connectivity.CONNECTED, loop.now());
        listeners.forEach(listener -> listener.onConnected(current));
        return true;
    }

    private void unanswered(Throwable error) {
        String text = "the database at " + settings.address() + " (data source " + settings.dataSourceName()
                + ") does not answer as it should: " + error.getMessage();
        if (problems.show(PROBLEM, text)) {
            log.warn("[{}] {}; trying again", settings.cluster(), text);
        }
        if (session != null) {
            session = null;
            condition = new Condition(Connectivity.SUSPENDED, loop.now());
            listeners.forEach(SessionListener::onInterrupted);
            connect();
        }
    }

    private void lost() {
        log.warn("[{}] the session with the database is lost; beginning another", settings.cluster());
        last = null;
        session = null;
        condition = new Condition(Connectivity.LOST, loop.now());
        listeners.forEach(SessionListener::onInterrupted);
        listeners.forEach(SessionListener::onSessionLost);
    }

    // ---- what the database has

    private <T> CompletableFuture<T> execute(SqlCallback<Tables, T> callback) {
        askedNanos = loop.nanoTime();
        CompletableFuture<T> answer = new CompletableFuture<>();
        executor.execute(callback)
                .handleAsync(
                        (value, error) -> {
                            askedNanos = null;
                            if (error != null) {
                                unanswered(error);
                                return answer.completeExceptionally(error);
                            }
                            return answer.complete(value);
                        },
                        loop)
                .whenComplete(loop::reportFailure);
        return answer;
    }

    /** Sees to it that what is known here is not older than this question. */
    private CompletableFuture<Boolean> refresh() {
        return execute(Tables::probeVersion).thenCompose(seen -> {
            VersionProbe probe = seen.orElse(null);
            if (probe == null) {
                return reload().thenCompose(made -> refresh());
            }
            signedAt = probe.signedAt();
            clock = probe.now();
            clockNanos = loop.nanoTime();
            if (probe.expired() > 0) {
                return execute(tables -> {
                            tables.expire();
                            return true;
                        })
                        .thenCompose(expired -> reload());
            }
            boolean same = probe.revision() == watches.contents().revision()
                    && probe.sessions()
                            == sessions.stream().mapToLong(Long::longValue).sum();
            return same ? DONE : reload();
        });
    }

    /** Records first: then who owns one of them and has no session any more has none for ever. */
    private CompletableFuture<Boolean> reload() {
        return execute(Tables::contents).thenCompose(read -> {
            StoreContents contents = read.orElse(null);
            if (contents == null) {
                StoreContents first = new StoreContents(nextRevision(), StoreContents.EMPTY.records());
                return execute(tables -> {
                            tables.create(first);
                            return true;
                        })
                        .thenCompose(made -> reload());
            }
            return execute(Tables::sessions).thenApply(alive -> {
                sessions = alive;
                learn(contents.retainSessions(alive));
                JdbcSession current = session;
                if (current != null && !alive.contains(current.id())) {
                    lost();
                    connect();
                }
                return true;
            });
        });
    }

    private void learn(StoreContents contents) {
        if (watches.update(contents)) {
            pause = SOONEST_LOOK;
        }
    }

    private long nextRevision() {
        return watches.contents().revision() + 1 + random.nextInt(LARGEST_STEP);
    }

    /** The database's, as far as it is known here. */
    private Instant now() {
        return clock.plusNanos(loop.nanoTime() - clockNanos);
    }

    private void look() {
        if (closed) {
            return;
        }
        JdbcSession current = session;
        CompletableFuture<Boolean> looked = current == null ? DONE : request(current, this::refresh, () -> false);
        looked.thenRun(() -> {
                    loop.schedule(pause, this::look);
                    pause = shorter(pause.multipliedBy(2), pollInterval());
                })
                .whenComplete(loop::reportFailure);
    }

    private CompletableFuture<Boolean> renewIfDue(JdbcSession current) {
        if (current.age().compareTo(sessionTimeout().dividedBy(RENEWALS_PER_SESSION)) < 0) {
            return DONE;
        }
        long asked = loop.nanoTime();
        return execute(tables -> tables.renew(current.id())).thenCompose(stands -> {
            if (stands) {
                current.renewed(asked);
                return DONE;
            }
            return reload();
        });
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    /** Reports a database that hangs, which causes no error until a timeout expires. */
    private void watchForSilence() {
        if (closed) {
            return;
        }
        Duration patience = sessionTimeout().dividedBy(3);
        Long asked = askedNanos;
        Duration waiting = asked == null ? Duration.ZERO : Duration.ofNanos(loop.nanoTime() - asked);
        if (waiting.compareTo(patience) >= 0) {
            String text = "the data source " + settings.dataSourceName() + " has given no answer for "
                    + waiting.toMillis() + " ms: the database at "
                    + settings.address()
                    + " hangs or accepts no connection, or a pooler such as PgBouncer has no free server connection. A master whose session cannot be renewed stops its tasks";
            if (problems.show(PROBLEM, text)) {
                log.warn("[{}] {}", settings.cluster(), text);
            }
        } else if (session != null) {
            problems.clear(PROBLEM);
        }
        loop.schedule(patience, this::watchForSilence);
    }

    // ---- requests of the session

    /**
     * Carries a request out after all before it. Where answers take long many wait here, of a master most; so before each one the
     * session is renewed if it is time.
     *
     * @param unanswered what to say when no answer comes
     */
    private <T extends @Nullable Object> CompletableFuture<T> request(
            JdbcSession by, Supplier<CompletableFuture<T>> request, Supplier<T> unanswered) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        Runnable enqueue = () -> requests = requests.handle((done, error) -> true)
                .thenCompose(next -> session == by ? renewIfDue(by) : DONE)
                .thenCompose(
                        next -> session == by ? request.get() : CompletableFuture.completedFuture(unanswered.get()))
                .handle((value, error) -> answer.complete(error == null ? value : failed(error, unanswered.get())))
                .whenComplete(loop::reportFailure);
        if (loop.isCurrent()) {
            enqueue.run();
        } else {
            loop.execute(enqueue);
        }
        return answer;
    }

    private StoreResponse unanswered(JdbcSession by) {
        return by == last
                ? StoreResponse.failure(ResultCode.UNKNOWN, -1, "no answer")
                : StoreResponse.failure(ResultCode.SESSION_ENDED, -1, "the session has ended");
    }

    CompletableFuture<StoreResponse> write(JdbcSession by, List<StoreWrite> writes) {
        return request(by, () -> write(by, writes, false), () -> unanswered(by));
    }

    /**
     * @param fresh whether what is known here was read after the request was made
     */
    private CompletableFuture<StoreResponse> write(JdbcSession by, List<StoreWrite> writes, boolean fresh) {
        if (session != by) {
            return CompletableFuture.completedFuture(unanswered(by));
        }
        StoreContents before = watches.contents();
        ApplyResult outcome = before.apply(writes, by.id(), nextRevision(), now());
        boolean changesNothing = !outcome.modified() && !outcome.touched();
        if (changesNothing && !fresh) {
            return refresh().thenCompose(read -> write(by, writes, true));
        } else if (changesNothing) {
            return CompletableFuture.completedFuture(
                    outcome.result() == ResultCode.DONE
                            ? StoreResponse.done(now())
                            : StoreResponse.failure(
                                    outcome.result(),
                                    outcome.failedIndex(),
                                    outcome.result().name()));
        }
        return execute(tables -> outcome.modified()
                        ? tables.replace(before.revision(), outcome.contents(), by.id())
                        : tables.heartbeat(before.revision(), by.id()))
                .thenCompose(done -> {
                    if (!done) {
                        return renewIfDue(by)
                                .thenCompose(renewed -> reload())
                                .thenCompose(read -> write(by, writes, true));
                    }
                    if (outcome.modified()) {
                        learn(outcome.contents());
                    }
                    return CompletableFuture.completedFuture(StoreResponse.done(now()));
                });
    }

    CompletableFuture<StoreResponse> read(JdbcSession by, List<String> wanted) {
        return request(
                by,
                () -> refresh().thenApply(read -> {
                    List<@Nullable StoreRecord> found = new ArrayList<>();
                    wanted.forEach(path -> found.add(read(path)));
                    return StoreResponse.read(found, Set.of());
                }),
                () -> unanswered(by));
    }

    private @Nullable StoreRecord read(String path) {
        StoreRecord entry = watches.contents().get(path);
        return entry == null || !path.equals(paths.lease()) || !signedAt.isAfter(entry.changedAt())
                ? entry
                : new StoreRecord(path, entry.value(), entry.version(), entry.owner(), entry.revision(), signedAt);
    }

    CompletableFuture<@Nullable List<String>> names(JdbcSession by, String path, @Nullable Runnable changed) {
        return request(
                by,
                () -> refresh().thenApply(read -> {
                    if (watches.contents().get(path) == null) {
                        return null;
                    }
                    if (changed != null) {
                        watches.watchChildren(path, changed);
                    }
                    return watches.contents().below(path).stream()
                            .map(entry -> entry.path().substring(path.length() + 1))
                            .toList();
                }),
                () -> null);
    }

    void watchEnd(JdbcSession by, String path, Runnable ended) {
        var unused = request(
                by,
                () -> refresh().thenApply(read -> {
                    watches.watchDeletion(path, ended);
                    return true;
                }),
                () -> false);
    }

    CompletableFuture<StoreResponse> createMissing(JdbcSession by, List<String> wanted) {
        return request(by, () -> refresh().thenCompose(read -> createMissingNow(by, wanted)), () -> unanswered(by));
    }

    private CompletableFuture<StoreResponse> createMissingNow(JdbcSession by, List<String> wanted) {
        List<StoreWrite> missing = wanted.stream()
                .filter(path -> watches.contents().get(path) == null)
                .map(path -> StoreWrite.create(path, new byte[0]))
                .toList();
        return missing.isEmpty()
                ? CompletableFuture.completedFuture(StoreResponse.done(null))
                : write(by, missing, false)
                        .thenCompose(answer -> answer.result() == ResultCode.EXISTS
                                ? createMissingNow(by, wanted)
                                : CompletableFuture.completedFuture(answer));
    }

    // ---- the store

    @Override
    public String name() {
        return "the database";
    }

    @Override
    public String cluster() {
        return settings.cluster();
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
        return settings.sessionTimeout();
    }

    @Override
    public Duration pollInterval() {
        Duration latest = LATEST_LOOK_PER_NODE.multipliedBy(sessions.size());
        return latest.compareTo(LATEST_LOOK) > 0 ? latest : LATEST_LOOK;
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
        Condition now = condition;
        return new CoordinationStatus(
                now.state(), now.since(), settings.address(), sessionTimeout(), problems.summary());
    }

    /** Ends the session, so that the others see at once what was left of this node go. */
    CompletableFuture<?> finish() {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        loop.execute(() -> {
            closed = true;
            JdbcSession current = last;
            session = null;
            if (current == null) {
                ended.complete(true);
                return;
            }
            executor.execute(tables -> {
                        tables.end(current.id());
                        return true;
                    })
                    .whenComplete((done, error) -> ended.complete(true));
        });
        return ended;
    }

    @Override
    public void close() {
        finish().completeOnTimeout(null, CLOSE_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        end.run();
    }
}

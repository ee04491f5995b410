package org.hatask.internal.jdbc.coordination;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import javax.sql.DataSource;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.store.AbstractCoordinationStore;
import org.hatask.internal.coordination.store.ContentsWatcher;
import org.hatask.internal.coordination.store.CoordinationProblems;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.SingleThreadLoop;
import org.hatask.internal.coordination.store.StoreContents;
import org.hatask.internal.coordination.store.StoreContents.ApplyResult;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.internal.jdbc.coordination.CoordinationTables.VersionProbe;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the coordination {@link CoordinationStore} on a relational database. The nodes use this store to register as members
 * and to elect the master. Its data are <em>records</em>: small values under paths, as in ZooKeeper.
 *
 * <p>All records of a cluster are stored in one row, which is replaced with a compare-and-set on its revision. Every
 * change is therefore one statement, and a paused or stopped node never holds a lock.
 *
 * <p>A <em>session</em> is here not a JDBC connection, but a row that its node renews to show that the node is alive.
 * When a session has expired by the database's clock, the first node that notices deletes the row. All nodes then
 * ignore the records that the session owned.
 *
 * <p>The store polls for changes. The interval is short after a change and grows while nothing changes.
 *
 * <p>One thread, the {@link Loop}, owns all state. Statements run on a second thread, one at a time and on a connection
 * that only this store uses.
 */
public final class JdbcCoordinationStore extends AbstractCoordinationStore implements Coordination {

    private static final Logger log = LoggerFactory.getLogger(JdbcCoordinationStore.class);
    private static final String PROBLEM_KEY = "database";

    private static final Duration MIN_POLL_DELAY = Duration.ofMillis(50);
    private static final Duration MAX_POLL_DELAY = Duration.ofMillis(500);
    private static final Duration SHORT_MAX_POLL_DELAY = Duration.ofMillis(200);

    /**
     * In a large cluster the poll interval grows with the number of nodes, so that all nodes together poll about thirty
     * times per second.
     */
    private static final Duration POLL_DELAY_PER_NODE = Duration.ofMillis(33);

    private static final Duration MIN_RETRY_DELAY = Duration.ofMillis(20);
    private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(1);
    private static final int RENEWALS_PER_SESSION = 4;
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);

    /**
     * Revisions grow by a random increment. If a database failover loses revisions, the new revisions are then not mistaken
     * for the lost ones.
     */
    private static final int MAX_REVISION_INCREMENT = 1 << 20;

    /** Bounds the session ids, so that their sum fits into a {@code long}. */
    private static final long MAX_SESSION_ID = 1L << 48;

    private static final CompletableFuture<Boolean> COMPLETED_TRUE = completedFuture(true);

    private final JdbcCoordinationSettings settings;
    private final Loop loop;
    private final SqlExecutor executor;
    private final Runnable cleanup;
    private final RandomGenerator random;
    private final ContentsWatcher watcher;
    private volatile ConnectionStatus connectionStatus;
    private volatile Duration maxPollDelay = MAX_POLL_DELAY;

    /** The connected session, or null while the store is not connected. */
    private volatile @Nullable JdbcSession session;

    /** The ids of the sessions of all nodes, as last read. */
    private volatile Set<Long> sessions = Set.of();

    // Only the loop accesses the following fields.

    /** The most recent session, even if it is not connected. */
    private @Nullable JdbcSession lastSession;

    /** Completes when the most recently queued request has finished. */
    private CompletableFuture<?> lastRequest = completedFuture(null);

    /** The time of the master's last heartbeat, as last read. */
    private Instant heartbeatAt = Instant.EPOCH;

    private Instant databaseTime = Instant.EPOCH;
    private long databaseTimeReadNanos;
    private Duration pollDelay = MIN_POLL_DELAY;
    private Duration retryDelay = MIN_RETRY_DELAY;

    /** When the running statement was sent, or null if no statement is running. */
    private @Nullable Long statementSentNanos;

    /** The SQL state of the last failed statement. */
    private @Nullable String lastSqlState;

    private boolean connecting;
    private boolean closed;

    private record ConnectionStatus(Connectivity state, Instant since) {}

    /** Creates a store that opens one connection of its own to the database of the application's data source. */
    public static JdbcCoordinationStore create(DataSource dataSource, JdbcCoordinationSettings settings) {
        JdbcCoordinationTables tables = new JdbcCoordinationTables(dataSource, settings);
        SingleThreadLoop loop = new SingleThreadLoop("ha-coordination");
        SingleThreadLoop statementThread = new SingleThreadLoop("ha-coordination-jdbc", loop);
        try {
            tables.checkTables();
        } catch (SQLException e) {
            log.warn(
                    "[{}] The coordination tables could not be checked at startup; the check is repeated at "
                            + "their first use: {}",
                    settings.cluster(),
                    e.getMessage());
        }
        SqlExecutor executor = new SqlExecutor() {
            @Override
            public <T> CompletableFuture<T> execute(SqlCallback<CoordinationTables, T> callback) {
                CompletableFuture<T> response = new CompletableFuture<>();
                statementThread.execute(() -> {
                    try {
                        response.complete(callback.run(tables));
                    } catch (SQLException | RuntimeException e) {
                        response.completeExceptionally(e);
                    } catch (Error e) {
                        // The statement's outcome is unknown, so the error is handled like a lost connection.
                        GuardedScheduler.logFailure(e);
                        response.completeExceptionally(new SQLException(e.toString(), e));
                    }
                });
                return response;
            }
        };
        return new JdbcCoordinationStore(settings, loop, executor, new SecureRandom(), () -> {
            loop.close();
            statementThread.close();
            tables.close();
        });
    }

    /** Creates a store. {@code cleanup} runs on close, and releases the loop and the executor. */
    JdbcCoordinationStore(
            JdbcCoordinationSettings settings,
            Loop loop,
            SqlExecutor executor,
            RandomGenerator random,
            Runnable cleanup) {
        super(new StorePaths(settings.cluster()), new CoordinationProblems(settings.cluster(), loop::nanoTime));
        this.settings = settings;
        this.loop = loop;
        this.executor = executor;
        this.random = random;
        this.cleanup = cleanup;
        this.watcher = new ContentsWatcher(loop);
        this.connectionStatus = new ConnectionStatus(Connectivity.CONNECTING, loop.now());
    }

    /** Starts to connect. Returns immediately, even if the database is unreachable. */
    @Override
    public void start() {
        loop.execute(() -> {
            connect();
            poll();
            checkResponsiveness();
        });
    }

    // Session

    /**
     * Renews the previous session, or opens a new session if there is none. Retries with a growing delay until
     * connected.
     */
    private void connect() {
        if (closed || connecting || session != null) {
            return;
        }
        connecting = true;
        long sentNanos = loop.nanoTime();
        JdbcSession previous = lastSession;
        JdbcSession next =
                previous != null ? previous : new JdbcSession(this, 1 + random.nextLong(MAX_SESSION_ID), sentNanos);
        execute(tables -> {
                    if (previous != null) {
                        return tables.renewSession(previous.id());
                    }
                    tables.openSession(next.id());
                    return true;
                })
                .thenCompose(sessionExists -> {
                    if (!sessionExists) {
                        onSessionLost();
                        return completedFuture(false);
                    }
                    lastSession = next;
                    return refresh().thenApply(read -> {
                        // A master that cannot read the records must not extend its lease, because they may be lost.
                        onRenewed(next, sentNanos);
                        return onConnected(next);
                    });
                })
                .exceptionally(error -> fallbackAfterFailure(error, false))
                .thenRun(() -> {
                    connecting = false;
                    if (session == null) {
                        loop.schedule(retryDelay, this::connect);
                        retryDelay = Collections.min(List.of(retryDelay.multipliedBy(2), MAX_RETRY_DELAY));
                    }
                })
                .whenComplete(loop::reportFailure);
    }

    /**
     * Returns the fallback result for a failed request. An {@link SQLException} was already logged; any other failure
     * comes from code on the loop and is reported here.
     */
    private <T extends @Nullable Object> T fallbackAfterFailure(Throwable error, T result) {
        Throwable cause = error instanceof CompletionException ? error.getCause() : error;
        if (!(cause instanceof SQLException)) {
            loop.reportFailure(null, error);
        }
        return result;
    }

    private boolean onConnected(JdbcSession current) {
        if (closed) {
            return false;
        }
        // The time before the first connection is the startup of the application, and not an outage.
        Duration outage = Duration.between(connectionStatus.since(), loop.now());
        log.info(
                "[{}] Connected to the database at {}{}",
                settings.cluster(),
                settings.address(),
                connectionStatus.state() == Connectivity.CONNECTING ? "" : " after " + Durations.format(outage));
        retryDelay = MIN_RETRY_DELAY;
        pollDelay = MIN_POLL_DELAY;
        problems.clear(PROBLEM_KEY);
        session = current;
        connectionStatus = new ConnectionStatus(Connectivity.CONNECTED, loop.now());
        listeners.forEach(listener -> listener.onConnected(current));
        return true;
    }

    private void onStatementFailed(Throwable error) {
        String text = "a coordination statement failed in the database at " + settings.address() + " (data source "
                + settings.dataSourceName() + "): " + SqlStates.describe(error);
        if (error instanceof SQLException e && SqlStates.isSchemaError(e)) {
            text += SqlStates.isMissingTable(e)
                    ? ". Create the tables " + settings.prefix() + "* with the scripts in the jar ha-jdbc"
                    : ". " + Schema.OTHER_CAUSES;
        }
        // The cause can change during an outage, for example when a database returns without its tables.
        String sqlState = error instanceof SQLException e ? e.getSQLState() : null;
        boolean isNewCause = !Objects.equals(sqlState, lastSqlState);
        lastSqlState = sqlState;
        if (problems.show(PROBLEM_KEY, text) || isNewCause) {
            Throwable unexpected = error instanceof SQLException ? null : error;
            log.warn("[{}] Coordination is interrupted: {}. Retrying", settings.cluster(), text, unexpected);
        }
        if (session != null) {
            session = null;
            connectionStatus = new ConnectionStatus(Connectivity.SUSPENDED, loop.now());
            listeners.forEach(SessionListener::onInterrupted);
            connect();
        }
    }

    private void onSessionLost() {
        log.warn(
                "[{}] The database session of this node has expired, so the node has lost its membership "
                        + "and any mastership. Opening a new session",
                settings.cluster());
        if (lastSession != null) {
            lastSession.end();
        }
        lastSession = null;
        session = null;
        connectionStatus = new ConnectionStatus(Connectivity.LOST, loop.now());
        listeners.forEach(SessionListener::onInterrupted);
        listeners.forEach(SessionListener::onSessionLost);
    }

    // Reading the database

    private <T> CompletableFuture<T> execute(SqlCallback<CoordinationTables, T> callback) {
        statementSentNanos = loop.nanoTime();
        CompletableFuture<T> response = new CompletableFuture<>();
        executor.execute(callback)
                .handleAsync(
                        (value, error) -> {
                            statementSentNanos = null;
                            if (error != null) {
                                onStatementFailed(error);
                                return response.completeExceptionally(new SQLException(error));
                            }
                            return response.complete(value);
                        },
                        loop)
                .whenComplete(loop::reportFailure);
        return response;
    }

    /** Refreshes the cached records and sessions, so that they are at least as new as this call. */
    private CompletableFuture<Boolean> refresh() {
        return execute(CoordinationTables::probeVersion).thenCompose(probed -> {
            VersionProbe probe = probed.orElse(null);
            if (probe == null) {
                return reload().thenCompose(created -> refresh());
            }
            heartbeatAt = probe.heartbeatAt();
            databaseTime = probe.now();
            databaseTimeReadNanos = loop.nanoTime();
            if (probe.expired() > 0) {
                return execute(tables -> {
                            tables.deleteExpiredSessions();
                            return true;
                        })
                        .thenCompose(expired -> reload());
            }
            boolean unchanged = probe.revision() == watcher.contents().revision()
                    && probe.sessions()
                            == sessions.stream().mapToLong(Long::longValue).sum();
            return unchanged ? COMPLETED_TRUE : reload();
        });
    }

    /**
     * Reloads the records and then the sessions. In this order, a record owner that is missing from the sessions has
     * certainly expired, and is not a session that was just opened.
     */
    private CompletableFuture<Boolean> reload() {
        return execute(CoordinationTables::contents).thenCompose(read -> {
            StoreContents contents = read.orElse(null);
            if (contents == null) {
                StoreContents first = new StoreContents(nextRevision(), StoreContents.EMPTY.records());
                return execute(tables -> {
                            tables.create(first);
                            return true;
                        })
                        .thenCompose(created -> reload());
            }
            return execute(CoordinationTables::sessions).thenApply(liveSessions -> {
                sessions = liveSessions;
                updateCache(contents.retainSessions(liveSessions));
                JdbcSession current = session;
                if (current != null && !liveSessions.contains(current.id())) {
                    onSessionLost();
                    connect();
                }
                return true;
            });
        });
    }

    private void updateCache(StoreContents contents) {
        if (watcher.update(contents)) {
            pollDelay = MIN_POLL_DELAY;
        }
    }

    private long nextRevision() {
        return watcher.contents().revision() + 1 + random.nextInt(MAX_REVISION_INCREMENT);
    }

    /** Returns the estimated current time of the database. */
    private Instant now() {
        return databaseTime.plusNanos(loop.nanoTime() - databaseTimeReadNanos);
    }

    private void poll() {
        if (closed) {
            return;
        }
        JdbcSession current = session;
        CompletableFuture<Boolean> polled =
                current == null ? COMPLETED_TRUE : request(current, this::refresh, () -> false);
        polled.thenRun(() -> {
                    loop.schedule(pollDelay, this::poll);
                    pollDelay = Collections.min(List.of(pollDelay.multipliedBy(2), pollInterval()));
                })
                .whenComplete(loop::reportFailure);
    }

    private CompletableFuture<Boolean> renewIfDue(JdbcSession current) {
        if (current.age().compareTo(sessionTimeout().dividedBy(RENEWALS_PER_SESSION)) < 0) {
            return COMPLETED_TRUE;
        }
        long sentNanos = loop.nanoTime();
        return execute(tables -> tables.renewSession(current.id())).thenCompose(sessionExists -> {
            if (sessionExists) {
                onRenewed(current, sentNanos);
                return COMPLETED_TRUE;
            }
            return reload();
        });
    }

    /**
     * Records a renewal, and sets the latest time for the next one. Any request sends a renewal that is due, but a large
     * cluster polls too rarely for that. So an empty request follows when a small cluster would have polled.
     */
    private void onRenewed(JdbcSession current, long sentNanos) {
        current.recordRenewal(sentNanos);
        Duration latest = sessionTimeout().dividedBy(RENEWALS_PER_SESSION).plus(maxPollDelay);
        loop.schedule(latest.minus(current.age()), () -> {
            var _ = request(current, () -> COMPLETED_TRUE, () -> false);
        });
    }

    /** Reports an unresponsive database. Such a database causes no error until a timeout expires. */
    private void checkResponsiveness() {
        if (closed) {
            return;
        }
        Duration threshold = sessionTimeout().dividedBy(3);
        Long sentNanos = statementSentNanos;
        Duration waiting = sentNanos == null ? Duration.ZERO : Duration.ofNanos(loop.nanoTime() - sentNanos);
        if (waiting.compareTo(threshold) >= 0) {
            String text = "the data source " + settings.dataSourceName() + " has not responded for "
                    + Durations.format(waiting) + ": the database at "
                    + settings.address()
                    + " hangs or accepts no connection, or a pooler such as PgBouncer has no free server "
                    + "connection. A master whose session cannot be renewed stops its tasks";
            if (problems.show(PROBLEM_KEY, text)) {
                log.warn("[{}] Coordination is waiting for the database: {}", settings.cluster(), text);
            }
        } else if (session != null) {
            problems.clear(PROBLEM_KEY);
        }
        loop.schedule(threshold, this::checkResponsiveness);
    }

    // Requests of the session

    /**
     * Runs a request after all earlier requests. With a slow database the queue can grow long, especially on the
     * master, so the session is renewed before each request if a renewal is due.
     *
     * @param fallback supplies the result if the request fails or the session is not connected
     */
    private <T extends @Nullable Object> CompletableFuture<T> request(
            JdbcSession requester, Supplier<CompletableFuture<T>> request, Supplier<T> fallback) {
        CompletableFuture<T> response = new CompletableFuture<>();
        Runnable enqueue = () -> lastRequest = lastRequest
                .handle((done, error) -> true)
                .thenCompose(next -> session == requester ? renewIfDue(requester) : COMPLETED_TRUE)
                .thenCompose(next -> session == requester ? request.get() : completedFuture(fallback.get()))
                .handle((value, error) ->
                        response.complete(error == null ? value : fallbackAfterFailure(error, fallback.get())))
                .whenComplete(loop::reportFailure);
        if (loop.isCurrent()) {
            enqueue.run();
        } else {
            loop.execute(enqueue);
        }
        return response;
    }

    /**
     * Returns the response for a request that failed or could not be sent. The index -1 means that no single write is
     * the cause.
     */
    private StoreResponse failureResponse(JdbcSession requester) {
        return requester == lastSession
                ? StoreResponse.failure(ResultCode.UNKNOWN, -1, "no response from the database")
                : StoreResponse.failure(ResultCode.SESSION_ENDED, -1, "the session has ended");
    }

    CompletableFuture<StoreResponse> write(JdbcSession requester, List<StoreWrite> writes) {
        return request(requester, () -> write(requester, writes, false), () -> failureResponse(requester));
    }

    /**
     * Applies the writes to the cached records and stores the result with a compare-and-set. Retries after a conflict.
     *
     * @param fresh whether the cached records were read after the request was made
     */
    private CompletableFuture<StoreResponse> write(JdbcSession requester, List<StoreWrite> writes, boolean fresh) {
        if (session != requester) {
            return completedFuture(failureResponse(requester));
        }
        StoreContents before = watcher.contents();
        ApplyResult outcome = before.apply(writes, requester.id(), nextRevision(), now());
        // "Touched" means that the writes are only a heartbeat of the master.
        boolean changesNothing = !outcome.modified() && !outcome.touched();
        // No statement will check this result, and the cache may be outdated.
        // So the writes are applied again after a refresh.
        if (changesNothing && !fresh) {
            return refresh().thenCompose(read -> write(requester, writes, true));
        } else if (changesNothing) {
            ResultCode result = outcome.result();
            return completedFuture(
                    result == ResultCode.DONE
                            ? StoreResponse.done(now())
                            : StoreResponse.failure(result, outcome.failedIndex(), result.name()));
        }
        return execute(tables -> outcome.modified()
                        ? tables.replace(before.revision(), outcome.contents(), requester.id())
                        : tables.heartbeat(before.revision(), requester.id()))
                .thenCompose(done -> {
                    if (!done) {
                        return renewIfDue(requester)
                                .thenCompose(renewed -> reload())
                                .thenCompose(read -> write(requester, writes, true));
                    }
                    if (outcome.modified()) {
                        updateCache(outcome.contents());
                    }
                    return completedFuture(StoreResponse.done(now()));
                });
    }

    CompletableFuture<StoreResponse> read(JdbcSession requester, List<String> requestedPaths) {
        return request(
                requester,
                () -> refresh().thenApply(read -> {
                    List<@Nullable StoreRecord> found = new ArrayList<>();
                    requestedPaths.forEach(path -> found.add(read(path)));
                    return StoreResponse.read(found, Set.of());
                }),
                () -> failureResponse(requester));
    }

    /**
     * Returns a cached record. A heartbeat updates only its own row and not the records, so the time of the last
     * heartbeat is merged into the master's lease record here.
     */
    private @Nullable StoreRecord read(String path) {
        StoreRecord entry = watcher.contents().get(path);
        return entry == null || !path.equals(paths.lease()) || !heartbeatAt.isAfter(entry.changedAt())
                ? entry
                : new StoreRecord(path, entry.value(), entry.version(), entry.owner(), entry.revision(), heartbeatAt);
    }

    CompletableFuture<@Nullable List<String>> listChildren(
            JdbcSession requester, String path, @Nullable Runnable changed) {
        return request(requester, () -> refresh().thenApply(read -> watcher.listChildren(path, changed)), () -> null);
    }

    void watchDeletion(JdbcSession requester, String path, Runnable ended) {
        var _ = request(
                requester,
                () -> refresh().thenApply(read -> {
                    watcher.watchDeletion(path, ended);
                    return true;
                }),
                () -> false);
    }

    CompletableFuture<StoreResponse> createMissing(JdbcSession requester, List<String> requestedPaths) {
        return request(
                requester,
                () -> refresh().thenCompose(read -> createMissingNow(requester, requestedPaths)),
                () -> failureResponse(requester));
    }

    private CompletableFuture<StoreResponse> createMissingNow(JdbcSession requester, List<String> requestedPaths) {
        List<StoreWrite> missing = requestedPaths.stream()
                .filter(path -> watcher.contents().get(path) == null)
                .map(path -> StoreWrite.create(path, new byte[0]))
                .toList();
        return missing.isEmpty()
                ? completedFuture(StoreResponse.done(null))
                : write(requester, missing, false)
                        .thenCompose(response -> response.result() == ResultCode.EXISTS
                                ? createMissingNow(requester, requestedPaths)
                                : completedFuture(response));
    }

    // Store interface

    @Override
    public String name() {
        return "the database";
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
        return Collections.max(List.of(POLL_DELAY_PER_NODE.multipliedBy(sessions.size()), maxPollDelay));
    }

    @Override
    public void pollOften() {
        maxPollDelay = SHORT_MAX_POLL_DELAY;
    }

    @Override
    public @Nullable StoreSession session() {
        return session;
    }

    @Override
    public LocalCopy localCopy(String path, boolean below, Runnable filled, Runnable changed) {
        return watcher.localCopy(path, below, filled, changed);
    }

    @Override
    public CoordinationStatus status() {
        ConnectionStatus now = connectionStatus;
        return new CoordinationStatus(
                now.state(), now.since(), settings.address(), sessionTimeout(), problems.summary());
    }

    /**
     * Deletes the session, so that the other nodes remove the records that the session owns without waiting for the
     * timeout.
     */
    CompletableFuture<?> closeSession() {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        loop.execute(() -> {
            closed = true;
            JdbcSession current = lastSession;
            session = null;
            if (current == null) {
                ended.complete(true);
                return;
            }
            current.end();
            executor.execute(tables -> {
                        tables.deleteSession(current.id());
                        return true;
                    })
                    .whenComplete((done, error) -> ended.complete(true));
        });
        return ended;
    }

    @Override
    public void close() {
        Timeouts.completeAfter(closeSession(), null, CLOSE_WAIT.toNanos()).join();
        cleanup.run();
    }
}

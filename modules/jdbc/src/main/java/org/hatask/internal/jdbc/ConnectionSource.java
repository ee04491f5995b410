package org.hatask.internal.jdbc;

import java.lang.ref.WeakReference;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.TraceContext;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/**
 * Provides HA Task's connections to the database of an application's data source. If the data source is a HikariCP
 * pool, they come from an {@link OwnPool}, so HA Task keeps working while the application's pool is exhausted. The
 * settings of other data sources are unknown, so their connections are <em>borrowed</em>: taken from the data source in
 * the usual way. Thread-safe; the lock of this object guards the pool and its size.
 */
public final class ConnectionSource {

    private static final Logger log = LoggerFactory.getLogger(ConnectionSource.class);

    private static final boolean HIKARI_PRESENT =
            ClassUtils.isPresent("com.zaxxer.hikari.util.Credentials", ConnectionSource.class.getClassLoader());

    static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(10);

    private static final Map<DataSource, WeakReference<ConnectionSource>> SOURCES = new WeakHashMap<>();

    private final DataSource dataSource;
    private volatile @Nullable Route route;
    private volatile @Nullable ServerIdentity lastBorrowedServer;
    private @Nullable OwnPool pool;
    private int size;

    /**
     * How connections are obtained.
     *
     * @param target the result of {@link #target} for which the route was chosen
     * @param hikari opens direct connections; null if connections are borrowed
     */
    private record Route(
            @Nullable DataSource target, @Nullable HikariConnector hikari) {}

    private ConnectionSource(DataSource dataSource) {
        this.dataSource = dataSource;
    }

    /** Returns the one source of a data source. Coordination, tasks and fences thus change their database together. */
    public static synchronized ConnectionSource of(DataSource dataSource) {
        WeakReference<ConnectionSource> known = SOURCES.get(dataSource);
        ConnectionSource source = known == null ? null : known.get();
        if (source == null) {
            source = new ConnectionSource(dataSource);
            SOURCES.put(dataSource, new WeakReference<>(source));
        }
        return source;
    }

    /** Adds or subtracts a quota. After the last quota, returns the pool, which the caller must close. */
    synchronized @Nullable OwnPool resize(int difference) {
        size += difference;
        if (pool != null && size > 0) {
            pool.resize(size);
        } else if (pool != null) {
            OwnPool unused = pool;
            pool = null;
            return unused;
        }
        return null;
    }

    /** Returns the pool for the application's current database, or null if the caller must borrow a connection. */
    @Nullable
    OwnPool ownPool() throws SQLException, InterruptedException {
        if (!hasRouteTo(target())) {
            await(inBackground(this::chooseRoute));
        }
        synchronized (this) {
            HikariConnector hikari = Objects.requireNonNull(route).hikari();
            if (hikari == null) {
                return null;
            }
            if (pool == null) {
                pool = new OwnPool(hikari, size);
            }
            pool.follow(hikari);
            return pool;
        }
    }

    /** Works like {@link OwnPool#checkServer}. Borrowed connections need no check, because they follow the application's pool. */
    synchronized void checkServer() {
        if (pool != null) {
            pool.checkServer();
        }
    }

    /** Returns the HikariCP pool to which the data source delegates on this thread, if any. */
    private @Nullable DataSource target() {
        return HIKARI_PRESENT ? HikariConnector.poolBehind(dataSource) : null;
    }

    private boolean hasRouteTo(@Nullable DataSource target) {
        Route current = route;
        return current != null && current.target() == target;
    }

    /** Chooses the route for the current target, and returns whether the route has changed. */
    private boolean chooseRoute() throws SQLException {
        DataSource target = target();
        if (hasRouteTo(target)) {
            return false;
        }
        HikariConnector hikari = target == null ? null : HikariConnector.of(target);
        if (hikari == null || (target != dataSource && !reachesSameTables(hikari))) {
            log.info(
                    "HA Task cannot open its own connections with the settings of the data source {}, so it "
                            + "borrows up to four connections and keeps them. If the data source is a pool, add four "
                            + "connections to its size",
                    dataSource.getClass().getName());
            hikari = null;
        }
        if (target != target()) {
            return chooseRoute();
        }
        synchronized (this) {
            // Another thread may have been faster. A second connector would replace the connections of the first.
            if (hasRouteTo(target)) {
                return false;
            }
            route = new Route(target, hikari);
            return true;
        }
    }

    CompletableFuture<DedicatedConnection> borrow() {
        return inBackground(() -> {
            DedicatedConnection connection = DedicatedConnection.borrowed(dataSource.getConnection());
            lastBorrowedServer = connection.server();
            return connection;
        });
    }

    /** Returns whether a borrowed connection leads to the same server as the most recent one. */
    boolean isCurrent(DedicatedConnection borrowed) {
        return borrowed.server().equals(lastBorrowedServer);
    }

    /**
     * Runs the work on a new thread. The extra thread bounds the wait for an unresponsive server, and hides the
     * caller's thread-local state from the data source: its transaction, and the lookup key of a routing data source.
     */
    static <T> CompletableFuture<T> inBackground(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable complete = () -> {
            // Like those of a ConnectionQuota, these statements must start no trace.
            try (TraceContext.Scope scope = TraceContext.unsampled().open()) {
                result.complete(work.call());
            } catch (Exception | Error e) {
                result.completeExceptionally(e);
            }
        };
        EngineThreads.create("ha-jdbc-connect", complete).start();
        return result;
    }

    /** Waits for background work. Closes a connection that arrives too late. */
    static <T> T await(CompletableFuture<T> result) throws SQLException, InterruptedException {
        try {
            return result.get(ACQUIRE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw noConnection(e.getCause());
        } catch (TimeoutException | InterruptedException e) {
            result.thenAccept(late -> {
                if (late instanceof DedicatedConnection connection) {
                    connection.close();
                }
            });
            if (e instanceof InterruptedException interrupted) {
                throw interrupted;
            }
            throw noConnection(null);
        }
    }

    /** Replaces the SQL state of the cause, because MySQL reports some refused logins like a missing table. */
    static SQLException noConnection(@Nullable Throwable cause) {
        String message = cause == null
                ? "No database connection became available within " + Durations.format(ACQUIRE_TIMEOUT)
                : "Opening a database connection failed: " + SqlStates.describe(cause);
        return new SQLTransientConnectionException(message, "08001", cause);
    }

    /** Compares a wrapped connection with a direct one, because a wrapper may switch the schema. */
    private boolean reachesSameTables(HikariConnector hikari) throws SQLException {
        try (Connection wrapped = dataSource.getConnection();
                Connection direct = hikari.open()) {
            return location(wrapped).equals(location(direct));
        }
    }

    private static List<@Nullable Object> location(Connection connection) throws SQLException {
        return Arrays.asList(ServerIdentity.of(connection, Dialects.of(connection)), connection.getSchema());
    }

    /**
     * Returns whether connections are borrowed from the application's pool. Returns false until the first connection is
     * opened.
     */
    public boolean borrowsFromApplication() {
        Route cached = route;
        return cached != null && cached.hikari() == null;
    }
}

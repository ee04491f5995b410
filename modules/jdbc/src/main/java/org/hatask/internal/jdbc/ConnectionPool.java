package org.hatask.internal.jdbc;

import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.hatask.internal.text.Durations;

/**
 * A small pool of HA Task's own connections for one purpose. Each purpose has its own pool, so that its statements
 * never wait for another purpose or for the application.
 *
 * <p>Connections are opened on demand. If the {@link ConnectionSource} cannot open connections itself, they are
 * <em>borrowed</em> from the application's pool, and the {@link BorrowPolicy} applies. Thread-safe; the pool has no
 * thread of its own.
 */
public final class ConnectionPool implements AutoCloseable {

    private static final Duration VALIDATE_AFTER = Duration.ofSeconds(1);
    private static final Duration CLOSE_SPARE_AFTER = Duration.ofSeconds(30);

    private final ConnectionSource source;
    private final int size;
    private final BorrowPolicy borrowPolicy;
    private final LongSupplier nanoTime;
    private final Semaphore permits;

    /** The most recently used connection is first. */
    private final Deque<IdleConnection> idleConnections = new ConcurrentLinkedDeque<>();

    private volatile boolean closed;

    private record IdleConnection(DedicatedConnection connection, long sinceNanos) {}

    /** How the pool behaves if its connections are borrowed from the application's pool. */
    public enum BorrowPolicy {
        /** Uses one connection and keeps the connection open, because the application's pool may be exhausted later. */
        RESERVED,
        /** Returns each connection after use. */
        ON_DEMAND
    }

    /** Creates a pool of at most {@code size} connections. */
    public ConnectionPool(ConnectionSource source, int size, BorrowPolicy borrowPolicy) {
        this(source, size, borrowPolicy, System::nanoTime);
    }

    ConnectionPool(ConnectionSource source, int size, BorrowPolicy borrowPolicy, LongSupplier nanoTime) {
        this.source = source;
        this.size = size;
        this.borrowPolicy = borrowPolicy;
        this.nanoTime = nanoTime;
        this.permits = new Semaphore(size, true);
    }

    /**
     * Runs the callback on a connection. After a failure that the connection may have caused, the pool also discards
     * all idle connections, because a failover breaks all of them or makes them read-only.
     *
     * @param timeout limits the wait for a free connection, and each wait for a response from the database
     */
    public <T> T execute(Duration timeout, SqlCallback<DedicatedConnection, T> callback) throws SQLException {
        // Taking all permits limits the pool to one borrowed connection.
        int permitCount = borrowPolicy == BorrowPolicy.RESERVED && source.borrowsFromApplication() ? size : 1;
        DedicatedConnection connection = acquire(permitCount, timeout);
        boolean reusable = false;
        try {
            connection.setNetworkTimeout(timeout);
            T result = callback.run(connection);
            reusable = true;
            return result;
        } catch (SQLException e) {
            // These errors concern only the statement, so the connection is intact.
            reusable = SqlStates.isRolledBack(e) || SqlStates.isDataError(e) || SqlStates.isStatementTimeout(e);
            throw e;
        } finally {
            try {
                release(connection, reusable && !connection.isClosed());
            } finally {
                permits.release(permitCount);
            }
        }
    }

    /** Returns whether the connections are borrowed from the application's pool. */
    public boolean borrowsFromApplication() {
        return source.borrowsFromApplication();
    }

    private DedicatedConnection acquire(int permitCount, Duration timeout) throws SQLException {
        // The interrupt flag is cleared here and restored below.
        // A task that was interrupted earlier must still be able to clean up.
        boolean interrupted = Thread.interrupted();
        try {
            if (!permits.tryAcquire(permitCount, timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new SQLTransientConnectionException(
                        "All " + size + " connections that HA Task reserves for this kind of statement were busy for "
                                + Durations.format(timeout),
                        "08001");
            }
            try {
                return idleOrNew();
            } catch (SQLException | InterruptedException | RuntimeException | Error e) {
                permits.release(permitCount);
                throw e;
            }
        } catch (InterruptedException e) {
            interrupted = true;
            throw new SQLTransientConnectionException(
                    "The thread was interrupted while waiting for a database connection", "08001", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private DedicatedConnection idleOrNew() throws SQLException, InterruptedException {
        IdleConnection newest = idleConnections.pollFirst();
        if (newest == null) {
            return source.open();
        }
        if (isIdleFor(newest, VALIDATE_AFTER) && !newest.connection().isValid()) {
            release(newest.connection(), false);
            return source.open();
        }
        return newest.connection();
    }

    private void release(DedicatedConnection connection, boolean reusable) {
        if (!reusable) {
            connection.discard();
            for (IdleConnection other = idleConnections.poll(); other != null; other = idleConnections.poll()) {
                other.connection().discard();
            }
        } else if (source.borrowsFromApplication()
                && (borrowPolicy == BorrowPolicy.ON_DEMAND || !idleConnections.isEmpty())) {
            connection.close();
        } else {
            idleConnections.addFirst(new IdleConnection(connection, nanoTime.getAsLong()));
            closeUnneeded();
        }
    }

    private void closeUnneeded() {
        for (IdleConnection spare : idleConnections) {
            if ((closed || isIdleFor(spare, CLOSE_SPARE_AFTER)) && idleConnections.remove(spare)) {
                spare.connection().close();
            }
        }
    }

    private boolean isIdleFor(IdleConnection connection, Duration duration) {
        return nanoTime.getAsLong() - connection.sinceNanos() >= duration.toNanos();
    }

    /**
     * Closes the connections. A later {@link #execute}, for example from a bean that is being destroyed, still works:
     * the call opens a temporary connection.
     */
    @Override
    public void close() {
        closed = true;
        closeUnneeded();
    }
}

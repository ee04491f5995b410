package org.hatask.internal.jdbc;

import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hatask.internal.supervision.TraceContext;
import org.hatask.internal.text.Durations;

/**
 * The share of a {@link ConnectionSource} for one purpose. The source has room for all quotas, so the statements of one
 * purpose never wait for another purpose. Thread-safe.
 */
public final class ConnectionQuota implements AutoCloseable {

    private final ConnectionSource source;
    private final int size;
    private final BorrowPolicy borrowPolicy;
    private final Semaphore permits;
    private final ReservedConnection reserved;
    private final Set<Thread> holders = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** The running calls, plus one until the quota is closed. Guarded by this object. */
    private int users;

    /** How the quota behaves if its connections are borrowed from the application's pool. */
    public enum BorrowPolicy {
        /** Uses one connection and keeps the connection open, because the application's pool may be exhausted later. */
        RESERVED,
        /** Returns each connection after use. */
        ON_DEMAND
    }

    /** Creates a quota of at most {@code size} connections. */
    public ConnectionQuota(ConnectionSource source, int size, BorrowPolicy borrowPolicy) {
        this.source = source;
        this.size = size;
        this.borrowPolicy = borrowPolicy;
        this.permits = new Semaphore(size, true);
        this.reserved = new ReservedConnection(source);
        changeUsers(1);
    }

    /**
     * Runs the callback on a connection.
     *
     * @param timeout limits the wait for the quota, and each wait for a response from the database
     */
    public <T> T execute(Duration timeout, SqlCallback<DedicatedConnection, T> callback) throws SQLException {
        changeUsers(1);
        // Under a Java agent, each poll would otherwise start a trace,
        // or join the trace of the request that has woken its thread.
        try (TraceContext.Scope scope = TraceContext.unsampled().open()) {
            return executeWithPermit(timeout, callback);
        } finally {
            changeUsers(-1);
        }
    }

    /** Keeps room in the source while there are users, because a closing pool would abort running statements. */
    private void changeUsers(int difference) {
        OwnPool unused;
        synchronized (this) {
            unused = users == 0 || users + difference == 0 ? source.resize(difference * size) : null;
            users += difference;
        }
        if (unused != null) {
            unused.close(); // Waits for the database, which must not delay the next user.
        }
    }

    private <T> T executeWithPermit(Duration timeout, SqlCallback<DedicatedConnection, T> callback)
            throws SQLException {
        // Taking all permits limits the quota to one borrowed connection.
        int permitCount = borrowPolicy == BorrowPolicy.RESERVED && source.borrowsFromApplication() ? size : 1;
        AcquiredConnection acquired = acquire(permitCount, timeout);
        try {
            holders.add(Thread.currentThread());
            return acquired.runAndRelease(timeout, callback);
        } finally {
            holders.remove(Thread.currentThread());
            permits.release(permitCount);
        }
    }

    /** Returns whether this thread has a connection of the quota. It must not ask for another, because it could wait for itself. */
    public boolean isHeldByCurrentThread() {
        return holders.contains(Thread.currentThread());
    }

    private AcquiredConnection acquire(int permitCount, Duration timeout) throws SQLException {
        long requestedNanos = System.nanoTime();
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
                return fromSource(requestedNanos);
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

    private AcquiredConnection fromSource(long requestedNanos) throws SQLException, InterruptedException {
        OwnPool pool = source.ownPool();
        if (pool != null) {
            AcquiredConnection own = pool.acquire(requestedNanos);
            if (own != null) {
                return own;
            }
        } else if (borrowPolicy == BorrowPolicy.RESERVED) {
            return reserved.acquire();
        }
        DedicatedConnection borrowed = ConnectionSource.await(source.borrow());
        return new AcquiredConnection(borrowed, borrowed::close, borrowed::discard);
    }

    /** Checks in the background whether the address now leads to another server. If so, all connections follow. */
    public void checkServer() {
        source.checkServer();
    }

    /**
     * Gives up the quota. A later {@link #execute}, for example from a bean that is being destroyed, still works: the
     * call opens a temporary connection.
     */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            reserved.close();
            changeUsers(-1);
        }
    }
}

package org.hatask.internal.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one borrowed connection between uses. The connection is regularly exchanged, so that the application's pool can
 * retire it. The next connection is borrowed first, because that pool may be exhausted. Thread-safe.
 */
final class ReservedConnection {

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final ConnectionSource source;
    private final AtomicReference<@Nullable DedicatedConnection> idle = new AtomicReference<>();
    private volatile CompletableFuture<?> exchange = CompletableFuture.completedFuture(null);
    private volatile long checkedNanos = System.nanoTime();
    private volatile boolean closed;

    ReservedConnection(ConnectionSource source) {
        this.source = source;
    }

    AcquiredConnection acquire() throws SQLException, InterruptedException {
        DedicatedConnection kept = idle.getAndSet(null);
        if (kept != null && !check(kept)) {
            kept.discard();
            kept = null;
        }
        DedicatedConnection connection = kept != null ? kept : ConnectionSource.await(source.borrow());
        return new AcquiredConnection(connection, () -> release(connection), connection::discard);
    }

    /** Starts an exchange if one is due, and returns whether the connection is still usable. */
    private boolean check(DedicatedConnection kept) {
        boolean due = System.nanoTime() - checkedNanos >= CHECK_INTERVAL.toNanos();
        if (due) {
            checkedNanos = System.nanoTime();
            if (exchange.isDone()) {
                exchange = source.borrow().thenAccept(this::replace);
            }
        }
        return source.isCurrent(kept) && (!due || kept.isValid());
    }

    private void release(DedicatedConnection connection) {
        if (!idle.compareAndSet(null, connection)) {
            connection.close();
        } else if (closed) {
            replace(null);
        }
    }

    private void replace(@Nullable DedicatedConnection next) {
        DedicatedConnection previous = idle.getAndSet(next);
        if (previous != null) {
            previous.close();
        }
        if (closed && next != null) {
            replace(null);
        }
    }

    void close() {
        closed = true;
        replace(null);
    }
}

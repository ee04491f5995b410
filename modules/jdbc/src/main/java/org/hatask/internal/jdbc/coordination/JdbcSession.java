package org.hatask.internal.jdbc.coordination;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.coordination.StoreResponse;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.StoreWrite;
import org.jspecify.annotations.Nullable;

/**
 * A row of the table of sessions. When the database renews it, it counts its timeout from a moment that is not before the one at which
 * this node has asked: so long, less a tenth for clocks that run at different speeds, it certainly lives.
 */
final class JdbcSession implements StoreSession {

    private final JdbcStore store;
    private final long id;

    /** By this node's monotonic clock. Written by the loop, for any thread. */
    private volatile long renewedNanos;

    JdbcSession(JdbcStore store, long id, long openedNanos) {
        this.store = store;
        this.id = id;
        this.renewedNanos = openedNanos;
    }

    /**
     * @param askedNanos when the database was asked
     */
    void renewed(long askedNanos) {
        renewedNanos = askedNanos;
    }

    /** How long ago the database was asked for what it has renewed. */
    Duration age() {
        return Duration.ofNanos(store.loop().nanoTime() - renewedNanos);
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public Duration timeout() {
        return store.sessionTimeout();
    }

    @Override
    public Duration leaseRemaining() {
        Duration left = timeout().dividedBy(10).multipliedBy(9).minus(age());
        return left.isNegative() ? Duration.ZERO : left;
    }

    /** After an interruption nothing is connected before it was renewed. */
    @Override
    public boolean isConfirmed() {
        return store.session() == this;
    }

    @Override
    public CompletableFuture<StoreResponse> write(List<StoreWrite> writes) {
        return store.write(this, writes);
    }

    @Override
    public CompletableFuture<StoreResponse> read(List<String> paths) {
        return store.read(this, paths);
    }

    @Override
    public CompletableFuture<@Nullable List<String>> listChildren(String path, @Nullable Runnable changed) {
        return store.names(this, path, changed);
    }

    @Override
    public void watchDeletion(String path, Runnable ended) {
        store.watchEnd(this, path, ended);
    }

    @Override
    public CompletableFuture<StoreResponse> createMissing(List<String> paths) {
        return store.createMissing(this, paths);
    }
}

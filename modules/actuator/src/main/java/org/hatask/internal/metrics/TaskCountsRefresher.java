package org.hatask.internal.metrics;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;

/**
 * Provides the counts of durable tasks for {@link DurableMeters} without letting a slow task store block a scrape, in
 * which the monitoring system reads all gauges. Stale counts are refreshed on demand, by one query on a separate
 * thread. The caller that triggers the query waits briefly, unless the previous query failed. Other callers do not
 * wait.
 *
 * <p>The monitor of this object guards the state.
 */
final class TaskCountsRefresher<T> {

    /** The maximum time that a scrape waits for the store, for all gauges together. */
    static final Duration MAX_WAIT = Duration.ofMillis(250);

    /**
     * Counts expire after this many refresh intervals, so that the gauges show no outdated values during a store
     * outage.
     */
    static final int EXPIRY_FACTOR = 6;

    private final Supplier<T> store;
    private final Duration refreshInterval;
    private final Executor executor;
    private final LongSupplier nanoTime;

    private @Nullable T counts;
    private long countedAtNanos;
    private long requestedNanos;
    private boolean refreshing;
    private boolean lastRefreshSucceeded = true;

    /**
     * Creates the refresher.
     *
     * @param store queries the counts; may block and fail
     * @param refreshInterval how long counts are reused
     * @param executor runs the queries
     */
    TaskCountsRefresher(Supplier<T> store, Duration refreshInterval, Executor executor, LongSupplier nanoTime) {
        this.store = store;
        this.refreshInterval = refreshInterval;
        this.executor = executor;
        this.nanoTime = nanoTime;
        this.countedAtNanos = nanoTime.getAsLong();
        this.requestedNanos = countedAtNanos - refreshInterval.toNanos();
    }

    /** Returns the counts, or empty if there are none or they have expired. */
    Optional<T> counts() {
        refreshIfStale();
        synchronized (this) {
            long maxAgeNanos = refreshInterval.multipliedBy(EXPIRY_FACTOR).toNanos();
            return nanoTime.getAsLong() - countedAtNanos > maxAgeNanos ? Optional.empty() : Optional.ofNullable(counts);
        }
    }

    /** Returns the age of the counts, or the age of this object if no query has succeeded yet. */
    Duration age() {
        refreshIfStale();
        synchronized (this) {
            return Duration.ofNanos(nanoTime.getAsLong() - countedAtNanos);
        }
    }

    private void refreshIfStale() {
        CompletableFuture<Void> finished;
        boolean shouldWait;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            if (refreshing || now - requestedNanos < refreshInterval.toNanos()) {
                return;
            }
            requestedNanos = now;
            refreshing = true;
            shouldWait = lastRefreshSucceeded;
        }
        try {
            finished = CompletableFuture.runAsync(this::refresh, executor);
        } catch (RuntimeException e) {
            // The executor rejects the query because the node is shutting down.
            finishRefresh(null);
            return;
        }
        if (shouldWait) {
            // After the timeout the query continues, and a later scrape gets the result. Completing the future
            // itself would drop a query that has not started yet.
            Timeouts.completeAfter(finished.copy(), null, MAX_WAIT.toNanos()).join();
        }
    }

    private void refresh() {
        T fresh = null;
        try {
            fresh = store.get();
        } catch (RuntimeException e) {
            // The task manager already logs store failures.
        } finally {
            finishRefresh(fresh);
        }
    }

    private synchronized void finishRefresh(@Nullable T fresh) {
        refreshing = false;
        lastRefreshSucceeded = fresh != null;
        if (fresh != null) {
            counts = fresh;
            countedAtNanos = nanoTime.getAsLong();
        }
    }
}

package org.hatask.internal.actuator.stored;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the counts of durable tasks for the endpoint, because counting many finished tasks in the store is expensive.
 * A result is valid for twenty times the duration of its query, which limits counting to about 5% of the time.
 *
 * <p>The lock guards the state, so concurrent callers wait for the running query.
 */
public final class TaskCountsCache<T> {

    private static final int TTL_FACTOR = 20;

    private final Supplier<T> store;
    private final LongSupplier nanoTime;
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable T cachedCounts;
    private long queryFinishedNanos;
    private long queryDurationNanos;

    public TaskCountsCache(Supplier<T> store, LongSupplier nanoTime) {
        this.store = store;
        this.nanoTime = nanoTime;
    }

    T get() {
        lock.lock();
        try {
            long start = nanoTime.getAsLong();
            T cached = cachedCounts;
            if (cached != null && start - queryFinishedNanos < TTL_FACTOR * queryDurationNanos) {
                return cached;
            }
            T fresh = store.get();
            queryFinishedNanos = nanoTime.getAsLong();
            queryDurationNanos = queryFinishedNanos - start;
            cachedCounts = fresh;
            return fresh;
        } finally {
            lock.unlock();
        }
    }
}

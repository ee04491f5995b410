package org.hatask.internal.actuator;

import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.spi.TaskCounts;
import org.jspecify.annotations.Nullable;

/**
 * How many durable tasks there are, without counting a long history for everybody who asks: a count is good for twenty times as long
 * as it took, so that a twentieth of the time goes into it at the most. Who asks meanwhile waits for the one that is under way. Its
 * monitor guards all.
 */
final class TaskCountsCache {

    private static final int TTL_FACTOR = 20;

    private final Supplier<TaskCounts> store;
    private final LongSupplier nanoTime;
    private @Nullable TaskCounts last;
    private long lastNanos;
    private long tookNanos;

    TaskCountsCache(Supplier<TaskCounts> store, LongSupplier nanoTime) {
        this.store = store;
        this.nanoTime = nanoTime;
    }

    synchronized TaskCounts get() {
        long begin = nanoTime.getAsLong();
        TaskCounts known = last;
        if (known != null && begin - lastNanos < TTL_FACTOR * tookNanos) {
            return known;
        }
        TaskCounts fresh = store.get();
        lastNanos = nanoTime.getAsLong();
        tookNanos = lastNanos - begin;
        last = fresh;
        return fresh;
    }
}

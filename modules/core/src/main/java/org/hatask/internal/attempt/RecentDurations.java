package org.hatask.internal.attempt;

import java.time.Duration;
import java.util.OptionalDouble;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Keeps the most recent durations of a task in a ring buffer, to compute percentiles and the mean. Thread-safe and lock-free. */
public final class RecentDurations {

    private final AtomicLongArray lastNanos;
    private final AtomicLong addedCount = new AtomicLong();

    /** @param capacity the capacity, which must be a power of two */
    public RecentDurations(int capacity) {
        this.lastNanos = new AtomicLongArray(capacity);
    }

    public void add(long nanos) {
        // Zero marks an unused element.
        lastNanos.setRelease((int) addedCount.getAndIncrement() & (lastNanos.length() - 1), Math.max(1, nanos));
    }

    /** Returns how many durations were ever added. */
    public long count() {
        return addedCount.get();
    }

    /** Returns the mean of the kept durations in nanoseconds, or empty if there are none. */
    public OptionalDouble meanNanos() {
        return kept().average();
    }

    private LongStream kept() {
        return IntStream.range(0, lastNanos.length()).mapToLong(lastNanos::get).filter(nanos -> nanos > 0);
    }

    /** Returns the given percentile of the kept durations, or null if there are none. */
    public @Nullable Duration percentile(int percent) {
        long[] sorted = kept().sorted().toArray();
        int count = sorted.length;
        return count == 0 ? null : Duration.ofNanos(sorted[Math.min(count - 1, count * percent / 100)]);
    }
}

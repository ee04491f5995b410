package org.hatask.internal.execute;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/** Keeps the most recent durations of a task in a ring buffer, to compute percentiles. Thread-safe and lock-free. */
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

    /** Returns a sorted snapshot of the buffer. */
    public SortedDurations sorted() {
        long[] sorted = new long[lastNanos.length()];
        int count = 0;
        for (int i = 0; i < sorted.length; i++) {
            long nanos = lastNanos.get(i);
            if (nanos > 0) {
                sorted[count++] = nanos;
            }
        }
        Arrays.sort(sorted, 0, count);
        return new SortedDurations(sorted, count);
    }

    /** Durations in ascending order. */
    public static final class SortedDurations {

        private final long[] nanos;
        private final int count;

        private SortedDurations(long[] nanos, int count) {
            this.nanos = nanos;
            this.count = count;
        }

        /** Returns the percentile (0 to 100), or null if there are no durations. */
        public @Nullable Duration percentile(int percent) {
            return count == 0 ? null : Duration.ofNanos(nanos[Math.min(count - 1, count * percent / 100)]);
        }
    }
}

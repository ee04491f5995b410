package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.internal.durable.model.CleanupBlocker;

/**
 * Limits a repeated scan to a fiftieth of the time, for as long as a {@link CleanupBlocker} makes the scan slow. A fast scan is hardly
 * delayed. Thread-safe.
 */
public final class ScanBudget {

    private static final int PAUSE_FACTOR = 50;
    private static final Duration DEFAULT_MAX_PAUSE = Duration.ofMinutes(2);

    private final LongSupplier nanoTime;
    private final Duration maxPause;
    private volatile long dueNanos;

    public ScanBudget(LongSupplier nanoTime) {
        this(nanoTime, DEFAULT_MAX_PAUSE);
    }

    public ScanBudget(LongSupplier nanoTime, Duration maxPause) {
        this.nanoTime = nanoTime;
        this.maxPause = maxPause;
        dueNanos = nanoTime.getAsLong();
    }

    /** Returns whether the pause after the last scan is over. */
    public boolean isDue() {
        return nanoTime.getAsLong() - dueNanos >= 0;
    }

    /** Runs the scan, and then starts a pause. A failed scan also counts, because the cause may be a timeout. */
    public <T> T spend(Supplier<T> scan) {
        long start = nanoTime.getAsLong();
        try {
            return scan.get();
        } finally {
            pauseAfterScanSince(start);
        }
    }

    /** Starts the pause for a scan that has just finished. */
    public void pauseAfterScanSince(long startNanos) {
        long end = nanoTime.getAsLong();
        dueNanos = end + Math.min(maxPause.toNanos(), PAUSE_FACTOR * (end - startNanos));
    }
}

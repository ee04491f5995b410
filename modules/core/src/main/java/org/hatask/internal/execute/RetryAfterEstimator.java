package org.hatask.internal.execute;

import java.time.Duration;

/**
 * Estimates how long a caller should wait after this node has refused its call because the task's queue is full: the
 * time to process about half of the queue at the recent throughput. Throughput is measured only while all threads are
 * busy, because idle time would distort the value.
 *
 * <p>Only the watchdog thread of {@link TaskExecutor} calls {@link #sample}. Any thread may call {@link #estimate}.
 */
final class RetryAfterEstimator {

    static final Duration SHORTEST = Duration.ofMillis(10);
    static final Duration LONGEST = Duration.ofSeconds(5);
    private static final long WINDOW_NANOS = Duration.ofSeconds(2).toNanos();

    /** The number of completed attempts at one point in time. */
    private record ThroughputSample(long nanos, long completed) {}

    // The throughput is measured from windowStart until now. nextWindowStart replaces that sample once it is
    // WINDOW_NANOS old, so that the measurement does not restart from nothing.
    private volatile ThroughputSample windowStart;
    private ThroughputSample nextWindowStart;

    RetryAfterEstimator(long now) {
        this.windowStart = new ThroughputSample(now, 0);
        this.nextWindowStart = windowStart;
    }

    /**
     * Updates the measurement window. Called several times per second.
     *
     * @param allBusy whether all threads are busy
     */
    void sample(long now, long completed, boolean allBusy) {
        if (!allBusy) {
            nextWindowStart = new ThroughputSample(now, completed);
            windowStart = nextWindowStart;
        } else if (now - nextWindowStart.nanos() > WINDOW_NANOS) {
            windowStart = nextWindowStart;
            nextWindowStart = new ThroughputSample(now, completed);
        }
    }

    /**
     * Returns how long the caller should wait.
     *
     * @param completed the number of attempts that have finished since the node started
     * @param queued the number of waiting attempts
     */
    Duration estimate(long now, long completed, int queued) {
        ThroughputSample firstSample = windowStart;
        long elapsed = Math.max(0, now - firstSample.nanos());
        long completedInWindow = completed - firstSample.completed();
        // If no attempt has finished in the window, one attempt takes at least the elapsed time.
        double nanos = completedInWindow <= 0 ? elapsed : (double) elapsed / completedInWindow * (queued / 2 + 1);
        return Duration.ofNanos((long) Math.max(SHORTEST.toNanos(), Math.min(LONGEST.toNanos(), nanos)));
    }
}

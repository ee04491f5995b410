package org.hatask.internal.execute;

import java.time.Duration;

/**
 * Estimates how long a refused caller should wait: the time to process about half of the queue at the recent
 * throughput. Throughput is measured only while all threads are busy, because idle time would distort the value.
 *
 * <p>Only the watchdog thread calls {@link #sample}. Any thread may call {@link #estimate}.
 */
final class RetryAfterEstimator {

    static final Duration SHORTEST = Duration.ofMillis(10);
    static final Duration LONGEST = Duration.ofSeconds(5);
    private static final long WINDOW_NANOS = Duration.ofSeconds(2).toNanos();

    /** The number of completed attempts at one point in time. */
    private record ThroughputSample(long nanos, long completed) {}

    private volatile ThroughputSample start;
    private ThroughputSample next;

    RetryAfterEstimator(long now) {
        this.start = new ThroughputSample(now, 0);
        this.next = start;
    }

    /**
     * Updates the measurement window. Called several times per second.
     *
     * @param allBusy whether all threads are busy
     */
    void sample(long now, long completed, boolean allBusy) {
        if (!allBusy) {
            next = new ThroughputSample(now, completed);
            start = next;
        } else if (now - next.nanos() > WINDOW_NANOS) {
            start = next;
            next = new ThroughputSample(now, completed);
        }
    }

    /**
     * Returns how long the caller should wait.
     *
     * @param completed the number of attempts that have finished since the node started
     * @param queued the number of waiting attempts
     */
    Duration estimate(long now, long completed, int queued) {
        ThroughputSample begin = start;
        long elapsed = Math.max(0, now - begin.nanos());
        long done = completed - begin.completed();
        // If no attempt has finished in the window, one attempt takes at least the elapsed time.
        double nanos = done <= 0 ? elapsed : (double) elapsed / done * (queued / 2 + 1);
        return Duration.ofNanos((long) Math.max(SHORTEST.toNanos(), Math.min(LONGEST.toNanos(), nanos)));
    }
}

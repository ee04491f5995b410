package org.hatask.internal.execute;

import java.time.Duration;

/**
 * How long a refused caller should stay away: until about half of what waits now is done, at the pace of the last seconds.
 * The pace is measured only while all threads are busy, since an idle node says nothing about how fast it is. Owned by
 * the thread that calls {@link #sample}; {@link #estimate} may be called by any.
 */
final class RetryAfterEstimator {

    static final Duration SHORTEST = Duration.ofMillis(10);
    static final Duration LONGEST = Duration.ofSeconds(5);
    private static final long WINDOW_NANOS = Duration.ofSeconds(2).toNanos();

    /** Where the measurement began. */
    private record ThroughputSample(long nanos, long completed) {}

    private volatile ThroughputSample start;
    private ThroughputSample next;

    RetryAfterEstimator(long now) {
        this.start = new ThroughputSample(now, 0);
        this.next = start;
    }

    /**
     * Called several times a second.
     *
     * @param allBusy whether every thread is busy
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
     * @param completed attempts that ended since the node started
     * @param queued attempts that wait
     */
    Duration estimate(long now, long completed, int queued) {
        ThroughputSample begin = start;
        long elapsed = Math.max(0, now - begin.nanos());
        long done = completed - begin.completed();
        // As long as nothing has ended, one takes at least that long.
        double nanos = done <= 0 ? elapsed : (double) elapsed / done * (queued / 2 + 1);
        return Duration.ofNanos((long) Math.max(SHORTEST.toNanos(), Math.min(LONGEST.toNanos(), nanos)));
    }
}

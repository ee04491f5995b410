package org.hatask.internal.zookeeper.tasks;

import java.time.Instant;
import java.util.function.LongSupplier;

/**
 * Estimates ZooKeeper's time from this node's writes. The leader stamps each write at a moment between the request and the response.
 * Between writes, the estimate advances with the local monotonic clock. The estimate moves backwards only if ZooKeeper's time has
 * moved back by more than a second, for example after a change of leader. This object's monitor guards the state.
 */
final class ZooKeeperClock {

    private static final long MAX_HOLD_MILLIS = 1_000;

    private final LongSupplier nanoTime;
    private boolean known;
    private long millisAtZero;
    private long sampledNanos;
    private long last = Long.MIN_VALUE;

    ZooKeeperClock(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Adjusts the estimate with the timestamp of a write.
     *
     * @param writtenMillis the modification time that ZooKeeper has recorded
     * @param sentNanos when the write was sent, on the monotonic clock
     * @param answeredNanos when the response was received, on the same clock
     */
    synchronized void sample(long writtenMillis, long sentNanos, long answeredNanos) {
        // The true offset is between these bounds. Keep the current estimate if it is within them.
        long atLeast = writtenMillis - millis(answeredNanos);
        long atMost = writtenMillis + 1 - millis(sentNanos);
        millisAtZero = known ? Math.max(atLeast, Math.min(atMost, millisAtZero)) : atLeast;
        sampledNanos = answeredNanos;
        known = true;
    }

    synchronized boolean isKnown() {
        return known;
    }

    /** Returns the time since the last sample. Valid only if {@link #isKnown}. */
    synchronized long ageNanos() {
        return nanoTime.getAsLong() - sampledNanos;
    }

    synchronized Instant now() {
        long estimate = millisAtZero + millis(nanoTime.getAsLong());
        if (estimate > last || last - estimate > MAX_HOLD_MILLIS) {
            last = estimate;
        }
        return Instant.ofEpochMilli(last);
    }

    private static long millis(long nanos) {
        return Math.floorDiv(nanos, 1_000_000);
    }
}

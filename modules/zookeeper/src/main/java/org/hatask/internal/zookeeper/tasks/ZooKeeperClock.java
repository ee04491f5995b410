package org.hatask.internal.zookeeper.tasks;

import java.time.Instant;
import java.util.function.LongSupplier;

/**
 * Estimates ZooKeeper's time from this node's writes, so that all nodes agree on when a task is due even if their own
 * clocks differ. The leader of the ZooKeeper servers stamps each write at a moment between the request and the
 * response. Between writes, the estimate advances with the local monotonic clock. The estimate moves backwards only if
 * ZooKeeper's time has moved back by more than a second, for example after a change of leader. This object's monitor
 * guards the state.
 */
final class ZooKeeperClock {

    /** If the estimate moves back by at most this much, {@link #now} repeats its last result until the estimate has caught up. */
    private static final long MAX_HOLD_MILLIS = 1_000;

    private final LongSupplier nanoTime;
    private boolean hasSample;
    /** ZooKeeper's time minus the local monotonic clock. */
    private long offsetMillis;

    private long sampledNanos;
    private long lastReturnedMillis = Long.MIN_VALUE;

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
        long minOffsetMillis = writtenMillis - millis(answeredNanos);
        long maxOffsetMillis = writtenMillis + 1 - millis(sentNanos);
        offsetMillis = hasSample ? Math.max(minOffsetMillis, Math.min(maxOffsetMillis, offsetMillis)) : minOffsetMillis;
        sampledNanos = answeredNanos;
        hasSample = true;
    }

    synchronized boolean isKnown() {
        return hasSample;
    }

    /** Returns the time since the last sample. Valid only if {@link #isKnown}. */
    synchronized long ageNanos() {
        return nanoTime.getAsLong() - sampledNanos;
    }

    synchronized Instant now() {
        long estimate = offsetMillis + millis(nanoTime.getAsLong());
        if (estimate > lastReturnedMillis || lastReturnedMillis - estimate > MAX_HOLD_MILLIS) {
            lastReturnedMillis = estimate;
        }
        return Instant.ofEpochMilli(lastReturnedMillis);
    }

    private static long millis(long nanos) {
        return Math.floorDiv(nanos, 1_000_000);
    }
}

package org.hatask.internal.zookeeper.tasks;

import java.util.function.LongSupplier;

/** How many tasks this node may submit: so many a second on average, and so many at once. Its monitor guards everything. */
final class SubmissionRateLimiter {

    private static final double NANOS_PER_SECOND = 1e9;

    private final int perSecond;
    private final int burst;
    private final LongSupplier nanoTime;
    private double tokens;
    private long filledNanos;

    SubmissionRateLimiter(int perSecond, int atOnce, LongSupplier nanoTime) {
        this.perSecond = perSecond;
        this.burst = atOnce;
        this.nanoTime = nanoTime;
        this.tokens = atOnce;
        this.filledNanos = nanoTime.getAsLong();
    }

    /** Takes all of them or none. */
    synchronized boolean tryAcquire(int tasks) {
        long now = nanoTime.getAsLong();
        tokens = Math.min(burst, tokens + (now - filledNanos) / NANOS_PER_SECOND * perSecond);
        filledNanos = now;
        if (tokens < tasks) {
            return false;
        }
        tokens -= tasks;
        return true;
    }
}

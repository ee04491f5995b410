package org.hatask.internal.zookeeper.tasks;

import java.util.function.LongSupplier;

/**
 * Limits the rate at which this node submits durable tasks, so that they cannot overload ZooKeeper. Uses a token
 * bucket. This object's monitor guards the state.
 */
final class SubmissionRateLimiter {

    private static final double NANOS_PER_SECOND = 1e9;

    private final int perSecond;
    private final int burst;
    private final LongSupplier nanoTime;
    private double tokens;
    private long lastRefillNanos;

    SubmissionRateLimiter(int perSecond, int burst, LongSupplier nanoTime) {
        this.perSecond = perSecond;
        this.burst = burst;
        this.nanoTime = nanoTime;
        this.tokens = burst;
        this.lastRefillNanos = nanoTime.getAsLong();
    }

    /** Acquires one token per task, or none if there are too few. */
    synchronized boolean tryAcquire(int tasks) {
        long now = nanoTime.getAsLong();
        tokens = Math.min(burst, tokens + (now - lastRefillNanos) / NANOS_PER_SECOND * perSecond);
        lastRefillNanos = now;
        if (tokens < tasks) {
            return false;
        }
        tokens -= tasks;
        return true;
    }
}

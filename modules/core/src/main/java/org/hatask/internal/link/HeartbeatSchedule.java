package org.hatask.internal.link;

import java.time.Duration;

/**
 * Decides when this node sends its next heartbeat to other nodes, and detects pauses of this process. A <em>tick</em>
 * is one run of the link timer, which runs several times per heartbeat interval. Owned by the link timer thread.
 */
final class HeartbeatSchedule {

    /** A heartbeat timeout is detected at most one tick late. */
    private static final int TICKS_PER_INTERVAL = 4;

    private final long intervalNanos;
    private long lastTickNanos;
    private long nextHeartbeatNanos;

    HeartbeatSchedule(Duration interval, long now) {
        this.intervalNanos = interval.toNanos();
        this.lastTickNanos = now;
        this.nextHeartbeatNanos = now;
    }

    long periodNanos() {
        return Math.max(1, intervalNanos / TICKS_PER_INTERVAL);
    }

    /**
     * Returns whether this tick is late by more than one interval. The process was then paused, for example by a long garbage
     * collection, and could not receive heartbeats, so missing heartbeats prove nothing. Must be called once per tick.
     */
    boolean wasPaused(long now) {
        long delayNanos = now - lastTickNanos - periodNanos();
        lastTickNanos = now;
        return delayNanos > intervalNanos;
    }

    /** Returns whether a heartbeat is due, and if so schedules the next heartbeat. */
    boolean isDue(long now) {
        if (now - nextHeartbeatNanos < 0) {
            return false;
        }
        // Subtract half a tick. Otherwise a tick that comes slightly early would delay the heartbeat by a whole tick.
        nextHeartbeatNanos = now + intervalNanos - periodNanos() / 2;
        return true;
    }
}

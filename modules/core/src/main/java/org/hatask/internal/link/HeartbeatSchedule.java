package org.hatask.internal.link;

import java.time.Duration;

/** Decides when the next heartbeat is due, and detects pauses of this process. Owned by the link timer thread. */
final class HeartbeatSchedule {

    /** A heartbeat timeout is detected at most one tick late. */
    private static final int TICKS_PER_INTERVAL = 4;

    private final long intervalNanos;
    private long lastTick;
    private long nextBeat;

    HeartbeatSchedule(Duration interval, long now) {
        this.intervalNanos = interval.toNanos();
        this.lastTick = now;
        this.nextBeat = now;
    }

    long periodNanos() {
        return Math.max(1, intervalNanos / TICKS_PER_INTERVAL);
    }

    /**
     * Returns whether this tick is late by more than one interval. The process was then paused, for example by a long garbage
     * collection, and could not receive heartbeats, so missing heartbeats prove nothing. Must be called once per tick.
     */
    boolean wasPaused(long now) {
        long late = now - lastTick - periodNanos();
        lastTick = now;
        return late > intervalNanos;
    }

    /** Returns whether a heartbeat is due, and if so schedules the next heartbeat. */
    boolean isDue(long now) {
        if (now - nextBeat < 0) {
            return false;
        }
        nextBeat = now + intervalNanos - periodNanos() / 2;
        return true;
    }
}

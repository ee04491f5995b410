package org.hatask.internal.coordination;

import java.time.Duration;

/**
 * Tracks how long a node that was deposed while alive stays out of the election. The time doubles if the node is deposed again within the
 * length of the last backoff after that backoff has ended. Not thread-safe.
 */
final class ReelectionBackoff {

    private static final Duration MAX_BACKOFF = Duration.ofMinutes(5);

    private final Duration firstBackoff;
    private Duration lastBackoff = Duration.ZERO;
    private long endNanos;

    ReelectionBackoff(Duration first) {
        this.firstBackoff = first;
    }

    void onDeposed(long nowNanos) {
        boolean again = !lastBackoff.isZero() && nowNanos - endNanos < lastBackoff.toNanos();
        Duration next = again ? lastBackoff.multipliedBy(2) : firstBackoff;
        lastBackoff = next.compareTo(MAX_BACKOFF) < 0 ? next : MAX_BACKOFF;
        endNanos = nowNanos + lastBackoff.toNanos();
    }

    boolean isOver(long nowNanos) {
        return lastBackoff.isZero() || nowNanos - endNanos >= 0;
    }
}

package org.hatask.internal.coordination;

import java.time.Duration;

/**
 * Tracks how long a node that was deposed while alive stays out of the election. The time doubles if the node is deposed again within the
 * length of the last backoff after that backoff has ended. Not thread-safe.
 */
final class ReelectionBackoff {

    private static final Duration LONGEST = Duration.ofMinutes(5);

    private final Duration first;
    private Duration last = Duration.ZERO;
    private long endNanos;

    ReelectionBackoff(Duration first) {
        this.first = first;
    }

    void onDeposed(long nowNanos) {
        boolean again = !last.isZero() && nowNanos - endNanos < last.toNanos();
        Duration next = again ? last.multipliedBy(2) : first;
        last = next.compareTo(LONGEST) < 0 ? next : LONGEST;
        endNanos = nowNanos + last.toNanos();
    }

    boolean isOver(long nowNanos) {
        return last.isZero() || nowNanos - endNanos >= 0;
    }
}

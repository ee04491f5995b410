package org.hatask.internal.coordination.election;

import java.time.Duration;

/**
 * Tracks how long a living node stays out of the election after other nodes have deposed it as unreachable; see {@link DeadMasterRemover}.
 * Otherwise the node would be elected and deposed again and again. The backoff doubles if the node is deposed again soon: after a backoff
 * of 10s, within 10s of its end. Not thread-safe.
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
        boolean deposedAgainSoon = !lastBackoff.isZero() && nowNanos - endNanos < lastBackoff.toNanos();
        Duration next = deposedAgainSoon ? lastBackoff.multipliedBy(2) : firstBackoff;
        lastBackoff = next.compareTo(MAX_BACKOFF) < 0 ? next : MAX_BACKOFF;
        endNanos = nowNanos + lastBackoff.toNanos();
    }

    boolean isOver(long nowNanos) {
        return lastBackoff.isZero() || nowNanos - endNanos >= 0;
    }
}

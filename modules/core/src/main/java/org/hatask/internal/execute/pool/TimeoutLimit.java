package org.hatask.internal.execute.pool;

import java.time.Duration;

/**
 * The part of a {@link Throttle} for calls that wait for something scarce, such as a connection. When the calls have slowed down until one
 * times out, a <em>cut</em> limits them to what the node finishes in a third of the timeout. The limit then moves to where the calls use
 * half of their timeout. It ends if the calls stay slow, because their number is then not the cause. Thread-safe.
 */
final class TimeoutLimit {

    private static final long KEPT_WHILE_UNUSED = Duration.ofSeconds(10).toNanos();

    /** A limit that ends within this many timeouts has not helped. */
    private static final int TRIAL_IN_TIMEOUTS = 4;

    /** After a cut that has not helped, this many timeouts pass before the next one. */
    private static final int PAUSE_IN_TIMEOUTS = 20;

    // Shares of the timeout.
    private static final double TARGET = 0.5;
    private static final double SLOW = 0.7;
    private static final double CLEARLY_SLOWER = 0.15;

    /** A limit ends when it has fallen to this part of its first value, and by more than a single call can cause. */
    private static final double LOWEST_PART = 0.75;

    private final boolean isAsync;

    private volatile double limit = Throttle.NONE;
    private volatile long returns;

    /** The moving average of the share of its timeout that a returning call has used. */
    private volatile double timeUsed;

    private int limitAtCut;
    private long cutAt;
    private long neededAt;

    /** A slow call that has started before this time says nothing about the last cut. */
    private long judgedFrom;

    /** If no call has ever been quick, no limit can make the calls quick. */
    private boolean hasBeenQuick;

    private boolean cutHasFailed;
    private long lastReturnAt;
    private long lastQuickReturnAt;
    private double lastUsed;

    /** @param isAsync whether the calls return futures, whose work can go on after their timeout */
    TimeoutLimit(boolean isAsync, long now) {
        this.isAsync = isAsync;
        this.cutAt = now;
        this.judgedFrom = now;
    }

    int limit() {
        return (int) Math.max(1, limit);
    }

    /** Counts the calls that have returned a result, even too late. */
    long returns() {
        return returns;
    }

    double timeUsed() {
        return timeUsed;
    }

    /** @param isLate whether the call has been reported as a timeout */
    synchronized void onReturn(long start, long timeout, boolean isLate, long now) {
        returns = returns + 1;
        double used = Math.min(1, (double) (now - start) / timeout);
        boolean isQuick = used < TARGET;
        boolean hasHung = isLate && hasBeenQuick && now - lastQuickReturnAt < timeout / 4;
        if (start - (isQuick ? cutAt : judgedFrom) < 0 || hasHung) {
            return;
        }
        timeUsed = timeUsed + (used - timeUsed) / Math.min(8, returns);
        lastReturnAt = now;
        lastUsed = used;
        if (isQuick) {
            hasBeenQuick = true;
            lastQuickReturnAt = now;
        }
        if (!isLate) {
            adjust(used, timeout, now);
        }
    }

    /**
     * Cuts the limit if the calls have slowed down. Calls that hang cause no cut, because the calls that return beside them are quick.
     *
     * @param returnsAtStart the value of {@link #returns} when the call started
     */
    synchronized void onTimeout(long start, long returnsAtStart, long timeout, int running, long now) {
        if (start - judgedFrom < 0) {
            return;
        }
        if (limit < Throttle.NONE) {
            // Otherwise calls that need each other would keep their limit forever, because none of them returns.
            adjust(1, timeout, now);
        } else if (running >= 2
                && hasSlowedDown(timeout, now)
                && (!cutHasFailed || (now - cutAt) / PAUSE_IN_TIMEOUTS > timeout)) {
            long finished = Math.max(1, returns - returnsAtStart);
            limitAtCut = Math.clamp(finished / 3, 1, running / 2);
            limit = limitAtCut;
            cutAt = neededAt = now;
            // The work of a cancelled future may go on, so the next calls wait until the node has done the surplus.
            double surplus = isAsync ? Math.max(0, running - finished) : 0;
            judgedFrom = now + (long) (Math.min(3 * surplus / finished, PAUSE_IN_TIMEOUTS) * timeout);
            cutHasFailed = false;
            timeUsed = lastUsed = TARGET;
        }
    }

    private boolean hasSlowedDown(long timeout, long now) {
        // After a sudden burst, the average has no time to rise before the last call returns.
        boolean roseAndStopped =
                lastUsed > Math.max(TARGET, timeUsed + CLEARLY_SLOWER) && now - lastReturnAt > timeout / 2;
        return hasBeenQuick && (timeUsed > SLOW || roseAndStopped);
    }

    private void adjust(double used, long timeout, long now) {
        if (limit < Throttle.NONE) {
            double next = limit + 1 - used / TARGET;
            boolean ends = next < Math.min(LOWEST_PART * limitAtCut, limitAtCut - 1);
            cutHasFailed = ends && (now - judgedFrom) / TRIAL_IN_TIMEOUTS < timeout;
            limit = ends ? Throttle.NONE : next;
        }
    }

    /** Ends a limit for which no call has waited for a while. */
    synchronized void endRound(boolean callsWait, long now) {
        neededAt = callsWait ? now : neededAt;
        if (now - neededAt > KEPT_WHILE_UNUSED) {
            limit = Throttle.NONE;
        }
    }
}

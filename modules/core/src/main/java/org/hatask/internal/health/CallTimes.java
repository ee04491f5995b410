package org.hatask.internal.health;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Measures the mean time of this node's recent calls of one task to one node. A finished call counts for between a half and a whole
 * window. Times are monotonic nanoseconds. The monitor of this object guards all state.
 */
final class CallTimes {

    /** The calls that have finished in one half of the window. */
    private static final class Period {
        long nanos;
        int successes;
    }

    /**
     * After a good call, the node is not blamed until this many calls have started. If the durations of a task vary, eight of ten calls
     * can be slow by chance. And the long calls of a peak stay in the circuit breaker's window after the short ones have left.
     */
    private static final int STARTS_AFTER_GOOD_CALL = 5;

    /** A success does not refute a timeout for this time, because the calls of a hang time out long after its end. */
    private static final Duration FRESH_TIMEOUT = Duration.ofSeconds(10);

    private final long periodNanos;
    private long periodNumber = Long.MIN_VALUE;
    private Period current = new Period();
    private Period previous = new Period();
    private int running;
    private int startsUntilBlame;

    /** The timeouts since the last success. */
    private int timeouts;

    private @Nullable Long lastTimeoutAt;

    /** The start of the first call that has timed out since the last success. */
    private long timingOutSince;

    /** Since when calls have been running without a success. Has no meaning while no call runs. */
    private long waitingSince;

    /** May overflow, which does not change the sum of the ages. */
    private long sumOfStarts;

    CallTimes(Duration window) {
        this.periodNanos = window.toNanos() / 2;
    }

    synchronized void addRunning(long start) {
        waitingSince = running == 0 ? start : waitingSince;
        running++;
        sumOfStarts += start;
        startsUntilBlame = Math.max(0, startsUntilBlame - 1);
    }

    synchronized void removeRunning(long start) {
        running--;
        sumOfStarts -= start;
    }

    /** Returns the number of timeouts since the last success, including this call. */
    synchronized int addTimeout(long start, long now) {
        lastTimeoutAt = now;
        timingOutSince = timeouts == 0 ? start : timingOutSince;
        return ++timeouts;
    }

    /** Returns whether a call has just timed out, or has timed out within the window and no call has succeeded since. */
    synchronized boolean timesOut(long now) {
        return lastTimeoutAt != null
                && now - lastTimeoutAt < (timeouts > 0 ? 2 * periodNanos : FRESH_TIMEOUT.toNanos());
    }

    /** Returns for how long calls have been timing out without a success. */
    synchronized Duration timingOutFor(long now) {
        return Duration.ofNanos(timeouts == 0 ? 0 : now - timingOutSince);
    }

    synchronized void onGoodCall() {
        startsUntilBlame = STARTS_AFTER_GOOD_CALL;
    }

    synchronized void addFinished(long tookNanos, boolean succeeded, long now) {
        advanceTo(now);
        current.nanos += tookNanos;
        if (succeeded) {
            current.successes++;
            waitingSince = now;
            timeouts = 0;
        }
    }

    /**
     * Returns a high estimate of the mean. A running or failed call adds only its time, because it does not show how soon the node
     * would succeed. The result is infinite without a success, and NaN without a call. It is at least the time for which calls have
     * been running without a success, so that earlier successes do not hide that the task has begun to hang here too.
     */
    synchronized double highMean(long now) {
        double mean = totalNanos(now) / (current.successes + previous.successes);
        return running == 0 ? mean : Math.max(mean, (double) (now - waitingSince));
    }

    /** Returns whether no good call is recent, and the mean would exceed this time even if the running calls succeeded now. */
    synchronized boolean isSteadilySlowerThan(long nanos, long now) {
        double total = totalNanos(now);
        int successes = current.successes + previous.successes;
        return (startsUntilBlame == 0 || successes == 0) && total / (successes + running) > (double) nanos;
    }

    private double totalNanos(long now) {
        advanceTo(now);
        long ages = Math.max(0, running * now - sumOfStarts);
        return (double) (ages + current.nanos + previous.nanos);
    }

    private void advanceTo(long now) {
        long number = Math.floorDiv(now, periodNanos);
        if (number > periodNumber) {
            previous = number == periodNumber + 1 ? current : new Period();
            current = new Period();
            periodNumber = number;
        }
    }
}

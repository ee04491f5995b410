package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the running calls of one task without {@code slots}, while further calls would only slow down the others. There is no limit until
 * the calls {@linkplain ProcessorLimit crowd the processors}, or {@linkplain TimeoutLimit slow down until one times out}. A call runs
 * until it has an outcome, so a pending future counts too.
 *
 * <p>Has no thread and no clock. Times are monotonic nanoseconds. Thread-safe, but only the watchdog may observe calls and end rounds.
 */
public final class Throttle {

    /** A limit that no number of calls reaches. */
    static final int NONE = 1 << 24;

    /** Calls that use more of their timeout have no time to share a processor with many others. */
    private static final double SPARE_SHARE = 0.15;

    private static final long STUCK_AFTER = Duration.ofSeconds(10).toNanos();

    private final ProcessorLimit processors;
    private final TimeoutLimit timeouts;
    private final AtomicInteger local = new AtomicInteger();
    private final AtomicInteger remote = new AtomicInteger();
    private volatile int processorLimit = NONE;

    /** The calls that run long after their timeout. They do not count, because they may never end. */
    private volatile int stuck;

    // The sample of the current round.
    private int seenStuck;
    private int seenQueued;
    private boolean seenLate;

    /** @param isAsync whether the task returns a future */
    Throttle(int processors, boolean isAsync, long now) {
        this.processors = new ProcessorLimit(processors);
        this.timeouts = new TimeoutLimit(isAsync, now);
    }

    private int limit() {
        return Math.min(processorLimit, timeouts.limit());
    }

    boolean hasLimit() {
        return limit() < NONE;
    }

    boolean hasProcessorLimit() {
        return processorLimit < NONE;
    }

    boolean hasTimeoutLimit() {
        return timeouts.limit() < NONE;
    }

    private int running() {
        return local.get() + remote.get();
    }

    /** Returns whether so few calls run that they need no queue, and no look at their threads. */
    public boolean isQuiet() {
        return !hasLimit() && running() < processors.lowest();
    }

    /** Returns how many further calls may start. Each source may always use half of the limit, so that none starves the other. */
    int room(boolean isRemote) {
        int limit = limit() + stuck;
        return limit >= NONE ? NONE : Math.max(limit - running(), limit / 2 - (isRemote ? remote : local).get());
    }

    /** Counts a call as running, and returns how many calls have returned so far. */
    long onStart(boolean isRemote) {
        (isRemote ? remote : local).incrementAndGet();
        return timeouts.returns();
    }

    void onEnd(boolean isRemote) {
        (isRemote ? remote : local).decrementAndGet();
    }

    void onReturn(long start, long timeout, boolean isLate, long now) {
        timeouts.onReturn(start, timeout, isLate, now);
    }

    void onTimeout(long start, long returnsAtStart, long timeout, long now) {
        timeouts.onTimeout(start, returnsAtStart, timeout, running(), now);
    }

    /** Adds a call that has not started to the sample of this round. */
    void observeQueued() {
        seenQueued++;
    }

    /** Adds a running call, which has computed in this number of rounds in a row, to the sample of this round. */
    void observeRunning(int computingRounds, long age, long timeout) {
        if ((age - STUCK_AFTER) / 4 > timeout) {
            seenStuck++;
        } else {
            processors.observe(computingRounds);
            seenLate |= computingRounds >= ProcessorLimit.LONG_ROUNDS && (double) age > SPARE_SHARE * timeout;
        }
    }

    void endRound(long now) {
        boolean hasTimeToSpare = !seenLate && timeouts.timeUsed() <= SPARE_SHARE;
        processorLimit = processors.endRound(Math.max(0, running() - seenStuck), seenQueued, hasTimeToSpare);
        timeouts.endRound(seenQueued > 0, now);
        stuck = seenStuck;
        seenStuck = seenQueued = 0;
        seenLate = false;
    }
}

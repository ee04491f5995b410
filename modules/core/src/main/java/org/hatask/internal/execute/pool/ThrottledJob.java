package org.hatask.internal.execute.pool;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The job of a call that a {@link FairPool} starts only while the task's {@link Throttle} has room. Thread-safe. */
public final class ThrottledJob implements Runnable {

    private final Throttle throttle;
    private final @Nullable ThreadChoice threadChoice;
    private final boolean isRemote;
    private final long deadline;
    private final long timeout;
    private final Runnable body;
    private final AtomicBoolean isCounted = new AtomicBoolean();
    private final AtomicBoolean hasTimedOut = new AtomicBoolean();
    private volatile long returnsAtStart;

    /**
     * @param threadChoice null unless the application uses virtual threads
     * @param accepted the time at which this node received the call
     */
    ThrottledJob(
            Throttle throttle,
            @Nullable ThreadChoice threadChoice,
            boolean isRemote,
            long accepted,
            long deadline,
            Runnable body) {
        this.threadChoice = threadChoice;
        this.throttle = throttle;
        this.isRemote = isRemote;
        this.deadline = deadline;
        this.timeout = Math.max(1, deadline - accepted);
        this.body = body;
    }

    @Override
    public void run() {
        body.run();
    }

    public Throttle throttle() {
        return throttle;
    }

    int room() {
        boolean isNewBurst = threadChoice != null && !throttle.hasProcessorLimit() && threadChoice.isCrowded();
        return isNewBurst ? 0 : throttle.room(isRemote);
    }

    boolean waitsForScarceResource() {
        return throttle.hasTimeoutLimit();
    }

    /** Counts the call as running. Must precede {@link #run}. */
    public void acquire() {
        returnsAtStart = throttle.onStart(isRemote);
        isCounted.set(true);
    }

    /** Undoes {@link #acquire} once, and returns whether another job may have waited for that. */
    public boolean release() {
        if (!isCounted.getAndSet(false)) {
            return false;
        }
        throttle.onEnd(isRemote);
        return throttle.hasLimit();
    }

    /** Shows the throttle that the call has not started. */
    public void observeQueued() {
        throttle.observeQueued();
    }

    /** Shows the throttle a running call, and its timeout, because the method may ignore the interrupt. */
    public void observeRunning(int computingRounds, long start, long now) {
        throttle.observeRunning(computingRounds, now - start, timeout);
        if (now - deadline >= 0) {
            reportTimeout(start, now);
        }
    }

    /**
     * Reports the end of the method or of its future.
     *
     * @param hasReturned whether there is a result, even a late one
     */
    public void onFinish(long start, boolean hasReturned, boolean isCancelled, long now) {
        // A timeout expires at the caller first, and then arrives a little early, as a cancellation.
        boolean isLate = deadline - now <= (isCancelled ? timeout / 10 : 0);
        if (hasReturned) {
            throttle.onReturn(start, timeout, isLate, now);
        }
        if (isLate) {
            reportTimeout(start, now);
        }
    }

    private void reportTimeout(long start, long now) {
        if (!hasTimedOut.getAndSet(true)) {
            throttle.onTimeout(start, returnsAtStart, timeout, now);
        }
    }
}

package org.hatask.internal.execute.pool;

import java.util.concurrent.atomic.AtomicBoolean;

/** The job of a call that a {@link FairPool} starts only while the task's {@link Throttle} has room. Thread-safe. */
public final class ThrottledJob implements Runnable {

    private final Throttle throttle;
    private final boolean isRemote;
    private final long timeout;
    private final Runnable body;
    private final AtomicBoolean isCounted = new AtomicBoolean();
    private volatile long returnsAtStart;

    /** @param timeout the nanoseconds that the call had left when this node received it */
    public ThrottledJob(Throttle throttle, boolean isRemote, long timeout, Runnable body) {
        this.throttle = throttle;
        this.isRemote = isRemote;
        this.timeout = Math.max(1, timeout);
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
        return throttle.room(isRemote);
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

    /** Shows the throttle that the call has not started, and returns whether a limit can be the cause. */
    public boolean observeWaiting() {
        throttle.observeWaiting();
        return throttle.hasLimit();
    }

    public void observeRunning(int computingRounds, long age) {
        throttle.observeRunning(computingRounds, age, timeout);
    }

    /**
     * Reports the end of the method or of its future.
     *
     * @param hasReturned whether there is a result, even a late one
     * @param hasTimedOut whether the time of the call had ended
     */
    public void onFinish(long start, boolean hasReturned, boolean hasTimedOut, long now) {
        if (hasReturned) {
            throttle.onReturn(start, timeout, now);
        }
        if (hasTimedOut) {
            throttle.onTimeout(start, returnsAtStart, timeout, now);
        }
    }
}

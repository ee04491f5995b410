package org.hatask.execute;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.supervision.Heap;

/**
 * Runs callbacks of the application on a few threads, and adds threads while all of them are blocked. A callback may wait for a future that
 * only a later callback completes, so any fixed number of threads could deadlock.
 */
public final class GrowingPool extends ThreadPoolExecutor {

    private static final Executor LATER = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

    private final int usualSize;
    private final AtomicLong started = new AtomicLong();
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /**
     * @param usualSize the number of threads while the queue moves
     * @param prefix of the threads' names
     */
    public GrowingPool(int usualSize, String prefix) {
        super(
                usualSize,
                Integer.MAX_VALUE,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DaemonThreads(prefix));
        this.usualSize = usualSize;
        allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable callback) {
        super.execute(callback);
        scheduleCheck();
    }

    @Override
    protected void beforeExecute(Thread thread, Runnable callback) {
        Heap.awaitRoom();
        started.incrementAndGet();
    }

    private void scheduleCheck() {
        if (getQueue().isEmpty() || !checkScheduled.compareAndSet(false, true)) {
            return;
        }
        boolean scheduled = false;
        try {
            long startedBefore = started.get();
            LATER.execute(() -> check(startedBefore));
            scheduled = true;
        } finally {
            if (!scheduled) {
                checkScheduled.set(false);
            }
        }
    }

    private void check(long startedBefore) {
        try {
            boolean stalled = started.get() == startedBefore && !getQueue().isEmpty();
            setCorePoolSize(stalled ? Math.max(usualSize, 2 * getActiveCount()) : usualSize);
        } finally {
            checkScheduled.set(false);
            scheduleCheck();
        }
    }
}

package org.hatask.internal.execute;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.internal.supervision.HeapGuard;
import org.jspecify.annotations.Nullable;

/**
 * Runs callbacks of the application on a few threads, and adds threads while all of them wait for futures. A callback
 * may wait for a future that only a later callback completes, so any fixed number of threads could deadlock.
 */
public final class GrowingPool extends ThreadPoolExecutor {

    private static final Executor DELAYED_EXECUTOR =
            CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

    private static final int MAX_THREADS = 1000;

    private final int usualSize;
    private final Set<Thread> activeThreads = ConcurrentHashMap.newKeySet();
    private final AtomicLong startedCallbacks = new AtomicLong();
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /**
     * @param usualSize the number of threads while the queue is not stalled
     * @param prefix the prefix of the thread names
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
        HeapGuard.awaitAvailable();
        startedCallbacks.incrementAndGet();
        activeThreads.add(thread);
    }

    @Override
    protected void afterExecute(Runnable callback, @Nullable Throwable failure) {
        activeThreads.remove(Thread.currentThread());
    }

    private void scheduleCheck() {
        if (getQueue().isEmpty() || !checkScheduled.compareAndSet(false, true)) {
            return;
        }
        boolean scheduled = false;
        try {
            long startedBefore = startedCallbacks.get();
            DELAYED_EXECUTOR.execute(() -> check(startedBefore));
            scheduled = true;
        } finally {
            if (!scheduled) {
                checkScheduled.set(false);
            }
        }
    }

    /**
     * Doubles the number of threads if no queued callback has started since the check was scheduled and all threads
     * wait for other threads. Otherwise returns to the usual size.
     */
    private void check(long startedBefore) {
        try {
            boolean stalled =
                    startedCallbacks.get() == startedBefore && !getQueue().isEmpty();
            // More threads do not help callbacks that wait for a connection or for I/O.
            boolean grow = stalled
                    && activeThreads.size() < MAX_THREADS
                    && activeThreads.stream().allMatch(DeadlockDetector::isJoining);
            setCorePoolSize(grow ? Math.max(usualSize, Math.min(MAX_THREADS, 2 * activeThreads.size())) : usualSize);
        } finally {
            checkScheduled.set(false);
            scheduleCheck();
        }
    }
}

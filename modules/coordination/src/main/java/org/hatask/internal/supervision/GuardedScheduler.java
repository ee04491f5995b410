package org.hatask.internal.supervision;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduler for HA Task's own timers and event loops, which must not stop silently. Unlike the superclass, this scheduler logs every
 * exception of a {@link Runnable} and keeps running a periodic task that has thrown. The scheduler also pauses while the heap is exhausted
 * (see {@link HeapGuard}), and replaces a thread that died during the exhaustion.
 */
public class GuardedScheduler extends ScheduledThreadPoolExecutor {

    private static final Logger log = LoggerFactory.getLogger(GuardedScheduler.class);

    /**
     * How often to try to start a thread or to queue a task. Bounded, because waiting for the heap does not help if the operating system
     * refuses a thread.
     */
    private static final int TRIES = 3;

    @SuppressWarnings("this-escape") // The factory is not called before the first task is submitted.
    public GuardedScheduler(int threads, ThreadFactory factory) {
        super(threads, factory);
        setThreadFactory(worker -> factory.newThread(() -> runWorker(worker)));
    }

    /** Runs the work of a pool thread, and replaces the thread if it dies. The superclass tries only once, which fails on a full heap. */
    private void runWorker(Runnable worker) {
        try {
            worker.run();
        } catch (Throwable e) {
            for (int i = 0; i < TRIES; i++) {
                HeapGuard.awaitAvailable();
                try {
                    prestartCoreThread();
                    break;
                } catch (OutOfMemoryError again) {
                    // The next submitted task also starts a thread.
                }
            }
            logFailure(e);
        }
    }

    /** Schedules the task, also for {@link #execute}. Blocks while the heap is exhausted, so no task is lost. */
    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        Runnable once = null;
        for (int tries = 1; ; tries++) {
            try {
                if (once == null) {
                    once = once(task);
                }
                return super.schedule(once, delay, unit);
            } catch (OutOfMemoryError e) {
                if (tries == TRIES) {
                    failed(e);
                    throw e;
                }
                HeapGuard.awaitAvailable();
            }
        }
    }

    /**
     * Makes the task run at most once. A schedule call that failed to start a thread has already queued the task, so the retry queues it
     * twice.
     */
    private Runnable once(Runnable task) {
        AtomicBoolean started = new AtomicBoolean();
        return () -> {
            if (!started.getAndSet(true)) {
                runGuarded(task);
            }
        };
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
        return super.scheduleWithFixedDelay(() -> runGuarded(task), first, delay, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long first, long period, TimeUnit unit) {
        return super.scheduleAtFixedRate(() -> runGuarded(task), first, period, unit);
    }

    private void runGuarded(Runnable task) {
        HeapGuard.awaitAvailable();
        try {
            task.run();
        } catch (Throwable e) {
            failed(e);
        }
    }

    /** Handles a task that threw or could not be queued. Must not throw. */
    protected void failed(Throwable error) {
        logFailure(error);
    }

    /** Logs an unexpected failure of the current thread as soon as heap memory is available. Never throws. */
    public static void logFailure(Throwable error) {
        HeapGuard.awaitAvailable();
        try {
            log.error(
                    "Unexpected failure on engine thread {}. One internal step of HA Task was aborted."
                            + " Check /actuator/health, and report this stack trace if the failure repeats",
                    Thread.currentThread().getName(),
                    error);
        } catch (Throwable ignored) {
            // The thread must survive a logger that fails too.
        }
    }
}

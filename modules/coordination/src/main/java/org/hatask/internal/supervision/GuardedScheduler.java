package org.hatask.internal.supervision;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduler for HA Task's own timers and event loops, which must not stop silently. Unlike the superclass, this scheduler logs every
 * exception of a {@link Runnable} and keeps running a periodic task that has thrown.
 */
public class GuardedScheduler extends ScheduledThreadPoolExecutor {

    private static final Logger log = LoggerFactory.getLogger(GuardedScheduler.class);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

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
            logFailure(e);
            while (!isShutdown()) {
                try {
                    prestartCoreThread();
                    return;
                } catch (OutOfMemoryError again) {
                    LockSupport.parkNanos(RETRY_NANOS);
                }
            }
        }
    }

    /** Schedules the task, also for {@link #execute}. */
    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        try {
            return super.schedule(() -> runGuarded(task), delay, unit);
        } catch (Error e) {
            failed(e); // The caller may be a library that ignores the error.
            throw e;
        }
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
        // A Java agent passes on the trace of the request that has woken a job,
        // and a job that schedules itself would keep it for ever.
        try (TraceContext.Scope scope = TraceContext.none().open()) {
            task.run();
        } catch (Throwable e) {
            failed(e);
        }
    }

    /** Handles a task that threw or could not be queued. Must not throw. */
    protected void failed(Throwable error) {
        logFailure(error);
    }

    /** Logs an unexpected failure of the current thread. Never throws. */
    public static void logFailure(Throwable error) {
        try {
            log.error(
                    "Unexpected failure on engine thread {}. One internal action of HA Task was aborted."
                            + " Check /actuator/health, and report this stack trace if the failure repeats",
                    Thread.currentThread().getName(),
                    error);
        } catch (Throwable ignored) {
            // The thread must survive a logger that fails too.
        }
    }
}

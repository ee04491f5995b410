package org.hatask.internal.execute;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.execute.pool.TaskPools;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.IdleSleep;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the {@link RunningAttempts} twenty times per second on its own thread. Stops the overdue attempts, refuses the queued attempts
 * that have reached the {@link WaitLimit}, reports waits to the {@link SlotListener}s, shows the calls to their throttles,
 * and advances the drains.
 * An open attempt or drain prevents the {@link IdleSleep}.
 */
final class Watchdog {

    static final long WATCH_MILLIS = 50;

    private static final Logger log = LoggerFactory.getLogger(Watchdog.class);
    private static final long DRAIN_POLL_MILLIS = 2;

    private final RunningAttempts attempts;
    private final Admission admission;
    private final Drains drains;
    private final TaskPools threads;
    private final LongSupplier nanoTime;
    private final IdleSleep idleSleep;
    private final Thread thread = EngineThreads.numbered("ha-watchdog-").newThread(this::watchUntilClosed);
    private volatile boolean closed;

    /** Starts the thread. */
    Watchdog(
            RunningAttempts attempts,
            Admission admission,
            Drains drains,
            TaskPools threads,
            LongSupplier nanoTime,
            IdleSleep idleSleep) {
        this.attempts = attempts;
        this.admission = admission;
        this.drains = drains;
        this.threads = threads;
        this.nanoTime = nanoTime;
        this.idleSleep = idleSleep;
        thread.start();
    }

    /**
     * Runs the watchdog in a plain loop, so that it survives a full heap. A scheduled executor allocates memory between
     * two runs, and never repeats a run that has failed.
     */
    private void watchUntilClosed() {
        Throwable unloggedError = null;
        long lastWatchNanos = System.nanoTime();
        while (!closed) {
            try {
                LockSupport.parkNanos(
                        TimeUnit.MILLISECONDS.toNanos(drains.isActive() ? DRAIN_POLL_MILLIS : WATCH_MILLIS));
                Thread.interrupted();
                if (unloggedError != null) {
                    Throwable error = unloggedError;
                    unloggedError = null;
                    log.error(
                            "The task watchdog failed with an unexpected error and continues."
                                    + " Timeouts of tasks may have been detected late",
                            error);
                }
                drains.advance(nanoTime.getAsLong());
                long now = System.nanoTime();
                if (now - lastWatchNanos >= TimeUnit.MILLISECONDS.toNanos(WATCH_MILLIS)) {
                    lastWatchNanos = now;
                    watch();
                }
                if (!attempts.all().isEmpty() || drains.isActive()) {
                    idleSleep.wake();
                } else if (!closed) {
                    idleSleep.sleepIfIdle(now);
                }
            } catch (InterruptedException e) {
                // Only close() ends the watchdog.
            } catch (RuntimeException | Error e) {
                // Log the error in the next round, because the heap may be full now.
                unloggedError = e;
            }
        }
    }

    private void watch() {
        long now = nanoTime.getAsLong();
        for (RunningAttempt runningAttempt : attempts.all()) {
            if (runningAttempt.isCancelled()) {
                // Memory or threads may have been lacking at the time of the stop.
                runningAttempt.stopState().callbacks().stop();
            }
            Throwable error = runningAttempt.engineError();
            if (error == null) {
                runningAttempt.showTo(threads, now);
                attempts.stopIfOverdue(runningAttempt, now);
                if (admission.hasWaitedTooLong(runningAttempt, now) && runningAttempt.tryLeaveQueue()) {
                    attempts.finishWithoutRunning(runningAttempt, admission.overloadRefusal(runningAttempt));
                } else if (runningAttempt.reportWait(now)) {
                    attempts.handBack(runningAttempt);
                }
            } else {
                attempts.finishWithoutRunning(
                        runningAttempt, new Outcome.Unknown("the executor failed with " + error, false));
                log.error(
                        "The executor failed while running task {}; the outcome is unknown."
                                + " The method may have run, so check its effects unless the task is retried",
                        runningAttempt.details(),
                        error);
            }
        }
        threads.endRound(now);
    }

    void close() {
        closed = true;
        idleSleep.wake();
        LockSupport.unpark(thread);
    }
}

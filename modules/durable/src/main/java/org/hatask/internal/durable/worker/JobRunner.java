package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link Job} for {@link BackgroundJobs}, which describes the methods. A failed action runs again in the next period, and only the
 * first failure in a series is logged. An outage of the whole store is not logged here, because {@link TaskStoreMonitor} logs the outage.
 *
 * <p>This object's lock guards the timer, and is not held during a run.
 */
final class JobRunner {

    private static final Logger log = LoggerFactory.getLogger(JobRunner.class);
    private static final int NOT_FAILING = -1;

    private final Job job;
    private final @Nullable Duration interval;
    private final boolean sleeps;
    private final ScheduledExecutorService scheduler;
    private final TaskStoreMonitor storeMonitor;
    private final ScanBudget scanBudget;
    private final LongSupplier nanoTime;
    private final AtomicBoolean runRequested = new AtomicBoolean();

    /** Keeps the first run of a new timer from overlapping the last run of the previous timer. */
    private final AtomicBoolean isTimerRunning = new AtomicBoolean();

    /** Null until the job starts. */
    private volatile @Nullable Runnable action;

    private @Nullable Future<?> timer;
    private boolean isAsleep;
    private long wokenNanos;
    private volatile boolean failureLogged;

    /**
     * The count of successful lease renewals when the action first failed because the store was unavailable; else {@link #NOT_FAILING}.
     */
    private volatile int responsesAtFirstFailure = NOT_FAILING;

    /** @param scheduler a {@link GuardedScheduler}, which logs an {@link Error} and keeps the action scheduled */
    JobRunner(
            Job job,
            WorkerSettings settings,
            ScheduledExecutorService scheduler,
            TaskStoreMonitor storeMonitor,
            LongSupplier nanoTime) {
        this.job = job;
        this.scheduler = scheduler;
        this.storeMonitor = storeMonitor;
        this.nanoTime = nanoTime;
        scanBudget = new ScanBudget(nanoTime);
        interval = job.interval == null ? null : job.interval.apply(settings);
        sleeps = job.traits.contains(Job.Trait.SLEEPS);
    }

    void start(Runnable action) {
        this.action = action;
        if (interval == null) {
            runSoon(); // Serves the requests that came before the start.
        } else {
            runNextAfter(Duration.ZERO);
        }
    }

    /** Also wakes the job. */
    synchronized void runNextAfter(Duration pause) {
        if (interval != null) {
            setTimer(pause, interval);
            isAsleep = false;
            wokenNanos = nanoTime.getAsLong();
        }
    }

    void wake() {
        if (sleeps) {
            synchronized (this) {
                wokenNanos = nanoTime.getAsLong();
                if (isAsleep) {
                    runNextAfter(Duration.ZERO);
                }
            }
        }
    }

    private synchronized void sleepUnlessWoken() {
        if (sleeps && !isAsleep && nanoTime.getAsLong() - wokenNanos > Job.SLEEP_INTERVAL.toNanos()) {
            setTimer(Job.SLEEP_INTERVAL, Job.SLEEP_INTERVAL);
            isAsleep = true;
        }
    }

    /** Cancels the previous timer last, so that the job keeps a timer after an {@link OutOfMemoryError}. */
    private void setTimer(Duration first, Duration period) {
        Future<?> previous = timer;
        timer = scheduler.scheduleWithFixedDelay(
                this::runOnTimer, first.toNanos(), period.toNanos(), TimeUnit.NANOSECONDS);
        if (previous != null) {
            previous.cancel(false);
        }
    }

    private void runOnTimer() {
        if (!mayRun() || !isTimerRunning.compareAndSet(false, true)) {
            return;
        }
        try {
            if (!job.traits.contains(Job.Trait.SCANS) || storeMonitor.cleanupBlocker() == null) {
                run();
            } else if (scanBudget.isDue()) {
                scanBudget.spend(() -> {
                    run();
                    return true;
                });
            }
            sleepUnlessWoken();
        } finally {
            isTimerRunning.set(false);
        }
    }

    void runSoon() {
        if (runRequested.compareAndSet(false, true)) {
            try {
                scheduler.execute(this::runOnRequest);
            } catch (Error e) {
                runRequested.set(false); // Otherwise every later request would be ignored.
                throw e;
            }
        }
    }

    /** Keeps the request while the job may not run, because the caller may wait for this run before it requests another one. */
    private void runOnRequest() {
        if (!mayRun()) {
            scheduler.schedule(this::runOnRequest, 1, TimeUnit.SECONDS);
            return;
        }
        runRequested.set(false);
        run();
    }

    private boolean mayRun() {
        return job.runsWithoutVersion() || !storeMonitor.refusesVersion();
    }

    private void run() {
        Runnable started = action;
        if (started == null) {
            return;
        }
        try {
            started.run();
            responsesAtFirstFailure = NOT_FAILING;
            // During an outage, a success only means that the action did not access the store.
            if (failureLogged && storeMonitor.outage() == null) {
                failureLogged = false;
                log.info("The background job '{}' for durable tasks has recovered", job);
            }
        } catch (StoreUnavailableException | SchemaException e) {
            wake();
            // The failure may be the first sign of an outage, so it is logged only after lease renewals have succeeded.
            int responses = storeMonitor.responses();
            if (storeMonitor.outage() != null) {
                responsesAtFirstFailure = NOT_FAILING;
            } else if (responsesAtFirstFailure == NOT_FAILING) {
                responsesAtFirstFailure = responses;
            } else if (responses > responsesAtFirstFailure + 1) {
                // A renewal that was sent after the first failure has succeeded, so the store as a whole is available.
                logFailureOnce(e, null);
            }
        } catch (RuntimeException e) {
            wake();
            logFailureOnce(e, e);
        }
    }

    private void logFailureOnce(Throwable e, @Nullable Throwable trace) {
        if (!failureLogged) {
            failureLogged = true;
            log.warn(
                    "The background job '{}' for durable tasks failed and will be retried: {}",
                    job,
                    e.getMessage(),
                    trace);
        }
    }
}

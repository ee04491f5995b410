package org.hatask.internal.durable;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is done from time to time, and soon when there is a reason. What fails is tried again, and told once. That the store answers nobody
 * is told by {@link TaskStoreMonitor} alone.
 */
final class PeriodicJob {

    private static final Logger log = LoggerFactory.getLogger(PeriodicJob.class);
    private static final int NOT_FAILING = -1;

    private final Runnable action;
    private final ScheduledExecutorService scheduler;
    private final TaskStoreMonitor storeMonitor;
    private final AtomicBoolean runRequested = new AtomicBoolean();
    private volatile boolean failureLogged;

    /** How often the store had answered others when it first did not answer this. */
    private volatile int responsesAtFirstFailure = NOT_FAILING;

    /** @param scheduler a {@link GuardedScheduler}, which logs an {@link Error} and keeps the action scheduled */
    PeriodicJob(Runnable action, ScheduledExecutorService scheduler, TaskStoreMonitor store) {
        this.action = action;
        this.scheduler = scheduler;
        this.storeMonitor = store;
    }

    void scheduleEvery(Duration pause) {
        scheduler.scheduleWithFixedDelay(this::run, 0, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Of several reasons before it is done, one counts. */
    void runSoon() {
        Runnable task = () -> {
            runRequested.set(false);
            run();
        };
        if (runRequested.compareAndSet(false, true)) {
            try {
                scheduler.execute(task);
            } catch (RejectedExecutionException e) {
                log.debug("This node stops, and looks after no durable tasks any more");
            }
        }
    }

    private void run() {
        try {
            action.run();
            responsesAtFirstFailure = NOT_FAILING;
            if (failureLogged && storeMonitor.outage() == null) { // Else it had nothing to ask, and nothing is over.
                failureLogged = false;
                log.info("Durable tasks are looked after again");
            }
        } catch (StoreUnavailableException e) {
            int answers = storeMonitor.responses();
            if (storeMonitor.outage() != null) {
                responsesAtFirstFailure = NOT_FAILING;
            } else if (responsesAtFirstFailure == NOT_FAILING) {
                responsesAtFirstFailure = answers;
            } else if (answers > responsesAtFirstFailure + 1) { // One of two was asked for after this had failed.
                logFailureOnce(e, null);
            }
        } catch (RuntimeException e) {
            logFailureOnce(e, e);
        }
    }

    private void logFailureOnce(Throwable e, @Nullable Throwable trace) {
        if (!failureLogged) {
            failureLogged = true;
            log.warn("Durable tasks could not be looked after, which is tried again: {}", e.getMessage(), trace);
        }
    }
}

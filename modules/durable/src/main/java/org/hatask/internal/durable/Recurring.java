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
 * is told by {@link StoreWatch} alone.
 */
final class Recurring {

    private static final Logger log = LoggerFactory.getLogger(Recurring.class);
    private static final int WELL = -1;

    private final Runnable action;
    private final ScheduledExecutorService scheduler;
    private final StoreWatch store;
    private final AtomicBoolean asked = new AtomicBoolean();
    private volatile boolean troubled;

    /** How often the store had answered others when it first did not answer this. */
    private volatile int answersBefore = WELL;

    /** @param scheduler a {@link GuardedScheduler}, which logs an {@link Error} and keeps the action scheduled */
    Recurring(Runnable action, ScheduledExecutorService scheduler, StoreWatch store) {
        this.action = action;
        this.scheduler = scheduler;
        this.store = store;
    }

    void every(Duration pause) {
        scheduler.scheduleWithFixedDelay(this::run, 0, pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Of several reasons before it is done, one counts. */
    void soon() {
        Runnable task = () -> {
            asked.set(false);
            run();
        };
        if (asked.compareAndSet(false, true)) {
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
            answersBefore = WELL;
            if (troubled && store.silence() == null) { // Else it had nothing to ask, and nothing is over.
                troubled = false;
                log.info("Durable tasks are looked after again");
            }
        } catch (StoreUnavailableException e) {
            int answers = store.answers();
            if (store.silence() != null) {
                answersBefore = WELL;
            } else if (answersBefore == WELL) {
                answersBefore = answers;
            } else if (answers > answersBefore + 1) { // One of two was asked for after this had failed.
                tell(e, null);
            }
        } catch (RuntimeException e) {
            tell(e, e);
        }
    }

    private void tell(Throwable e, @Nullable Throwable trace) {
        if (!troubled) {
            troubled = true;
            log.warn("Durable tasks could not be looked after, which is tried again: {}", e.getMessage(), trace);
        }
    }
}

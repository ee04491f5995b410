package org.hatask.internal.supervision;

import static org.awaitility.Awaitility.await;

import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class GuardedSchedulerTest {

    private final AtomicInteger runs = new AtomicInteger();

    /** Fails again while being logged, as any error can while the heap is full. */
    private static final class Unloggable extends OutOfMemoryError {
        @Override
        public String getMessage() {
            throw new OutOfMemoryError();
        }
    }

    @Test
    void periodicTaskRunsAgainAfterAnErrorThatCannotEvenBeLogged() {
        GuardedScheduler scheduler = new GuardedScheduler(1, Executors.defaultThreadFactory());
        try {
            Runnable task = () -> {
                if (runs.incrementAndGet() == 1) {
                    throw new Unloggable();
                }
            };
            scheduler.scheduleWithFixedDelay(task, 0, 10, TimeUnit.MILLISECONDS);

            await().until(() -> runs.get() > 1);
        } finally {
            scheduler.shutdownNow();
        }
    }

    @Test
    void deadThreadIsReplacedAlthoughTheFirstReplacementFails() {
        AtomicInteger threads = new AtomicInteger();
        AtomicBoolean killed = new AtomicBoolean();
        GuardedScheduler scheduler =
                new GuardedScheduler(1, work -> {
                    if (threads.incrementAndGet() == 2) {
                        throw new OutOfMemoryError("no replacement");
                    }
                    return new Thread(work);
                }) {
                    @Override
                    protected void afterExecute(Runnable task, Throwable failure) {
                        if (!killed.getAndSet(true)) {
                            throw new OutOfMemoryError("outside of any task");
                        }
                    }
                };
        try {
            scheduler.scheduleWithFixedDelay(runs::incrementAndGet, 0, 10, TimeUnit.MILLISECONDS);

            await().until(() -> runs.get() > 1);
        } finally {
            scheduler.shutdownNow();
        }
    }
}

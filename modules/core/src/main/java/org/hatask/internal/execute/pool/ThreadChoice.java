package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Chooses the kind of thread for the attempts of one task, if the application uses virtual threads. A virtual thread that computes keeps
 * its carrier, so a few such attempts would stop all other virtual threads. An attempt therefore gets a platform thread, unless the recent
 * attempts have hardly computed, or so many run that they must be waiting. No thread is reused, so no thread-local can leak. Thread-safe.
 */
final class ThreadChoice {

    /** A task that is called less often does not notice the price of a new platform thread. */
    private static final int LIGHT_IN_A_ROW = 100;

    private static final int MAX_PLATFORM_THREADS = 200;

    /** One of this many attempts of a light task is measured again, because the task can change. */
    private static final int SAMPLE_INTERVAL = 64;

    private static final long LIGHT_PROCESSOR_TIME = Duration.ofMillis(5).toNanos();

    private final ThreadFactory platformThreads;
    private final AtomicInteger lightInARow = new AtomicInteger();
    private final AtomicInteger onPlatformThreads = new AtomicInteger();

    ThreadChoice(ThreadFactory platformThreads) {
        this.platformThreads = platformThreads;
    }

    /** Runs the attempt on the current virtual thread, or on a new platform thread for which the current one waits. */
    void run(BooleanSupplier attempt) {
        boolean isLight = lightInARow.get() >= LIGHT_IN_A_ROW
                && ThreadLocalRandom.current().nextInt(SAMPLE_INTERVAL) != 0;
        if (isLight || onPlatformThreads.get() >= MAX_PLATFORM_THREADS || !tryOnPlatformThread(attempt)) {
            boolean _ = attempt.getAsBoolean();
        }
    }

    private boolean tryOnPlatformThread(BooleanSupplier attempt) {
        Semaphore ended = new Semaphore(0);
        onPlatformThreads.incrementAndGet();
        try {
            try {
                platformThreads.newThread(() -> runAndMeasure(attempt, ended)).start();
            } catch (OutOfMemoryError noThread) {
                return false;
            }
            ended.acquireUninterruptibly();
            return true;
        } finally {
            onPlatformThreads.decrementAndGet();
        }
    }

    private void runAndMeasure(BooleanSupplier attempt, Semaphore ended) {
        try {
            boolean hasStarted = attempt.getAsBoolean();
            if (ThreadActivity.processorTime() >= LIGHT_PROCESSOR_TIME) {
                onComputing();
            } else if (hasStarted) {
                lightInARow.updateAndGet(count -> Math.min(count + 1, LIGHT_IN_A_ROW));
            }
        } finally {
            ended.release();
        }
    }

    /** Records that an attempt computes, so that the next ones get platform threads. */
    void onComputing() {
        lightInARow.set(0);
    }
}

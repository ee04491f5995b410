package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Chooses the kind of thread for the attempts of one task, if the application uses virtual threads. A virtual thread that computes keeps
 * its carrier, so a few such attempts would stop all other virtual threads. An attempt therefore gets a platform thread, unless the recent
 * attempts have hardly computed, or so many run that they must be waiting. No thread is reused, so no thread-local can leak. Thread-safe.
 */
final class ThreadChoice {

    /** A task that is called less often does not notice the price of a new platform thread. */
    static final int LIGHT_IN_A_ROW = 100;

    static final int MAX_PLATFORM_THREADS = 200;

    private static final long LIGHT_PROCESSOR_TIME = Duration.ofMillis(5).toNanos();

    private final ThreadFactory platformThreads;
    private final AtomicInteger lightInARow = new AtomicInteger();
    private final AtomicInteger onPlatformThreads = new AtomicInteger();

    ThreadChoice(ThreadFactory platformThreads) {
        this.platformThreads = platformThreads;
    }

    /**
     * Runs the attempt on the current virtual thread, or on a new platform thread for which the current one waits.
     *
     * @throws OutOfMemoryError if no thread can be started; the attempt has not run then
     */
    void run(Runnable attempt) {
        if (lightInARow.get() >= LIGHT_IN_A_ROW || onPlatformThreads.get() >= MAX_PLATFORM_THREADS) {
            attempt.run();
            return;
        }
        Semaphore ended = new Semaphore(0);
        onPlatformThreads.incrementAndGet();
        try {
            platformThreads.newThread(() -> runAndMeasure(attempt, ended)).start();
            ended.acquireUninterruptibly();
        } finally {
            onPlatformThreads.decrementAndGet();
        }
    }

    private void runAndMeasure(Runnable attempt, Semaphore ended) {
        try {
            attempt.run();
            if (ThreadActivity.processorTime() < LIGHT_PROCESSOR_TIME) {
                lightInARow.incrementAndGet();
            } else {
                onComputing();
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

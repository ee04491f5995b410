package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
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

    private static final long LONGEST_CHECK_MILLIS = 32;

    private final ThreadFactory platformThreads;
    private final int toleratedCalls =
            ProcessorLimit.toleratedCalls(Runtime.getRuntime().availableProcessors());
    private final Runnable resume;
    private final AtomicInteger lightInARow = new AtomicInteger();

    /** The platform threads of the running attempts, the oldest first. Guarded by its own monitor. */
    private final SequencedSet<Thread> running = new LinkedHashSet<>();

    /** @param resume starts the jobs that have waited for {@link #isCrowded} to end */
    ThreadChoice(ThreadFactory platformThreads, Runnable resume) {
        this.platformThreads = platformThreads;
        this.resume = resume;
    }

    /**
     * Returns whether the youngest platform threads all compute. The carriers would have kept a burst of computing calls from starting
     * at once and filling the heap. This check does so until the {@link Throttle} has seen the burst.
     */
    boolean isCrowded() {
        synchronized (running) {
            return running.size() >= toleratedCalls
                    && running.reversed().stream()
                            .limit(toleratedCalls)
                            .allMatch(
                                    thread -> thread.getState() == Thread.State.NEW || ThreadActivity.computes(thread));
        }
    }

    /** Runs the attempt on the current virtual thread, or on a new platform thread for which the current one waits. */
    void run(BooleanSupplier attempt) {
        boolean isLight = lightInARow.get() >= LIGHT_IN_A_ROW
                && ThreadLocalRandom.current().nextInt(SAMPLE_INTERVAL) != 0;
        if (isLight || !tryOnPlatformThread(attempt)) {
            boolean _ = attempt.getAsBoolean();
        }
    }

    private boolean tryOnPlatformThread(BooleanSupplier attempt) {
        CountDownLatch ended = new CountDownLatch(1);
        Thread thread;
        boolean mayCrowd;
        synchronized (running) {
            if (running.size() >= MAX_PLATFORM_THREADS) {
                return false;
            }
            thread = platformThreads.newThread(() -> runAndMeasure(attempt, ended));
            running.add(thread);
            mayCrowd = running.size() >= toleratedCalls;
        }
        try {
            if (!tryStart(thread)) {
                return false;
            }
            await(ended, mayCrowd);
            return true;
        } finally {
            synchronized (running) {
                running.remove(thread);
            }
        }
    }

    private static boolean tryStart(Thread thread) {
        try {
            thread.start();
            return true;
        } catch (OutOfMemoryError noThread) {
            return false;
        }
    }

    /** Nothing signals that the attempt has begun to wait, so the jobs behind it are tried again at growing intervals. */
    private void await(CountDownLatch ended, boolean mayCrowd) {
        long millis = mayCrowd ? 1 : Long.MAX_VALUE;
        while (ended.getCount() > 0) {
            try {
                if (!ended.await(millis, TimeUnit.MILLISECONDS)) {
                    resume.run();
                    millis = millis < LONGEST_CHECK_MILLIS ? 2 * millis : Long.MAX_VALUE;
                }
            } catch (InterruptedException e) {
                // A shutdown interrupts the attempt's own thread too, and the slot must stay taken until that thread
                // ends.
            }
        }
    }

    private void runAndMeasure(BooleanSupplier attempt, CountDownLatch ended) {
        try {
            boolean hasStarted = attempt.getAsBoolean();
            if (ThreadActivity.processorTime() >= LIGHT_PROCESSOR_TIME) {
                onComputing();
            } else if (hasStarted) {
                lightInARow.updateAndGet(count -> Math.min(count + 1, LIGHT_IN_A_ROW));
            }
        } finally {
            ended.countDown();
        }
    }

    /** Records that an attempt computes, so that the next ones get platform threads. */
    void onComputing() {
        lightInARow.set(0);
    }
}

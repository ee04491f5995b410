package org.hatask.benchmarks.durable;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** The body of every task in the benchmarks whose nodes run in this process. Counts the call and optionally sleeps. */
final class Work {

    private static final Duration COMPLETION_TIMEOUT = Duration.ofMinutes(2);
    private static final AtomicInteger CALLS = new AtomicInteger();
    private static volatile long firstNanos;
    private static volatile long millis;

    private Work() {}

    static void call(String argument) {
        if (CALLS.getAndIncrement() == 0) {
            firstNanos = System.nanoTime();
        }
        if (millis > 0) {
            sleep();
        }
    }

    private static void sleep() {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    static void setDurationMillis(long newMillis) {
        millis = newMillis;
    }

    static int calls() {
        return CALLS.get();
    }

    static void reset() {
        CALLS.set(0);
    }

    /** Waits until there have been at least this many calls since the last reset. */
    static void awaitCalls(int count) throws InterruptedException {
        await(count, () -> CALLS.get() >= count);
    }

    /** Waits until exactly this many tasks have been called since the last reset, and their completions are stored. */
    static void awaitCompletion(int count, LongSupplier unfinished) throws InterruptedException {
        await(count, () -> CALLS.get() >= count && unfinished.getAsLong() == 0);
        if (CALLS.get() != count) {
            throw new IllegalStateException(CALLS + " calls for " + count + " tasks");
        }
    }

    private static void await(int count, BooleanSupplier done) throws InterruptedException {
        long end = System.nanoTime() + COMPLETION_TIMEOUT.toNanos();
        while (!done.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                throw new IllegalStateException(count + " tasks have not finished in " + COMPLETION_TIMEOUT.toSeconds()
                        + "s; " + CALLS + " were called.");
            }
            Thread.sleep(2);
        }
    }

    static double perSecond(int tasks, long sinceNanos) {
        return tasks * 1e9 / (System.nanoTime() - sinceNanos);
    }

    /** Returns the time of the first call since the last reset. */
    static long firstNanos() {
        return firstNanos;
    }
}

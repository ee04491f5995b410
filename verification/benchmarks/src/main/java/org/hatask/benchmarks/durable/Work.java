package org.hatask.benchmarks.durable;

import java.util.concurrent.atomic.AtomicInteger;

/** The body of every task in all contenders. Counts the call and optionally sleeps. */
public final class Work {

    private static final AtomicInteger CALLS = new AtomicInteger();
    private static volatile long firstNanos;
    private static volatile long millis;

    private Work() {}

    public static void call(String argument) {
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

    static void reset() {
        CALLS.set(0);
    }

    static int calls() {
        return CALLS.get();
    }

    /** Returns the time of the first call since the last reset. */
    static long firstNanos() {
        return firstNanos;
    }
}

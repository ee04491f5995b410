package org.hatask.support;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Waits for the state of other processes, for tools that report a timeout instead of failing. Uses only the JDK. A test that only
 * needs to fail after a timeout uses Awaitility. An interrupt ends each wait and stays set.
 */
public final class Polling {

    private static final Duration INTERVAL = Duration.ofMillis(100);

    private Polling() {}

    /** Polls a condition, and returns whether the condition became true before the timeout. */
    public static boolean until(Duration timeout, BooleanSupplier condition) {
        return untilPresent(timeout, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty())
                .isPresent();
    }

    /** Polls until a value is present, and returns that value. Returns empty after the timeout. */
    public static <T> Optional<T> untilPresent(Duration timeout, Supplier<Optional<T>> query) {
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<T> value = query.get();
        while (value.isEmpty()
                && System.nanoTime() - deadline <= 0
                && !Thread.currentThread().isInterrupted()) {
            pause(INTERVAL);
            value = query.get();
        }
        return value;
    }

    /** Blocks for the given time. */
    public static void pause(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos();
                left > 0 && !Thread.currentThread().isInterrupted();
                left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}

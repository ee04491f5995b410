package org.hatask.sample.cluster;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits on processes, which tell nobody when they have changed. */
final class Waiting {

    private Waiting() {}

    /** Waits until the condition holds; false when it did not in time or the thread was interrupted. */
    static boolean until(Duration patience, BooleanSupplier condition) {
        long end = System.nanoTime() + patience.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - end > 0 || Thread.currentThread().isInterrupted()) {
                return false;
            }
            pause(Duration.ofMillis(100));
        }
        return true;
    }

    /** Waits until something is there, and returns what it saw then: a second look may find it gone. */
    static <T> Optional<T> untilPresent(Duration patience, Supplier<Optional<T>> look) {
        AtomicReference<Optional<T>> seen = new AtomicReference<>();
        until(patience, () -> {
            seen.set(look.get());
            return seen.get().isPresent();
        });
        return seen.get();
    }

    /** Waits that long, less only when the thread is interrupted. */
    static void pause(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos();
                left > 0 && !Thread.currentThread().isInterrupted();
                left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}

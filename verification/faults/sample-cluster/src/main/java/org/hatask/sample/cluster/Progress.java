package org.hatask.sample.cluster;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.hatask.support.Polling;

/** Waits for work that may take any time on a slow machine, and gives up only when that work stops. */
final class Progress {

    /** The longest time without progress. For a single event, such as an election, this is the whole wait. */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Progress() {}

    /**
     * Polls a condition, and returns whether the condition became true.
     *
     * @param timeout the longest time in which {@code progress} does not increase
     * @param progress counts the finished work, and never decreases
     */
    static boolean until(Duration timeout, LongSupplier progress, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            long before = progress.getAsLong();
            if (!Polling.until(timeout, () -> condition.getAsBoolean() || progress.getAsLong() > before)) {
                return false;
            }
        }
        return true;
    }
}

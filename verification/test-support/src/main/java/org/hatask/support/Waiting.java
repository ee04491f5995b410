package org.hatask.support;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Waiting for tools that run outside JUnit, such as the fault campaign. Tests use Awaitility. */
public final class Waiting {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final CountDownLatch NEVER = new CountDownLatch(1);

    private Waiting() {}

    /**
     * Blocks for the duration.
     *
     * @throws IllegalStateException if the thread is interrupted; the interrupt stays set
     */
    public static void sleep(Duration duration) {
        try {
            NEVER.await(duration.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while waiting", e);
        }
    }

    /** Polls the condition, and returns whether it held before the timeout. */
    public static boolean until(Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            sleep(POLL_INTERVAL);
        }
        return true;
    }
}

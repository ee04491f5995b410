package org.hatask.sample.pricing;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.stereotype.Component;

/**
 * Injects a fault into this node's valuations, for drills. The bean exists only with {@code desk.faults=true}. Thread-safe; a new
 * fault replaces the previous one.
 */
@Component
@ConditionalOnProperty(name = "desk.faults", havingValue = "true")
public class Faults {

    private record Fault(Duration delay, boolean failure, CountDownLatch cleared) {}

    private static final Duration FOREVER = Duration.ofDays(1);

    private volatile Fault fault;

    /** Delays every valuation. */
    public void delay(Duration delay) {
        set(new Fault(delay, false, new CountDownLatch(1)));
    }

    /** Makes every valuation throw an exception. */
    public void fail() {
        set(new Fault(Duration.ZERO, true, new CountDownLatch(1)));
    }

    /** Blocks every valuation until the fault is cleared. */
    public void hang() {
        delay(FOREVER);
    }

    /** Removes the fault and releases the blocked valuations. */
    public void clear() {
        set(null);
    }

    private synchronized void set(Fault next) {
        Fault before = fault;
        fault = next;
        if (before != null) {
            before.cleared.countDown();
        }
    }

    /** Applies the current fault, if any, to the calling thread. */
    void apply() {
        Fault currentFault = fault;
        if (currentFault == null) {
            return;
        }
        if (currentFault.failure) {
            throw new IllegalStateException("Injected fault: valuations fail on this node");
        }
        try {
            currentFault.cleared.await(currentFault.delay.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("The valuation was interrupted", e);
        }
    }
}

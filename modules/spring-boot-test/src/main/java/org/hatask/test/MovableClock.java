package org.hatask.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;

/**
 * Holds the offset that a test can increase with {@link HaTestCluster#moveClock}. The task stores of all nodes add the
 * offset to their time. Thread-safe.
 */
final class MovableClock {

    private final List<JdbcTaskStore> stores = new ArrayList<>();
    private Duration offset = Duration.ZERO;

    synchronized void move(Duration amount) {
        offset = offset.plus(amount);
        stores.forEach(store -> store.setClockOffset(offset));
    }

    /** Applies the offset, now and after each move, to a store that reads the clock of its database. */
    synchronized void attach(JdbcTaskStore store) {
        stores.add(store);
        store.setClockOffset(offset);
    }
}

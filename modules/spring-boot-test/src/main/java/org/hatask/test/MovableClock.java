package org.hatask.test;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;

/**
 * The system clock plus an offset that a test can increase with {@link HaTestCluster#moveClock}. The task stores of all nodes use this
 * time. Thread-safe.
 */
final class MovableClock extends Clock {

    private final List<JdbcTaskStore> stores = new ArrayList<>();
    private volatile Duration offset = Duration.ZERO;

    synchronized void move(Duration amount) {
        offset = offset.plus(amount);
        stores.forEach(store -> store.setClockOffset(offset));
    }

    /** Applies the offset, now and after each move, to a store that reads the clock of its database. */
    synchronized void attach(JdbcTaskStore store) {
        stores.add(store);
        store.setClockOffset(offset);
    }

    @Override
    public Instant instant() {
        return Instant.now().plus(offset);
    }

    @Override
    public ZoneId getZone() {
        return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
        throw new UnsupportedOperationException("This clock only provides instants");
    }
}

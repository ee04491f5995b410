package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clock of the database, which is asked once in a while and counted on in between. Never ahead of it, so that what is due now
 * is due for the database too; behind it by no more than the database needs to answer.
 *
 * <p>Thread-safe: a reading is a value, and the newest wins.
 */
final class DatabaseClock {

    /** In this time two clocks drift apart by some microseconds. */
    private static final Duration GOOD_FOR = Duration.ofSeconds(1);

    private final LongSupplier databaseMillis;
    private final LongSupplier nanoTime;
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private volatile @Nullable Reading last;

    private record Reading(long millis, long nanoTime) {}

    /**
     * @param databaseMillis asks the database
     * @param nanoTime as of {@link System#nanoTime}
     */
    DatabaseClock(LongSupplier databaseMillis, LongSupplier nanoTime) {
        this.databaseMillis = databaseMillis;
        this.nanoTime = nanoTime;
    }

    /** Only one thread refreshes an old reading. The others use the old reading meanwhile, and need no connection. */
    Instant now() {
        Reading known = last;
        if (known == null) {
            return read();
        }
        long passed = nanoTime.getAsLong() - known.nanoTime();
        if (passed < GOOD_FOR.toNanos() || !refreshing.compareAndSet(false, true)) {
            return Instant.ofEpochMilli(known.millis() + passed / 1_000_000);
        }
        try {
            return read();
        } finally {
            refreshing.set(false);
        }
    }

    private Instant read() {
        long millis = databaseMillis.getAsLong();
        // Counts from the arrival of the answer, so that this clock is never ahead of the database.
        last = new Reading(millis, nanoTime.getAsLong());
        return Instant.ofEpochMilli(millis);
    }
}

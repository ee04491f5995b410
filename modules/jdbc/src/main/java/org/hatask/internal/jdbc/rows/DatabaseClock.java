package org.hatask.internal.jdbc.rows;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Provides the database's time, which all nodes use for tasks because their own clocks may differ. The clock is read
 * about once per second and extrapolated in between. The result is never ahead of the database, so a task that is due
 * by this clock is also due in the database. The result lags by at most one round trip.
 *
 * <p>Thread-safe: a reading is immutable, and the last one written is used.
 */
public final class DatabaseClock {

    /** The maximum age of a reading. In this time, two clocks drift apart by only a few microseconds. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    private final LongSupplier databaseMillis;
    private final BooleanSupplier holdsConnection;
    private final LongSupplier nanoTime;
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private final AtomicReference<@Nullable Reading> lastReading;

    private record Reading(long millis, long nanoTime) {}

    /**
     * Creates a clock.
     *
     * @param databaseMillis queries the database's time
     * @param holdsConnection whether the current thread holds a connection that the query may need, and so must use an old reading
     * @param nanoTime a monotonic clock such as {@link System#nanoTime}
     */
    public DatabaseClock(LongSupplier databaseMillis, BooleanSupplier holdsConnection, LongSupplier nanoTime) {
        this(databaseMillis, holdsConnection, nanoTime, new AtomicReference<>());
    }

    private DatabaseClock(
            LongSupplier databaseMillis,
            BooleanSupplier holdsConnection,
            LongSupplier nanoTime,
            AtomicReference<@Nullable Reading> lastReading) {
        this.databaseMillis = databaseMillis;
        this.holdsConnection = holdsConnection;
        this.nanoTime = nanoTime;
        this.lastReading = lastReading;
    }

    /** Returns a clock that shares its readings with this one, but refreshes them with another query. */
    public DatabaseClock withQuery(LongSupplier otherDatabaseMillis) {
        return new DatabaseClock(otherDatabaseMillis, holdsConnection, nanoTime, lastReading);
    }

    /**
     * Returns the current time. Only one thread refreshes an old reading. The other threads use the old reading
     * meanwhile, and need no connection.
     */
    Instant now() {
        Reading reading = lastReading.get();
        if (reading == null) {
            return read();
        }
        long elapsed = nanoTime.getAsLong() - reading.nanoTime();
        if (elapsed < MAX_AGE.toNanos() || holdsConnection.getAsBoolean() || !refreshing.compareAndSet(false, true)) {
            return Instant.ofEpochMilli(reading.millis() + elapsed / 1_000_000);
        }
        try {
            return read();
        } finally {
            refreshing.set(false);
        }
    }

    private Instant read() {
        long millis = databaseMillis.getAsLong();
        // Counts from the arrival of the response, so that this clock is never ahead of the database.
        lastReading.set(new Reading(millis, nanoTime.getAsLong()));
        return Instant.ofEpochMilli(millis);
    }
}

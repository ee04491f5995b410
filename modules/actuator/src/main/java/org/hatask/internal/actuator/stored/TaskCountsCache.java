package org.hatask.internal.actuator.stored;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the counts of durable tasks for the endpoint, because counting many finished tasks in the store is expensive.
 * A result is valid for twenty times the duration of its query, which limits counting to about 5% of the time. An operator
 * command ends that time, because the operator looks for its effect. So during a command for many tasks, each request counts.
 *
 * <p>The lock guards the state, so concurrent callers wait for the running query.
 */
public final class TaskCountsCache<T> {

    private static final int TTL_FACTOR = 20;

    /** Counts with the time since the start of their query. */
    record Counted<T>(T counts, Duration age) {}

    private record Query<T>(T counts, Object commands, long startNanos, long validUntilNanos) {}

    private final Supplier<T> store;
    private final Supplier<Object> commands;
    private final LongSupplier nanoTime;
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable Query<T> lastQuery;

    /** @param commands returns a value that each operator command changes */
    public TaskCountsCache(Supplier<T> store, Supplier<Object> commands, LongSupplier nanoTime) {
        this.store = store;
        this.commands = commands;
        this.nanoTime = nanoTime;
    }

    /** Returns an empty cache for other counts, which expire in the same way. */
    <U> TaskCountsCache<U> forCounts(Supplier<U> otherCounts) {
        return new TaskCountsCache<>(otherCounts, commands, nanoTime);
    }

    Counted<T> get() {
        lock.lock();
        try {
            long start = nanoTime.getAsLong();
            Object knownCommands = commands.get();
            Query<T> query = lastQuery;
            if (query == null
                    || start - query.validUntilNanos() >= 0
                    || !query.commands().equals(knownCommands)) {
                T fresh = store.get();
                long end = nanoTime.getAsLong();
                query = new Query<>(fresh, knownCommands, start, end + TTL_FACTOR * (end - start));
                lastQuery = query;
            }
            Duration age = Duration.ofNanos(nanoTime.getAsLong() - query.startNanos());
            return new Counted<>(query.counts(), age.truncatedTo(ChronoUnit.SECONDS));
        } finally {
            lock.unlock();
        }
    }
}

package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.hatask.internal.execute.RecentDurations;
import org.jspecify.annotations.Nullable;

/**
 * Counts the calls of one task made on this node, keeps the durations of the last ones, and knows those that wait for a node.
 * Thread-safe, without locks. Times are those of the monotonic clock.
 */
public final class TaskStatistics {

    private static final int KEPT = 1024;

    /** The rate is that of the last one to two of these. */
    private static final long WINDOW_NANOS = Duration.ofSeconds(3).toNanos();

    private final LongAdder calls = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final LongAdder retries = new LongAdder();
    private final RecentDurations last = new RecentDurations(KEPT);
    private final Map<CompletableFuture<?>, Step.Obstacle> obstacles = new ConcurrentHashMap<>();

    /** Calls begin a window themselves, so that no timer is needed. Two that do so at once write nearly the same. */
    private volatile @Nullable RateWindows windows;

    private record RateWindow(long beginNanos, long callsBefore) {}

    private record RateWindows(RateWindow previous, RateWindow current) {}

    void recordCall(long now, long tookNanos, boolean failed, int attempts) {
        RateWindows known = windows;
        if (known == null || now - known.current().beginNanos() >= WINDOW_NANOS) {
            RateWindow next = new RateWindow(now, calls.sum());
            windows = new RateWindows(known == null ? next : known.current(), next);
        }
        calls.increment();
        if (failed) {
            failures.increment();
        }
        if (attempts > 1) {
            retries.add(attempts - 1L);
        }
        last.add(tookNanos);
    }

    /** A call finds no node, and looks again when it is woken. */
    void recordBlocked(Step.Obstacle obstacle, CompletableFuture<?> woken) {
        obstacles.put(woken, obstacle);
        woken.whenComplete((done, error) -> obstacles.remove(woken));
    }

    /** The figures at this moment. */
    Snapshot snapshot(long now) {
        RecentDurations.SortedDurations durations = last.sorted();
        BlockedCalls blocked = obstacles.values().stream()
                .max(Comparator.comparingLong(obstacle -> now - obstacle.sinceNanos()))
                .map(oldest -> new BlockedCalls(
                        Math.max(1, obstacles.size()),
                        Duration.ofNanos(now - oldest.sinceNanos()),
                        oldest.reason().get()))
                .orElse(null);
        double perSecond = perSecond(now);
        return new Snapshot(
                calls.sum(),
                perSecond,
                failures.sum(),
                retries.sum(),
                durations.percentile(50),
                durations.percentile(99),
                blocked);
    }

    private double perSecond(long now) {
        RateWindows known = windows;
        if (known == null) {
            return 0;
        }
        RateWindow first = now - known.previous().beginNanos() <= 2 * WINDOW_NANOS ? known.previous() : known.current();
        long age = now - first.beginNanos();
        return age > 2 * WINDOW_NANOS ? 0 : (calls.sum() - first.callsBefore()) * 1e9 / Math.max(age, WINDOW_NANOS);
    }

    /**
     * @param calls finished calls
     * @param perSecond of these, in the last three to six seconds
     * @param failures calls that ended in an exception
     * @param retries attempts beyond the first of a call
     * @param p50 median duration of the last calls, or null before the first
     * @param p99 99th percentile of the last calls, or null before the first
     * @param blocked calls that wait for a node now, or null
     */
    public record Snapshot(
            long calls,
            double perSecond,
            long failures,
            long retries,
            @Nullable Duration p50,
            @Nullable Duration p99,
            @Nullable BlockedCalls blocked) {}

    /**
     * @param calls how many wait
     * @param longest for how long the first of them has
     * @param reason why that one does
     */
    public record BlockedCalls(int calls, Duration longest, String reason) {}
}

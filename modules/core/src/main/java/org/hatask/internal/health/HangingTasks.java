package org.hatask.internal.health;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.execute.RecentDurations;

/**
 * Finds the tasks whose calls from this node have stopped returning. A comparison of nodes cannot find such a task, because each node
 * excuses the others. A task that has never succeeded may simply be long, and never counts. Times are monotonic nanoseconds. Thread-safe.
 */
final class HangingTasks {

    /** No call is <em>late</em> before this time. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** So many late calls are unlikely to be single long ones. */
    private static final int MANY = 5;

    /** A late call takes so many times as long as the longest recent success of its task. */
    private static final int TIMES_LONGEST_CALL = 3;

    private static final class Successes {
        final RecentDurations durations = new RecentDurations(64);
        volatile long lastAt;
    }

    private final Map<String, Successes> successesByTask = new ConcurrentHashMap<>();

    void onSuccess(String task, long tookNanos, long now) {
        Successes successes = successesByTask.computeIfAbsent(task, name -> new Successes());
        successes.lastAt = now;
        successes.durations.add(tookNanos);
    }

    /**
     * Returns whether the call is late. A call that started before the latest success never is, because it may be a long part of a
     * fan-out whose short parts have finished.
     */
    boolean isLate(String task, long startNanos, long runningNanos) {
        Successes successes = successesByTask.get(task);
        if (runningNanos <= PATIENCE.toNanos() || successes == null || startNanos - successes.lastAt < 0) {
            return false;
        }
        Duration longest = successes.durations.percentile(100);
        return longest != null && runningNanos > TIMES_LONGEST_CALL * longest.toNanos();
    }

    /** Returns whether these late calls of one task are many, and on several nodes. */
    static boolean showHang(List<OverdueTask> lateCalls) {
        return lateCalls.size() >= MANY
                && lateCalls.stream().map(OverdueTask::nodeId).distinct().count() > 1;
    }
}

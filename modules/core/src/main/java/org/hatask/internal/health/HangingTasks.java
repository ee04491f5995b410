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

    /** A call is <em>late</em> after this time, unless its task allows a longer time. */
    static final Duration PATIENCE = Duration.ofMinutes(1);

    /** So many late calls are unlikely to be single long ones. */
    private static final int MANY = 5;

    /** A late call counts only if it takes so many times as long as the longest recent success of its task. */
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

    /** Returns whether many calls of the task are late, on several nodes, and no call has succeeded for {@link #PATIENCE}. */
    boolean hangs(String task, List<OverdueTask> lateCalls, long now) {
        Successes successes = successesByTask.get(task);
        if (successes == null || now - successes.lastAt < PATIENCE.toNanos()) {
            return false;
        }
        Duration longest = successes.durations.percentile(100);
        List<String> nodes = lateCalls.stream()
                .filter(call -> longest != null && call.runningMillis() > TIMES_LONGEST_CALL * longest.toMillis())
                .map(OverdueTask::nodeId)
                .toList();
        return nodes.size() >= MANY && nodes.stream().distinct().count() > 1;
    }
}

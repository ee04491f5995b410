package org.hatask.internal.health;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RecentDurations;
import org.hatask.internal.text.Durations;

/**
 * Finds the hangs that the circuit breakers miss. If a task hangs on all nodes, each node excuses the others. If it times out in all slots
 * of one node, that node gets too few calls for a verdict. A task that has never succeeded may simply be long, and never
 * counts. Times are monotonic nanoseconds. Thread-safe.
 */
final class HangingTasks {

    /** No call is <em>late</em> before this time. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** So many late calls are unlikely to be single long ones. */
    private static final int MANY = 5;

    /** A late call takes so many times as long as the longest recent success of its task. */
    private static final int TIMES_LONGEST_CALL = 3;

    /** The factor for the calls of one node. It is higher, because a weak node is no hanging node. */
    private static final int TIMES_LONGEST_CALL_ON_ONE_NODE = 5;

    private static final class Successes {
        final RecentDurations durations = new RecentDurations(64);
        volatile long lastAt;
        final TaskDefinition task;

        Successes(TaskDefinition task) {
            this.task = task;
        }
    }

    private final Map<String, Successes> successesByTask = new ConcurrentHashMap<>();

    void onSuccess(TaskDefinition task, long tookNanos, long now) {
        Successes successes = successesByTask.computeIfAbsent(task.name(), name -> new Successes(task));
        successes.lastAt = now;
        successes.durations.add(tookNanos);
    }

    /**
     * Returns whether the call is late. A call that started before the latest success may be a long part of a fan-out whose short parts
     * have finished. Such a call counts only while other calls wait for its slot, and only from that success on.
     */
    boolean isLate(String task, long startNanos, long runningNanos, boolean othersWait, long now) {
        Successes successes = successesByTask.get(task);
        if (successes == null || (startNanos - successes.lastAt < 0 && !othersWait)) {
            return false;
        }
        long withoutSuccess = Math.min(runningNanos, now - successes.lastAt);
        if (withoutSuccess <= PATIENCE.toNanos()) {
            return false;
        }
        Duration longest = successes.durations.percentile(100);
        return longest != null && withoutSuccess > TIMES_LONGEST_CALL * longest.toNanos();
    }

    /** Returns whether the task has succeeded so recently that none of its calls is late. */
    boolean hasRecentSuccess(String task, long now) {
        Successes successes = successesByTask.get(task);
        return successes != null && now - successes.lastAt <= PATIENCE.toNanos();
    }

    /** Returns whether a node hangs whose calls have been timing out for this time without a success, while the task succeeds elsewhere. */
    boolean hangsOnOneNode(String task, Duration withoutSuccess, long now) {
        Successes successes = successesByTask.get(task);
        if (withoutSuccess.compareTo(PATIENCE) < 0
                || successes == null
                || now - successes.lastAt > PATIENCE.toNanos() / 2) {
            return false;
        }
        Duration longest = successes.durations.percentile(100);
        return longest != null
                && successes.task.placement().hasChoiceOfNodes()
                && withoutSuccess.compareTo(Durations.max(
                                longest.multipliedBy(TIMES_LONGEST_CALL_ON_ONE_NODE),
                                successes.task.direct().slowAfter()))
                        > 0;
    }

    /** Returns whether these late calls of one task are on several nodes, and are many together with the calls that wait behind them. */
    static boolean showHang(List<OverdueTask> lateCalls, int waitingCalls) {
        return lateCalls.size() + waitingCalls >= MANY
                && lateCalls.stream().map(OverdueTask::nodeId).distinct().count() > 1;
    }
}

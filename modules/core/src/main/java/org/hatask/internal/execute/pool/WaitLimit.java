package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides when a waiting call must leave its queue, because it could no longer finish before its deadline. Without this
 * limit, an overloaded queue starts every call just before its deadline, and no call succeeds.
 *
 * <p>A task is expected to take as long as the shortest of its last three runs. So a single slow run refuses no call, and
 * a single fast run ends the effect of a slow period. Where the durations differ between nodes, a <em>task</em> may also
 * stand for one node. Times are monotonic nanoseconds. Thread-safe.
 */
public final class WaitLimit {

    /** The time that a result or a refusal gets to reach the caller. */
    public static final Duration RESPONSE_TIME = Duration.ofMillis(250);

    private record LastRuns(long third, long second, long latest, long finishedAt) {

        long shortest() {
            return Math.min(third, Math.min(second, latest));
        }
    }

    private final Map<String, LastRuns> runsByTask = new ConcurrentHashMap<>();

    /**
     * Adds a run that has succeeded or timed out. Timeouts must count, because they are the only evidence that a task
     * has become slower while its queue is full.
     */
    public void recordRun(String task, long tookNanos, long now) {
        runsByTask.compute(
                task,
                (name, runs) -> runs == null
                        ? new LastRuns(0, 0, tookNanos, now)
                        : new LastRuns(runs.second(), runs.latest(), tookNanos, now));
    }

    /** Forgets the runs of all other tasks. */
    public void retainOnly(Set<String> tasks) {
        runsByTask.keySet().retainAll(tasks);
    }

    /** Returns whether a call that has waited since {@code since} has too little time left to start. */
    public boolean isReached(String task, long since, long deadline, long now) {
        long expected = expected(task, since);
        // The margin allows for varying durations.
        return lacksTime(expected, expected / 2 + RESPONSE_TIME.toNanos(), since, deadline, now);
    }

    /** Like {@link #isReached}, but without a margin for varying durations. Applies if no other call could use the slot better. */
    public boolean cannotFinish(String task, long since, long deadline, long now) {
        return lacksTime(expected(task, since), RESPONSE_TIME.toNanos(), since, deadline, now);
    }

    private long expected(String task, long since) {
        LastRuns runs = runsByTask.get(task);
        // Until a run finishes during the wait, the durations may come from a slow period that has ended.
        return runs == null || runs.finishedAt() - since < 0 ? 0 : runs.shortest();
    }

    /** The margin leaves at least half of the spare time for the wait. */
    private static boolean lacksTime(long expected, long margin, long since, long deadline, long now) {
        return deadline - now < expected + Math.min(margin, (deadline - since - expected) / 2);
    }
}

package org.hatask.internal.execute;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Estimates for one {@link Drain} how long a call takes, from the finished and the running attempts of the same task on
 * this node. A drain ends the running attempts before a shutdown or a change of the master. It needs the estimate to
 * decide whether a new call can finish in time.
 *
 * <p>Some tasks are quick or slow depending on their arguments. Once a task has been slow during the drain, its calls
 * are therefore also distinguished by their arguments. Thread-safe.
 */
final class CallEstimates {

    /** An attempt that takes at least this long is slow. */
    static final Duration QUICK = Duration.ofMillis(500);

    private static final int MAX_QUICK_CALLS = 4096;

    /**
     * @param longest the longest duration to expect
     * @param mayBeQuick whether the call is probably quick, or too little is known to call it slow
     */
    record Estimate(Duration longest, boolean mayBeQuick) {}

    private record CallKey(String task, int argumentsHash) {

        static CallKey of(RunningAttempt attempt) {
            return new CallKey(attempt.taskName(), attempt.argumentsHash());
        }
    }

    private final Set<RunningAttempt> runningAttempts;
    private final Function<String, @Nullable RecentDurations> durations;
    private final Duration defaultDuration;
    private final Set<CallKey> quickCalls = ConcurrentHashMap.newKeySet();
    private final Set<CallKey> slowCalls = ConcurrentHashMap.newKeySet();

    /**
     * The longest slow attempt of each task during the drain. Many quick calls would evict this value from the recent
     * durations.
     */
    private final Map<String, Duration> longestSlowDurations = new ConcurrentHashMap<>();

    /** The attempts that were running when the drain started. */
    private final Set<RunningAttempt> initialAttempts;

    /** The tasks with a slow attempt that started during the drain. Further slow calls of these tasks are likely. */
    private final Set<String> repeatedlySlowTasks = ConcurrentHashMap.newKeySet();

    /** @param defaultDuration the duration to assume for a task that has never succeeded on this node */
    CallEstimates(
            Set<RunningAttempt> runningAttempts,
            Function<String, @Nullable RecentDurations> durations,
            Duration defaultDuration) {
        this.runningAttempts = runningAttempts;
        this.durations = durations;
        this.defaultDuration = defaultDuration;
        this.initialAttempts = Set.copyOf(runningAttempts);
    }

    void recordSuccess(RunningAttempt attempt, Duration took) {
        if (took.compareTo(QUICK) >= 0) {
            markSlow(attempt, took);
        } else if (quickCalls.size() < MAX_QUICK_CALLS) {
            quickCalls.add(CallKey.of(attempt));
        }
    }

    private void markSlow(RunningAttempt attempt, Duration took) {
        slowCalls.add(CallKey.of(attempt));
        longestSlowDurations.merge(attempt.taskName(), took, Durations::max);
        if (!initialAttempts.contains(attempt)) {
            repeatedlySlowTasks.add(attempt.taskName());
        }
    }

    Estimate estimate(RunningAttempt attempt) {
        CallKey call = CallKey.of(attempt);
        List<RunningAttempt> slowAttempts = runningAttempts.stream()
                .filter(runningAttempt -> runningAttempt.taskName().equals(call.task())
                        && runningAttempt.runningFor().compareTo(QUICK) >= 0)
                .toList();
        slowAttempts.forEach(runningAttempt -> markSlow(runningAttempt, runningAttempt.runningFor()));
        // The task has been slow, but never with these arguments, with which it has already been quick.
        if (longestSlowDurations.containsKey(call.task()) && quickCalls.contains(call) && !slowCalls.contains(call)) {
            return new Estimate(QUICK, true);
        }
        RecentDurations recentDurations = durations.apply(call.task());
        Duration longestFinished =
                recentDurations == null ? null : recentDurations.sorted().percentile(100);
        // One long attempt must not block the calls of a task that is usually quick.
        Duration median =
                recentDurations == null ? null : recentDurations.sorted().percentile(50);
        Duration longest = median != null && median.compareTo(QUICK) < 0 && !repeatedlySlowTasks.contains(call.task())
                ? median
                : Durations.max(
                        longestFinished == null ? defaultDuration : longestFinished,
                        longestSlowDurations.getOrDefault(call.task(), Duration.ZERO));
        // The first call of a task is often slow only because the JVM is cold.
        boolean quickBefore = recentDurations == null
                || recentDurations.count() < 2
                || recentDurations.newest().compareTo(QUICK) < 0;
        return new Estimate(longest, slowAttempts.isEmpty() && quickBefore);
    }

    /**
     * Returns the 90th percentile of the task's recent durations, or null if the task has never succeeded on this node.
     */
    @Nullable
    Duration usualDuration(String task) {
        RecentDurations recentDurations = durations.apply(task);
        return recentDurations == null ? null : recentDurations.sorted().percentile(90);
    }
}

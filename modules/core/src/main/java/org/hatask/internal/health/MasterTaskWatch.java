package org.hatask.internal.health;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.hatask.Role;
import org.hatask.internal.cluster.NodeMarks.MasterTaskProblem;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.TaskExecutor.OpenAttempt;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@code MASTER} tasks whose attempts on this node keep failing or do not return. No other node can run these tasks, so the
 * status must show the problem even if the master stays. Times are monotonic nanoseconds. The monitor of this object guards all state.
 */
public final class MasterTaskWatch {

    /** So many failures in a row, or hanging calls, are unlikely to be single cases. */
    private static final int MANY = 5;

    /** After this time a call counts as hanging, unless its task declares a longer time. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** A streak is no longer reported after this time without a further failure. */
    private static final Duration REPORTED_FOR = Duration.ofMinutes(1);

    /** Keeps the member record small. */
    private static final int MAX_TASKS = 20;

    /**
     * The attempts of one task that have failed since its last success.
     *
     * @param timedOut whether the attempts from {@code firstAt} on have timed out. Otherwise they have thrown
     */
    private record Streak(String how, boolean timedOut, int length, long firstAt, long lastAt) {}

    private final Map<String, Streak> streaks = new HashMap<>();
    private @Nullable Long lastSuccessAt;

    /** Adds the outcome of an attempt of any kind that this node has executed. */
    public void recordRun(TaskDefinition task, Outcome outcome, long now) {
        if (task.role() != Role.MASTER) {
            return;
        }
        synchronized (this) {
            if (outcome instanceof Outcome.Succeeded) {
                streaks.remove(task.name());
                lastSuccessAt = now;
            } else if (outcome instanceof Outcome.Failed failed && FailureStreak.isEvidence(failed)) {
                addFailure(task, FailureStreak.describe(failed), false, now);
            } else if (outcome instanceof Outcome.Unknown unknown && unknown.timedOut()) {
                addFailure(task, FailureStreak.describeTimeouts(task), true, now);
            }
        }
    }

    private void addFailure(TaskDefinition task, String how, boolean timedOut, long now) {
        streaks.merge(
                task.name(),
                new Streak(how, timedOut, 1, now, now),
                // A reported text stays the same, because each change is a write of the member record.
                (earlier, next) -> new Streak(
                        earlier.length() >= MANY && earlier.timedOut() == timedOut ? earlier.how() : how,
                        timedOut,
                        earlier.length() + 1,
                        earlier.timedOut() == timedOut ? earlier.firstAt() : now,
                        now));
    }

    /** Returns the problems by task name. */
    public synchronized Map<String, MasterTaskProblem> problems(List<OpenAttempt> attempts, long now) {
        boolean nothingSucceeds = lastSuccessAt == null || now - lastSuccessAt >= PATIENCE.toNanos();
        TreeMap<String, MasterTaskProblem> problems = new TreeMap<>();
        streaks.forEach((task, streak) -> {
            if (streak.length() >= MANY && now - streak.lastAt() < REPORTED_FOR.toNanos()) {
                boolean hangs = streak.timedOut() && streak.lastAt() - streak.firstAt() >= PATIENCE.toNanos();
                problems.put(task, new MasterTaskProblem(streak.how(), hangs && nothingSucceeds));
            }
        });
        // The calls in the queue count too, because they may wait behind one hanging call of their key.
        List<OpenAttempt> late = attempts.stream()
                .filter(attempt -> attempt.age().compareTo(allowedTime(attempt.task())) >= 0)
                .toList();
        for (OpenAttempt attempt : late) {
            Duration allowed = allowedTime(attempt.task());
            if (attempt.runningFor().compareTo(allowed) >= 0) {
                problems.put(
                        attempt.task().name(),
                        new MasterTaskProblem(
                                "has not returned for more than " + Durations.format(allowed),
                                late.size() >= MANY && nothingSucceeds));
            }
        }
        while (problems.size() > MAX_TASKS) {
            problems.pollLastEntry();
        }
        return problems;
    }

    /** Stored tasks have no limit here. They are often long, and the status compares them with their earlier runs. */
    private static Duration allowedTime(TaskDefinition task) {
        Duration declaredTimeout = task.runLimits().timeout();
        boolean isLong = !declaredTimeout.equals(TaskDefinition.NO_LIMIT)
                && declaredTimeout.compareTo(TaskDefinition.LONG_TIMEOUT) >= 0;
        return Durations.max(isLong ? declaredTimeout : PATIENCE, task.slowAfter());
    }
}

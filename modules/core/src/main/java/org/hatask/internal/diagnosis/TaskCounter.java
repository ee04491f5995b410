package org.hatask.internal.diagnosis;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.WorkReport.Counts;
import org.hatask.internal.definition.NodeConcurrency;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.StartedAttempt;
import org.hatask.internal.health.FailureStreak;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Counts how the attempts on this node end, and finds the tasks that are stuck here. Times are monotonic nanoseconds. The monitor of this
 * object guards all state.
 */
public final class TaskCounter {

    /** No call is overdue before this time, except after its timeout. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final int TIMES_LONGEST_SUCCESS = 10;

    /** Fewer successes do not show how long the task may take. */
    private static final int MIN_SUCCESSES = 10;

    /** A success is forgotten after one to two times this many others, so that the long calls of one hang do not hide the next. */
    private static final int SUCCESSES_PER_PERIOD = 1000;

    private static final int STUCK_CALLS = 3;

    private static final boolean SPRING_WEB_PRESENT =
            ClassUtils.isPresent("org.springframework.web.ErrorResponse", TaskCounter.class.getClassLoader());

    /** The attempts of one task. */
    private static final class Tally {

        final TaskDefinition task;

        // These four fields cover the current round.
        int successes;
        int failures;
        int failedRetries;

        @Nullable
        String how;

        long allSuccesses;
        long longestNanos;
        long longestInLastPeriodNanos;
        long lastSuccessAt;
        int timeoutsSinceSuccess;

        Tally(TaskDefinition task) {
            this.task = task;
        }

        void addSuccess(int tasks, long tookNanos, long now) {
            if (allSuccesses++ % SUCCESSES_PER_PERIOD == 0) {
                longestInLastPeriodNanos = longestNanos;
                longestNanos = 0;
            }
            longestNanos = Math.max(longestNanos, tookNanos);
            successes += tasks;
            lastSuccessAt = now;
            timeoutsSinceSuccess = 0;
        }

        void addFailure(Attempt attempt, String newHow) {
            if (attempt.number() == 1) {
                failures++;
            } else {
                failedRetries++;
            }
            how = newHow;
        }

        void addTimeout(Attempt attempt) {
            addFailure(attempt, FailureStreak.describeTimeouts(attempt.timeout()));
            if (attempt.number() == 1) {
                timeoutsSinceSuccess++;
            }
        }

        Counts endRound(List<StartedAttempt> running, boolean sole, long now) {
            int stuckCalls = running.isEmpty() ? 0 : stuckCalls(running, now);
            String newHow = how == null && stuckCalls > 0 ? "has calls that do not return" : how;
            Counts counts = new Counts(successes, failures, failedRetries, stuckCalls, sole, newHow);
            successes = 0;
            failures = 0;
            failedRetries = 0;
            how = null;
            return counts;
        }

        private int stuckCalls(List<StartedAttempt> running, long now) {
            int overdue = 0;
            int sinceSuccess = timeoutsSinceSuccess;
            for (StartedAttempt started : running) {
                if (now - started.attempt().deadlineNanos() >= 0) {
                    overdue++;
                } else if (takesFarTooLong(started)) {
                    overdue++;
                    // An earlier call may be a long part of a fan-out whose short parts have finished.
                    boolean followsSuccess = started.runningFor().toNanos() <= now - lastSuccessAt;
                    sinceSuccess += followsSuccess && started.attempt().number() == 1 ? 1 : 0;
                }
            }
            if (overdue >= slots()) {
                return Math.max(overdue, sinceSuccess);
            }
            return sinceSuccess >= STUCK_CALLS ? sinceSuccess : 0;
        }

        private boolean takesFarTooLong(StartedAttempt started) {
            Duration longest = Duration.ofNanos(Math.max(longestNanos, longestInLastPeriodNanos));
            Duration limit = Durations.max(PATIENCE, longest.multipliedBy(TIMES_LONGEST_SUCCESS));
            Duration declared = task.direct().slowAfter();
            return allSuccesses >= MIN_SUCCESSES
                    && started.withoutProgress().compareTo(limit) > 0
                    // An ordered task has no limit of its own for slow calls.
                    && (declared.equals(TaskDefinition.NO_LIMIT)
                            || started.runningFor().compareTo(declared) > 0);
        }

        private int slots() {
            NodeConcurrency concurrency = task.stored().concurrency();
            int slots = task.flow().slots() > 0 ? task.flow().slots() : Integer.MAX_VALUE;
            return concurrency == null ? slots : Math.min(slots, concurrency.limit());
        }
    }

    private final Map<String, Tally> tallies = new HashMap<>();

    /** The timeouts up to this time are counted. */
    private long roundStart;

    public TaskCounter(long now) {
        roundStart = now;
    }

    /** Adds the outcome of an attempt of any kind that this node has executed. */
    public void recordRun(Attempt attempt, Outcome outcome, long tookNanos, long now) {
        // The application's exception is examined outside the monitor.
        String how = outcome instanceof Outcome.Failed failed && isUnexpected(attempt.task(), failed)
                ? FailureStreak.describe(failed)
                : null;
        synchronized (this) {
            switch (outcome) {
                case Outcome.Succeeded _ -> tally(attempt).addSuccess(attempt.tasks(), tookNanos, now);
                case Outcome.Failed _ when how != null -> tally(attempt).addFailure(attempt, how);
                case Outcome.Unknown unknown
                when unknown.timedOut() && isUncounted(attempt) ->
                    tally(attempt).addTimeout(attempt);
                case Outcome.Failed _,
                        Outcome.Unknown _,
                        Outcome.NotSent _,
                        Outcome.Refused _,
                        Outcome.Cancelled _,
                        Outcome.Snoozed _,
                        Outcome.Undecoded _ -> {}
            }
        }
    }

    /** Returns false for a snooze, and for an exception that the application declares as its answer to a bad request. */
    private static boolean isUnexpected(TaskDefinition task, Outcome.Failed failed) {
        return FailureStreak.isEvidence(failed)
                && task.retry().noRetryFor().stream().noneMatch(type -> type.isInstance(failed.error()))
                && !(SPRING_WEB_PRESENT && ClientErrors.includes(failed.error()));
    }

    /**
     * Returns the counts of the round, and starts the next one.
     *
     * @param isDue selects the tasks to return. The other tasks keep their counts for a later round
     * @param isSole tests whether this node cannot be compared with another one that may run the task
     */
    synchronized Map<TaskDefinition, Counts> endRound(
            List<StartedAttempt> running, Predicate<TaskDefinition> isDue, Predicate<TaskDefinition> isSole, long now) {
        for (StartedAttempt started : running) {
            Tally tally = tally(started.attempt());
            // An attempt that ignores its interrupt may never report its timeout. A joined run fails no task.
            if (now - started.attempt().deadlineNanos() >= 0
                    && isUncounted(started.attempt())
                    && started.attempt().tasks() == 1) {
                tally.addTimeout(started.attempt());
            }
        }
        roundStart = now;
        Map<String, List<StartedAttempt>> runningByTask = running.stream()
                .collect(Collectors.groupingBy(
                        started -> started.attempt().task().name()));
        Map<TaskDefinition, Counts> counts = new HashMap<>();
        tallies.forEach((name, tally) -> {
            List<StartedAttempt> ofTask = runningByTask.getOrDefault(name, List.of());
            if ((tally.successes > 0 || tally.how != null || !ofTask.isEmpty()) && isDue.test(tally.task)) {
                counts.put(tally.task, tally.endRound(ofTask, isSole.test(tally.task), now));
            }
        });
        return counts;
    }

    private boolean isUncounted(Attempt timedOut) {
        return timedOut.deadlineNanos() - roundStart > 0;
    }

    private Tally tally(Attempt attempt) {
        return tallies.computeIfAbsent(attempt.task().name(), name -> new Tally(attempt.task()));
    }
}

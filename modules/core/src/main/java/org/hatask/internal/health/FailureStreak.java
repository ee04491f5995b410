package org.hatask.internal.health;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.hatask.SnoozeException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.SeparateCommitException;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Counts the attempts that have failed in a row on one node, and spaces the trials there. A streak covers either one task or all tasks.
 * Times are monotonic nanoseconds. The monitor of this object guards all state.
 */
public final class FailureStreak {

    private static final int FAILURES_TO_MARK = 10;

    /** For a task that often fails. With ten, a task that fails half of its attempts would mark a node every 2,000 attempts. */
    private static final int FAILURES_TO_MARK_IF_USUAL = 30;

    private static final int FAILURES_TO_MARK_ALL_TASKS = 20;

    /** How many failures of one task count for all tasks, so that a few tasks cannot exclude a node from the others. */
    private static final int FAILURES_PER_TASK = 5;

    private static final Duration FIRST_PAUSE = Duration.ofSeconds(5);

    /** A prime number, so that a task with a regular interval neither always meets nor always misses its trial. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(29);

    /** An unused trial lapses after this time. Otherwise every attempt of a rare task would be a trial. */
    private static final Duration TRIAL_OFFERED_FOR = Duration.ofSeconds(3);

    private static final Duration PAUSE_IF_KEY_HALTS = Duration.ofMinutes(10);
    private static final Duration SHORTEST_MARK = Duration.ofMinutes(1);

    /** Which attempts a streak counts. */
    enum Scope {
        ONE_TASK,
        ALL_TASKS
    }

    private final Scope scope;
    private final Map<String, Long> failuresByTask = new HashMap<>();

    /** Failures count as usual for the task until it has succeeded this many more times. */
    private int successesUntilUnusual;

    private boolean hasHaltedKey;
    private long firstFailureAt;
    private @Nullable Long lastOutcomeAt;
    private @Nullable Long lastSuccessAt;
    private @Nullable String reason;
    private Duration pause = FIRST_PAUSE;
    private @Nullable Long trialAt;

    FailureStreak(Scope scope) {
        this.scope = scope;
    }

    synchronized void addSuccess(long now) {
        if (hasFailedLast()) {
            successesUntilUnusual = reason == null ? FAILURES_TO_MARK : 0;
            failuresByTask.clear();
        }
        successesUntilUnusual = Math.max(0, successesUntilUnusual - 1);
        hasHaltedKey = false;
        lastOutcomeAt = now;
        lastSuccessAt = now;
        reason = null;
        pause = FIRST_PAUSE;
        trialAt = null;
    }

    synchronized void addFailure(TaskDefinition task, String how, long now) {
        if (!hasFailedLast()) {
            firstFailureAt = now;
        }
        failuresByTask.merge(task.name(), 1L, Long::sum);
        hasHaltedKey |= haltsKey(task);
        lastOutcomeAt = now;
        if (reason == null && isLongEnoughToMark(task)) {
            reason = how;
            startFirstPause(now);
        }
    }

    private boolean isLongEnoughToMark(TaskDefinition task) {
        if (scope == Scope.ONE_TASK) {
            return failuresByTask.getOrDefault(task.name(), 0L)
                    >= (successesUntilUnusual > 0 ? FAILURES_TO_MARK_IF_USUAL : FAILURES_TO_MARK);
        }
        long counted = failuresByTask.values().stream()
                .mapToLong(failures -> Math.min(failures, FAILURES_PER_TASK))
                .sum();
        return counted >= FAILURES_TO_MARK_ALL_TASKS;
    }

    /** Returns whether one failed attempt halts the later tasks of its key. */
    private static boolean haltsKey(TaskDefinition task) {
        return task.isDurable() && task.flow().isOrdered() && task.retry().maxAttempts() == 1;
    }

    /** Returns how an attempt has failed, or null if its outcome is no evidence against the node. */
    synchronized @Nullable String describeFailure(Duration timeout, Outcome outcome, long tookNanos, long now) {
        if (outcome instanceof Outcome.Failed failed) {
            // After a switchover, the pools of all nodes keep some connections to the former primary.
            return isEvidence(failed) && !DatabaseOutages.isReadOnly(failed) ? describe(failed) : null;
        }
        return hasHung(timeout, outcome, tookNanos, now) ? describeTimeouts(timeout) : null;
    }

    /** Returns false for a snooze, and for the rejection of a user, an argument or a caller's transaction. */
    public static boolean isEvidence(Outcome.Failed failed) {
        return failed.rejectionTypes().isEmpty()
                && !failed.isCausedBy(SnoozeException.class)
                && !failed.isCausedBy(SeparateCommitException.class);
    }

    /** Omits the message, because it may contain the application's data, which must not reach the coordination store. */
    public static String describe(Outcome.Failed failed) {
        return "keeps failing with " + failed.typeNames().stream().findFirst().orElse("an exception");
    }

    public static String describeTimeouts(Duration timeout) {
        return "keeps running into its timeout of " + Durations.format(timeout);
    }

    /**
     * Distinguishes a hang from overload, under which attempts lose their time in a queue, or others succeed meanwhile. Only the
     * first attempt of a streak must run for its whole timeout, because later ones queue behind the hanging attempts.
     */
    private boolean hasHung(Duration timeout, Outcome outcome, long tookNanos, long now) {
        boolean timedOut = outcome instanceof Outcome.Unknown unknown && unknown.timedOut();
        return timedOut
                && (hasFailedLast()
                        || (ranWholeTimeout(timeout, tookNanos)
                                && !hasOutcomeWithin(Duration.ofNanos(tookNanos), now)));
    }

    static boolean ranWholeTimeout(Duration timeout, long tookNanos) {
        return tookNanos >= 0.9 * timeout.toNanos();
    }

    /**
     * Returns how the attempts keep failing, or null. A mark that no attempt confirms expires. It lasts as long as the failures have
     * lasted, so that the mark of a rare task does not expire between two attempts.
     */
    synchronized @Nullable String mark(long now) {
        if (reason == null || lastOutcomeAt == null) {
            return null;
        }
        Duration lifetime = Durations.max(SHORTEST_MARK, Duration.ofNanos(lastOutcomeAt - firstFailureAt));
        return hasOutcomeWithin(hasHaltedKey ? lifetime.plus(PAUSE_IF_KEY_HALTS) : lifetime, now) ? reason : null;
    }

    synchronized boolean hasOutcomeWithin(Duration period, long now) {
        return lastOutcomeAt != null && now - lastOutcomeAt < period.toNanos();
    }

    synchronized boolean hasSucceededSince(long time) {
        return lastSuccessAt != null && lastSuccessAt - time >= 0;
    }

    synchronized boolean hasFailedLast() {
        return !failuresByTask.isEmpty();
    }

    /** Returns whether the task may be a trial now. If the mark comes from the member record, the first query starts the pause. */
    synchronized boolean isTrialDue(TaskDefinition task, long now) {
        long next = startFirstPause(now);
        while (now - next >= TRIAL_OFFERED_FOR.toNanos()) {
            next = startNextPause(now);
        }
        return now - next >= 0 && !(haltsKey(task) && hasOutcomeWithin(PAUSE_IF_KEY_HALTS, now));
    }

    /** Starts the first pause unless it has started, and returns the time of the next trial. */
    private long startFirstPause(long now) {
        if (trialAt == null) {
            trialAt = now + pause.toNanos();
        }
        return trialAt;
    }

    /** Ends the current trial, and returns the time of the next. */
    synchronized long startNextPause(long now) {
        long current = startFirstPause(now);
        pause = Durations.min(pause.plus(pause), LONGEST_PAUSE);
        trialAt = current + pause.toNanos();
        return trialAt;
    }
}

package org.hatask.internal.health;

import java.time.Duration;
import org.hatask.Role;
import org.hatask.SnoozeException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Counts the attempts of one task that have failed in a row on one node, and spaces the trials there. Times are monotonic
 * nanoseconds. The monitor of this object guards all state.
 */
final class FailureStreak {

    private static final int FAILURES_TO_MARK = 10;

    /** Without this limit, a node that fails most attempts would raise its own threshold and never be marked. */
    private static final int MOST_FAILURES_TO_MARK = 30;

    /** Lower than for exceptions, because each timeout takes long and no other node serves the task meanwhile. */
    private static final int MASTER_TIMEOUTS_TO_MARK = 5;

    /** Timeouts that lie closer together can be the end of one peak. */
    private static final Duration MASTER_TIMEOUTS_SPAN = Duration.ofSeconds(3);

    /** The weight of the latest success in {@link #usualLength}. */
    private static final double LEARNING_RATE = 1.0 / 16;

    private static final Duration FIRST_PAUSE = Duration.ofSeconds(5);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

    /** For a rare task, the pauses grow to this many gaps between its attempts. Otherwise every attempt would be a trial. */
    private static final int GAPS_PER_PAUSE = 10;

    private final boolean forMaster;
    private Duration longestPause = LONGEST_PAUSE;
    private long longestGap;
    private long length;

    /** The average number of failures between two successes. A task that often fails needs a longer streak for a mark. */
    private double usualLength;

    private long firstFailureAt;
    private @Nullable Long lastOutcomeAt;
    private @Nullable String reason;
    private Duration pause = FIRST_PAUSE;
    private @Nullable Long trialAt;
    private long markedAt;

    FailureStreak(TaskDefinition task) {
        forMaster = task.role() == Role.MASTER;
    }

    /** Adds an outcome. An exception of a {@code MASTER} task ends the streak, because no other node can be compared. */
    synchronized void record(TaskDefinition task, Outcome outcome, long tookNanos, long now) {
        if (forMaster && reason != null && mark(now) == null) {
            // A former master gets no trials, so no success could end its streak.
            length = 0;
            reason = null;
        }
        if (outcome instanceof Outcome.Succeeded || (forMaster && outcome instanceof Outcome.Failed)) {
            boolean wasOutage = trialAt != null && now - markedAt >= FIRST_PAUSE.toNanos();
            if (!wasOutage) {
                usualLength += (Math.min(length, failuresToMark()) - usualLength) * LEARNING_RATE;
            }
            longestGap = 0;
            longestPause = LONGEST_PAUSE;
            length = 0;
            lastOutcomeAt = now;
            reason = null;
            pause = FIRST_PAUSE;
            trialAt = null;
        } else if (outcome instanceof Outcome.Failed failed) {
            if (isEvidence(failed)) {
                addFailure(describe(failed), now);
            }
        } else if (hasHung(task, outcome, tookNanos, now)) {
            addFailure(describeTimeouts(task), now);
        }
    }

    /** Returns false for a snooze, and for the rejection of a user or an argument. */
    static boolean isEvidence(Outcome.Failed failed) {
        return failed.rejectionTypes().isEmpty() && !failed.isCausedBy(SnoozeException.class);
    }

    /** Omits the message, because it may contain the application's data, which must not reach the coordination store. */
    static String describe(Outcome.Failed failed) {
        return "keeps failing with " + failed.typeNames().stream().findFirst().orElse("an exception");
    }

    static String describeTimeouts(TaskDefinition task) {
        return "keeps running into its timeout of " + task.timeoutText();
    }

    /**
     * Distinguishes a hang from overload, under which attempts lose their time in a queue, or others succeed meanwhile. Only the
     * first attempt of a streak must run for its whole timeout, because later ones queue behind the hanging attempts.
     */
    private boolean hasHung(TaskDefinition task, Outcome outcome, long tookNanos, long now) {
        boolean timedOut = outcome instanceof Outcome.Unknown unknown && unknown.timedOut();
        boolean ranWholeTimeout = tookNanos >= 0.9 * task.timeout().toNanos();
        return timedOut && (length > 0 || (ranWholeTimeout && !hasOutcomeWithin(Duration.ofNanos(tookNanos), now)));
    }

    private void addFailure(String how, long now) {
        if (length++ == 0) {
            firstFailureAt = now;
        } else if (trialAt == null && lastOutcomeAt != null && !forMaster) {
            scalePauses(now - lastOutcomeAt, now - firstFailureAt);
        }
        lastOutcomeAt = now;
        boolean isLong = forMaster
                ? length >= MASTER_TIMEOUTS_TO_MARK && now - firstFailureAt >= MASTER_TIMEOUTS_SPAN.toNanos()
                : length >= failuresToMark();
        if (isLong && reason == null) {
            reason = how;
            startFirstPause(now);
        }
    }

    /** Ignores the longest gap, because an idle period between two bursts does not make a task rare. */
    private void scalePauses(long gap, long sumOfGaps) {
        longestGap = Math.max(longestGap, gap);
        Duration scaled = Duration.ofNanos((sumOfGaps - longestGap) / Math.max(1, length - 2) * GAPS_PER_PAUSE);
        pause = Durations.max(FIRST_PAUSE, scaled.dividedBy(2));
        longestPause = Durations.max(LONGEST_PAUSE, scaled);
    }

    private void startFirstPause(long now) {
        if (trialAt == null) {
            markedAt = now;
            trialAt = now + pause.toNanos();
        }
    }

    private long failuresToMark() {
        return Math.min(Math.round(FAILURES_TO_MARK * (1 + usualLength)), MOST_FAILURES_TO_MARK);
    }

    /** Returns how the task keeps failing, or null. A mark that no attempt confirms expires. */
    synchronized @Nullable String mark(long now) {
        return reason != null && hasOutcomeWithin(longestPause.plus(longestPause), now) ? reason : null;
    }

    synchronized boolean hasOutcomeWithin(Duration period, long now) {
        return lastOutcomeAt != null && now - lastOutcomeAt < period.toNanos();
    }

    synchronized boolean hasFailedLast() {
        return length > 0;
    }

    /** Returns whether the pause is over. If the mark comes from the member record, the first query starts the pause. */
    synchronized boolean isTrialDue(long now) {
        startFirstPause(now);
        return trialAt != null && now - trialAt >= 0;
    }

    synchronized void startTrial(long now) {
        pause = Durations.min(pause.plus(pause), longestPause);
        trialAt = now + pause.toNanos();
    }
}

package org.hatask;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A schedule as it was when it was looked up. Times are those of the store's clock.
 *
 * @param task name of the task
 * @param id its id among the schedules of the task; empty for what {@code @Scheduled} says
 * @param timings when it is due: at each of their times
 * @param declared what the application says, where an operator has ordered other timings; null otherwise
 * @param misfire what becomes of times at which nobody could begin it
 * @param state {@link TaskState#PENDING} while it waits for its next time, else how far its run has come
 * @param next the planned time for which it waits, or runs
 * @param dueAt when it begins; earlier or later than {@code next} where an operator lets it run now, or it is tried again
 * @param last the last attempt, which may go on; null before the first
 * @param totals since it was made
 * @param paused whether an operator has paused this schedule or its whole task
 */
public record HaSchedule(
        String task,
        String id,
        List<Timing> timings,
        @Nullable List<Timing> declared,
        Misfire misfire,
        TaskState state,
        Instant next,
        Instant dueAt,
        @Nullable Run last,
        Totals totals,
        boolean paused) {

    /**
     * @param runs that have ended, however many attempts each took
     * @param failed those of them that did not succeed and were not cancelled
     * @param missed planned times that got no run of their own within ten seconds
     * @param missedFrom the first of those that were missed last; null when none was
     */
    public record Totals(
            long runs, long failed, long missed, @Nullable Instant missedFrom) {}

    /**
     * @param node id of the node
     * @param endedAt null while it goes on
     * @param outcome such as {@code SUCCEEDED}, {@code FAILED} or {@code LOST}; null while it goes on
     * @param error what went wrong, in words, or null
     */
    public record Run(
            String node,
            Instant startedAt,
            @Nullable Instant endedAt,
            @Nullable String outcome,
            @Nullable String error) {}
}

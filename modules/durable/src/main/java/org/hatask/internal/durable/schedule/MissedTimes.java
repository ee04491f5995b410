package org.hatask.internal.durable.schedule;

import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.definition.CronTimes.NoProgressException;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * The scheduled times that have passed during a pause, and what the misfire policy would do if the schedule were resumed now.
 *
 * @param first the earliest {@value #MAX_NAMED} times
 * @param count the number of times, up to {@value #MAX_COUNTED}
 * @param hasMore whether more times have passed than were counted
 * @param runs how many runs make up for the counted times. A single run is for the first time
 */
public record MissedTimes(List<Instant> first, int count, boolean hasMore, int runs) {

    private static final int MAX_NAMED = 5;

    /** Low, because a page may list many paused schedules. */
    private static final int MAX_COUNTED = 100;

    /**
     * Returns null if each passed time has had its run.
     *
     * @param run the task of the current run, or null
     */
    static @Nullable MissedTimes of(Schedule schedule, @Nullable TaskRecord run, Instant now) {
        Timetable left = timesWithoutRun(schedule, run, now);
        if (left == null) {
            return null;
        }
        List<Instant> times = Stream.iterate(
                        left, each -> !each.next().isAfter(now), each -> each.lookAhead(StoredTimes.NEVER))
                .limit(MAX_COUNTED + 1)
                .map(Timetable::next)
                .toList();
        int count = Math.min(times.size(), MAX_COUNTED);
        int runs = switch (MissedRuns.policy(left, schedule.misfire())) {
            case RUN_ALL -> count;
            case RUN_ONCE -> 1;
            case SKIP -> isLate(schedule, run, now) ? 0 : 1;
        };
        return new MissedTimes(times.stream().limit(MAX_NAMED).toList(), count, times.size() > count, runs);
    }

    /** Returns the schedule without the missed times, which it only counts. A run that has started continues. */
    static Schedule skip(Schedule schedule, @Nullable TaskRecord run, Instant now) {
        Timetable left = timesWithoutRun(schedule, run, now);
        if (left == null) {
            return schedule;
        }
        return schedule.edit(draft -> {
            draft.history = draft.history.withMissed(left.countPassedTimes(now), left.next());
            if (run != null && isPlannedAndStarted(schedule, run)) {
                draft.timetable = draft.timetable.withoutTimesAfterNext(now);
            } else {
                draft.history = draft.history.withLastRunFor(left.next());
                draft.timetable = left.advance(now, now);
            }
        });
    }

    /** Returns the timetable from the first time that no started run covers; null unless that time is known and has passed. */
    private static @Nullable Timetable timesWithoutRun(Schedule schedule, @Nullable TaskRecord run, Instant now) {
        Timetable left = schedule.timetable();
        if (run != null && isPlannedAndStarted(schedule, run)) {
            try {
                left = left.afterRun(schedule.misfire(), RunHistory.startOf(run), now);
            } catch (NoProgressException e) {
                return null;
            }
        }
        return left.next().isAfter(now) || (run == null && schedule.hasRun(Schedule.RunKind.PLANNED)) ? null : left;
    }

    private static boolean isPlannedAndStarted(Schedule schedule, TaskRecord run) {
        return schedule.isForNextTime(run) && (run.attempt() > 0 || !run.state().isOpen());
    }

    /** A time that waits for another run is not late. A pause of the whole name lets the schedule store its run, which then waits. */
    private static boolean isLate(Schedule schedule, @Nullable TaskRecord run, Instant now) {
        Instant startable = StoredTimes.later(
                schedule.timetable().next(), schedule.history().busyUntil());
        return run == null
                ? schedule.run() == null && schedule.isLate(now, startable, now)
                : schedule.isForNextTime(run)
                        && run.attempt() == 0
                        && schedule.isLate(run.submittedAt(), startable, now);
    }
}

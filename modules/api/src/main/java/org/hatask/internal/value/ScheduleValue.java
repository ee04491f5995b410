package org.hatask.internal.value;

import java.time.Instant;
import java.util.List;
import org.hatask.HaSchedule;
import org.hatask.Misfire;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.jspecify.annotations.Nullable;

/** Implements {@link HaSchedule}. */
public record ScheduleValue(
        String task,
        String id,
        List<Timing> timings,
        @Nullable List<Timing> declared,
        Misfire misfire,
        TaskState state,
        @Nullable Instant nextTime,
        @Nullable Instant dueAt,
        @Nullable Run last,
        List<Run> recentRuns,
        @Nullable Instant failedAt,
        Totals totals,
        boolean paused,
        boolean ended)
        implements HaSchedule {

    /** Implements {@link HaSchedule.Totals}. */
    public record TotalsValue(
            long runs, long failed, long missed, @Nullable Instant missedFrom) implements Totals {}

    /** Implements {@link HaSchedule.Run}. */
    public record RunValue(
            Instant scheduledTime,
            Instant startedAt,
            @Nullable Instant endedAt,
            int attempts,
            String node,
            @Nullable Outcome outcome,
            @Nullable String error)
            implements Run {}
}

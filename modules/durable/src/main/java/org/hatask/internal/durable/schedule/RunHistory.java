package org.hatask.internal.durable.schedule;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.hatask.HaSchedule;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.value.ScheduleValue;
import org.jspecify.annotations.Nullable;

/**
 * Holds what a schedule keeps of its finished runs. The tasks of these runs are deleted after their retention.
 *
 * @param recent the latest runs that have started, newest first
 * @param failedRunId the failed run that the schedule reports, or null
 * @param busyUntil until when the next run could not start, because of the last run or a put after the first time; or null
 * @param lastRunFor the latest scheduled time that has had its planned run, also before a removal; {@link Instant#EPOCH} if none has
 */
public record RunHistory(
        HaSchedule.Totals totals,
        List<PastRun> recent,
        @Nullable String failedRunId,
        @Nullable Instant busyUntil,
        Instant lastRunFor) {

    static final RunHistory NONE =
            new RunHistory(new ScheduleValue.TotalsValue(0, 0, 0, null), List.of(), null, null, Instant.EPOCH);

    private static final int RECENT_RUNS = 20;

    /** A finished run with the id of its task. */
    public record PastRun(String id, HaSchedule.Run run) {

        public PastRun {
            // Stored JSON may lack any field.
            Stream.of(id, run.scheduledTime(), run.startedAt(), run.endedAt()).forEach(Objects::requireNonNull);
        }
    }

    /**
     * Adds a finished run.
     *
     * @param missed the number of scheduled times that the run covers too late
     */
    RunHistory with(TaskRecord run, int missed) {
        TaskAttempt last = run.lastAttempt();
        HaSchedule.Totals counted = new ScheduleValue.TotalsValue(
                totals.runs() + (last != null || hasFailed(run) ? 1 : 0),
                totals.failed() + (hasFailed(run) ? 1 : 0),
                totals.missed() + missed,
                missed > 0 ? scheduledFor(run) : totals.missedFrom());
        if (last == null) {
            return new RunHistory(counted, recent, failedRunId, busyUntil, lastRunFor);
        }
        HaSchedule.Run finished = view(run, last, endOf(run));
        List<PastRun> runs = Stream.concat(Stream.of(new PastRun(run.id(), finished)), recent.stream())
                .limit(RECENT_RUNS)
                .toList();
        return new RunHistory(counted, runs, failedRunId, endOfWork(run), lastRunFor);
    }

    /** Returns the run as the public API exposes it. */
    static HaSchedule.Run view(TaskRecord run, TaskAttempt last, @Nullable Instant endedAt) {
        TaskAttempt.End end = last.reportedEnd();
        HaSchedule.Outcome outcome = end == null ? null : HaSchedule.Outcome.valueOf(end.name());
        return new ScheduleValue.RunValue(
                scheduledFor(run), startOf(run), endedAt, last.number(), last.node(), outcome, last.error());
    }

    RunHistory without(String runId) {
        List<PastRun> others =
                recent.stream().filter(run -> !run.id().equals(runId)).toList();
        return new RunHistory(totals, others, failedRunId, busyUntil, lastRunFor);
    }

    RunHistory withMissed(int times, Instant from) {
        HaSchedule.Totals counted =
                new ScheduleValue.TotalsValue(totals.runs(), totals.failed(), totals.missed() + times, from);
        return new RunHistory(counted, recent, failedRunId, busyUntil, lastRunFor);
    }

    RunHistory withFailedRun(@Nullable String runId) {
        return new RunHistory(totals, recent, runId, busyUntil, lastRunFor);
    }

    RunHistory withBusyUntil(Instant time) {
        return new RunHistory(totals, recent, failedRunId, time, lastRunFor);
    }

    RunHistory withLastRunFor(Instant time) {
        return new RunHistory(totals, recent, failedRunId, busyUntil, time);
    }

    /** Returns the end of the run, or the start of a period in which no node executed the run. No node could then start the next run either. */
    private static Instant endOfWork(TaskRecord run) {
        Instant end = startOf(run);
        boolean wasInterrupted = false;
        for (TaskAttempt attempt : run.attempts()) {
            if (attempt.end() == TaskAttempt.End.LOST
                    || (wasInterrupted && MissedRuns.isLate(end, attempt.startedAt()))) {
                break;
            }
            wasInterrupted = attempt.wasInterruptedOrLost();
            end = StoredTimes.later(end, attempt.endedAt());
        }
        return end;
    }

    static boolean hasFailed(TaskRecord run) {
        return run.state() == TaskState.FAILED || run.state() == TaskState.PARKED;
    }

    static Instant scheduledFor(TaskRecord run) {
        return run.scheduledTime().orElse(run.submittedAt());
    }

    /** Returns the start of the first attempt, or the end of a run without an attempt. */
    static Instant startOf(TaskRecord run) {
        return run.attempts().isEmpty() ? endOf(run) : run.attempts().get(0).startedAt();
    }

    /** Returns when the run finished or was parked. */
    static Instant endOf(TaskRecord run) {
        return StoredTimes.later(run.startedAt(), run.endedAt() != null ? run.endedAt() : run.failedAt());
    }
}

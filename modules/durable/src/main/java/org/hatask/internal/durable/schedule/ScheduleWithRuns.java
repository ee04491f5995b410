package org.hatask.internal.durable.schedule;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.HaSchedule;
import org.hatask.TaskState;
import org.hatask.internal.definition.CronTimes.NoProgressException;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.schedule.Schedules.ScheduleView;
import org.hatask.internal.value.ScheduleValue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stored schedule with the tasks that it refers to. It computes what the application and an operator see.
 *
 * @param run the task of the current run, or null
 * @param failed the task of the last failed run, or null
 * @param paused whether the schedule or its task name is paused
 */
record ScheduleWithRuns(
        Schedule schedule,
        @Nullable TaskRecord run,
        @Nullable TaskRecord failed,
        boolean paused) {

    private static final Logger log = LoggerFactory.getLogger(ScheduleWithRuns.class);

    static ScheduleWithRuns of(Schedule schedule, Map<String, TaskRecord> runs, Set<String> pausedTasks) {
        String failedRunId = schedule.history().failedRunId();
        TaskRecord run = schedule.run() == null ? null : runs.get(schedule.run().id());
        TaskRecord failed = failedRunId == null ? null : runs.get(failedRunId);
        if (run != null && !run.state().isOpen()) {
            try {
                // The scheduler is about to store this change.
                return of(schedule.afterRun(run, failed), runs, pausedTasks);
            } catch (NoProgressException e) {
                log.debug("Schedule {} is shown with its finished run", schedule.identity(), e);
            }
        }
        boolean paused =
                schedule.paused() || pausedTasks.contains(schedule.identity().task());
        return new ScheduleWithRuns(schedule, run, failed, paused);
    }

    /** Returns the schedule for the application. */
    HaSchedule value() {
        RunHistory history = schedule.history();
        return new ScheduleValue(
                schedule.identity().task(),
                schedule.identity().id(),
                schedule.timetable().timings(),
                schedule.declaredTimings(),
                schedule.misfire(),
                run == null ? TaskState.PENDING : run.state(),
                isDropped() ? null : unlessNever(schedule.timetable().next()),
                unlessNever(run != null ? run.view().dueAt() : schedule.dueAt()),
                lastRun(),
                history.recent().stream().map(RunHistory.PastRun::run).toList(),
                failed == null ? null : failed.failedAt(),
                history.totals(),
                paused,
                isDropped() || schedule.timetable().hasEnded());
    }

    /** Returns the schedule for an operator. This costs more than {@link #value}, because it counts the missed times of a pause. */
    ScheduleView view(Instant now) {
        List<String> ids =
                schedule.history().recent().stream().map(RunHistory.PastRun::id).toList();
        return new ScheduleView(
                value(),
                schedule.timetable().zone(),
                ids,
                run != null && run.attempt() > 0
                        ? run.id()
                        : ids.stream().findFirst().orElse(null),
                failed != null && Scheduler.isUnresolved(failed) ? failed.id() : null,
                paused && !isDropped() ? MissedTimes.of(schedule, run, now) : null);
    }

    private boolean isDropped() {
        return schedule.identity().isDeclared() && !schedule.isActive();
    }

    private static @Nullable Instant unlessNever(@Nullable Instant time) {
        return StoredTimes.NEVER.equals(time) ? null : time;
    }

    private HaSchedule.@Nullable Run lastRun() {
        TaskAttempt attempt = run == null ? null : run.lastAttempt();
        if (run != null && attempt != null) {
            return RunHistory.view(run, attempt, attempt.endedAt());
        }
        List<RunHistory.PastRun> recent = schedule.history().recent();
        return recent.isEmpty() ? null : recent.getFirst().run();
    }
}

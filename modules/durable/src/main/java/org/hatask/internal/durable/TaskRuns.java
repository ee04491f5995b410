package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.hatask.HaSchedule;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.execute.ScheduledTimes;
import org.jspecify.annotations.Nullable;

/**
 * Describes the current run of a stored task. A schedule has one run for each planned time, and any other task has a single run.
 *
 * <p>A run consists of one or more attempts. A schedule reuses one {@link TaskRecord} for all its runs, and {@code attemptsBefore}
 * counts the attempts of the earlier runs.
 */
public final class TaskRuns {

    private static final char RUN_SEPARATOR = '@';

    private TaskRuns() {}

    /** Returns when the last attempt started, or the submission time if there is no attempt yet. */
    static Instant startedAt(TaskRecord task) {
        TaskAttempt last = lastAttempt(task);
        return last == null ? task.submittedAt() : last.startedAt();
    }

    /**
     * Returns the task id that the running method sees. For a schedule, this id is the same for all attempts of one run and differs between
     * runs.
     */
    public static String runId(TaskRecord task) {
        Recurrence schedule = Recurrence.ofNullable(task);
        if (schedule == null) {
            return task.id();
        }
        return task.id()
                + RUN_SEPARATOR
                + (schedule.isManualRun() ? "ordered-" + (task.attemptsBefore() + 1) : schedule.next());
    }

    /** Returns the planned time of the current run, if this is a schedule or a task that Spring's scheduler has submitted. */
    static Optional<Instant> scheduledTime(TaskRecord task) {
        Recurrence schedule = Recurrence.ofNullable(task);
        if (schedule != null) {
            return Optional.of(schedule.scheduledTime());
        }
        return task.key() != null && task.key().startsWith(Schedules.KEY + RUN_SEPARATOR)
                ? ScheduledTimes.parse(task.key())
                : Optional.empty();
    }

    /** Returns the id of the stored task to which a {@linkplain #runId run id} belongs. */
    public static String taskIdOf(String runId) {
        int end = runId.indexOf(RUN_SEPARATOR);
        return end < 0 ? runId : runId.substring(0, end);
    }

    /** Returns the number of the last attempt. For a schedule, only the attempts of the current run are counted. */
    public static int runAttempt(TaskRecord task) {
        return task.recurrence() == null ? task.attempt() : task.attempt() - task.attemptsBefore();
    }

    /** Returns whether the task starts again if its last attempt is interrupted or lost. */
    static boolean rerunsOnNodeLoss(TaskRecord task) {
        TaskAttempt last = lastAttempt(task);
        return last != null && last.onNodeLoss() == NodeLoss.RERUN;
    }

    /** Returns whether another node may have started the task or its next run by this time, if the current attempt is considered lost. */
    static boolean mayRunElsewhere(TaskRecord task, Instant now) {
        Recurrence schedule = Recurrence.ofNullable(task);
        return rerunsOnNodeLoss(task) || schedule != null && schedule.isDueAgain(now);
    }

    /** Returns whether a run of the schedule was claimed or started by an operator, and has not finished. */
    static boolean hasRunInProgress(TaskRecord task) {
        Recurrence schedule = Recurrence.ofNullable(task);
        return schedule != null
                && (task.state() != TaskState.PENDING
                        || task.attempt() > task.attemptsBefore()
                        || schedule.isManualRun());
    }

    /** Returns the message of the failure or, after a retry, of the last attempt that has one; null if there is none. */
    @Nullable
    static String lastError(TaskRecord task) {
        return task.failure() != null
                ? task.failure().message()
                : task.attempts().stream()
                        .map(TaskAttempt::error)
                        .filter(Objects::nonNull)
                        .reduce((earlier, later) -> later)
                        .orElse(null);
    }

    /**
     * Returns whether the signature marks a dormant schedule, which is a schedule that no live node declares. Such a
     * schedule is not meant to run.
     */
    static boolean isDormantSignature(String signature) {
        return signature.startsWith(TaskRecord.DORMANT_PREFIX);
    }

    /** Returns the finished runs among the attempts of a schedule, newest first. The last attempt of each run has a scheduled time. */
    static List<HaSchedule.FinishedRun> finishedRuns(TaskRecord schedule) {
        List<HaSchedule.FinishedRun> runs = new ArrayList<>();
        TaskAttempt first = null;
        int previousNumber = 0;
        for (TaskAttempt attempt : schedule.attempts()) {
            if (attempt.number() != previousNumber + 1) {
                // A record keeps its very first attempt, which is no longer recent.
                runs.clear();
                first = null;
            }
            previousNumber = attempt.number();
            first = first == null ? attempt : first;
            if (attempt.scheduledTime() != null && attempt.endedAt() != null && attempt.end() != null) {
                runs.add(
                        0,
                        new HaSchedule.FinishedRun(
                                attempt.scheduledTime(),
                                first.startedAt(),
                                Duration.between(first.startedAt(), attempt.endedAt()),
                                attempt.number() - first.number() + 1,
                                attempt.nodeId(),
                                attempt.end().name(),
                                attempt.error()));
                first = null;
            }
        }
        return List.copyOf(runs);
    }

    static @Nullable TaskAttempt lastAttempt(TaskRecord task) {
        List<TaskAttempt> attempts = task.attempts();
        return attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
    }
}

package org.hatask.internal.durable;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.hatask.NodeLoss;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/** Describes the attempts of a stored task. */
public final class TaskRuns {

    private TaskRuns() {}

    /** Returns when the last attempt started, or the submission time if there is no attempt yet. */
    public static Instant startedAt(TaskRecord task) {
        TaskAttempt last = lastAttempt(task);
        return last == null ? task.submittedAt() : last.startedAt();
    }

    /** Returns the planned time if a schedule has submitted the task. */
    public static Optional<Instant> scheduledTime(TaskRecord task) {
        return Optional.ofNullable(task.schedule()).map(ScheduledRun::scheduledFor);
    }

    /** Returns whether the task starts again if its last attempt is interrupted or lost. */
    static boolean rerunsOnNodeLoss(TaskRecord task) {
        TaskAttempt last = lastAttempt(task);
        return last != null && last.onNodeLoss() == NodeLoss.RERUN;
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

    public static @Nullable TaskAttempt lastAttempt(TaskRecord task) {
        List<TaskAttempt> attempts = task.attempts();
        return attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
    }
}

package org.hatask.internal.durable.admin;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * Selects the tasks of a search or a command. A null component selects all tasks. The store finds some components {@linkplain #query in an index}, and
 * {@link #test} checks the other components.
 *
 * @param states empty for all states
 * @param error the id or the type of an {@link ErrorGroup}
 * @param unresolved whether to select only the tasks with an unresolved failure
 * @param asOf selects only the tasks that were already in one of the states at this time
 * @param failedFrom see {@link TaskQuery#failedFrom}
 */
public record TaskFilter(
        @Nullable String task,
        Set<TaskState> states,
        TaskQuery.@Nullable Key key,
        @Nullable String error,
        boolean unresolved,
        @Nullable Instant asOf,
        @Nullable Instant failedFrom)
        implements Predicate<TaskRecord> {

    /** Returns the query for one page of the tasks to test. */
    TaskQuery query(TaskQuery.@Nullable Position after, int atMost) {
        return failedFrom == null
                ? new TaskQuery(task, states, key, null, after, atMost)
                : new TaskQuery(task, Set.of(), null, failedFrom, after, atMost);
    }

    @Override
    public boolean test(TaskRecord candidate) {
        return includes(candidate.state())
                && (key == null || key.matches(candidate))
                && (!unresolved || candidate.failedAt() != null)
                && (asOf == null
                        || stateAt(candidate, asOf).filter(this::includes).isPresent())
                && (error == null || hasError(candidate, error));
    }

    private boolean includes(TaskState state) {
        return states.isEmpty() || states.contains(state);
    }

    private static boolean hasError(TaskRecord task, String idOrType) {
        return Optional.ofNullable(task.failure())
                .map(ErrorGroup::of)
                .filter(group -> group.type().equals(idOrType) || group.id().equals(idOrType))
                .isPresent();
    }

    /** Derives the earlier state of a task from its times. Returns empty if the task was submitted, finished, parked or retried later. */
    private static Optional<TaskState> stateAt(TaskRecord task, Instant time) {
        if (task.submittedAt().isAfter(time)) {
            return Optional.empty();
        }
        if (!task.state().isOpen()) {
            Instant since = task.endedAt() != null ? task.endedAt() : task.failedAt();
            return since != null && since.isAfter(time) ? Optional.empty() : Optional.of(task.state());
        }
        TaskAttempt last = task.attempts().stream()
                .filter(attempt -> attempt.number() > task.attemptsBefore()
                        && !attempt.startedAt().isAfter(time))
                .reduce((earlier, later) -> later)
                .orElse(null);
        if (last == null) {
            boolean hasStarted = task.attempt() > task.attemptsBefore();
            // A retry makes the task due at once. Only a replaced task is in RETRY_WAIT without a new attempt.
            boolean isRetriedLater = (task.attemptsBefore() > 0 || task.failedAt() != null)
                    && (hasStarted || task.state() != TaskState.RETRY_WAIT)
                    && task.dueAt().isAfter(time);
            return isRetriedLater ? Optional.empty() : Optional.of(hasStarted ? TaskState.PENDING : task.state());
        }
        if (last.endedAt() == null || last.endedAt().isAfter(time)) {
            return Optional.of(TaskState.RUNNING);
        }
        return Optional.of(
                last.number() == task.attempt()
                        ? task.state()
                        : last.wasInterruptedOrLost() ? TaskState.PENDING : TaskState.RETRY_WAIT);
    }
}

package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskAttempt.End;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Creates records of the shapes that the engine writes, with the API alone. Omits the engine's rules, which no store needs. */
@NullMarked
final class SampleRecords {

    private SampleRecords() {}

    static TaskRecord reported(TaskRecord task, String progress, String checkpoint) {
        return edit(task, draft -> {
            draft.progress = progress;
            draft.checkpoint = checkpoint;
        });
    }

    static TaskRecord cancel(TaskRecord task, Instant now) {
        return task.state() == TaskState.RUNNING
                ? edit(task, draft -> draft.cancelRequested = true)
                : edit(task, draft -> draft.release(TaskState.CANCELLED, now, null));
    }

    static TaskRecord succeeded(TaskRecord task, Instant now, String result) {
        return edit(task, draft -> {
            draft.finishAttempt(now, End.SUCCEEDED, null).release(TaskState.SUCCEEDED, now, null);
            draft.result = result;
            draft.checkpoint = null;
        });
    }

    static TaskRecord failed(TaskRecord task, Instant now, TaskFailure failure, Duration pause) {
        return edit(task, draft -> {
            draft.finishAttempt(now, End.FAILED, failure.message())
                    .release(TaskState.RETRY_WAIT, now.plus(pause), failure);
            draft.failures++;
        });
    }

    static TaskRecord interrupted(TaskRecord task, Instant now, String message) {
        return edit(task, draft -> draft.finishAttempt(now, End.INTERRUPTED, message)
                .release(TaskState.PENDING, now, null));
    }

    static TaskRecord lost(TaskRecord task, Instant now, String message) {
        return edit(task, draft -> {
            draft.finishAttempt(now, End.LOST, message).release(TaskState.PENDING, now, null);
            draft.nodeDeaths++;
        });
    }

    static TaskRecord released(TaskRecord task, Instant now) {
        return edit(task, draft -> draft.release(TaskState.PENDING, now, null));
    }

    static TaskRecord expired(TaskRecord task, Instant now) {
        return edit(
                task,
                draft -> draft.release(
                        TaskState.FAILED, now, new TaskFailure(TaskFailure.Kind.EXPIRED, "expired", null)));
    }

    static TaskRecord parked(TaskRecord task, Instant now, String message) {
        return edit(
                task,
                draft -> draft.release(
                        TaskState.PARKED, now, new TaskFailure(TaskFailure.Kind.UNRUNNABLE, message, null)));
    }

    static TaskRecord failedForGood(TaskRecord task, Instant now) {
        return edit(task, draft -> draft.finishAttempt(now, End.FAILED, "no")
                .release(TaskState.FAILED, now, new TaskFailure(TaskFailure.Kind.THREW, "no", null)));
    }

    static TaskRecord dismissed(TaskRecord task) {
        return edit(task, draft -> draft.failedAt = null);
    }

    private static TaskRecord edit(TaskRecord task, Consumer<Draft> change) {
        Draft draft = new Draft(task);
        change.accept(draft);
        return new TaskRecord(
                task.id(),
                task.version(),
                task.task(),
                draft.signature,
                task.arguments(),
                draft.state,
                task.submittedAt(),
                task.submittedBy(),
                task.key(),
                draft.dueAt,
                task.expiresAt(),
                task.maxAttempts(),
                task.attemptsBefore(),
                draft.failures,
                draft.nodeDeaths,
                draft.lease,
                draft.cancelRequested,
                draft.attempts,
                draft.progress,
                draft.checkpoint,
                draft.result,
                draft.failure,
                draft.endedAt,
                draft.failedAt,
                task.schedule(),
                task.flow(),
                task.onFailure());
    }

    private static final class Draft {
        final List<TaskAttempt> attempts;
        String signature;
        TaskState state;
        Instant dueAt;
        int failures;
        int nodeDeaths;

        @Nullable
        Lease lease;

        boolean cancelRequested;

        @Nullable
        String progress;

        @Nullable
        String checkpoint;

        @Nullable
        String result;

        @Nullable
        TaskFailure failure;

        @Nullable
        Instant endedAt;

        @Nullable
        Instant failedAt;

        Draft(TaskRecord task) {
            attempts = new ArrayList<>(task.attempts());
            signature = task.signature();
            state = task.state();
            dueAt = task.dueAt();
            failures = task.failures();
            nodeDeaths = task.nodeDeaths();
            lease = task.lease();
            cancelRequested = task.cancelRequested();
            progress = task.progress();
            checkpoint = task.checkpoint();
            result = task.result();
            failure = task.failure();
            endedAt = task.endedAt();
            failedAt = task.failedAt();
        }

        Draft finishAttempt(Instant now, End end, @Nullable String message) {
            attempts.add(attempts.remove(attempts.size() - 1).ended(now, end, message));
            return this;
        }

        void release(TaskState next, Instant at, @Nullable TaskFailure newFailure) {
            state = next;
            lease = null;
            failure = newFailure;
            dueAt = next.isOpen() ? at : dueAt;
            endedAt = next.isFinal() ? at : null;
            failedAt = next == TaskState.FAILED || next == TaskState.PARKED ? at : null;
        }
    }
}

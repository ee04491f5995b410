package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.jspecify.annotations.Nullable;

/**
 * A member of a batch that is not a task yet. The delay and the time to live count from the release.
 *
 * @param index the index of a child; 0 for a {@code then} task
 * @param call the {@linkplain RecordedCall#text text} of the call
 */
record StagedTask(
        int index,
        String task,
        String signature,
        String call,
        String submittedBy,
        Duration delay,
        @Nullable Duration timeToLive,
        int maxAttempts,
        @Nullable TaskFlow flow,
        @Nullable String onFailure) {

    static StagedTask child(int index, TaskRecord task) {
        return new StagedTask(
                index,
                task.task(),
                task.signature(),
                task.arguments(),
                task.submittedBy(),
                Duration.between(task.submittedAt(), task.dueAt()),
                task.expiresAt() == null ? null : Duration.between(task.submittedAt(), task.expiresAt()),
                task.maxAttempts(),
                task.flow().equals(TaskFlow.NONE) ? null : task.flow(),
                task.onFailure());
    }

    /** Describes a {@code then} task without its argument. Unless the task declares a priority, it overtakes all waiting tasks. */
    static StagedTask then(
            TaskDefinition task, String context, TaskRegistry registry, ClusterView view, boolean skipsDefault) {
        int priority = task.flow().priority() == 0
                ? TaskFlow.MAX_PRIORITY
                : task.flow().priority();
        return new StagedTask(
                0,
                task.mostCommonName(view.members()),
                task.signature(),
                new RecordedCall(context, "").text(),
                view.self().id(),
                Duration.ZERO,
                null,
                task.retry().maxAttempts(),
                new TaskFlow(null, priority, false, null),
                OnFailure.describe(registry, task, skipsDefault));
    }

    /** @param arguments appended to the call */
    TaskRecord toRecord(String id, String arguments, Instant now) {
        return TaskRecord.submitted(
                        id, task, signature, call + arguments, now, submittedBy, null, delay, timeToLive, maxAttempts)
                .withFlow(flow == null ? TaskFlow.NONE : flow)
                .withOnFailure(onFailure);
    }
}

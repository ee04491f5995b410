package org.hatask.internal.actuator.stored;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import org.hatask.BatchStatus;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskReads;
import org.hatask.internal.durable.admin.StackTraceText;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.jspecify.annotations.Nullable;

/**
 * One task with its attempts and its finished steps.
 *
 * @param user the submitting user, whose authority the task carries; null if there is none
 * @param allowsRerun whether this node accepts the command {@code rerun} for the task, provided that it can read the arguments
 * @param steps the latest finished steps, oldest first; empty after a success, or if this node cannot read the checkpoint
 * @param stepCount the number of all finished steps
 * @param failedStep the step in which the latest failure has happened, or null
 * @param values null unless {@code ha.console.show-values} is set
 * @param history the attempts, oldest first
 * @param stackTrace the exception of the latest failure with its causes; null if the store has none
 * @param batchId the id of the batch in which the task is a child or the {@code then} task
 * @param startedBatchId the id of the batch of which the task is the parent
 * @param scheduleId the id of the schedule that has submitted the task; empty for {@code @Scheduled}
 * @param scheduledTime the scheduled time of that run
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record DurableTaskDetail(
        DurableTaskInfo task,
        @Nullable String user,
        int nodeDeaths,
        boolean cancelRequested,
        boolean allowsRerun,
        boolean hasCheckpoint,
        List<FinishedStep> steps,
        int stepCount,
        @Nullable String failedStep,
        @Nullable TaskValues values,
        List<AttemptInfo> history,
        @Nullable String stackTrace,
        @Nullable String batchId,
        @Nullable String startedBatchId,
        @Nullable String scheduleId,
        @Nullable Instant scheduledTime) {

    /** One attempt. {@link TaskAttempt} describes the components. */
    public record AttemptInfo(
            int number,
            String node,
            long epoch,
            Instant startedAt,
            @Nullable Instant endedAt,
            TaskAttempt.@Nullable End outcome,
            @Nullable String error,
            @Nullable String traceId) {

        static AttemptInfo of(TaskAttempt attempt) {
            return new AttemptInfo(
                    attempt.number(),
                    attempt.node(),
                    attempt.epoch(),
                    attempt.startedAt(),
                    attempt.endedAt(),
                    attempt.reportedEnd(),
                    attempt.error(),
                    attempt.traceId());
        }
    }

    private static final int MAX_STEPS = 100;

    /** A finished step. Its result is null if it has none, or unless {@code ha.console.show-values} is set. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record FinishedStep(String name, @Nullable String result) {}

    static DurableTaskDetail of(TaskRecord task, TaskManager manager, boolean showsValues) {
        TaskReads reads = manager.reads();
        boolean hasCheckpoint =
                task.state() != TaskState.SUCCEEDED && reads.journal().hasCheckpoint(task.id());
        Checkpoint checkpoint = hasCheckpoint ? readCheckpoint(task, reads) : new Checkpoint();
        int stepCount = checkpoint.steps().size();
        List<FinishedStep> steps = checkpoint.steps().entrySet().stream()
                .skip(Math.max(0, stepCount - MAX_STEPS))
                .map(step -> new FinishedStep(
                        StoreRequests.sanitize(step.getKey()), showsValues ? TaskValues.ofStep(step.getValue()) : null))
                .toList();
        return new DurableTaskDetail(
                DurableTaskInfo.of(reads.journal().withProgress(List.of(task)).get(0), reads),
                reads.userOf(task).map(StoreRequests::sanitize).orElse(null),
                task.nodeDeaths(),
                task.cancelRequested(),
                reads.explainNotCopyable(task).isEmpty(),
                hasCheckpoint,
                steps,
                stepCount,
                task.failure() == null ? null : task.failure().step(),
                showsValues ? TaskValues.of(task, checkpoint) : null,
                task.attempts().stream().map(AttemptInfo::of).toList(),
                StackTraceText.of(task.failure()),
                task.batch() == null ? null : task.batch().batchId(),
                manager.batches().find(task.id()).map(BatchStatus::id).orElse(null),
                task.schedule() == null ? null : task.schedule().scheduleId(),
                task.scheduledTime().orElse(null));
    }

    /** Returns an empty checkpoint in place of an unreadable one, because the operator needs the page to restart that task. */
    private static Checkpoint readCheckpoint(TaskRecord task, TaskReads reads) {
        try {
            return reads.journal().checkpoint(task).map(Checkpoint::new).orElseGet(Checkpoint::new);
        } catch (StoreUnavailableException e) {
            throw e;
        } catch (TaskStoreException | UnreadableTaskException e) {
            return new Checkpoint();
        }
    }
}

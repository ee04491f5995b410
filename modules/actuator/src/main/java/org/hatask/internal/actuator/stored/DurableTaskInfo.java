package org.hatask.internal.actuator.stored;

import static org.hatask.internal.actuator.stored.StoreRequests.sanitize;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.TaskState;
import org.hatask.internal.durable.TaskReads;
import org.hatask.internal.durable.admin.ErrorGroup;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * One task, without its result.
 *
 * @param arguments the start of the arguments as in a call; only in a list, and only with {@code ha.console.show-values}
 * @param idempotencyKey the idempotency key
 * @param key the start of the {@link org.hatask.TaskKey} argument
 * @param haltsKey whether the later tasks of that key wait until an operator retries or cancels this task
 * @param haltedBy the id of the task that halts the key of this waiting task
 * @param waitsBehind the first task of the ordered key, if this task waits for that task and the key is not halted
 * @param waitsForResume whether the task waits, and its name is paused
 * @param unreadable whether the task waits for a node that can read its values
 * @param waitsForSlot whether the task is due, and the slots for its name are full
 * @param waitsAsSuspect whether the task is due, but was in a crash and must not join the suspected tasks that the nodes run
 * @param superseded whether the task is a failed scheduled run whose failure another run, or the removal of its schedule, has resolved
 * @param snoozeReason why the task waits, if its method has asked for the wait
 * @param errorGroup the id of the {@link ErrorGroup} of the error
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record DurableTaskInfo(
        String id,
        String task,
        @Nullable String arguments,
        TaskState state,
        Instant submittedAt,
        String submittedBy,
        @Nullable String idempotencyKey,
        @Nullable String key,
        int priority,
        boolean haltsKey,
        @Nullable String haltedBy,
        @Nullable FirstOfKey waitsBehind,
        boolean waitsForResume,
        boolean unreadable,
        boolean waitsForSlot,
        boolean waitsAsSuspect,
        Instant dueAt,
        @Nullable Instant expiresAt,
        @Nullable Instant endedAt,
        @Nullable Instant failedAt,
        boolean superseded,
        @Nullable String node,
        int attempts,
        int maxAttempts,
        @Nullable String progress,
        @Nullable String snoozeReason,
        @Nullable String error,
        @Nullable String errorGroup) {

    /** The task that runs or must run next among the tasks of an ordered key. */
    public record FirstOfKey(String id, TaskState state, Instant dueAt) {}

    static DurableTaskInfo of(TaskRecord task, TaskReads reads) {
        return listOf(List.of(task), reads, /* showsValues= */ false).getFirst();
    }

    /** Describes the tasks of a list. A summary has no arguments to show. */
    static List<DurableTaskInfo> listOf(List<TaskRecord> tasks, TaskReads reads, boolean showsValues) {
        Map<String, TaskRecord> firstOfKeys = reads.firstOfKeys(tasks);
        Set<String> superseded = reads.supersededRuns(tasks);
        return tasks.stream()
                .map(task -> of(
                        task,
                        reads,
                        firstOfKeys.get(task.id()),
                        superseded.contains(task.id()),
                        showsValues ? TaskValues.argumentsInList(task) : null))
                .toList();
    }

    private static DurableTaskInfo of(
            TaskRecord task,
            TaskReads reads,
            @Nullable TaskRecord first,
            boolean superseded,
            @Nullable String arguments) {
        String taskKey = task.flow().key();
        return new DurableTaskInfo(
                task.id(),
                task.task(),
                arguments,
                task.state(),
                task.submittedAt(),
                task.submittedBy(),
                task.idempotencyKey(),
                taskKey == null ? null : sanitize(taskKey),
                task.flow().priority(),
                reads.haltsKey(task),
                first != null && reads.haltsKey(first) ? first.id() : null,
                first == null || reads.haltsKey(first)
                        ? null
                        : new FirstOfKey(first.id(), first.state(), first.view().dueAt()),
                task.isWaiting() && reads.isPaused(task.task()),
                task.isUnreadable(),
                first == null && reads.waitingForSlots().contains(task.task()) && task.isDue(reads.now()),
                reads.waitsAsSuspect(task),
                task.view().dueAt(),
                task.expiresAt(),
                task.endedAt(),
                task.failedAt(),
                superseded,
                task.view().node(),
                task.attempt(),
                task.maxAttempts(),
                task.progress(),
                task.snoozeReason(),
                task.failure() == null ? null : task.failure().message(),
                task.failure() == null ? null : ErrorGroup.of(task.failure()).id());
    }
}

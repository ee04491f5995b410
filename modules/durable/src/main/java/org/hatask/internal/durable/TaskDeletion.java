package org.hatask.internal.durable;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.hatask.BatchStatus;
import org.hatask.internal.durable.batch.Batches;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.Schedules;
import org.jspecify.annotations.Nullable;

/** Deletes finished tasks before their retention is over, unless a batch or an ordered key still depends on them. Thread-safe. */
record TaskDeletion(TaskStore store, Batches batches, Schedules schedules, Predicate<TaskRecord> haltsKey) {

    void delete(TaskRecord task) {
        if (deleteAllowed(List.of(task)) == 0) {
            String refusal = findRefusal(task, batches.find(task.id()).orElse(null));
            throw new IllegalStateException(
                    Objects.requireNonNullElse(refusal, "The task has changed meanwhile. Try again."));
        }
    }

    /** Deletes each finished task on which no batch or ordered key depends, and returns the number of deleted tasks. */
    int deleteAllowed(List<TaskRecord> tasks) {
        List<TaskRecord> allowed = tasks.stream().filter(allowedAmong(tasks)).toList();
        for (TaskRecord task : allowed) {
            schedules.forgetRun(task);
            if (task.failedAt() != null) {
                // A newer failure stays unresolved, so that the store does not delete its task.
                store.change(
                        task.id(),
                        stored -> stored.state().isFinished() && Objects.equals(stored.failedAt(), task.failedAt())
                                ? Transitions.dismissFailure(stored)
                                : stored);
            }
        }
        return store.delete(allowed.stream().map(TaskRecord::id).toList());
    }

    /** Reads the batches of these tasks, and returns a test for the tasks that may be deleted. */
    Predicate<TaskRecord> allowedAmong(List<TaskRecord> tasks) {
        Map<String, BatchStatus> started =
                batches.findByParents(tasks.stream().map(TaskRecord::id).toList());
        return task -> findRefusal(task, started.get(task.id())) == null;
    }

    private @Nullable String findRefusal(TaskRecord task, @Nullable BatchStatus started) {
        if (!task.state().isFinished()) {
            return "The task is " + task.state() + ": only a finished task can be deleted. Cancel the task first.";
        }
        if (haltsKey.test(task)) {
            return "The task halts its ordered key. Cancel the task first, so that the key continues without it.";
        }
        if (task.batch() != null) {
            return "The task is part of batch " + task.batch().batchId()
                    + ", which needs all its tasks. Delete the batch.";
        }
        return started == null || started.state().isFinished()
                ? null
                : "The task has started a batch that is " + started.state() + ". Wait for the batch, or cancel it.";
    }
}

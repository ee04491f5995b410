package org.hatask.internal.durable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.hatask.HaException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.batch.BatchStaging;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.submit.ResultPoller;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.execute.Callbacks;
import org.jspecify.annotations.Nullable;

/**
 * The way in which this node runs durable tasks and schedules. The {@link TaskManager} chooses the mode once, at its start. Thread-safe.
 *
 * <p>This class itself runs nothing. It is the mode before the start, after the runtime has closed, and on a node that has nothing to run.
 */
class DurableMode {

    final TaskManager manager;

    DurableMode(TaskManager manager) {
        this.manager = manager;
    }

    // The lifecycle. TaskManager describes the methods of the same name.

    void start() {}

    /** Returns whether this node runs the tasks of a task store. */
    boolean isRunning() {
        return false;
    }

    /** Returns whether the {@code @Scheduled} declarations are stored, or there is nothing to store. */
    boolean hasStoredSchedules() {
        return true;
    }

    @Nullable
    String check() {
        return null;
    }

    void onProcessDied(String incarnation) {}

    void onClockMoved() {}

    void onEngineFailure() {}

    void stop() {}

    void finish() {}

    void failResultWaits() {}

    void close() {}

    // The application may submit and change tasks in every mode that has a store, also before the start.

    /** Returns whether the store must record the order of this task's submissions. Before the start, any limit may be ordered. */
    boolean isOrdered(TaskDefinition task) {
        return task.flow().limit() != null;
    }

    /** Returns the staging that receives the submissions of the current thread, or null. */
    @Nullable
    BatchStaging staging() {
        return null;
    }

    /** Returns the reason why a command cannot apply to this task, if the task is staged. */
    Optional<String> explainUnreleased(String taskId) {
        return Optional.empty();
    }

    /** Wakes a node for these tasks, unless they are delayed or paused. Called after the commit. */
    void onSubmitted(List<TaskRecord> tasks) {}

    /** Notifies the pollers after an operator or the application has changed a stored task. */
    void onChanged(TaskRecord task) {}

    /** Stores the retry of a task. A running node also reopens the task's batch. */
    Optional<TaskChange> restart(String taskId, UnaryOperator<TaskRecord> rule) {
        return manager.store().change(taskId, rule);
    }

    /** Returns a future that completes when the task has finished. See {@link ResultPoller#register}. */
    CompletableFuture<TaskRecord> resultFuture(String taskId) {
        return CompletableFuture.failedFuture(new HaException(
                manager.notRunningReason() + " The result of task " + taskId + " is not available on this node."));
    }

    /** Returns the executor that completes a future of the current thread. See {@link Callbacks#forCurrentCaller}. */
    Executor resultCallbacks(@Nullable String callerContext) {
        return manager.callbacks().forCurrentCaller(callerContext);
    }

    /** Returns the running parts. Throws an {@link HaException} with the reason if there are none. */
    DurableRuntime runtime() {
        throw new HaException(manager.notRunningReason());
    }

    // The status

    /** Returns the cached status; null if this node runs no stored tasks and has no problem to report. */
    @Nullable
    DurableStatus status() {
        return DurableStatus.withoutStore(List.of(), manager.failures.failures(), List.of());
    }

    /** Reads the unresolved failures again, so that the status shows the effect of a command at once. */
    void refreshFailures() {}

    /** Dismisses the failures of all schedules of this name, and returns their number. */
    int dismissSchedules(String task) {
        return 0;
    }

    /** Returns how many outcomes on this node were dropped because their claim had ended. */
    long supersededOutcomes() {
        return 0;
    }
}

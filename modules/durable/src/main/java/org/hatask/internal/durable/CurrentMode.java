package org.hatask.internal.durable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.hatask.HaException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.batch.BatchStaging;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.execute.Callbacks;
import org.jspecify.annotations.Nullable;

/**
 * Shows the application and the operators what this node runs now. They may submit and change tasks whenever there is a store, also before
 * the start. So this class decides what happens without a {@link DurableRuntime}. Only {@link TaskManager} changes the mode. Thread-safe.
 */
final class CurrentMode {

    /** Outlives the runtime, so that a node whose engine has failed still reports the failures. */
    final FailureCache failures = new FailureCache();

    /** The mode before the start, after the runtime has closed, and on a node that has nothing to run. */
    final DurableMode idle = () -> DurableStatus.withoutStore(List.of(), failures.failures(), List.of());

    private final TaskStoreAccess access;
    private final Callbacks callbacks;
    private volatile DurableMode mode = idle;

    CurrentMode(TaskStoreAccess access, Callbacks callbacks) {
        this.access = access;
        this.callbacks = callbacks;
    }

    DurableMode get() {
        return mode;
    }

    void set(DurableMode next) {
        mode = next;
    }

    /** Returns the running parts, if this node runs the tasks of a task store. */
    Optional<DurableRuntime> findRuntime() {
        return mode instanceof DurableRuntime runtime ? Optional.of(runtime) : Optional.empty();
    }

    /** Returns the running parts. Throws an {@link HaException} with the reason if there are none. */
    DurableRuntime runtime() {
        return findRuntime().orElseThrow(() -> new HaException(access.notRunningReason()));
    }

    /** Returns whether the store must record the order of this task's submissions. Before the start, any limit may be ordered. */
    boolean isOrdered(TaskDefinition task) {
        return mode instanceof DurableRuntime runtime
                ? runtime.limits.isOrdered(task.name())
                : task.flow().limit() != null;
    }

    /** Returns the staging that receives the submissions of the current thread, or null. */
    @Nullable
    BatchStaging staging() {
        return mode instanceof DurableRuntime runtime
                ? runtime.batches.parents().current()
                : null;
    }

    /** Wakes a node for these tasks, unless they are delayed or paused. Called after the commit. */
    void onSubmitted(List<TaskRecord> tasks) {
        findRuntime().ifPresent(runtime -> runtime.onSubmitted(tasks));
    }

    /** Notifies the pollers after an operator or the application has changed a stored task. */
    void onChanged(TaskRecord task) {
        findRuntime().ifPresent(runtime -> runtime.onChanged(task));
    }

    /** Returns a future that completes when the task has finished. */
    CompletableFuture<TaskRecord> resultFuture(String taskId) {
        return mode instanceof DurableRuntime runtime
                ? runtime.resultFuture(taskId)
                : CompletableFuture.failedFuture(new HaException(access.notRunningReason() + " The result of task "
                        + taskId + " is not available on this node."));
    }

    /** Returns the executor that completes a future of the current thread. See {@link Callbacks#forCurrentCaller}. */
    Executor resultCallbacks(@Nullable String callerContext) {
        return mode instanceof DurableRuntime runtime && runtime.completesResultsInPlace()
                ? Runnable::run
                : callbacks.forCurrentCaller(callerContext);
    }
}

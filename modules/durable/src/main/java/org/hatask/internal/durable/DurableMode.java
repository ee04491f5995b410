package org.hatask.internal.durable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.batch.BatchStaging;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.watch.DurableStatus;
import org.jspecify.annotations.Nullable;

/**
 * The way in which this node runs durable tasks and schedules. {@link TaskManager} chooses the mode once, and describes the methods of the
 * lifecycle. The application may submit and change tasks in every mode if there is a store. Thread-safe.
 */
interface DurableMode {

    /** Returns the cached status; null if this node runs no stored tasks and has no problem to report. */
    @Nullable
    DurableStatus status();

    /** Dismisses the failures of all schedules of this name, and returns their number. */
    int dismissSchedules(String task);

    /** Returns whether the store must record the order of this task's submissions. */
    boolean isOrdered(TaskDefinition task);

    /** Returns the staging that receives the submissions of the current thread, or null. */
    @Nullable
    BatchStaging staging();

    /** Checks a submission of a thread without a {@link #staging}. If it was meant as a child, throws or lets its parent fail later. */
    default void refuseLostChild() {}

    /** Wakes a node for new tasks that are due, unless they are paused. Called after the commit, with the name of each task. */
    void onSubmitted(List<String> dueTasks);

    /** Notifies the pollers after an operator or the application has changed a stored task. */
    void onChanged(TaskRecord task);

    /** Stores the retry of a task. */
    Optional<TaskChange> restart(String taskId, UnaryOperator<TaskRecord> rule);

    /** Returns a future that completes when the task has finished. */
    CompletableFuture<TaskRecord> resultFuture(String taskId);

    /** Returns the executor that completes a future of the current thread, with the context that was stored, if there is one. */
    Executor resultCallbacks(@Nullable String callerContext);

    void start();

    boolean hasStoredSchedules();

    int countClaims();

    @Nullable
    String check();

    void onProcessDied(String incarnation);

    void onEngineFailure();

    void stop();

    void finish();

    void close();
}

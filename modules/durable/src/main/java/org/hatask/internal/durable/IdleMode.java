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
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.execute.Callbacks;
import org.jspecify.annotations.Nullable;

/** Runs nothing. This is the mode before the start, after the runtime has closed, and on a node that has nothing to run. */
class IdleMode implements DurableMode {

    private final TaskStoreAccess access;
    private final Callbacks callbacks;
    private final FailureCache failures;

    IdleMode(TaskStoreAccess access, Callbacks callbacks, FailureCache failures) {
        this.access = access;
        this.callbacks = callbacks;
        this.failures = failures;
    }

    @Override
    public @Nullable DurableStatus status() {
        return DurableStatus.withoutStore(List.of(), failures.failures(), List.of());
    }

    @Override
    public int dismissSchedules(String task) {
        return 0;
    }

    /** Before the start, any limit may be ordered. */
    @Override
    public boolean isOrdered(TaskDefinition task) {
        return task.flow().limit() != null;
    }

    @Override
    public @Nullable BatchStaging staging() {
        return null;
    }

    @Override
    public void onSubmitted(List<String> dueTasks) {}

    @Override
    public void onChanged(TaskRecord task) {}

    @Override
    public Optional<TaskChange> restart(String taskId, UnaryOperator<TaskRecord> rule) {
        return access.store().change(taskId, rule);
    }

    @Override
    public CompletableFuture<TaskRecord> resultFuture(String taskId) {
        return CompletableFuture.failedFuture(new HaException(
                access.notRunningReason() + " The result of task " + taskId + " is not available on this node."));
    }

    @Override
    public Executor resultCallbacks(@Nullable String callerContext) {
        return callbacks.forCurrentCaller(callerContext);
    }

    @Override
    public void start() {}

    @Override
    public boolean hasStoredSchedules() {
        return true;
    }

    @Override
    public int countClaims() {
        return 0;
    }

    @Override
    public @Nullable String check() {
        return null;
    }

    @Override
    public void onProcessDied(String incarnation) {}

    @Override
    public void onEngineFailure() {}

    @Override
    public void stop() {}

    @Override
    public void finish() {}

    @Override
    public void close() {}
}

package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.BatchResult;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.jspecify.annotations.Nullable;

/** Connects batches to the rest of the engine, and reads and changes them for operators. Thread-safe; all state is in the store. */
public final class Batches {

    /** The states of batches that have not finished. */
    public static final Set<BatchState> UNFINISHED =
            Stream.of(BatchState.values()).filter(state -> !state.isFinished()).collect(Collectors.toUnmodifiableSet());

    private final TaskStore store;
    private final TaskRegistry registry;
    private final ArgumentCodec codec;
    private final BatchParents parents;
    private final BatchSteps steps;
    private final BatchCoordinator coordinator;

    Batches(
            TaskStore store,
            TaskManager.DurableDependencies dependencies,
            Duration retention,
            Consumer<String> announce,
            ScheduledExecutorService thread,
            TaskStoreMonitor storeMonitor) {
        this.store = store;
        registry = dependencies.registry().get();
        codec = dependencies.codec();
        parents = new BatchParents(store, dependencies, this::wake);
        steps = new BatchSteps(
                store, registry, dependencies.cluster(), retention, parents::mayBeRunning, this::wake, announce);
        coordinator = new BatchCoordinator(store, steps::advance, thread, storeMonitor);
    }

    void start() {
        coordinator.start();
    }

    BatchParents parents() {
        return parents;
    }

    private void wake(String id) {
        coordinator.wake(id);
    }

    /** Checks the batches that a stored change of this task may affect. Does not block. */
    void onChanged(TaskRecord task) {
        if (!task.state().isOpen()) {
            BatchIds.batchOf(task.id()).ifPresent(this::wake);
        }
        if (task.attempt() > 0
                && registry.find(task.task()).map(TaskDefinition::then).isPresent()) {
            wake(Batch.idFor(task.id()));
        }
    }

    static boolean isThenTask(TaskRecord task) {
        return BatchIds.batchOf(task.id()).isPresent()
                && BatchIds.indexOf(task.id()).isEmpty();
    }

    BatchResult readResult(TaskDefinition then, String argument) {
        return new StoredBatchResult(then, argument, store, registry, codec);
    }

    /** Returns whether an earlier run of a schedule has a batch that has not finished. */
    private boolean hasUnfinishedRun(TaskDefinition task, ScheduledRun run) {
        return task.then() != null
                && task.names().stream()
                        .flatMap(name -> store.countBatches(Batch.scheduleOf(name, run)).keySet().stream())
                        .anyMatch(state -> !state.isFinished());
    }

    /** Returns the change that postpones a claimed run until the batch of the previous run has finished; null if the run may start. */
    @Nullable
    UnaryOperator<TaskRecord> replacementStep(TaskRecord run) {
        ScheduledRun schedule = run.schedule();
        boolean waits = schedule != null
                && run.attempt() == 1
                && registry.find(run.task())
                        .filter(task -> hasUnfinishedRun(task, schedule))
                        .isPresent();
        return waits ? record -> Transitions.release(record, store.now().plus(BatchSteps.MIN_CHECK_INTERVAL)) : null;
    }

    /**
     * Works like {@link TaskStore#change(String, UnaryOperator)}, for a task that may run again. The change of a member
     * is stored together with the reopening of its batch.
     */
    Optional<TaskChange> restart(String id, UnaryOperator<TaskRecord> rule) {
        if (BatchIds.batchOf(id).isEmpty()) {
            return store.change(id, rule);
        }
        return store.find(List.of(id)).stream()
                .findFirst()
                .map(task -> new TaskChange(task, rule.apply(task)))
                .filter(change -> change.after() != change.before() && restart(change.after()));
    }

    private boolean restart(TaskRecord task) {
        Optional<Batch> reopened = BatchIds.batchOf(task.id())
                .flatMap(id -> steps.change(id, batch -> {
                    batch.reopen(task.id(), store.now());
                    batch.writes = batch.writes.withReplaced(List.of(task));
                }));
        if (reopened.isEmpty()) {
            return store.replace(List.of(task)).get(0);
        }
        return store.summaries(List.of(task.id())).stream()
                .anyMatch(stored -> stored.state().isOpen() || stored.attempt() > task.attempt());
    }

    /** Returns a time before which finished tasks may be deleted. A parent must stay until its batch has been checked. */
    static Instant limitPruning(TaskStore store, Instant endedBefore) {
        return store.dueBatches(endedBefore.plus(BatchSteps.MAX_CHECK_INTERVAL), 1).stream()
                .map(batch -> batch.checkAt().minus(BatchSteps.MAX_CHECK_INTERVAL))
                .findFirst()
                .orElse(endedBefore);
    }

    // Operations for operators

    /**
     * Returns one page of batches, the newest first. Empty if the store has no batches.
     *
     * @param states the states to select, or an empty set for all states
     * @param after the creation time and the id of the last batch on the previous page, or null for the first page
     */
    public List<BatchStatus> list(Set<BatchState> states, TaskQuery.@Nullable Position after, int atMost) {
        List<BatchStatus> found = new ArrayList<>();
        TaskQuery.Position position = after;
        // Commit markers are not listed, and must not shorten the page.
        for (int i = 0; i < 10 && found.size() < atMost; i++) {
            int missing = atMost - found.size();
            List<BatchRecord> page = store.listBatches(states, position, missing);
            page.forEach(record -> Batch.statusOf(record).ifPresent(found::add));
            if (page.size() < missing) {
                break;
            }
            position = new TaskQuery.Position(
                    page.get(missing - 1).createdAt(), page.get(missing - 1).id());
        }
        return found;
    }

    public Optional<BatchStatus> find(String id) {
        return mayExist(id)
                ? store.findBatches(List.of(id)).stream().findFirst().flatMap(Batch::statusOf)
                : Optional.empty();
    }

    /** Returns the reason why a command cannot apply to this id, if it is the id of a child that is not a task yet. */
    public Optional<String> explainUnreleased(String taskId) {
        return BatchIds.batchOf(taskId)
                .filter(id -> BatchIds.indexOf(taskId).isPresent())
                .filter(id -> parents.isCollecting(id)
                        || find(id).filter(batch ->
                                        batch.state() == BatchState.STAGING || batch.state() == BatchState.RELEASING)
                                .isPresent())
                .filter(id -> store.summaries(List.of(taskId)).isEmpty())
                .map(
                        id -> "Task " + taskId + " is not changed, because batch " + id
                                + " has not released this child yet. Try again after the release, or cancel the batch or its parent.");
    }

    private boolean mayExist(String id) {
        return BatchIds.batchOf(BatchIds.child(id, 0)).isPresent();
    }

    /** Returns the batch of which this stored task is the parent. */
    public Optional<BatchStatus> findByParent(String taskId) {
        return store.summaries(List.of(taskId)).stream().findFirst().flatMap(parent -> find(Batch.idFor(parent.id())));
    }

    /** Returns whether the task starts a batch in this node's version of the application. */
    public boolean startsBatch(String task) {
        return registry.find(task).map(TaskDefinition::then).isPresent();
    }

    /** Returns the batch of each parent, in the same order. An element is null if its parent has no stored batch. */
    public List<@Nullable BatchStatus> findByParents(List<String> taskIds) {
        List<String> ids = taskIds.stream().map(Batch::idFor).toList();
        Map<String, BatchStatus> found = new HashMap<>();
        if (!ids.isEmpty()) {
            store.findBatches(ids)
                    .forEach(record -> Batch.statusOf(record).ifPresent(batch -> found.put(batch.id(), batch)));
        }
        return ids.stream().<@Nullable BatchStatus>map(found::get).toList();
    }

    /**
     * Starts to cancel the batch. Any node continues the cancellation.
     *
     * @return empty if there is no such batch
     * @throws IllegalStateException if the batch is STAGING or finished; the message names the remedy
     */
    public Optional<BatchStatus> cancel(String id) {
        return command(id, batch -> {
            if (batch.state.isFinished()) {
                throw new IllegalStateException(
                        "Batch " + id + " is not cancelled, because it is already " + batch.state + ".");
            }
            if (batch.state == BatchState.STAGING) {
                throw new IllegalStateException(
                        "Batch " + id + " is not cancelled, because its parent has not finished. Cancel the parent"
                                + (batch.parent.taskId() == null ? "" : " task " + batch.parent.taskId())
                                + ", or try again later.");
            }
            BatchSteps.cancel(batch, store.now());
        });
    }

    /**
     * Starts to retry the failed and parked children, or the {@code then} task if only that has failed, also in inner batches.
     * Any node continues the retries.
     *
     * @return empty if there is no such batch
     * @throws IllegalStateException if the batch has no failure, or is cancelled or not released; the message gives the reason
     */
    public Optional<BatchStatus> retryFailed(String id) {
        return command(id, batch -> {
            if (!batch.allowsRetry()) {
                throw new IllegalStateException("Batch " + id + " is not retried, because it is " + batch.state + "."
                        + (batch.state == BatchState.ABANDONED ? " Retry its parent." : ""));
            }
            if (!steps.mayHaveFailures(batch)) {
                throw new IllegalStateException("Batch " + id + " is not retried, because it has no failed parts.");
            }
            batch.startSweep(Batch.Sweep.RETRY);
        });
    }

    private Optional<BatchStatus> command(String id, Consumer<Batch> change) {
        return mayExist(id) ? steps.change(id, change).map(Batch::status) : Optional.empty();
    }
}

package org.hatask.internal.durable.batch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.TaskState;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.TaskFeature;
import org.hatask.internal.execute.TaskExecutor;
import org.jspecify.annotations.Nullable;

/** Connects batches to the rest of the engine, and reads and changes them for operators. Thread-safe. */
public final class Batches implements TaskFeature {

    /** The states of batches that have not finished. */
    public static final Set<BatchState> UNFINISHED =
            Stream.of(BatchState.values()).filter(state -> !state.isFinished()).collect(Collectors.toUnmodifiableSet());

    private static final int MAX_STUCK = 3;

    private final TaskStore tasks;
    private final BatchStore store;
    private final TaskRegistry registry;
    private final TaskCodec codec;
    private final BatchParents parents;
    private final BatchSweeps sweeps;
    private final BatchStateMachine stateMachine;
    private final BatchCoordinator coordinator;
    private final CancellingBatches cancelling;
    private final BackgroundJobs jobs;
    private final TaskExecutor executor;
    private volatile List<BatchStatus> stuck = List.of();

    /**
     * @param reserved the store with the connections of the worker
     * @param ids supplies new task ids
     */
    public Batches(
            TaskStore tasks,
            BatchStore store,
            BatchStore reserved,
            DurableDependencies dependencies,
            Duration retention,
            Supplier<String> ids,
            Consumer<String> announce,
            BackgroundJobs jobs) {
        this.tasks = tasks;
        this.jobs = jobs;
        executor = dependencies.executor();
        this.store = store;
        registry = dependencies.registry().get();
        codec = dependencies.codec();
        ThenTasks thenTasks = new ThenTasks(registry, dependencies.cluster(), ids);
        parents = new BatchParents(tasks, store, thenTasks, executor::captureForStore, this::wake);
        sweeps = new BatchSweeps(tasks, store, this::wake);
        stateMachine =
                new BatchStateMachine(tasks, store, sweeps, thenTasks, retention, parents::mayBeRunning, announce);
        coordinator = new BatchCoordinator(tasks, store, this::mayAdvance, this::advance, jobs);
        cancelling = new CancellingBatches(reserved, System::nanoTime);
    }

    /**
     * A client only releases the children, because staged children create no demand for a first worker. The later
     * advances need the workers' declarations and retention.
     */
    private boolean mayAdvance(Batch batch) {
        return batch.state == Batch.State.STAGING || batch.state == Batch.State.RELEASING || !registry.isClient();
    }

    private boolean advance(Batch batch) {
        return mayAdvance(batch) && stateMachine.advance(batch);
    }

    @Override
    public void start() {
        executor.collectChildrenWith(parents);
        coordinator.start();
        jobs.start(Job.FIND_STUCK_BATCHES, this::refreshStuck);
    }

    /** Makes all possible advances on the calling thread, for a test. */
    public void advanceAll() {
        // Every unfinished batch is due within this time. On H2, this read is much cheaper than the list.
        boolean changed =
                !store.due(tasks.now().plus(Batch.MAX_CHECK_INTERVAL), 1).isEmpty();
        while (changed) {
            changed = false;
            for (Batch batch : store.list(stored(UNFINISHED), null, TaskQuery.MAX)) {
                Batch.State before = batch.state;
                changed |= advance(batch)
                        || store.find(batch.id)
                                .filter(stored -> stored.state != before)
                                .isPresent();
            }
        }
    }

    public BatchParents parents() {
        return parents;
    }

    private void wake(String id) {
        coordinator.wake(id);
    }

    /** Checks the batches that a stored change of this task may affect. Does not block. */
    @Override
    public void onChanged(TaskRecord task) {
        if (task.batch() != null && !task.state().isOpen()) {
            wake(task.batch().batchId());
        }
        if (task.attempt() > 0 && startsBatch(task.task())) {
            wake(task.id());
        }
    }

    /** Reads the result of the batch for its {@code then} task. */
    @Override
    public Optional<Object[]> readArguments(TaskDefinition task, TaskRecord record) {
        if (!record.isThenTask()) {
            return Optional.empty();
        }
        return Optional.of(
                task.signature().parameterTypes().isEmpty()
                        ? new Object[0]
                        : new Object[] {new StoredBatchResult(task, record.arguments(), tasks, store, registry, codec)
                        });
    }

    @Override
    public Optional<UnaryOperator<TaskRecord>> beforeAttempt(ClaimedTask claimed) {
        TaskRecord task = claimed.record();
        boolean hasBatch = task.batch() != null || startsBatch(task.task());
        return hasBatch ? Optional.ofNullable(replacementTransition(task)) : Optional.empty();
    }

    /** Returns the change that skips a member of a cancelled batch, or postpones a run during the batch of the previous run; else null. */
    private @Nullable UnaryOperator<TaskRecord> replacementTransition(TaskRecord task) {
        if (task.batch() != null && cancelling.contains(task.batch().batchId())) {
            return record -> Transitions.skipRun(Transitions.cancel(record, tasks.now()), tasks.now());
        }
        ScheduledRun run = task.schedule();
        boolean waits = run != null && store.hasUnfinished(task.task(), run.scheduleId(), task.id());
        return waits ? record -> Transitions.release(record, tasks.now().plus(Batch.MIN_CHECK_INTERVAL)) : null;
    }

    /** Changes a task that may run again. The change of a member is stored together with the reopening of its batch. */
    public Optional<TaskChange> restart(String id, UnaryOperator<TaskRecord> rule) {
        return restart(id, rule, batch -> false);
    }

    /** Works like {@link #restart} for a parked task whose node has returned, but cancels the task if its batch was cancelled meanwhile. */
    public Optional<TaskChange> unpark(String id, UnaryOperator<TaskRecord> rule) {
        return restart(id, rule, this::isCancelled);
    }

    /** Includes the enclosing batches, because a cancellation does not change an inner batch that has finished. */
    private boolean isCancelled(Batch batch) {
        Batch each = batch;
        for (int depth = 0; each != null && depth < CancellingBatches.MAX_DEPTH; depth++) {
            if (each.state == Batch.State.CANCELLING || each.state == Batch.State.CANCELLED) {
                return true;
            }
            each = each.outerId().flatMap(store::find).orElse(null);
        }
        return false;
    }

    private Optional<TaskChange> restart(String id, UnaryOperator<TaskRecord> rule, Predicate<Batch> cancelsMember) {
        TaskRecord task = tasks.summaries(List.of(id)).stream().findFirst().orElse(null);
        if (task == null
                || task.batch() == null
                || task.state().isOpen()
                || !rule.apply(task).state().isOpen()) {
            // A member that has failed since the read must not start again without its batch.
            return tasks.change(id, stored -> {
                TaskRecord changed = rule.apply(stored);
                return stored.batch() != null
                                && !stored.state().isOpen()
                                && changed.state().isOpen()
                        ? stored
                        : changed;
            });
        }
        return sweeps.change(task.batch().batchId(), batch -> {
                    batch.changedTasks.add(id);
                    if (cancelsMember.test(batch)) {
                        batch.taskRule = stored ->
                                stored.state() == TaskState.PARKED ? Transitions.cancel(stored, tasks.now()) : stored;
                    } else {
                        batch.reopen(id, !task.isThenTask(), tasks.now());
                        batch.taskRule = rule;
                    }
                })
                .map(batch -> batch.storedChanges.stream().findFirst())
                .orElseGet(() -> tasks.change(id, rule));
    }

    /** Returns some batches whose advances fail, as of the last refresh. */
    public List<BatchStatus> stuck() {
        return stuck;
    }

    private void refreshStuck() {
        stuck = store.withProblem(MAX_STUCK).stream().map(Batch::status).toList();
    }

    /** See {@link BatchStore#list}. */
    public List<BatchStatus> list(Set<BatchState> states, TaskQuery.@Nullable Position after, int atMost) {
        return store.list(stored(states), after, atMost).stream()
                .map(Batch::status)
                .toList();
    }

    private static Set<Batch.State> stored(Set<BatchState> states) {
        return Stream.of(Batch.State.values())
                .filter(state -> states.contains(state.view()))
                .collect(Collectors.toSet());
    }

    public Optional<BatchStatus> find(String id) {
        return store.find(id).map(Batch::status);
    }

    /**
     * Returns some of the batches inside this batch. Prefers those that are unfinished or may have an unresolved failure, and finds these at
     * any depth.
     */
    public List<BatchStatus> findInner(String id, int atMost) {
        List<String> ids = new ArrayList<>();
        List<String> level = List.of(id);
        while (!level.isEmpty() && ids.size() < atMost) {
            level = store.innerBatches(level, /* resolved= */ false, atMost - ids.size());
            ids.addAll(level);
        }
        if (ids.size() < atMost) {
            ids.addAll(store.innerBatches(List.of(id), /* resolved= */ true, atMost - ids.size()));
        }
        return store.find(ids).stream().map(Batch::status).toList();
    }

    /** Returns whether the task starts a batch in this node's version of the application. */
    public boolean startsBatch(String task) {
        return registry.find(task).map(found -> found.stored().then()).isPresent();
    }

    /** Returns the stored batches of these tasks, by the id of the task. */
    public Map<String, BatchStatus> findByParents(List<String> taskIds) {
        Map<String, BatchStatus> found = new HashMap<>();
        store.find(taskIds).forEach(batch -> found.put(batch.id, batch.status()));
        return found;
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
            if (batch.state == Batch.State.STAGING) {
                throw new IllegalStateException(
                        "Batch " + id + " is not cancelled, because its parent has not finished."
                                + " Cancel the parent, or try again later.");
            }
            batch.moveTo(Batch.State.CANCELLING, tasks.now());
        });
    }

    /**
     * Starts to retry the failed and parked children, or the {@code then} task if only that has failed, also in inner batches.
     * Dismissed tasks are left out. Any node continues the retries.
     *
     * @return empty if there is no such batch
     * @throws IllegalStateException if the batch has no unresolved failure, or is cancelled or not released; the message gives the reason
     */
    public Optional<BatchStatus> retryFailed(String id) {
        // The search can take long, so it is not repeated after a conflict with an advance.
        boolean hasTaskToRetry = store.find(id)
                .filter(batch -> batch.allowsRetry() && sweeps.hasTaskToRetry(batch))
                .isPresent();
        return command(id, batch -> {
            if (!batch.allowsRetry()) {
                throw new IllegalStateException("Batch " + id + " is not retried, because "
                        + (batch.isAbandoned()
                                ? "its parent has not succeeded. Retry its parent."
                                : "it is " + batch.state + "."));
            }
            if (!hasTaskToRetry) {
                throw new IllegalStateException("Batch " + id + " is not retried, because it has no unresolved failure."
                        + " A cancelled task cannot run again. To run a dismissed task, retry that task itself.");
            }
            batch.startSweep(Batch.Sweep.RETRY);
        });
    }

    /**
     * Starts to delete a finished batch with its children and its {@code then} tasks. Any node continues the deletion.
     *
     * @return empty if there is no such batch
     * @throws IllegalStateException if the batch must stay; the message names the remedy
     */
    public Optional<BatchStatus> delete(String id) {
        return command(id, stateMachine::startDeletion);
    }

    /** Returns the reason why {@link #delete} would refuse the batch, if there is one. Relies on the last check of a resolved batch. */
    public Optional<String> explainNotDeletable(String id) {
        return store.find(id).flatMap(batch -> stateMachine.explainNotDeletable(batch, batch.resolved));
    }

    private Optional<BatchStatus> command(String id, Consumer<Batch> change) {
        return sweeps.change(id, change).map(Batch::status);
    }
}

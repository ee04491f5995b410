package org.hatask.internal.durable.claim;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.BatchResult;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.claim.TaskSignals.Announcement;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.submit.ResultPoller;
import org.hatask.internal.durable.worker.AttemptRunner;
import org.hatask.internal.durable.worker.AwaitedTasks;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.ClaimedTasks;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.PeriodicJob;
import org.hatask.internal.durable.worker.StoreFailure;
import org.hatask.internal.durable.worker.TaskChanges;
import org.hatask.internal.durable.worker.TaskStoreMonitor;
import org.hatask.internal.durable.worker.TaskSupervisor;
import org.hatask.internal.durable.worker.WorkerLease;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes durable tasks on this node, and owns the threads that poll and check them. {@link TaskPoller} claims due tasks into
 * {@link ClaimedTasks}, {@link AttemptRunner} executes them, and {@link ClaimReconciler} repairs differences between the store and the
 * claimed tasks.
 *
 * <p>In this package, <em>worker</em> means any node that executes durable tasks, including the master.
 *
 * <p>The node may die at any point. The method of a claimed task may have been called, so a {@link TaskSupervisor} then
 * applies the task's {@code onNodeLoss} setting.
 */
public final class TaskWorker {

    private static final Logger log = LoggerFactory.getLogger(TaskWorker.class);

    /** How often the lease and the claimed tasks are checked. */
    private static final Duration TICK_INTERVAL = Duration.ofMillis(250);

    private static final Duration RECONCILE_INTERVAL = Duration.ofSeconds(1);

    /** How many comparisons with the store a node skips while it has no tasks and its claims succeed. */
    private static final int IDLE_ROUNDS_SKIPPED = 9;

    /**
     * A task that was claimed ahead of a free slot and has not started after this time is released, because other nodes may be idle.
     */
    private static final Duration MAX_PREFETCH_WAIT = Duration.ofMillis(500);

    private final TaskStore store;
    private final TaskStoreMonitor storeMonitor;
    private final WorkerSettings settings;
    private final LongSupplier nanoTime;
    private final WorkerLease lease;
    private final ClaimedTasks claimedTasks;
    private final AttemptRunner runner;
    private final ClaimPacer pacer;
    private final TaskPoller poller;
    private final ClaimReconciler reconciler;
    private final TaskRegistry registry;
    private final String nodeId;
    private final TaskSignals signals;

    /** The tasks that the next poll must either claim or signal to another node. */
    private final Map<TaskDefinition, Announcement> announced = new ConcurrentHashMap<>();

    private final ScheduledExecutorService pollerThread =
            new GuardedScheduler(1, EngineThreads.numbered("ha-durable-worker-"));
    private final ScheduledExecutorService tickThread =
            new GuardedScheduler(1, EngineThreads.numbered("ha-durable-tick-"));
    private final PeriodicJob pollJob;
    private final PeriodicJob backlogJob;
    private final PeriodicJob tickJob;
    private final PeriodicJob shutdownJob;
    private final AtomicBoolean finished = new AtomicBoolean();

    private volatile @Nullable StoreFailure claimFailure;

    /** Owned by the poller's thread. */
    private int roundsToSkip;

    /**
     * @param replacementStep called before the task's method; returns the change to write instead of calling
     *     the method, or null
     * @param onWritten receives the record after the final change of a claim, on a writer's thread
     */
    public TaskWorker(
            TaskChanges writer,
            TaskStoreMonitor storeMonitor,
            WorkerSettings settings,
            DurableDependencies dependencies,
            ClusterLimits limits,
            Predicate<String> awaitsResult,
            Function<ClaimedTask, @Nullable UnaryOperator<TaskRecord>> replacementStep,
            BiFunction<TaskDefinition, String, BatchResult> batchResults,
            LongSupplier nanoTime,
            Consumer<TaskRecord> onWritten) {
        this.store = writer.store();
        this.storeMonitor = storeMonitor;
        this.settings = settings;
        this.nanoTime = nanoTime;
        registry = dependencies.registry().get();
        nodeId = dependencies.cluster().view().self().id();
        signals = new TaskSignals(dependencies.cluster()::view, dependencies.links(), this::schedule, nanoTime);
        Node self = dependencies.cluster().view().self();
        pollJob = new PeriodicJob("claim due tasks", this::poll, pollerThread, storeMonitor);
        backlogJob = new PeriodicJob("claim further tasks", this::pollIfBacklog, pollerThread, storeMonitor);
        tickJob = new PeriodicJob("check claimed tasks", this::tick, tickThread, storeMonitor);
        shutdownJob = new PeriodicJob("record the shutdown", () -> storeShutdown(self), pollerThread, storeMonitor);
        lease = new WorkerLease(store, storeMonitor, self, settings.lease(), nanoTime, this::onLeaseChanged);
        Predicate<String> mayUseExtraSlot =
                task -> registry.find(task).filter(TaskDefinition::hasSchedule).isPresent();
        claimedTasks = new ClaimedTasks(
                settings.concurrency(),
                mayUseExtraSlot,
                dependencies.registry().get()::concurrency,
                registry.ownSlots(),
                awaitsResult);
        runner = new AttemptRunner(
                writer,
                lease,
                claimedTasks,
                dependencies,
                replacementStep,
                batchResults,
                settings.pollInterval(),
                nanoTime,
                onWritten.andThen(this::signalIfReturned),
                this::onCapacityChanged);
        pacer = new ClaimPacer(this::schedule, pollJob::runSoon, nanoTime);
        reconciler = new ClaimReconciler(writer, storeMonitor, lease, claimedTasks, runner, nanoTime);
        poller = new TaskPoller(
                store, lease, claimedTasks, runner, reconciler, dependencies, limits, pacer, settings, nanoTime);
    }

    public void start() {
        lease.start();
        pollJob.scheduleEvery(settings.pollInterval());
        new PeriodicJob("compare claims with the store", this::reconcile, pollerThread, storeMonitor)
                .scheduleScanEvery(RECONCILE_INTERVAL);
        new PeriodicJob("find cancelled tasks", this::findCancelled, pollerThread, storeMonitor)
                .scheduleEvery(RECONCILE_INTERVAL);
        tickJob.scheduleEvery(TICK_INTERVAL);
        shutdownJob.scheduleEvery(RECONCILE_INTERVAL);
    }

    /** Registers the worker in place of {@link #start}. The worker then claims no task by itself, and does not renew its lease. */
    public ManualWorker startManually(AwaitedTasks awaited) {
        pollerThread.shutdown();
        finished.set(true); // A shutdown has no poll to wait for.
        lease.renew();
        return new ManualWorker(store, poller, claimedTasks, runner, awaited);
    }

    public WorkerLease lease() {
        return lease;
    }

    public AttemptRunner runner() {
        return runner;
    }

    public WorkerStatus status() {
        Set<String> namesWithFreeSlot = registry.all().stream()
                .map(TaskDefinition::name)
                .filter(this::hasSlot)
                .collect(Collectors.toSet());
        return new WorkerStatus(namesWithFreeSlot, claimedTasks.overdueNames(), claimFailure, runner.writeFailure());
    }

    /** Returns whether this node claims the tasks with this name or former name when it has a free slot. */
    boolean mayClaim(String task, ClusterView view) {
        return lease.isHeld() && poller.executableTasks(view).containsKey(registry.currentName(task));
    }

    private void onLeaseChanged() {
        reconciler.requireConfirmation();
        tickJob.runSoon();
        pollJob.runSoon();
    }

    /** Polls soon, because tasks may be due. */
    public void wake() {
        pollJob.runSoon();
    }

    /** Polls soon, and wakes another node unless this node can claim all due tasks of this name. Does not block. */
    public void announce(String task) {
        announce(task, Announcement.ONE);
    }

    public void announce(String task, Announcement announcement) {
        registry.find(task).filter(TaskDefinition::isStored).ifPresent(definition -> {
            if (runner.admits(definition)) {
                announced.merge(definition, announcement, Announcement::merge);
                pollJob.runSoon();
            } else {
                signals.signalDue(definition, announcement);
            }
        });
    }

    /** Announces a task that an operator has changed, and the tasks that may have waited for it in its limits. */
    public void announceChanged(TaskRecord task, List<TaskLimit> limits) {
        announce(task.task(), Announcement.of(task));
        signalIfReturned(task);
        announceFreed(limits);
    }

    /** Announces the tasks of these limits, after a task has freed its place in them. */
    private void announceFreed(List<TaskLimit> limits) {
        for (TaskLimit limit : limits) {
            pacer.resume(limit.tasks());
            limit.tasks().forEach(this::announce);
        }
    }

    /** Notifies the submitting node if the task has finished. Does not block. */
    public void signalIfFinished(TaskRecord task) {
        if (ResultPoller.hasFinished(task)) {
            boolean awaited =
                    registry.find(task.task()).filter(TaskDefinition::async).isPresent();
            if (awaited || !claimedTasks.hasStream()) {
                signals.signalFinished(task.id(), task.submittedBy(), awaited);
            }
        }
    }

    /** Wakes another node for a task that has returned to the store, if this node may not claim the task again. */
    private void signalIfReturned(TaskRecord task) {
        if (task.isWaiting()) {
            // The end of an attempt on this node may mean that this node has lost its role.
            boolean mayLeave = nodeId.equals(task.lastNode())
                    || task.avoidance().failedOn().contains(nodeId);
            registry.find(task.task())
                    .filter(definition -> mayLeave || !hasSlot(definition.name()))
                    .ifPresent(definition -> signals.signalDue(definition, Announcement.of(task)));
        }
    }

    private void poll() {
        // Removed before the claim, because the claim may miss a task that is announced later.
        Map<TaskDefinition, Announcement> unclaimed = new HashMap<>();
        announced.keySet().forEach(task -> unclaimed.put(task, announced.remove(task)));
        try {
            if (reconciler.confirmIfRequired()
                    && poller.claimDue(name -> registry.find(name).ifPresent(unclaimed::remove))) {
                pollJob.runSoon();
            }
            claimFailure = null;
        } catch (RuntimeException e) {
            claimFailure = StoreFailure.after(claimFailure, e, Instant.now());
            reconciler.requireConfirmation();
            roundsToSkip = 0; // The store may still be executing the claim.
            throw e;
        } finally {
            unclaimed.forEach(signals::signalDue);
        }
    }

    /** Skips the poll if a claim has emptied the queues since the request. A stream of tasks would otherwise be claimed in small parts. */
    private void pollIfBacklog() {
        if (poller.hasBacklog()) {
            poll();
        }
    }

    private void reconcile() {
        if (roundsToSkip-- <= 0 || !claimedTasks.isIdle()) {
            reconciler.reconcile();
            // Without a lease nothing was compared.
            roundsToSkip = claimedTasks.isIdle() && lease.isHeld() ? IDLE_ROUNDS_SKIPPED : 0;
        }
    }

    /** The comparison also finds cancellations, but runs rarely while there is a {@link CleanupBlocker}. */
    private void findCancelled() {
        if (storeMonitor.cleanupBlocker() != null) {
            reconciler.applyCancellations();
        }
    }

    private void schedule(Runnable action, long delayNanos) {
        try {
            tickThread.schedule(action, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            log.debug("Skipped a wake-up, because this node is stopping");
        }
    }

    private void onCapacityChanged(ClaimedTask claimed) {
        if (claimed.hasLostCheckpoint() && !claimed.isHeld()) {
            storeMonitor.onCommitLost("a checkpoint of task " + claimed);
        }
        if (!claimed.holdsLimit()) {
            // The end of a suspect may allow the claim of other suspects.
            if (claimed.record().nodeDeaths() > 0) {
                pollJob.runSoon();
            } else if (poller.hasBacklog()
                    && claimedTasks.needsMore(claimed.task().name())) {
                backlogJob.runSoon();
            }
        } else if (claimed.state() == ClaimedTask.ClaimState.DONE) {
            // The store counts the task against its limit until the final change is written.
            announceFreed(claimed.limits());
        }
    }

    /** Checks the lease and the claimed tasks. Does not access the store, so a store outage cannot delay the check. */
    private void tick() {
        storeMonitor.tick();
        stopTasksWithoutLease();
        long now = nanoTime.getAsLong();
        List<ClaimedTask> overdueTasks =
                claimedTasks.finishWaiting(claimed -> claimed.age(now).compareTo(MAX_PREFETCH_WAIT) > 0);
        if (!overdueTasks.isEmpty()) {
            poller.onPrefetchReleased();
            overdueTasks.forEach(runner::release);
        }
        runner.startWaitingTasks(); // A suspect may start once another suspect awaits a result.
        runner.writeProgress();
    }

    /**
     * Handles the tasks whose lease may have expired. Waiting tasks are released, and tasks that need the lease are interrupted. The others
     * outlast a store outage, and are interrupted only when it is certain that they will be started again.
     */
    private void stopTasksWithoutLease() {
        claimedTasks.finishWaiting(claimed -> !lease.isHeldBy(claimed.worker())).forEach(runner::release);
        for (ClaimedTask claimed : claimedTasks.all()) {
            if (claimed.needsLease()
                    ? !lease.isHeldBy(claimed.worker())
                    : lease.hasEnded(claimed.worker()) && claimed.record().rerunsOnNodeLoss()) {
                runner.cancel(claimed, "the worker lease of this node could not be renewed");
            }
        }
    }

    /** Stops claiming and releases the tasks that have not started. Running tasks continue. */
    private void drain() {
        claimedTasks.close().forEach(runner::release);
        recordShutdown();
    }

    /** Records that this node is shutting down, so that a kill no longer counts towards the parking limit. Does not block. */
    public void recordShutdown() {
        runner.recordShutdown();
        shutdownJob.runSoon();
    }

    /** Runs repeatedly, because the write may fail, and because the node may register again. */
    private void storeShutdown(Node self) {
        List<ClaimedTask> claimed = claimedTasks.all();
        if (!claimed.isEmpty() && claimed.stream().allMatch(runner::isExcusedByShutdown)) {
            store.workers().markStopping(self.incarnation());
        }
    }

    /** See {@link AttemptRunner#onEngineFailure}. */
    public void onEngineFailure() {
        runner.onEngineFailure();
        drain();
    }

    /** Returns whether a task of this name could start on this node now. */
    private boolean hasSlot(String task) {
        return claimedTasks.capacity(List.of(task)).getOrDefault(task, 0) > 0;
    }

    /** Interrupts the running tasks. The first call also waits until the final changes of all claimed tasks are written. */
    public void finish(Duration atMost) {
        drain();
        long deadlineNanos = nanoTime.getAsLong() + atMost.toNanos();
        claimedTasks.all().forEach(claimed -> runner.cancel(claimed, "the node is stopping"));
        if (!finished.compareAndSet(false, true)) {
            return;
        }
        try {
            // Wait for a claim in progress, so that its tasks are tracked too.
            pollerThread.submit(() -> {}).get(atMost.toNanos(), TimeUnit.NANOSECONDS);
            claimedTasks.emptyFuture().get(deadlineNanos - nanoTime.getAsLong(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            log.debug("Not all claimed tasks were released before the deadline", e);
        }
    }

    /** Finishes the claimed tasks, stops the threads, and releases the lease last. */
    public void close(Duration atMost) {
        finish(atMost);
        pollerThread.shutdown();
        tickThread.shutdownNow();
        if (runner.close(atMost)) {
            lease.release();
        } else {
            lease.stopRenewing();
        }
    }
}

package org.hatask.internal.durable.claim;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.ClaimedTasks;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.JobThread;
import org.hatask.internal.durable.worker.StoreFailure;
import org.hatask.internal.durable.worker.TaskChanges;
import org.hatask.internal.durable.worker.TaskFeature;
import org.hatask.internal.durable.worker.TaskStoreMonitor;
import org.hatask.internal.durable.worker.TaskSupervisor;
import org.hatask.internal.durable.worker.WorkerLease;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.durable.worker.WorkerStatus;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the jobs that claim durable tasks for this node and check the claims. {@link TaskPoller} claims due tasks into
 * {@link ClaimedTasks}, {@link AttemptRunner} executes them, and {@link ClaimReconciler} repairs differences between the store and the
 * claimed tasks.
 *
 * <p>The node may die at any point. The method of a claimed task may have been called, so a {@link TaskSupervisor} then
 * applies the task's {@code onNodeLoss} setting.
 */
public final class ClaimLoop implements AttemptRunner.Listener {

    private static final Logger log = LoggerFactory.getLogger(ClaimLoop.class);

    /** The threads that are needed until the last task of this node has ended. {@link #close} stops them. */
    public static final Set<JobThread> THREADS = Set.of(JobThread.CLAIMS, JobThread.TICK, JobThread.LEASE);

    /** How many comparisons with the store a node skips while it has no tasks and its claims succeed. */
    private static final int IDLE_ROUNDS_SKIPPED = 9;

    /**
     * A task that was claimed ahead of a free slot and has not started after this time is released, because other nodes may be idle.
     */
    private static final Duration MAX_PREFETCH_WAIT = Duration.ofMillis(500);

    private final TaskStore store;
    private final TaskStoreMonitor storeMonitor;
    private final LongSupplier nanoTime;
    private final WorkerLease lease;
    private final ClaimedTasks claimedTasks;
    private final AttemptRunner runner;
    private final ClaimPacer pacer;
    private final NameShortlist shortlist;
    private final TaskPoller poller;
    private final ClaimReconciler reconciler;
    private final TaskRegistry registry;
    private final Node self;
    private final boolean standalone;
    private final ClusterLimits limits;
    private final List<TaskFeature> features;
    private final BackgroundJobs jobs;
    private final TaskSignals signals;

    /** The tasks that the next poll must either claim or signal to another node. */
    private final Map<TaskDefinition, Announcement> announced = new ConcurrentHashMap<>();

    /** Whether the next poll has a reason to expect tasks of any name, and so claims without checking first. */
    private final AtomicBoolean expectsTasks = new AtomicBoolean();

    private final AtomicBoolean finished = new AtomicBoolean();

    private volatile @Nullable StoreFailure claimFailure;

    /** Whether the store may hold a claim that is not tracked, because a poll is in progress or has failed. Written by the poller's thread. */
    private volatile boolean mayHaveUntrackedClaim;

    /** Owned by the poller's thread. */
    private int roundsToSkip;

    public ClaimLoop(
            TaskChanges writer,
            TaskStoreMonitor storeMonitor,
            WorkerSettings settings,
            DurableDependencies dependencies,
            ClusterLimits limits,
            AwaitedTasks awaited,
            List<TaskFeature> features,
            BackgroundJobs jobs,
            LongSupplier nanoTime) {
        this.store = writer.store();
        this.storeMonitor = storeMonitor;
        this.limits = limits;
        this.features = features;
        this.jobs = jobs;
        this.nanoTime = nanoTime;
        registry = dependencies.registry().get();
        self = dependencies.cluster().view().self();
        standalone = dependencies.standalone();
        signals = new TaskSignals(dependencies.cluster()::view, dependencies.links(), this::schedule, nanoTime);
        lease = new WorkerLease(store, storeMonitor, self, settings.lease(), nanoTime, this::onLeaseChanged);
        Predicate<String> mayUseExtraSlot =
                task -> registry.find(task).filter(TaskDefinition::hasSchedule).isPresent();
        claimedTasks = new ClaimedTasks(
                settings.concurrency(),
                mayUseExtraSlot,
                dependencies.registry().get()::concurrency,
                registry.ownSlots(),
                awaited::isWaiting);
        runner = new AttemptRunner(
                writer, lease, claimedTasks, dependencies, features, this, settings.pollInterval(), nanoTime);
        pacer = new ClaimPacer(this::schedule, this::pollSoon, nanoTime);
        shortlist = new NameShortlist(store, registry.storedNames(), settings.concurrency(), nanoTime);
        reconciler = new ClaimReconciler(writer, storeMonitor, lease, claimedTasks, runner, nanoTime);
        poller = new TaskPoller(
                store,
                lease,
                claimedTasks,
                runner,
                reconciler,
                dependencies,
                limits,
                pacer,
                shortlist,
                settings,
                nanoTime);
    }

    public void start() {
        lease.start(jobs);
        jobs.start(Job.CLAIM_FURTHER_TASKS, this::pollPendingNames);
        jobs.start(Job.CLAIM_DUE_TASKS, () -> poll(true));
        jobs.start(Job.START_WAITING_TASKS, runner::startWaitingTasks);
        jobs.start(Job.COMPARE_CLAIMS_WITH_THE_STORE, this::reconcile);
        jobs.start(Job.FIND_CANCELLED_TASKS, this::findCancelled);
        jobs.start(Job.CHECK_CLAIMED_TASKS, this::tick);
        jobs.start(Job.RECORD_THE_SHUTDOWN, this::storeShutdown);
    }

    /** Registers the worker in place of {@link #start}. The worker then claims no task by itself, and does not renew its lease. */
    public ManualClaimLoop startManually(AwaitedTasks awaited) {
        finished.set(true); // A shutdown has no poll to wait for.
        lease.renew();
        return new ManualClaimLoop(store, poller, claimedTasks, runner, awaited, announced.keySet());
    }

    public WorkerLease lease() {
        return lease;
    }

    public AttemptRunner runner() {
        return runner;
    }

    /** Returns the tasks that this node has claimed, in the order of their claims. */
    public List<ClaimedTask> claimedTasks() {
        return claimedTasks.all();
    }

    /** Returns the number of tasks that this node holds in the store, and at least 1 while that number is not known. */
    public int countClaims() {
        // Read in the order in which a task passes through these places, so that none is missed.
        int untracked = mayHaveUntrackedClaim ? 1 : 0;
        int tracked = claimedTasks.all().size() + claimedTasks.unrecordedTasks().size();
        return Math.max(untracked, tracked);
    }

    /** See {@link ClaimedTasks#load}. */
    public double load(String task, boolean hasBacklog) {
        return claimedTasks.load(task, hasBacklog);
    }

    public WorkerStatus status() {
        Set<String> namesWithFreeSlot = registry.all().stream()
                .map(TaskDefinition::name)
                .filter(this::hasSlot)
                .collect(Collectors.toSet());
        return new WorkerStatus(
                claimedTasks::slotCount,
                namesWithFreeSlot,
                claimedTasks.overdueNames(),
                claimFailure,
                runner.writeFailure());
    }

    /** Returns whether this node claims the tasks with this name when it has a free slot. */
    boolean mayClaim(String task, ClusterView view) {
        return lease.isHeld() && poller.mayExecute(view, task);
    }

    private void onLeaseChanged() {
        reconciler.requireConfirmation();
        jobs.runSoon(Job.CHECK_CLAIMED_TASKS);
        wake();
    }

    /** Polls soon, because tasks of any name may be due. */
    public void wake() {
        shortlist.onAllChanged();
        pollSoon();
    }

    private void pollSoon() {
        expectsTasks.set(true);
        jobs.runSoon(Job.CLAIM_DUE_TASKS);
    }

    /** Polls soon, and wakes another node unless this node can claim all due tasks of this name. Also wakes the jobs. Does not block. */
    public void announce(String task) {
        announce(task, Announcement.ONE);
    }

    public void announce(String task, Announcement announcement) {
        registry.find(task).filter(TaskDefinition::isStored).ifPresent(definition -> {
            shortlist.onChanged(task);
            if (runner.admits(definition)) {
                announced.merge(definition, announcement, Announcement::merge);
                jobs.runSoon(Job.CLAIM_FURTHER_TASKS);
            } else {
                signals.signalDue(definition, announcement);
            }
        });
        jobs.wakeForTask();
    }

    /** Announces a task that an operator or the application has changed, and the tasks that may have waited for it in its limits. */
    public void onChanged(TaskRecord task) {
        onWritten(task);
        announce(task.task(), Announcement.of(task));
        announceFreed(ClusterLimits.applyingTo(task.task(), limits.effective()));
    }

    @Override
    public void onWritten(TaskRecord task) {
        if (task.isWaiting()) {
            shortlist.onChanged(task.task());
        }
        features.forEach(feature -> feature.onChanged(task));
        signalIfFinished(task);
        signalIfReturned(task);
    }

    /** Announces the tasks of these limits, after a task has freed its place in them. */
    private void announceFreed(List<TaskLimit> freed) {
        for (TaskLimit limit : freed) {
            pacer.resume(limit.tasks());
            limit.tasks().forEach(this::announce);
        }
    }

    /** Notifies the submitting node if the task has finished. Does not block. */
    private void signalIfFinished(TaskRecord task) {
        if (ResultPoller.hasFinished(task)) {
            boolean awaited = registry.find(task.task())
                    .filter(found -> found.signature().async())
                    .isPresent();
            if (awaited || !claimedTasks.hasStream()) {
                signals.signalFinished(task.id(), task.submittedBy(), awaited);
            }
        }
    }

    /** Wakes another node for a task that has returned to the store, if this node may not claim the task again. */
    private void signalIfReturned(TaskRecord task) {
        if (task.isWaiting()) {
            // The end of an attempt on this node may mean that this node has lost its role. An unreadable task waits
            // for the review of another node, which the signal wakes.
            boolean mayLeave = self.id().equals(task.lastNode())
                    || task.isUnreadable()
                    || task.avoidance().failedOn().contains(self.id());
            registry.find(task.task())
                    .filter(definition -> mayLeave || !hasSlot(definition.name()))
                    .ifPresent(definition -> signals.signalDue(definition, Announcement.of(task)));
        }
    }

    /** @param anyName false if only the announced and the pending names are a reason to claim */
    private void poll(boolean anyName) {
        // Removed before the claim, because the claim may miss a task that is announced later.
        Map<String, Announcement> unclaimed = new HashMap<>();
        announced.keySet().forEach(task -> unclaimed.put(task.name(), announced.remove(task)));
        boolean isExpected = expectsTasks.getAndSet(false);
        // Only a claim shows that claims work again.
        boolean claimsAtOnce = isExpected || !unclaimed.isEmpty() || claimFailure != null || poller.hasBacklog();
        if (!claimsAtOnce) {
            shortlist.onAllChanged(); // The regular poll finds the tasks that were not announced.
        }
        try {
            if (reconciler.confirmIfRequired() && (claimsAtOnce || poller.mayFindTasks())) {
                if (anyName || isExpected) {
                    poller.expectAnyName();
                }
                if (poller.mayClaim()) {
                    mayHaveUntrackedClaim = true;
                }
                if (poller.claimDue(unclaimed.keySet())) {
                    pollSoon();
                }
            }
            claimFailure = null;
            mayHaveUntrackedClaim = false;
        } catch (RuntimeException e) {
            claimFailure = StoreFailure.after(claimFailure, e, Instant.now());
            reconciler.requireConfirmation();
            roundsToSkip = 0; // The store may still be executing the claim.
            throw e;
        } finally {
            unclaimed.forEach((name, announcement) ->
                    signals.signalDue(registry.find(name).orElseThrow(), announcement));
        }
    }

    /** Skips the poll if a claim has emptied the queues since the request. A stream of tasks would otherwise be claimed in small parts. */
    private void pollPendingNames() {
        if (!announced.isEmpty() || poller.hasBacklog()) {
            poll(false);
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
        jobs.schedule(JobThread.TICK, action, delayNanos);
    }

    @Override
    public void onCapacityChanged(ClaimedTask claimed) {
        if (claimed.hasLostCheckpoint() && !claimed.isHeld()) {
            storeMonitor.onCommitLost("a checkpoint of task " + claimed);
        }
        if (claimed.joined().size() > 1 && claimed.record().isWaiting()) {
            // The member of a run that did not succeed is due at once.
            announce(claimed.task().name());
        }
        if (!claimed.holdsLimit()) {
            // The end of a suspect may allow the claim of other suspects.
            if (claimed.record().nodeDeaths() > 0) {
                wake();
            } else if (poller.hasBacklog()
                    && claimedTasks.needsMore(claimed.task().name())) {
                jobs.runSoon(Job.CLAIM_FURTHER_TASKS);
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
            poller.expectAnyName();
            overdueTasks.forEach(runner::release);
        }
        if (!claimedTasks.isIdle()) {
            // A suspect may start once another suspect awaits a result. A start can access the store.
            jobs.runSoon(Job.START_WAITING_TASKS);
        }
        runner.writeProgress();
    }

    /**
     * Handles the tasks whose lease may have expired. Waiting tasks are released, and tasks that need the lease are interrupted. The others
     * outlast a store outage, and are interrupted only when it is certain that they, or the next run of their schedule, will start elsewhere.
     *
     * <p>A standalone node waits for that certainty with every task, because a debugger may have stopped the process.
     */
    private void stopTasksWithoutLease() {
        claimedTasks.finishWaiting(claimed -> !lease.isHeldBy(claimed.worker())).forEach(runner::release);
        for (ClaimedTask claimed : claimedTasks.all()) {
            TaskRecord record = claimed.record();
            if (lease.hasEnded(claimed.worker())
                    ? claimed.needsLease() || record.rerunsOnNodeLoss() || record.isExclusive()
                    : claimed.needsLease() && !standalone && !lease.isHeldBy(claimed.worker())) {
                runner.interrupt(claimed, "the worker lease of this node could not be renewed");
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
        jobs.runSoon(Job.RECORD_THE_SHUTDOWN);
    }

    /** Runs repeatedly, because the write may fail, and because the node may register again. */
    private void storeShutdown() {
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
        claimedTasks.all().forEach(claimed -> runner.interrupt(claimed, "the node is stopping"));
        if (!finished.compareAndSet(false, true)) {
            return;
        }
        // Wait for a claim in progress, so that its tasks are tracked too.
        if (Timeouts.await(jobs.executor(JobThread.CLAIMS).submit(() -> {}), atMost)) {
            Timeouts.await(claimedTasks.emptyFuture(), Duration.ofNanos(deadlineNanos - nanoTime.getAsLong()));
        }
    }

    /** Finishes the claimed tasks, stops the threads, and releases the lease last. */
    public void close(Duration atMost) {
        finish(atMost);
        jobs.executor(JobThread.CLAIMS).shutdown();
        jobs.executor(JobThread.TICK).shutdownNow();
        boolean allEnded = runner.close(atMost);
        lease.stopRenewing();
        jobs.executor(JobThread.LEASE).shutdownNow();
        if (allEnded) {
            awaitLastRenewal();
            lease.release();
        }
    }

    private void awaitLastRenewal() {
        try {
            if (!jobs.executor(JobThread.LEASE).awaitTermination(2, TimeUnit.SECONDS)) {
                log.debug("A lease renewal is still in progress; releasing the lease anyway");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

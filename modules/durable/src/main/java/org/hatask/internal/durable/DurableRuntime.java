package org.hatask.internal.durable;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.admin.ActivityRecorder;
import org.hatask.internal.durable.batch.BatchStaging;
import org.hatask.internal.durable.batch.Batches;
import org.hatask.internal.durable.claim.ClaimLoop;
import org.hatask.internal.durable.claim.TaskSignals;
import org.hatask.internal.durable.claim.UnreadableTasks;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.flow.Successors;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.schedule.ScheduleRuntime;
import org.hatask.internal.durable.schedule.SchedulingNode;
import org.hatask.internal.durable.submit.FailureHandlers;
import org.hatask.internal.durable.submit.ResultPoller;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.durable.watch.WorkWatch;
import org.hatask.internal.durable.worker.AwaitedTasks;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.Housekeeper;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.JobThread;
import org.hatask.internal.durable.worker.LeftToWorkerException;
import org.hatask.internal.durable.worker.TaskChanges;
import org.hatask.internal.durable.worker.TaskFeature;
import org.hatask.internal.durable.worker.TaskStoreMonitor;
import org.hatask.internal.durable.worker.TaskSupervisor;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.link.protocol.Signal;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;

/**
 * The mode of a node with a task store. Wires the components that run durable tasks, schedules and batches, and starts their
 * {@linkplain Job jobs}. Each component guards its own state.
 *
 * <p>The {@link ClaimLoop} executes durable tasks, and the {@link TaskSupervisor} recovers those of lost nodes. The
 * {@linkplain TaskFeature features} add schedules, batches, results and the status.
 *
 * <p>A {@linkplain TaskRegistry#isClient client} has the same components. It runs only some of their jobs, and
 * {@linkplain LeftToWorkerException stores no failure}.
 */
class DurableRuntime implements DurableMode {

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

    final ClaimLoop claimLoop;
    final ResultPoller results;
    final AwaitedTasks awaited;
    final ScheduleRuntime schedules;
    final WorkWatch watch;
    final ClusterLimits limits;
    final Batches batches;
    final Housekeeper housekeeper;
    final BackgroundJobs jobs;

    private final TaskStoreMonitor storeMonitor = new TaskStoreMonitor(Clock.systemUTC());
    private final DurableDependencies dependencies;
    private final DurableStore store;
    private final List<TaskFeature> features;
    private final AwaitedResults awaitedResults;
    private final TaskSupervisor supervisor;
    private final ActivityRecorder activity;

    DurableRuntime(
            TaskStoreAccess access, DurableDependencies dependencies, WorkerSettings settings, FailureCache failures) {
        this.dependencies = dependencies;
        store = access.store();
        DurableStore reservedStore = store.reserved();
        TaskRegistry registry = dependencies.registry().get();
        ClusterState cluster = dependencies.cluster();
        jobs = new BackgroundJobs(settings, storeMonitor, registry.isClient());
        results = new ResultPoller(store, System::nanoTime);
        limits = new ClusterLimits(store, registry, cluster::view, () -> jobs.runSoon(Job.CLAIM_DUE_TASKS));
        SchedulingNode node = new SchedulingNode(
                cluster,
                registry,
                dependencies.codec(),
                dependencies.executor().callerContext(),
                dependencies.declaredTasks(),
                access::nextId,
                this::onChanged,
                dependencies.events());
        schedules = new ScheduleRuntime(
                store,
                store.schedules(),
                reservedStore,
                reservedStore.schedules(),
                dependencies.coordination(),
                node,
                () -> claimLoop().claimedTasks(),
                jobs);
        batches = new Batches(
                store,
                store.batches(),
                reservedStore.batches(),
                dependencies,
                settings.retention(),
                access::nextId,
                this::announce,
                jobs);
        FailureHandlers handlers = new FailureHandlers(store, registry, cluster, access::nextId);
        activity = new ActivityRecorder(store, dependencies.directCalls(), System::nanoTime);
        Function<TaskStore, TaskChanges> changesIn = target -> new TaskChanges(
                target,
                registry.isClient() ? LeftToWorkerException::refuseFailure : handlers::handlerFor,
                this::announce,
                this::onStored,
                batches::unpark);
        TaskChanges reservedWriter = changesIn.apply(reservedStore);
        awaited = new AwaitedTasks(store, dependencies);
        dependencies.executor().drains().setAwaitedCheck(awaited::isNeededHere);
        awaitedResults = new AwaitedResults(results, awaited, jobs, this::readSignalledResults);
        watch = new WorkWatch(
                store,
                storeMonitor,
                dependencies,
                failures,
                activity,
                limits,
                batches,
                schedules,
                this::claimLoop,
                jobs);

        // The first feature that replaces an attempt wins, and the later features are not asked.
        // 1. Successors: a replaced task must end, and no other feature may postpone that task instead.
        // 2. Batches: they postpone a scheduled run while the batch of the previous run has not finished.
        // 3. Schedules: their check may report missed runs, so no feature may postpone the run afterwards.
        // 4. Results: a caller continues when its future completes, so the other features get the change first.
        // The watch only runs jobs, so its position does not matter.
        features = List.of(new Successors(reservedStore), batches, schedules, awaitedResults, watch);

        claimLoop = new ClaimLoop(
                reservedWriter,
                storeMonitor,
                settings,
                dependencies,
                limits,
                awaited,
                features,
                jobs,
                System::nanoTime);
        supervisor = new TaskSupervisor(
                reservedStore,
                reservedWriter,
                claimLoop.lease(),
                System::nanoTime,
                event -> {
                    announce(event.task());
                    dependencies.events().accept(event);
                },
                claimLoop::wake,
                // A client loses the limits with the last worker, which may only be cut off and still run the task.
                task -> registry.isClient() || limits.countsRunningTasks(task));
        housekeeper = new Housekeeper(
                store,
                changesIn.apply(store),
                claimLoop.lease(),
                settings.retention(),
                registry.all(),
                System::nanoTime);
    }

    private ClaimLoop claimLoop() {
        return claimLoop;
    }

    // The lifecycle

    @Override
    public void start() {
        features.forEach(TaskFeature::start);
        // Changes of the view before this point affect no task of this node.
        dependencies.cluster().addListener(this::onViewChanged);
        dependencies.links().setSignalListener(this::onSignal);
        startJobs();
        startWorker();
    }

    void startWorker() {
        claimLoop.start();
    }

    /** Starts the jobs that belong to neither the claim loop nor a feature. */
    private void startJobs() {
        UnreadableTasks unreadable = new UnreadableTasks(
                store, dependencies.cluster(), dependencies.registry().get(), claimLoop, jobs);
        jobs.start(Job.RECOVER_TASKS_OF_LOST_NODES, supervisor::supervise);
        jobs.start(Job.READ_CHANGED_LIMITS, limits::refresh);
        jobs.start(Job.REVIEW_UNREADABLE_TASKS, unreadable::review);
        jobs.start(Job.SAVE_THE_ACTIVITY, activity::tick);
        housekeeper.start(jobs);
    }

    @Override
    public boolean hasStoredSchedules() {
        return schedules.hasDeclared();
    }

    @Override
    public int countClaims() {
        return claimLoop.countClaims();
    }

    @Override
    public @Nullable String check() {
        return claimLoop.runner().errors().check();
    }

    @Override
    public void onEngineFailure() {
        claimLoop.onEngineFailure();
    }

    @Override
    public void stop() {
        claimLoop.recordShutdown();
    }

    @Override
    public void finish() {
        claimLoop.finish(STOP_TIMEOUT);
    }

    @Override
    public void close() {
        flushActivity();
        jobs.stopAllExcept(ClaimLoop.THREADS);
        claimLoop.close(STOP_TIMEOUT);
        schedules.close();
        results.close();
    }

    /** Saves the last figures of this node. The wait is short, because the figures are not worth delaying a shutdown. */
    private void flushActivity() {
        Timeouts.await(jobs.executor(JobThread.HOUSEKEEPING).submit(activity::flush), Duration.ofSeconds(1));
    }

    // The requests of the application and of operators

    @Override
    public boolean isOrdered(TaskDefinition task) {
        return limits.isOrdered(task.name());
    }

    @Override
    public @Nullable BatchStaging staging() {
        return batches.parents().current();
    }

    @Override
    public void refuseLostChild() {
        batches.parents().refuseLostChild();
    }

    /** Also reopens the batch of the task. */
    @Override
    public Optional<TaskChange> restart(String taskId, UnaryOperator<TaskRecord> rule) {
        return batches.restart(taskId, rule);
    }

    @Override
    public CompletableFuture<TaskRecord> resultFuture(String taskId) {
        return awaitedResults.register(taskId);
    }

    @Override
    public Executor resultCallbacks(@Nullable String callerContext) {
        return dependencies.callbacks().forCurrentCaller(callerContext);
    }

    @Override
    public int dismissSchedules(String task) {
        int dismissed = schedules.schedules().dismissAll(task);
        watch.refreshFailures();
        return dismissed;
    }

    // The events that give the jobs a reason to run

    @Override
    public void onSubmitted(List<String> dueTasks) {
        for (String task : dueTasks) {
            if (!watch.backlog().isPaused(task)) {
                announce(task);
            }
        }
    }

    private void announce(String task) {
        claimLoop.announce(task);
    }

    @Override
    public void onChanged(TaskRecord task) {
        claimLoop.onChanged(task);
    }

    private void onStored(TaskChange change) {
        activity.countChange(change);
        jobs.wakeForTask();
    }

    private void onSignal(Signal signal) {
        if (signal.kind() == Signal.Kind.TASKS_DUE) {
            claimLoop.announce(signal.subject(), new TaskSignals.Announcement(1, signal.hops(), null));
        } else if (signal.kind() == Signal.Kind.TASK_FINISHED && results.onSignal(signal.subject())) {
            readSignalledResults();
        }
    }

    void readSignalledResults() {
        jobs.runSoon(Job.READ_SIGNALLED_RESULTS);
    }

    private void onViewChanged(ClusterView before, ClusterView after) {
        supervisor.viewChanged(before, after);
        if (!before.members().equals(after.members())) {
            takeOverWork();
        }
        claimLoop.wake();
    }

    @Override
    public void onProcessDied(String incarnation) {
        supervisor.onProcessDied(incarnation);
        takeOverWork();
    }

    /** Looks for the tasks of a lost node, and for any other work that only that node was awake for. */
    private void takeOverWork() {
        jobs.runSoon(Job.RECOVER_TASKS_OF_LOST_NODES);
        jobs.wakeAll();
    }

    // The status

    @Override
    public DurableStatus status() {
        return watch.status();
    }
}

package org.hatask.internal.durable.watch;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.admin.ActivityRecorder;
import org.hatask.internal.durable.batch.Batches;
import org.hatask.internal.durable.claim.ClaimLoop;
import org.hatask.internal.durable.claim.UnreadableTasks;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.flow.HaltedKeys;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.TaskFeature;
import org.hatask.internal.durable.worker.TaskStoreMonitor;
import org.hatask.internal.execute.RunningAttempts;

/** Owns the detectors of this node, runs their {@linkplain Job jobs}, and combines their results into the status. Thread-safe. */
public final class WorkWatch implements TaskFeature {

    private final TaskStore store;
    private final TaskStoreMonitor storeMonitor;
    private final FailureCache failures;
    private final ClusterLimits limits;
    private final Batches batches;
    private final WatchedSchedules schedules;
    private final Supplier<ClaimLoop> claimLoop;
    private final BackgroundJobs jobs;
    private final RunningAttempts attempts;
    private final BacklogMonitor backlog;
    private final LongRunDetector longRuns;
    private final StandstillDetector standstills;
    private final NonMemberWorkers nonMembers;
    private final UnreadableWorkDetector unreadable;
    private final TaskRegistry registry;
    private final ClusterState cluster;
    private volatile List<StalledSchedule> stalledSchedules = List.of();

    /** @param claimLoop supplies the claim loop, which is created after its features */
    public WorkWatch(
            TaskStore store,
            TaskStoreMonitor storeMonitor,
            DurableDependencies dependencies,
            FailureCache failures,
            ActivityRecorder activity,
            ClusterLimits limits,
            Batches batches,
            WatchedSchedules schedules,
            Supplier<ClaimLoop> claimLoop,
            BackgroundJobs jobs) {
        this.store = store;
        this.storeMonitor = storeMonitor;
        this.failures = failures;
        this.limits = limits;
        this.batches = batches;
        this.schedules = schedules;
        this.claimLoop = claimLoop;
        this.jobs = jobs;
        registry = dependencies.registry().get();
        cluster = dependencies.cluster();
        attempts = dependencies.executor().attempts();
        backlog = new BacklogMonitor(store, dependencies, activity);
        longRuns = new LongRunDetector(store, registry, schedules::recentDurations);
        standstills = new StandstillDetector(store, registry, cluster::view, dependencies.verdict(), limits);
        nonMembers = new NonMemberWorkers(store.workers(), cluster, dependencies::hasSession, System::nanoTime);
        unreadable = new UnreadableWorkDetector(sampleOf(store.samples()), registry.storedNames(), cluster::view);
    }

    @Override
    public void start() {
        jobs.start(Job.COUNT_FAILURES, this::refreshFailures);
        jobs.start(Job.FIND_OLD_TRANSACTIONS, () -> storeMonitor.setCleanupBlocker(store.checkCleanup()));
        jobs.start(Job.CHECK_THE_VERSION_OF_THE_TABLES, () -> storeMonitor.checkVersion(store));
        jobs.start(Job.COUNT_BLOCKED_TASKS, this::checkBacklog);
        jobs.start(Job.FIND_STALLED_SCHEDULES, () -> stalledSchedules = schedules.findStalled(standstills));
        jobs.start(Job.FIND_WORKERS_THAT_ARE_NOT_MEMBERS, nonMembers::refresh);
        jobs.start(Job.DETECT_LONG_RUNS, this::checkLongRuns);
        cluster.addListener((before, after) -> {
            if (unreadable.onViewChanged(before, after)) {
                jobs.runSoon(Job.SAMPLE_WAITING_WORK);
            }
        });
        jobs.start(Job.SAMPLE_WAITING_WORK, unreadable::check);
    }

    /** Returns a sample that is read with the tasks and the migrations of this node. */
    public WorkSample sampleOf(SampleStore samples) {
        return new WorkSample(samples, this::findProblem);
    }

    private Optional<String> findProblem(TaskRecord record) {
        TaskDefinition task =
                registry.find(record.task()).filter(TaskDefinition::isStored).orElse(null);
        return task == null
                ? Optional.ofNullable(
                        UnreadableTaskException.forUnknownTask(record.task()).getMessage())
                : UnreadableTasks.findProblem(claimLoop.get().runner(), task, record);
    }

    /** Returns the results of the last checks, without reading the store. */
    public DurableStatus status() {
        List<UnrunnableTasks> unrunnable = backlog.unrunnable();
        return new DurableStatus(
                storeMonitor.outage(),
                storeMonitor.wentBackAt(),
                backlog.paused(),
                unrunnable,
                unreadable.unreadable().stream()
                        .filter(work -> unrunnable.stream()
                                .noneMatch(
                                        tasks -> tasks.task().equals(work.item().task())))
                        .toList(),
                storeMonitor.hadOutageWithin(LongRunDetector.DISTORTED_AFTER_OUTAGE) ? List.of() : longRuns.longRuns(),
                failures.failures(),
                failures.haltedKeys(),
                batches.stuck(),
                backlog.withoutEncryptionKey(),
                backlog.quarantined(),
                storeMonitor.cleanupBlocker(),
                claimLoop.get().runner().failuresAfterCommit().recent(),
                standstills.standstill(),
                stalledSchedules,
                nonMembers.nodes(),
                backlog.readOnlyRetry());
    }

    public StandstillDetector standstills() {
        return standstills;
    }

    public BacklogMonitor backlog() {
        return backlog;
    }

    /** Reads the unresolved failures again. */
    public void refreshFailures() {
        failures.refresh(store, limits.orderedNames());
    }

    private void checkLongRuns() {
        longRuns.check();
        longRuns.longRuns().forEach(run -> attempts.reportLongRun(run.task(), run.id()));
    }

    private void checkBacklog() {
        Set<String> haltedNames =
                failures.haltedKeys().stream().map(HaltedKeys::task).collect(Collectors.toSet());
        try {
            List<WaitingTasks> waiting = backlog.refresh();
            standstills.check(
                    new StandstillDetector.Backlog(waiting, backlog.blockedNames(), haltedNames),
                    claimLoop.get().status());
        } catch (RuntimeException e) {
            if (storeMonitor.outage() == null) {
                standstills.onUnreadableBacklog(claimLoop.get().status());
            } else {
                standstills.reset(); // The outage has a concern of its own.
            }
            throw e;
        }
    }
}

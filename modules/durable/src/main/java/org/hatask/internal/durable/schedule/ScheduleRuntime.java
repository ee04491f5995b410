package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.watch.StalledSchedule;
import org.hatask.internal.durable.watch.StandstillDetector;
import org.hatask.internal.durable.watch.WatchedSchedules;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.JobThread;
import org.hatask.internal.durable.worker.TaskFeature;

/** Connects the stored schedules to the engine, and runs their periodic work on one thread. Thread-safe. */
public final class ScheduleRuntime implements TaskFeature, WatchedSchedules {

    /** The pause between rounds until this node has declared its schedules, for which the node must join and register first. */
    private static final Duration STARTUP_INTERVAL = Duration.ofMillis(125);

    private static final int STARTUP_ROUNDS = 16;
    private static final Duration DECLARATION_TIMEOUT = Duration.ofSeconds(30);

    private final DeclaredSchedules declared;
    private final Scheduler scheduler;
    private final ClaimedSchedules claimedSchedules;
    private final Schedules schedules;
    private final StalledSchedules stalled;
    private final BackgroundJobs jobs;
    private final Set<Schedule.Identity> finished = ConcurrentHashMap.newKeySet();

    /** @param reserved the view of the store that does not wait behind the application's requests */
    public ScheduleRuntime(
            TaskStore tasks,
            ScheduleStore store,
            TaskStore reservedTasks,
            ScheduleStore reserved,
            CoordinationStore coordination,
            SchedulingNode node,
            Supplier<List<ClaimedTask>> claimedTasks,
            BackgroundJobs jobs) {
        this.jobs = jobs;
        declared = new DeclaredSchedules(
                reservedTasks, reserved, node, new ScheduleTakeover(coordination, node.cluster())::takeOver);
        scheduler = new Scheduler(reservedTasks, reserved, node, declared);
        claimedSchedules = new ClaimedSchedules(reserved, claimedTasks, System::nanoTime);
        schedules = new Schedules(tasks, store, node, new Scheduler(tasks, store, node, declared), this::pollSoon);
        stalled = new StalledSchedules(tasks, store);
    }

    @Override
    public void start() {
        jobs.start(Job.UPDATE_DECLARED_SCHEDULES, this::declare);
        jobs.start(Job.SUBMIT_SCHEDULED_RUNS, this::poll);
        for (int i = 1; i < STARTUP_ROUNDS; i++) {
            jobs.schedule(JobThread.SCHEDULES, this::declareEarly, STARTUP_INTERVAL.toNanos() * i);
        }
    }

    private void declareEarly() {
        if (!hasDeclared()) {
            jobs.runSoon(Job.UPDATE_DECLARED_SCHEDULES);
        }
    }

    /** Stores the declarations of this node. */
    public void declare() {
        if (declared.reconcile()) {
            pollSoon();
        }
        if (declared.expectsChange()) {
            jobs.wake(Job.UPDATE_DECLARED_SCHEDULES);
        }
    }

    private void pollSoon() {
        jobs.wake(Job.SUBMIT_SCHEDULED_RUNS);
        jobs.runSoon(Job.SUBMIT_SCHEDULED_RUNS);
    }

    private void poll() {
        List<Schedule.Identity> collected = List.copyOf(finished);
        collected.forEach(finished::remove);
        Duration pause = scheduler.poll(collected);
        if (scheduler.hasFoundSchedules()) {
            jobs.runNextAfter(Job.SUBMIT_SCHEDULED_RUNS, pause);
        }
    }

    /** Returns the values for an additional run in a test. A {@code @Scheduled} task needs no stored schedule for this. */
    public Optional<RunTemplate> templateOf(TaskDefinition task, String id) {
        Optional<Schedule> stored = scheduler.settle(new Schedule.Identity(task.name(), id));
        return id.isEmpty()
                ? Optional.of(declared.template(task))
                : stored.filter(Schedule::isActive).map(Schedule::template);
    }

    /** Logs the missed runs that still wait for their summary. */
    public void close() {
        scheduler.missedRuns.logSummary();
    }

    public Schedules schedules() {
        return schedules;
    }

    /** Returns whether the declarations of this node are stored. */
    public boolean hasDeclared() {
        return declared.hasReconciled();
    }

    /** Waits a limited time for {@link #hasDeclared}. */
    public void awaitDeclared() {
        declared.awaitReconciled(DECLARATION_TIMEOUT);
    }

    /** Advances the schedule soon if the task is a run that has finished. Does not block. */
    @Override
    public void onChanged(TaskRecord task) {
        if (task.schedule() != null && !task.state().isOpen() && jobs.runs(Job.SUBMIT_SCHEDULED_RUNS)) {
            finished.add(new Schedule.Identity(task.task(), task.schedule().scheduleId()));
            pollSoon();
        }
    }

    @Override
    public Optional<UnaryOperator<TaskRecord>> beforeAttempt(ClaimedTask claimed) {
        TaskRecord task = claimed.record();
        if (task.schedule() == null) {
            return Optional.empty();
        }
        RunStart start = scheduler.checkStart(claimedSchedules.find(claimed).orElse(null), task);
        if (start.replacementTransition() != null) {
            // A poll reads the arguments only for these schedules.
            finished.add(ClaimedSchedules.identityOf(claimed));
        }
        claimed.setSchedulePeriod(start.period());
        return Optional.ofNullable(start.replacementTransition());
    }

    @Override
    public List<Duration> recentDurations(TaskRecord run) {
        return schedules.recentDurations(run);
    }

    @Override
    public List<StalledSchedule> findStalled(StandstillDetector standstills) {
        return Stream.concat(stalled.find(standstills).stream(), stalled.findPaused(declared.paused()).stream())
                .toList();
    }
}

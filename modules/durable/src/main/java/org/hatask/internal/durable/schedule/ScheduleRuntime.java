package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.worker.PeriodicJob;
import org.hatask.internal.durable.worker.TaskStoreMonitor;

/** Connects the stored schedules to the engine, and runs their periodic work on one thread. Thread-safe. */
public final class ScheduleRuntime {

    /** The pause between rounds until this node has declared its schedules, for which the node must join and register first. */
    private static final Duration STARTUP_INTERVAL = Duration.ofMillis(125);

    private static final int STARTUP_ROUNDS = 16;
    private static final Duration DECLARATION_TIMEOUT = Duration.ofSeconds(30);

    private final DeclaredSchedules declared;
    private final Scheduler scheduler;
    private final Schedules schedules;
    private final ScheduledExecutorService thread;
    private final PeriodicJob declareJob;
    private final PeriodicJob pollJob;
    private final Set<Schedule.Key> finished = ConcurrentHashMap.newKeySet();

    /** Requests the next poll. Owned by the thread. */
    private Future<?> timer = CompletableFuture.completedFuture(null);

    /** @param reserved the view of the store that does not wait behind the application's requests */
    public ScheduleRuntime(
            TaskStore store,
            TaskStore reserved,
            CoordinationStore coordination,
            SchedulingNode node,
            ScheduledExecutorService thread,
            TaskStoreMonitor storeMonitor) {
        this.thread = thread;
        declareJob = new PeriodicJob("update declared schedules", this::declare, thread, storeMonitor);
        pollJob = new PeriodicJob("submit scheduled runs", this::poll, thread, storeMonitor);
        declared = new DeclaredSchedules(reserved, node, new ScheduleTakeover(coordination, node.cluster())::takeOver);
        scheduler = new Scheduler(reserved, node, declared);
        schedules = new Schedules(store, node, new Scheduler(store, node, declared), pollJob::runSoon);
    }

    public void start() {
        declareJob.scheduleEvery(Scheduler.POLL_INTERVAL);
        for (int i = 1; i < STARTUP_ROUNDS; i++) {
            thread.schedule(this::declareEarly, STARTUP_INTERVAL.toMillis() * i, TimeUnit.MILLISECONDS);
        }
        pollJob.runSoon();
    }

    private void declareEarly() {
        if (!hasDeclared()) {
            declareJob.runSoon();
        }
    }

    /** Stores the declarations of this node. */
    public void declare() {
        if (declared.reconcile()) {
            pollJob.runSoon();
        }
    }

    private void poll() {
        Duration pause = Scheduler.POLL_INTERVAL;
        try {
            for (Schedule.Key key : List.copyOf(finished)) {
                finished.remove(key);
                scheduler.tryAdvance(key);
            }
            pause = scheduler.poll();
        } finally {
            timer.cancel(false);
            if (!thread.isShutdown()) {
                timer = thread.schedule(pollJob::runSoon, pause.toMillis(), TimeUnit.MILLISECONDS);
            }
        }
    }

    /** Returns the values for an additional run in a test. A {@code @Scheduled} task needs no stored schedule for this. */
    public Optional<RunTemplate> templateOf(TaskDefinition task, String id) {
        Optional<Schedule> stored = scheduler.settle(new Schedule.Key(task.name(), id));
        return id.isEmpty()
                ? Optional.of(declared.template(task))
                : stored.filter(Schedule::isActive).map(Schedule::template);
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
    public void onChanged(TaskRecord task) {
        if (task.schedule() != null && !task.state().isOpen()) {
            finished.add(new Schedule.Key(task.task(), task.schedule().scheduleId()));
            pollJob.runSoon();
        }
    }

    /** Decides whether the method of a claimed task is to be called. */
    public RunStart checkStart(TaskRecord task) {
        ScheduledRun run = task.schedule();
        return run == null
                ? RunStart.WITHOUT_SCHEDULE
                : scheduler.checkStart(new Schedule.Key(task.task(), run.scheduleId()), task);
    }
}

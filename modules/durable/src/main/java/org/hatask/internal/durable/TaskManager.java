package org.hatask.internal.durable;

import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * The task manager of this node: starts what durable tasks need once the node is about to join, if it has any, and ends it in
 * order. During a shutdown the executor's drains decide which tasks are still claimed, and when running tasks are interrupted.
 * {@link #finish()} releases the unfinished tasks before the node leaves.
 */
public final class TaskManager implements SmartLifecycle, AutoCloseable, Supervised {

    private static final Duration LOOK = Duration.ofMillis(100);
    private static final Duration SUPERVISE = Duration.ofSeconds(1);
    private static final Duration WATCH = Duration.ofSeconds(10);
    private static final Duration REFRESH_FAILURES = Duration.ofSeconds(2);
    private static final Duration STOP = Duration.ofSeconds(3);

    /** How often a change is tried anew that others were quicker with. */
    private static final int TRIES = 20;

    private final Supplier<TaskStore> stores;
    private final Supplier<WorkerSettings> workerSettings;
    private final Parts parts;
    private final AtomicLong lastId = new AtomicLong();
    private final RequestQueue operatorReads = new RequestQueue();
    private final FailureWatch failures = new FailureWatch();
    private volatile @Nullable Running running;

    /**
     * What it needs of the engine.
     *
     * @param registry the tasks of this node, once they are known
     * @param schedules whether Spring's scheduling is switched on
     * @param callbacks runs what the application hangs on results
     * @param events publishes what the application may want to hear
     */
    public record Parts(
            ClusterState cluster,
            Mastership mastership,
            TaskExecutor executor,
            ArgumentCodec codec,
            Supplier<TaskRegistry> registry,
            boolean schedules,
            Executor callbacks,
            Consumer<Object> events) {}

    /** What there is while it runs. */
    private record Running(
            StoreWatch watch,
            TaskWorker worker,
            ResultWatch results,
            WaitingParents parents,
            Schedules schedules,
            DeclaredSchedules declared,
            WaitingWatch waiting,
            LongRuns longRuns,
            Consumer<String> takeOver,
            List<ScheduledExecutorService> schedulers) {}

    /**
     * @param stores gives the store, the same one every time; not asked as long as there is no durable task
     * @param workerSettings called at the start, and only if there is a durable task
     */
    public TaskManager(Supplier<TaskStore> stores, Supplier<WorkerSettings> workerSettings, Parts parts) {
        this.stores = stores;
        this.workerSettings = workerSettings;
        this.parts = parts;
    }

    @Override
    public void start() {
        TaskRegistry registry = parts.registry().get();
        if (running != null || registry.all().stream().noneMatch(TaskDefinition::isRecorded)) {
            return;
        }
        WorkerSettings settings = workerSettings.get();
        TaskStore store = store();
        CustomizableThreadFactory threads = new CustomizableThreadFactory("ha-durable-");
        threads.setDaemon(true);
        ScheduledExecutorService scheduler = new GuardedScheduler(2, threads);
        // Separate threads, so that neither housekeeping nor a poll delays a takeover, and housekeeping delays no poll.
        ScheduledExecutorService takeover = new GuardedScheduler(1, threads);
        ScheduledExecutorService housekeeping = new GuardedScheduler(1, threads);
        StoreWatch watch = new StoreWatch(Clock.systemUTC());
        ResultWatch results = new ResultWatch(store, parts.callbacks(), System::nanoTime);
        Schedules schedules = new Schedules(
                store,
                registry,
                parts.cluster(),
                parts.codec(),
                this::nextId,
                settings.lease(),
                this::change,
                parts.events()::accept);
        TaskStore reserved = store instanceof ReservedAccess access ? access.reserved() : store;
        TaskWorker worker = new TaskWorker(
                reserved, watch, settings, parts, registry, schedules::insteadOfRunning, System::nanoTime, task -> {
                    results.tell(task);
                    resolveEarlierRuns(task);
                });
        TaskSupervisor supervisor =
                new TaskSupervisor(reserved, worker.lease(), System::nanoTime, parts.events()::accept, this::wake);
        // The cluster may have changed before anybody listened, but then nothing of it was this node's concern.
        Recurring supervising = new Recurring(supervisor::supervise, takeover, watch);
        parts.cluster().addListener((before, after) -> {
            supervisor.viewChanged(before, after);
            if (!before.members().equals(after.members())) {
                supervising.soon();
            }
            worker.wake();
        });
        Consumer<String> takeOver = incarnation -> {
            supervisor.processDied(incarnation);
            supervising.soon();
        };
        new Recurring(results::poll, scheduler, watch).every(LOOK);
        supervising.every(SUPERVISE);
        new Housekeeper(store, worker.lease(), settings.retention(), System::nanoTime).start(housekeeping, watch);
        WaitingWatch waiting = new WaitingWatch(store, parts.cluster(), parts.mastership());
        DeclaredSchedules declared =
                new DeclaredSchedules(store, registry, parts.cluster(), schedules, this::change, parts.schedules());
        ScheduledExecutorService reconciling = new GuardedScheduler(1, threads);
        if (store.isShared()) {
            new VersionWatch(store, registry, parts.cluster(), declared, waiting::names).start(reconciling, watch);
        }
        new Recurring(waiting::refresh, scheduler, watch).every(WATCH);
        LongRuns longRuns = new LongRuns(store, registry, () -> unstoredRuns(registry));
        new Recurring(() -> longRuns.check(parts.cluster().view().self().id()), housekeeping, watch).every(WATCH);
        new Recurring(() -> failures.refresh(store), scheduler, watch).every(REFRESH_FAILURES);
        WaitingParents parents =
                new WaitingParents(store, parts, task -> worker.hasSlot(registry.currentName(task)), System::nanoTime);
        new Recurring(parents::check, scheduler, watch).every(SUPERVISE);
        new Recurring(() -> parents.admitChildren(worker::wake), scheduler, watch).every(LOOK);
        running = new Running(
                watch,
                worker,
                results,
                parents,
                schedules,
                declared,
                waiting,
                longRuns,
                takeOver,
                List.of(scheduler, takeover, housekeeping, reconciling));
        worker.start();
    }

    @Override
    public @Nullable String check() {
        Running current = running;
        return current == null ? null : current.worker().supervised().check();
    }

    /** Returns the attempts of scheduled tasks on this node, if Spring's scheduler starts them because the store is not shared. */
    private List<TaskExecutor.Running> unstoredRuns(TaskRegistry registry) {
        if (storesSchedules()) {
            return List.of();
        }
        return parts.executor().running().stream()
                .filter(run -> registry.find(run.task())
                        .filter(task -> task.scheduled() && !task.isDurable())
                        .isPresent())
                .toList();
    }

    private boolean storesSchedules() {
        return parts.schedules() && store().isShared();
    }

    /** Whether the store has what {@code @Scheduled} says on this node, which takes a moment after the start; true if it gets nothing. */
    public boolean hasStoredSchedules() {
        Running current = running;
        return current == null || !storesSchedules() || current.declared().hasReconciled();
    }

    /** Records the shutdown in the running attempts. Claiming continues, because a running task may still need a durable child. */
    @Override
    public void stop() {
        Running current = running;
        if (current != null) {
            current.worker().recordShutdown();
        }
    }

    /** Fails the futures that wait for results of durable tasks. The tasks stay stored. */
    public void failResultWaits() {
        Running current = running;
        if (current != null) {
            current.results().close();
        }
    }

    /** Stops claiming tasks and releases those that have not started. The running ones will count as lost with this node. */
    public void engineFailed() {
        Running current = running;
        if (current != null) {
            current.worker().engineFailed();
        }
    }

    @Override
    public boolean isRunning() {
        return running != null;
    }

    /**
     * Interrupts what still runs, and waits a little until the store knows of all that was in hand. While this node is a member,
     * nobody takes it away.
     */
    public void finish() {
        Running current = running;
        if (current != null) {
            current.worker().finish(STOP);
        }
    }

    /** Finishes, and ends everything. */
    @Override
    public void close() {
        Running current = running;
        running = null;
        if (current != null) {
            current.schedulers().forEach(ScheduledExecutorService::shutdownNow);
            current.worker().close(STOP);
            current.results().close();
        }
    }

    TaskStore store() {
        return stores.get();
    }

    /** The id of a new task: unique in the cluster for all time. */
    String nextId() {
        return parts.cluster().view().self().incarnation() + "-d"
                + Long.toString(lastId.incrementAndGet(), Character.MAX_RADIX);
    }

    /** Wakes the poller after these tasks were stored, unless all of them are paused. */
    void submitted(List<TaskRecord> tasks) {
        Running current = running;
        if (current != null && !tasks.stream().map(TaskRecord::task).allMatch(current.waiting()::isPaused)) {
            current.worker().wake();
        }
    }

    /** Reassigns the tasks of a process that has died, although it may still be a member. Returns at once. */
    public void processDied(String incarnation) {
        Running current = running;
        if (current != null) {
            current.takeOver().accept(incarnation);
        }
    }

    /** There may be something to do. */
    void wake() {
        Running current = running;
        if (current != null) {
            current.worker().wake();
        }
    }

    /** As {@link ResultWatch#end}. */
    CompletableFuture<TaskRecord> end(String taskId) {
        Running current = running;
        return current != null
                ? current.parents().register(taskId, current.results().end(taskId))
                : CompletableFuture.failedFuture(
                        new HaException(absence() + " So it is not told what becomes of task " + taskId + "."));
    }

    /** Why it is not running, as a sentence. */
    public String absence() {
        return hasTasks()
                ? "The durable tasks of this node are not started yet, or stopped already."
                : "This node has no durable tasks: ask one that has.";
    }

    /** Whether this node has any durable task, or may have, as long as its tasks are not known. */
    private boolean hasTasks() {
        try {
            return parts.registry().get().all().stream().anyMatch(TaskDefinition::isRecorded);
        } catch (IllegalStateException e) {
            return true;
        }
    }

    /** Returns whether a task of this node is {@code @Scheduled}, whether or not its schedule is stored. */
    public boolean hasScheduledTasks() {
        return parts.registry().get().all().stream().anyMatch(TaskDefinition::scheduled);
    }

    // Operators

    /** @throws HaException while it is not running */
    public Schedules schedules() {
        Running current = running;
        if (current == null) {
            throw new HaException(absence());
        }
        return current.schedules();
    }

    /**
     * Cancels the task.
     *
     * @return it; empty when there is none, or it is over
     */
    public Optional<TaskRecord> cancel(String taskId) {
        return change(taskId, task -> task.cancel(store().now()));
    }

    /**
     * Lets a task that failed or was laid aside begin anew.
     *
     * @return it; empty when there is none, or it is in another state
     */
    public Optional<TaskRecord> retry(String taskId) {
        return change(taskId, task -> task.retried(store().now()));
    }

    /**
     * What an order about many tasks came to.
     *
     * @param changed how many tasks were changed
     * @param more whether there may be others, so that it should be given again
     */
    public record Changed(int changed, boolean more) {}

    /**
     * Cancels tasks of this name that are not over, as if one by one; what was told to stop before is left alone.
     *
     * @param states only those in one of these, none of which is final
     * @param atMost how many
     */
    public Changed cancelAll(String task, Set<TaskState> states, int atMost) {
        return changeAll(
                task,
                states,
                atMost,
                record -> record.cancelRequested() ? Optional.empty() : Optional.of(record.cancel(store().now())));
    }

    /**
     * Lets tasks of this name that failed or were laid aside begin anew, as if one by one.
     *
     * @param states only those in one of these: FAILED, PARKED or both
     * @param atMost how many
     */
    public Changed retryAll(String task, Set<TaskState> states, int atMost) {
        return changeAll(task, states, atMost, record -> Optional.of(record.retried(store().now())));
    }

    /** Returns the unresolved failures of the last refresh, without reading the store. */
    public List<TaskFailures> failures() {
        return failures.failures();
    }

    /** Notes the outcome of a run that Spring's scheduler started. An error of null resolves an earlier failure. */
    void fired(String task, @Nullable Throwable error) {
        failures.note(task, error);
    }

    /** Without a stored schedule, each run of a durable {@code @Scheduled} task is a task of its own. A success resolves the earlier ones. */
    private void resolveEarlierRuns(TaskRecord ended) {
        if (ended.state() != TaskState.SUCCEEDED || ended.scheduledTime().isEmpty()) {
            return;
        }
        if (failures().stream().anyMatch(failed -> failed.task().equals(ended.task()))) {
            parts.callbacks().execute(() -> store().failedRuns(TaskFailures.CAP).stream()
                    .filter(run ->
                            run.task().equals(ended.task()) && !run.failedAt().isAfter(ended.startedAt()))
                    .filter(run ->
                            summary(run.id()).flatMap(TaskRecord::scheduledTime).isPresent())
                    .forEach(run -> change(run.id(), TaskRecord::dismissed)));
        }
    }

    /**
     * Dismisses the unresolved failure of one task or schedule.
     *
     * @return the task; empty if there is none, or it has no such failure
     */
    public Optional<TaskRecord> dismiss(String taskId) {
        Optional<TaskRecord> dismissed = change(taskId, TaskRecord::dismissed);
        failures.refresh(store());
        return dismissed;
    }

    /** Dismisses the oldest unresolved failures of the tasks and schedules of this name. */
    public Changed dismissAll(String task, int atMost) {
        int dismissed = failures.note(task, null) ? 1 : 0;
        if (!isRunning()) {
            return new Changed(dismissed, false);
        }
        List<FailedRun> runs = store().failedRuns(atMost).stream()
                .filter(run -> namesOf(task).contains(run.task()))
                .toList();
        for (FailedRun run : runs) {
            dismissed += change(run.id(), TaskRecord::dismissed).isPresent() ? 1 : 0;
        }
        failures.refresh(store());
        return new Changed(dismissed, runs.size() >= atMost);
    }

    private Changed changeAll(
            String task, Set<TaskState> states, int atMost, Function<TaskRecord, Optional<TaskRecord>> step) {
        int changed = 0;
        boolean more = false;
        for (String name : namesOf(task)) {
            Changed some = new BulkChange(store(), step, this::changed).run(name, states, atMost - changed);
            changed += some.changed();
            more |= some.more();
        }
        return new Changed(changed, more);
    }

    /** The task with this id. */
    public Optional<TaskRecord> find(String taskId) {
        return store().find(List.of(TaskRecord.idOf(taskId))).stream().findFirst();
    }

    /** The task of this name with this idempotency key. */
    public Optional<TaskRecord> find(String task, String key) {
        return namesOf(task).stream()
                .flatMap(name -> store().find(name, key).stream())
                .findFirst();
    }

    /** Returns the name and the former names of a task. */
    private List<String> namesOf(String task) {
        try {
            return parts.registry().get().names(task);
        } catch (IllegalStateException e) {
            return List.of(task); // The application is still starting.
        }
    }

    /** Returns the {@linkplain TaskRecord#summary summary} of the task with this id. */
    public Optional<TaskRecord> summary(String taskId) {
        return store().summaries(List.of(TaskRecord.idOf(taskId))).stream().findFirst();
    }

    /** Returns the queue through which the endpoint, the console and the metrics of this node read the store. */
    public RequestQueue operatorReads() {
        return operatorReads;
    }

    public List<TaskRecord> list(TaskQuery query) {
        String task = query.task();
        if (task == null) {
            return store().list(query);
        }
        return namesOf(task).stream()
                .flatMap(name ->
                        store().list(new TaskQuery(name, query.states(), query.after(), query.atMost())).stream())
                .sorted(Comparator.comparing(TaskRecord::submittedAt)
                        .thenComparing(TaskRecord::id)
                        .reversed())
                .limit(query.atMost())
                .toList();
    }

    public TaskCounts counts() {
        return store().counts();
    }

    /** How durable tasks are, as far as that is known here without asking the store; null if it is not running and no run has failed. */
    public @Nullable DurableOutlook outlook() {
        Running current = running;
        List<TaskFailures> failed = failures();
        return current == null
                ? failed.isEmpty() ? null : new DurableOutlook(null, Map.of(), List.of(), List.of(), failed, 0)
                : new DurableOutlook(
                        current.watch().silence(),
                        current.waiting().paused(),
                        current.waiting().unrunnable(),
                        current.longRuns().found(),
                        failed,
                        current.waiting().withoutKey());
    }

    /** Tasks that wait and that no member of the cluster can execute, by name. */
    public List<UnrunnableTasks> unrunnable() {
        return UnrunnableTasks.among(store().waiting(), parts.cluster().view().members());
    }

    /** Names of the durable tasks that this node has, and of those that wait. */
    public SortedSet<String> names() {
        SortedSet<String> names = new TreeSet<>();
        store().waiting().stream()
                .filter(kind -> !TaskRecord.isDormantSignature(kind.signature()))
                .forEach(kind -> names.add(kind.task()));
        parts.registry().get().all().stream()
                .filter(TaskDefinition::isRecorded)
                .forEach(task -> names.add(task.name()));
        return names;
    }

    /** Whether a member of the cluster has a task of this name, or does not say, or some of that name wait. */
    public boolean isKnown(String task) {
        List<Node> members = parts.cluster().view().members();
        return members.isEmpty()
                || members.stream()
                        .anyMatch(node -> node.tasks() == null || node.tasks().containsKey(task))
                || names().contains(task);
    }

    /** Gives out no task of this name, on any node; what runs goes on. */
    public void pause(String task) {
        namesOf(task).forEach(store()::pause);
        lookWhatWaits();
    }

    public void resume(String task) {
        namesOf(task).forEach(store()::resume);
        wake();
        lookWhatWaits();
    }

    /** So that the operator who gave the order sees at once what has come of it. */
    private void lookWhatWaits() {
        Running current = running;
        if (current != null) {
            current.waiting().refresh();
        }
    }

    /** Returns the paused names. A renamed task is paused under all its names. */
    public Set<String> paused() {
        Set<String> paused = new TreeSet<>();
        store().paused().forEach(name -> paused.addAll(namesOf(name)));
        return paused;
    }

    /** Results of this node that came when the task was in other hands or over, and were dropped. */
    public long superseded() {
        Running current = running;
        return current == null ? 0 : current.worker().superseded();
    }

    /** The store has it as it is now: for who waits for its end, and for the worker. */
    private void changed(TaskRecord task) {
        Running current = running;
        if (current != null) {
            current.results().tell(task);
            current.worker().wake();
        }
    }

    private Optional<TaskRecord> change(String taskId, UnaryOperator<TaskRecord> step) {
        TaskStore store = store();
        for (int i = 0; i < TRIES; i++) {
            Optional<TaskRecord> task = find(taskId);
            if (task.isEmpty()) {
                return Optional.empty();
            }
            TaskRecord changed;
            try {
                changed = step.apply(task.get());
            } catch (IllegalStateException e) {
                return Optional.empty();
            }
            if (store.replace(List.of(changed)).get(0)) {
                changed(changed);
                return Optional.of(changed);
            }
        }
        throw new HaException("Task " + taskId + " changes too quickly to be changed by hand. Try again.");
    }
}

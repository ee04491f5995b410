package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.claim.ManualClaimLoop;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.schedule.CoordinatedScheduler;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.submit.ResultPoller;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.jspecify.annotations.Nullable;

/** Performs the background work of the {@link DurableRuntime} when a test asks for it. One test at a time may use the instance. */
public final class ManualRuntime {

    /** Outlasts any pause in a debugger. */
    private static final Duration LEASE = Duration.ofDays(365);

    /** How many awaited tasks {@link #runDue} reads after each task. */
    private static final int FEW_WAITS = 32;

    private record Started(DurableRuntime runtime, ManualClaimLoop claimLoop) {}

    private final TaskStoreAccess access;
    private final TaskReads reads;
    private final TaskCommands commands;
    private final DurableDependencies dependencies;
    private volatile @Nullable Started started;

    ManualRuntime(TaskStoreAccess access, TaskReads reads, TaskCommands commands, DurableDependencies dependencies) {
        this.access = access;
        this.reads = reads;
        this.commands = commands;
        this.dependencies = dependencies;
    }

    /** Creates the mode for a test with a task store. */
    DurableRuntime createMode(WorkerSettings settings, FailureCache failures) {
        return new TestMode(
                new WorkerSettings(LEASE, settings.concurrency(), settings.pollInterval(), settings.retention()),
                failures);
    }

    /** Runs no background job. Claims a task only when the test asks for it, and delivers results on the calling thread. */
    private final class TestMode extends DurableRuntime {

        TestMode(WorkerSettings settings, FailureCache failures) {
            super(access, ManualRuntime.this.dependencies, settings, failures);
            jobs.stopAllExcept(Set.of());
        }

        @Override
        void startWorker() {
            started = new Started(this, claimLoop.startManually(awaited));
        }

        @Override
        public CompletableFuture<TaskRecord> resultFuture(String taskId) {
            CompletableFuture<TaskRecord> result = results.register(taskId);
            // The read comes first, so that the caller never seems to wait for a task that has finished.
            results.onSignal(taskId);
            results.readSignalled();
            return awaited.register(taskId, result);
        }

        @Override
        public Executor resultCallbacks(@Nullable String callerContext) {
            return Runnable::run;
        }

        @Override
        void readSignalledResults() {
            results.readSignalled();
        }
    }

    private Started started() {
        if (started == null) {
            throw new IllegalStateException(
                    access.hasStore()
                            ? "The test has no durable tasks. In a slice test, add their beans with @Import."
                            : access.notRunningReason());
        }
        return started;
    }

    /** Returns the store, or null if the application stores no tasks. */
    public @Nullable TaskStore store() {
        return started == null ? null : access.store();
    }

    /** Prepares the next test, after the store was emptied. */
    public void reset() {
        started().claimLoop().abandon();
        started().runtime().limits.refresh();
        restore();
        started().runtime().schedules.declare();
    }

    /** Stores the worker and the declared schedules again if the test has emptied the tables. A missing worker cannot claim tasks. */
    public void restore() {
        DurableRuntime runtime = started().runtime();
        String worker = runtime.claimLoop.lease().worker();
        // Reads first, because the transaction of the test may have locked the row.
        if (worker != null && !access.store().workers().ids().contains(worker)) {
            Node self = dependencies.cluster().view().self();
            access.store().workers().register(worker, self.id(), self.incarnation(), LEASE);
            runtime.schedules.declare();
        }
    }

    /** Returns the tasks of this name, or with null of all names, in the order of their submission. */
    public List<TaskRecord> list(@Nullable String task) {
        advance();
        String name = task == null ? null : definition(task).name();
        List<TaskRecord> found = new ArrayList<>();
        List<TaskRecord> page;
        do {
            TaskQuery.Position after = found.isEmpty() ? null : TaskQuery.Position.of(found.get(found.size() - 1));
            page = reads.list(new TaskQuery(name, Set.of(), after, TaskQuery.MAX));
            found.addAll(page);
        } while (page.size() == TaskQuery.MAX);
        Collections.reverse(found);
        return found.stream()
                .filter(summary -> summary.state() != TaskState.STAGED)
                .flatMap(summary -> reads.find(summary.id()).stream())
                .toList();
    }

    public @Nullable Object[] arguments(TaskRecord task) {
        return started().claimLoop().arguments(definition(task.task()), task);
    }

    /** Describes the unreadable work in a sample. The function chooses the rows in this node's store. */
    public List<String> findUnreadable(Function<TaskStore, SampleStore> samples) {
        return started().runtime().watch.sampleOf(samples.apply(access.store())).take(name -> true).entrySet().stream()
                .map(problem -> "This version cannot read the " + problem.getKey() + ". " + problem.getValue())
                .toList();
    }

    /** Runs tasks until none is due. */
    public List<ManualClaimLoop.Result> runDue() {
        restore();
        ResultPoller results = started().runtime().results;
        // Reading many waits after each task would take quadratic time. A task that ends here reports its result
        // anyway.
        started()
                .claimLoop()
                .runDue(() -> advance(results.countAwaited() > FEW_WAITS ? results::readSignalled : results::pollAll));
        if (results.countAwaited() > FEW_WAITS) {
            started().claimLoop().runDue(this::advance);
        }
        return started().claimLoop().takeResults();
    }

    private void advance() {
        advance(started().runtime().results::pollAll);
    }

    private void advance(Runnable readResults) {
        DurableRuntime runtime = started().runtime();
        boolean failsExpired = !dependencies.registry().get().isClient(); // A client stores no failure.
        do {
            runtime.batches.advanceAll();
        } while (failsExpired && runtime.housekeeper.failExpired());
        readResults.run();
    }

    /** Makes the first attempt of an additional run, and returns its error. */
    public Optional<Throwable> runSchedule(String name, String id, Instant time) {
        TaskDefinition task = definition(name);
        if (id.isEmpty() && !task.schedule().isDeclared()) {
            throw new IllegalArgumentException(
                    "Task " + name + " is not @Scheduled. For a schedule of HaSchedules, also pass its id.");
        }
        if (id.isEmpty() && !access.hasStore()) {
            return runWithoutStore(task, time);
        }
        if (!started().claimLoop().mayRun(task.name())) {
            throw new IllegalStateException("Task " + name + " did not run, because this node may not start it."
                    + " Check that its @MasterOnly bean has started, and that the context is not paused.");
        }
        restore();
        advance();
        TaskRecord run = started()
                .runtime()
                .schedules
                .templateOf(task, id)
                .orElseThrow(() -> new IllegalArgumentException("Task " + name + " has no schedule '" + id + "'."))
                .toTask(
                        access.nextId(),
                        new Schedule.Identity(task.name(), id),
                        time,
                        reads.now(),
                        dependencies.cluster().view().self().id());
        access.store().submit(List.of(run));
        if (!started().claimLoop().run(run)) {
            commands.cancel(run.id());
            throw new IllegalStateException("Task " + name
                    + " did not run, because its previous run or batch has not finished. Call runDue() first.");
        }
        return started().claimLoop().takeResults().stream()
                .flatMap(result -> Stream.ofNullable(result.error()))
                .findFirst();
    }

    private Optional<Throwable> runWithoutStore(TaskDefinition task, Instant time) {
        Outcome outcome =
                new CoordinatedScheduler(List.of(), dependencies, InstantSource.fixed(time)).runOnce(task, time);
        return switch (outcome) {
            case Outcome.Succeeded _, Outcome.Snoozed _ -> Optional.empty();
            case Outcome.Failed failed -> Optional.of(failed.error());
            case Outcome.Unknown _, Outcome.Cancelled _, Outcome.Refused _, Outcome.NotSent _, Outcome.Undecoded _ ->
                Optional.of(new HaException("Task " + task + " has failed: " + outcome));
        };
    }

    private TaskDefinition definition(String name) {
        TaskRegistry registry = dependencies.registry().get();
        return registry.find(name)
                .filter(task -> task.isStored() || task.schedule().isDeclared())
                .orElseThrow(() -> new IllegalArgumentException(
                        "There is no durable or scheduled task " + name + ". The tasks are " + reads.ownNames() + "."));
    }
}

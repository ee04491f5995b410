package org.hatask.internal.durable;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.durable.ChangeWriter.WriteResult;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.Trace;
import org.hatask.internal.supervision.FirstError;
import org.hatask.internal.supervision.HeapGuard;
import org.hatask.internal.supervision.Supervised;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives each {@link ClaimedTask} from its start to its last change: writes the start unless the claim has done so, submits the attempt
 * to the executor, and writes the outcome. Each step runs on the thread that completed the previous one, and ends with a transition in
 * {@link ClaimedTasks}.
 *
 * <p>One {@link ChangeWriter} writes the starts and another all later changes, so that neither waits for the other. A task uses the
 * second only when the first is done with it.
 */
final class AttemptRunner {

    private static final Logger log = LoggerFactory.getLogger(AttemptRunner.class);

    /** How long an attempt may ignore the interrupt at its timeout before it counts as timed out. */
    private static final Duration TIMEOUT_GRACE = Duration.ofSeconds(2);

    /** The exceptions that a shutdown causes in a task: the application's executors close, and other nodes stop too. */
    private static final List<Class<? extends Throwable>> SHUTDOWN_ERRORS = List.of(
            RejectedExecutionException.class,
            CancellationException.class,
            NoNodeAvailableException.class,
            NoMasterException.class);

    private final TaskStore store;
    private final WorkerLease lease;
    private final ClaimedTasks claimedTasks;
    private final TaskManager.DurableDependencies dependencies;
    private final TaskExecutor executor;
    private final ArgumentCodec codec;
    private final Function<TaskRecord, @Nullable UnaryOperator<TaskRecord>> replacementStep;
    private final Duration pollInterval;
    private final LongSupplier nanoTime;
    private final Consumer<TaskRecord> onWritten;
    private final Consumer<String> onCapacity;
    private final OutcomeRules rules;
    private final ChangeWriter startWriter;
    private final ChangeWriter changeWriter;
    private final LongAdder supersededOutcomes = new LongAdder();
    private final AtomicReference<StopReason> stopping = new AtomicReference<>(StopReason.NONE);

    /** The names of the tasks that have failed because this node is shutting down. */
    private final Set<String> failedByShutdown = ConcurrentHashMap.newKeySet();

    /** Whether this node stops, and why. A failure of the engine counts towards the poison limit, because a task may have caused it. */
    private enum StopReason {
        NONE,
        SHUTDOWN,
        ENGINE_FAILURE
    }

    /** An error between two steps of a task would leave the task claimed forever, under a lease that is still renewed. */
    private final FirstError errors = new FirstError("the bookkeeping of a durable task");

    /**
     * @param onWritten receives the record after the last change of a claim, on a writer's thread
     * @param onCapacity receives the name of a task of which this node may be able to claim more, on any thread
     */
    AttemptRunner(
            TaskStore store,
            WorkerLease lease,
            ClaimedTasks claimedTasks,
            TaskManager.DurableDependencies parts,
            Function<TaskRecord, @Nullable UnaryOperator<TaskRecord>> insteadOfRunning,
            Duration pollInterval,
            LongSupplier nanoTime,
            Consumer<TaskRecord> onWritten,
            Consumer<String> onCapacity) {
        this.store = store;
        this.lease = lease;
        this.claimedTasks = claimedTasks;
        this.dependencies = parts;
        this.executor = parts.executor();
        this.codec = parts.codec();
        this.replacementStep = insteadOfRunning;
        this.pollInterval = pollInterval;
        this.nanoTime = nanoTime;
        this.onWritten = onWritten;
        this.onCapacity = onCapacity;
        this.rules = new OutcomeRules(store, codec);
        this.startWriter = new ChangeWriter(store, "ha-durable-starts");
        this.changeWriter = new ChangeWriter(store, "ha-durable-writer");
    }

    /** Starts all waiting tasks for which there is a slot. */
    void startWaitingTasks() {
        for (ClaimedTask next = claimedTasks.assignSlot(); next != null; next = claimedTasks.assignSlot()) {
            try {
                start(next);
            } catch (Error e) {
                errors.report(e);
            }
        }
    }

    Supervised errors() {
        return errors;
    }

    /** Runs the next step of a task when the future completes, and reports an exception of that step. */
    private <T> void whenComplete(CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> step) {
        future.whenComplete((value, error) -> {
            HeapGuard.awaitAvailable();
            try {
                step.accept(value, error);
            } catch (RuntimeException | Error e) {
                errors.report(e);
            }
        });
    }

    /** Returns whether this node would start an attempt of the task now. */
    boolean admits(TaskDefinition task) {
        return !failedByShutdown.contains(task.name()) && executor.admits(task, partition(task));
    }

    /** Returns the partition of a durable task. Groups with a master for each key have no durable tasks. */
    static Partition partition(TaskDefinition task) {
        return task.group().isEmpty() ? Partition.CLUSTER : new Partition(task.group(), 0);
    }

    /** Returns the epoch for a new attempt: 0 unless the task is for the master and this node is the master. */
    long epoch(TaskDefinition task) {
        return task.role() == Role.MASTER ? dependencies.mastership().heldEpoch(partition(task)) : 0;
    }

    private void start(ClaimedTask claimed) {
        TaskDefinition task = claimed.task();
        TaskRecord current = claimed.record();
        boolean running = current.state() == TaskState.RUNNING;
        long epoch = epoch(task);
        boolean entitled = task.role() != Role.MASTER || epoch != 0 && (!running || current.epoch() == epoch);
        if (!lease.isHeldBy(claimed.worker())) {
            finish(claimed, this::releaseNow);
        } else if (!entitled || !admits(task)) {
            finish(claimed, record -> Transitions.release(record, store.now().plus(pollInterval)));
        } else if (running) {
            execute(claimed, epoch);
        } else {
            whenComplete(
                    startWriter.change(claimed, record -> startUnlessExpired(record, epoch, task)), (result, error) -> {
                        if (result == WriteResult.WRITTEN && claimed.isHeld()) {
                            execute(claimed, epoch);
                        } else {
                            claimedTasks.finish(claimed);
                            remove(claimed, result, error);
                        }
                        startWaitingTasks();
                    });
        }
    }

    /** Starts the task, or releases it if its time to live ran out while it waited. The {@link Housekeeper} then fails it. */
    private TaskRecord startUnlessExpired(TaskRecord record, long epoch, TaskDefinition task) {
        Instant now = store.now();
        Instant latestStart = record.latestStart();
        return latestStart != null && !now.isBefore(latestStart)
                ? Transitions.release(record, now)
                : record.started(now, epoch, task.onNodeLoss());
    }

    /** Submits the attempt of a RUNNING record, unless the lease was lost, the task was cancelled or the node has started to stop. */
    private void execute(ClaimedTask claimed, long epoch) {
        TaskRecord record = claimed.record();
        UnaryOperator<TaskRecord> instead;
        try {
            instead = replacementStep.apply(record);
        } catch (RuntimeException e) {
            log.warn("Task {} could not be started and is released: {}", claimed, e.getMessage());
            instead = this::releaseNow;
        }
        if (instead != null) {
            finish(claimed, instead);
            return;
        }
        TaskDefinition task = claimed.task().asRun();
        long timeout = task.timeout().toNanos();
        RecordedCall call = RecordedCall.of(record);
        long deadline = nanoTime.getAsLong() + timeout;
        Attempt attempt = new Attempt(
                task,
                TaskRuns.runId(record),
                TaskRuns.runAttempt(record),
                partition(task),
                epoch,
                deadline,
                record.submittedBy(),
                call.context(),
                Trace.NONE);
        if (!lease.isHeldBy(claimed.worker()) || record.cancelRequested() || !claimedTasks.start(claimed, attempt)) {
            finish(claimed, this::releaseNow);
            return;
        }
        excuseIfShuttingDown(claimed);
        CompletableFuture<Outcome> outcome;
        try {
            outcome = executor.submit(
                    attempt,
                    () -> codec.readArguments(task, call.arguments().getBytes(StandardCharsets.UTF_8)),
                    new AttemptJournal(claimed, changeWriter, store, codec));
        } catch (RuntimeException | Error e) {
            log.error("Task {} could not be submitted to the executor and is released", claimed, e);
            finish(claimed, this::releaseNow);
            return;
        }
        CompletableFuture<Outcome> awaited = outcome.copy();
        // The next run of a schedule must not start beside one that ignores its interrupt.
        if (record.recurrence() == null && !task.timeout().equals(TaskDefinition.NO_LIMIT)) {
            awaited.completeOnTimeout(
                    new Outcome.Unknown("it did not end within its timeout of " + task.timeoutText(), true),
                    timeout + TIMEOUT_GRACE.toNanos(),
                    TimeUnit.NANOSECONDS);
        }
        whenComplete(awaited, (result, error) -> {
            finish(
                    claimed,
                    finalStep(claimed, result, error),
                    result instanceof Outcome.Failed failed ? failed.error() : error);
            startWaitingTasks();
        });
    }

    /** Returns the last change for an outcome. Serializing a result or an exception runs application code, which may throw. */
    private UnaryOperator<TaskRecord> finalStep(
            ClaimedTask claimed, @Nullable Outcome outcome, @Nullable Throwable error) {
        if (stopping.get() != StopReason.NONE
                && outcome instanceof Outcome.Failed failed
                && SHUTDOWN_ERRORS.stream().anyMatch(failed::isCausedBy)) {
            failedByShutdown.add(claimed.task().name());
            String type = failed.error().getClass().getName();
            return finalStep(claimed, Outcome.Unknown.interrupted("the shutdown of its node caused a " + type), null);
        }
        boolean interrupted = outcome instanceof Outcome.Cancelled
                || outcome instanceof Outcome.Unknown unknown && unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED;
        if (interrupted && stopping.get() == StopReason.ENGINE_FAILURE) {
            return record -> Transitions.markLost(
                    record, store.now(), "The engine of its node failed.", TaskSupervisor.DEATHS_TO_PARK);
        }
        if (outcome instanceof Outcome.Failed failed && failed.error() instanceof OutOfMemoryError) {
            claimed.markOutOfMemory();
        }
        try {
            return rules.step(claimed, outcome, error);
        } catch (RuntimeException | Error e) {
            log.error("The outcome of task {} cannot be serialized; it is recorded as unknown", claimed, e);
            return rules.step(claimed, null, e);
        }
    }

    private TaskRecord releaseNow(TaskRecord record) {
        return Transitions.release(record, store.now());
    }

    private void finish(ClaimedTask claimed, UnaryOperator<TaskRecord> step) {
        finish(claimed, step, null);
    }

    /** @param thrown the exception of the task's method, for the log; null if there is none */
    private void finish(ClaimedTask claimed, UnaryOperator<TaskRecord> step, @Nullable Throwable thrown) {
        claimedTasks.finish(claimed);
        writeFinalChange(claimed, step, thrown);
        onCapacity.accept(claimed.task().name());
    }

    /** Returns a finishing task that was never started to the store. */
    void release(ClaimedTask claimed) {
        writeFinalChange(claimed, this::releaseNow, null);
    }

    private void writeFinalChange(ClaimedTask claimed, UnaryOperator<TaskRecord> step, @Nullable Throwable thrown) {
        TaskRecord before = claimed.record();
        String progress = claimed.removeProgress();
        whenComplete(
                changeWriter.change(claimed, record -> step.apply(withProgress(record, progress))), (result, error) -> {
                    try {
                        if (result == WriteResult.WRITTEN) {
                            FailureLog.logIfFailed(before, claimed.record(), thrown);
                        }
                        remove(claimed, result, error);
                    } finally {
                        startWaitingTasks();
                    }
                });
    }

    /** @param result null if the last change failed with the error */
    private void remove(ClaimedTask claimed, @Nullable WriteResult result, @Nullable Throwable error) {
        claimedTasks.remove(claimed, result == WriteResult.WRITTEN);
        onCapacity.accept(claimed.task().name());
        if (result == WriteResult.WRITTEN) {
            onWritten.accept(claimed.record());
        } else if (error != null) {
            log.error("The last change of task {} could not be written; the task is recovered later", claimed, error);
        } else if (claimed.attempt() != null) {
            supersededOutcomes.increment();
            log.info("The outcome of task {} is dropped, because this node's claim on the task has ended", claimed);
        } else {
            log.debug("The claim on task {} ended before the task started", claimed);
        }
    }

    /** Returns how many outcomes were dropped because their claim had ended. */
    long supersededOutcomes() {
        return supersededOutcomes.sum();
    }

    void cancel(ClaimedTask claimed, String reason) {
        Attempt attempt = claimed.attempt();
        if (attempt != null) {
            executor.cancel(attempt.taskId(), attempt.number(), reason);
        }
    }

    /**
     * Records in each running attempt that this node is shutting down. If the node is killed before it has released them, it then does
     * not count towards the poison limit, even if no other node saw the shutdown.
     */
    void recordShutdown() {
        stopping.compareAndSet(StopReason.NONE, StopReason.SHUTDOWN);
        claimedTasks.all().forEach(this::excuseIfShuttingDown);
    }

    private void excuseIfShuttingDown(ClaimedTask claimed) {
        Attempt attempt = claimed.attempt();
        // A task that has called System.exit is the cause of the shutdown, and would stop one node after the other.
        if (stopping.get() == StopReason.SHUTDOWN && attempt != null && !executor.isExitingJvm(attempt)) {
            int number = claimed.record().attempt();
            writeInBackground(claimed, record -> Transitions.excuseAttempt(record, number));
        }
    }

    /** Lets the attempts that are interrupted from now on count as lost with this node. */
    void onEngineFailure() {
        stopping.compareAndSet(StopReason.NONE, StopReason.ENGINE_FAILURE);
    }

    void writeProgress() {
        for (ClaimedTask claimed : claimedTasks.all()) {
            String progress = claimed.startProgressWrite(nanoTime.getAsLong());
            if (progress != null) {
                writeInBackground(claimed, record -> withProgress(record, progress))
                        .whenComplete((result, error) -> claimed.finishProgressWrite());
            }
        }
    }

    private static TaskRecord withProgress(TaskRecord record, @Nullable String progress) {
        return progress == null ? record : Transitions.withProgress(record, progress, record.checkpoint());
    }

    /** Writes a change for which no step of the task waits, and logs a failure. */
    private CompletableFuture<WriteResult> writeInBackground(ClaimedTask claimed, UnaryOperator<TaskRecord> step) {
        return changeWriter.change(claimed, step).whenComplete((result, error) -> {
            if (error != null) {
                log.warn("A change of task {} could not be written and is dropped", claimed, error);
            }
        });
    }

    /** Records the attempts that still run as lost, and stops the writers. */
    void close(Duration atMost) {
        String reason = "Its node stopped and it did not end.";
        for (ClaimedTask claimed : claimedTasks.all()) {
            if (claimed.state() == ClaimedTask.ClaimState.RUNNING) {
                log.warn("Task {} ignores its interrupt; this node stops and records the attempt as lost", claimed);
                TaskRecord before = claimed.record();
                writeInBackground(
                                claimed,
                                record -> Transitions.markLost(
                                        record, store.now(), reason, TaskSupervisor.DEATHS_TO_PARK))
                        .thenAccept(result -> {
                            if (result == WriteResult.WRITTEN) {
                                FailureLog.logIfFailed(before, claimed.record(), null);
                            }
                        });
            }
        }
        startWriter.close();
        changeWriter.close(atMost);
    }
}

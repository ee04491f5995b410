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
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.Trace;
import org.hatask.internal.supervision.FirstError;
import org.hatask.internal.supervision.Heap;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings what is in hand to its end: writes that it begins, where the store has not done so, calls the method, and writes what became of
 * it. On the threads of whoever takes, executes and writes; what it knows of a task is in the {@link ClaimedTasks}.
 *
 * <p>Records are changed by two {@link ChangeWriter}s, one for starts and one for all that follows, so that neither waits for the other. A
 * task is with one of them at a time.
 */
final class AttemptRunner {

    private static final Logger log = LoggerFactory.getLogger(AttemptRunner.class);

    /** An attempt that was told to stop at its timeout is given up after this. */
    private static final Duration DEAF_AFTER = Duration.ofSeconds(2);

    /** The exceptions that a shutdown causes in a task: the application's executors close, and other nodes stop too. */
    private static final List<Class<? extends Throwable>> SHUTDOWN_ERRORS = List.of(
            RejectedExecutionException.class,
            CancellationException.class,
            NoNodeAvailableException.class,
            NoMasterException.class);

    private final TaskStore store;
    private final WorkerLease lease;
    private final ClaimedTasks hand;
    private final TaskManager.Parts parts;
    private final TaskExecutor executor;
    private final ArgumentCodec codec;
    private final Function<TaskRecord, @Nullable UnaryOperator<TaskRecord>> insteadOfRunning;
    private final Duration pollInterval;
    private final LongSupplier nanoTime;
    private final Consumer<TaskRecord> ended;
    private final Consumer<String> madeRoom;
    private final OutcomeRules ends;
    private final ChangeWriter starts;
    private final ChangeWriter writer;
    private final LongAdder superseded = new LongAdder();
    private final AtomicReference<Stopping> stopping = new AtomicReference<>(Stopping.NO);

    /** The names of the tasks that have failed because this node is shutting down. */
    private final Set<String> leftToOthers = ConcurrentHashMap.newKeySet();

    /** Whether this node stops, and why. A failure of the engine counts towards the poison limit, because a task may have caused it. */
    private enum Stopping {
        NO,
        IN_ORDER,
        ENGINE_FAILED
    }

    /** An error between two steps of a task would leave the task claimed forever, under a lease that is still renewed. */
    private final FirstError errors = new FirstError("the bookkeeping of a durable task");

    /**
     * @param ended told of tasks that ended here, on the writer's thread
     * @param madeRoom told when there may be room for another of a task, on any thread
     */
    AttemptRunner(
            TaskStore store,
            WorkerLease lease,
            ClaimedTasks hand,
            TaskManager.Parts parts,
            Function<TaskRecord, @Nullable UnaryOperator<TaskRecord>> insteadOfRunning,
            Duration pollInterval,
            LongSupplier nanoTime,
            Consumer<TaskRecord> ended,
            Consumer<String> madeRoom) {
        this.store = store;
        this.lease = lease;
        this.hand = hand;
        this.parts = parts;
        this.executor = parts.executor();
        this.codec = parts.codec();
        this.insteadOfRunning = insteadOfRunning;
        this.pollInterval = pollInterval;
        this.nanoTime = nanoTime;
        this.ended = ended;
        this.madeRoom = madeRoom;
        this.ends = new OutcomeRules(store, codec);
        this.starts = new ChangeWriter(store, "ha-durable-starts");
        this.writer = new ChangeWriter(store, "ha-durable-writer");
    }

    /** Begins all for which there is a place. */
    void startMore() {
        for (ClaimedTask next = hand.next(); next != null; next = hand.next()) {
            try {
                begin(next);
            } catch (Error e) {
                errors.report(e);
            }
        }
    }

    Supervised errors() {
        return errors;
    }

    /** Runs the next step of a task when the future completes, and reports an exception of that step. */
    private <T> void then(CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> step) {
        future.whenComplete((value, error) -> {
            Heap.awaitRoom();
            try {
                step.accept(value, error);
            } catch (RuntimeException | Error e) {
                errors.report(e);
            }
        });
    }

    /** Returns whether this node would start an attempt of the task now. */
    boolean admits(TaskDefinition task) {
        return !leftToOthers.contains(task.name()) && executor.admits(task, partition(task));
    }

    /** Groups that have a master for each key have no durable tasks. */
    static Partition partition(TaskDefinition task) {
        return task.group().isEmpty() ? Partition.CLUSTER : new Partition(task.group(), 0);
    }

    /** Under which a task is begun: 0 for one that is not for the master, or when this node is not the master. */
    long epoch(TaskDefinition task) {
        return task.role() == Role.MASTER ? parts.mastership().heldEpoch(partition(task)) : 0;
    }

    private void begin(ClaimedTask held) {
        TaskDefinition task = held.task();
        TaskRecord given = held.record();
        boolean begun = given.state() == TaskState.RUNNING;
        long epoch = epoch(task);
        boolean entitled = task.role() != Role.MASTER || epoch != 0 && (!begun || given.epoch() == epoch);
        if (!lease.isHeldBy(held.worker())) {
            end(held, record -> record.givenBack(store.now()));
        } else if (!entitled || !admits(task)) {
            end(held, record -> record.givenBack(store.now().plus(pollInterval)));
        } else if (begun) {
            execute(held, epoch);
        } else {
            then(starts.change(held, record -> startedInTime(record, epoch, task)), (written, error) -> {
                if (error == null && written && held.record().state() == TaskState.RUNNING) {
                    execute(held, epoch);
                } else {
                    hand.leavePlace(held);
                    letGo(held, error == null && written, error);
                }
                startMore();
            });
        }
    }

    /** What waited here until its time to live was over goes back, and is ended like all the others. */
    private TaskRecord startedInTime(TaskRecord record, long epoch, TaskDefinition task) {
        Instant now = store.now();
        Instant latestStart = record.latestStart();
        return latestStart != null && !now.isBefore(latestStart)
                ? record.givenBack(now)
                : record.started(now, epoch, task.onNodeLoss());
    }

    /** The record says that it runs, and now it does, unless that took so long that it must not. */
    private void execute(ClaimedTask held, long epoch) {
        TaskRecord record = held.record();
        UnaryOperator<TaskRecord> instead;
        try {
            instead = insteadOfRunning.apply(record);
        } catch (RuntimeException e) {
            log.warn("Task {} could not be started and is released: {}", held, e.getMessage());
            instead = claimed -> claimed.givenBack(store.now());
        }
        if (instead != null) {
            end(held, instead);
            return;
        }
        TaskDefinition task = held.task().asRun();
        long timeout = task.timeout().toNanos();
        RecordedCall call = RecordedCall.of(record);
        long deadline = nanoTime.getAsLong() + timeout;
        Attempt attempt = new Attempt(
                task,
                record.runId(),
                record.runAttempt(),
                partition(task),
                epoch,
                deadline,
                record.submittedBy(),
                call.context(),
                Trace.NONE);
        if (!lease.isHeldBy(held.worker()) || record.cancelRequested() || !hand.begin(held, attempt)) {
            end(held, now -> now.givenBack(store.now()));
            return;
        }
        excuseIfShuttingDown(held);
        CompletableFuture<Outcome> outcome;
        try {
            outcome = executor.submit(
                    attempt,
                    () -> codec.readArguments(task, call.arguments().getBytes(StandardCharsets.UTF_8)),
                    new AttemptJournal(held, record.scheduledTime(), writer, store, codec));
        } catch (RuntimeException | Error e) {
            log.error("Task {} could not be handed to the executor", held, e);
            end(held, now -> now.givenBack(store.now()));
            return;
        }
        CompletableFuture<Outcome> awaited = outcome.copy();
        // The next run of a schedule must not start beside one that ignores its interrupt.
        if (record.recurrence() == null && !task.timeout().equals(TaskDefinition.NO_LIMIT)) {
            awaited.completeOnTimeout(
                    new Outcome.Unknown("it did not end within its timeout of " + task.timeoutText(), true),
                    timeout + DEAF_AFTER.toNanos(),
                    TimeUnit.NANOSECONDS);
        }
        then(awaited, (what, error) -> {
            end(held, stepAfter(held, what, error), what instanceof Outcome.Failed failed ? failed.error() : error);
            startMore();
        });
    }

    /** Results and exceptions of the application have code of their own, which may fail. */
    private UnaryOperator<TaskRecord> stepAfter(
            ClaimedTask held, @Nullable Outcome outcome, @Nullable Throwable error) {
        if (stopping.get() != Stopping.NO
                && outcome instanceof Outcome.Failed failed
                && SHUTDOWN_ERRORS.stream().anyMatch(failed::isCausedBy)) {
            leftToOthers.add(held.task().name());
            String type = failed.error().getClass().getName();
            return stepAfter(held, Outcome.Unknown.interrupted("the shutdown of its node caused a " + type), null);
        }
        boolean interrupted = outcome instanceof Outcome.Cancelled
                || outcome instanceof Outcome.Unknown unknown && unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED;
        if (interrupted && stopping.get() == Stopping.ENGINE_FAILED) {
            return record -> record.lost(store.now(), "The engine of its node failed.", TaskSupervisor.DEATHS_TO_PARK);
        }
        if (outcome instanceof Outcome.Failed failed && failed.error() instanceof OutOfMemoryError) {
            held.ranOutOfMemory();
        }
        try {
            return ends.step(held, outcome, error);
        } catch (RuntimeException | Error e) {
            log.error("What became of task {} cannot be told", held, e);
            return ends.step(held, null, e);
        }
    }

    /** Its place is free at once: the start of the next one does not wait until this is written. */
    private void end(ClaimedTask held, UnaryOperator<TaskRecord> step) {
        end(held, step, null);
    }

    /** @param thrown the exception of the task's method, for the log; null if there is none */
    private void end(ClaimedTask held, UnaryOperator<TaskRecord> step, @Nullable Throwable thrown) {
        hand.leavePlace(held);
        writeLast(held, step, thrown);
        madeRoom.accept(held.task().name());
    }

    /** For one in hand that has no place, and waits for one no more. */
    void giveBack(ClaimedTask held) {
        writeLast(held, record -> record.givenBack(store.now()), null);
    }

    private void writeLast(ClaimedTask held, UnaryOperator<TaskRecord> step, @Nullable Throwable thrown) {
        TaskRecord before = held.record();
        String progress = held.takeProgress();
        then(
                writer.change(held, record -> step.apply(progress == null ? record : withProgress(record, progress))),
                (written, error) -> {
                    try {
                        if (error == null && written) {
                            FailureLog.changed(before, held.record(), thrown);
                        }
                        letGo(held, error == null && written, error);
                    } finally {
                        startMore();
                    }
                });
    }

    private void letGo(ClaimedTask held, boolean written, @Nullable Throwable error) {
        hand.letGo(held, written);
        madeRoom.accept(held.task().name());
        if (written) {
            ended.accept(held.record());
        } else if (error != null) {
            log.error("What became of task {} could not be written", held, error);
        } else if (held.attempt() != null) {
            superseded.increment();
            log.info(
                    "What became of task {} on this node comes too late and is dropped: the task is in other hands, or over",
                    held);
        } else {
            log.debug("Task {} was taken out of this node's hands before it began", held);
        }
    }

    /** Results that came when somebody else had the task already, and were dropped. */
    long superseded() {
        return superseded.sum();
    }

    void cancel(ClaimedTask held, String reason) {
        Attempt attempt = held.attempt();
        if (attempt != null) {
            executor.cancel(attempt.taskId(), attempt.number(), reason);
        }
    }

    /**
     * Records in each running attempt that this node is shutting down. If the node is killed before it has released them, it then does
     * not count towards the poison limit, even if no other node saw the shutdown.
     */
    void recordShutdown() {
        stopping.compareAndSet(Stopping.NO, Stopping.IN_ORDER);
        hand.all().forEach(this::excuseIfShuttingDown);
    }

    private void excuseIfShuttingDown(ClaimedTask held) {
        Attempt attempt = held.attempt();
        // A task that has called System.exit is the cause of the shutdown, and would stop one node after the other.
        if (stopping.get() == Stopping.IN_ORDER && attempt != null && !executor.isExitingJvm(attempt)) {
            int number = held.record().attempt();
            writer.change(held, record -> record.excused(number));
        }
    }

    /** Lets the attempts that are interrupted from now on count as lost with this node. */
    void engineFailed() {
        stopping.compareAndSet(Stopping.NO, Stopping.ENGINE_FAILED);
    }

    /** Not more than one such write of a task at a time: in an outage there would be ever more of them. */
    void writeProgress() {
        for (ClaimedTask held : hand.all()) {
            String progress = held.beginProgress(nanoTime.getAsLong());
            if (progress != null) {
                writer.change(held, record -> withProgress(record, progress))
                        .whenComplete((written, error) -> held.endProgress());
            }
        }
    }

    private static TaskRecord withProgress(TaskRecord record, String progress) {
        return record.state() == TaskState.RUNNING ? record.reported(progress, record.checkpoint()) : record;
    }

    /** Waits no longer for what does not stop, and ends the writers. */
    void close(Duration atMost) {
        for (ClaimedTask held : hand.all()) {
            if (held.attempt() != null) {
                log.warn("Task {} does not stop; its node stops all the same", held);
                TaskRecord before = held.record();
                writer.change(
                                held,
                                record -> record.lost(
                                        store.now(),
                                        "Its node stopped and it did not end.",
                                        TaskSupervisor.DEATHS_TO_PARK))
                        .thenAccept(written -> {
                            if (written) {
                                FailureLog.changed(before, held.record(), null);
                            }
                        });
            }
        }
        starts.close();
        writer.close(atMost);
    }
}

package org.hatask.internal.durable.worker;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.definition.EligibleNodes;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.transaction.AttemptTransactions;
import org.hatask.internal.durable.transaction.FailuresAfterCommit;
import org.hatask.internal.durable.worker.ChangeWriter.WriteResult;
import org.hatask.internal.durable.worker.OutcomeRules.StopReason;
import org.hatask.internal.execute.RetryLog;
import org.hatask.internal.execute.StoredContext;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.FirstError;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes each {@link ClaimedTask}. The runner submits the attempt to the executor, and stores the outcome.
 * Each of these phases runs on the thread that completed the previous phase, and ends
 * with a change of state in {@link ClaimedTasks}. Thread-safe.
 *
 * <p>The <em>final change</em> is the transition that ends the claim. A task is parked until an operator retries it when too many nodes
 * have died while executing it; this number is the <em>parking limit</em>.
 */
public final class AttemptRunner {

    private static final Logger log = LoggerFactory.getLogger(AttemptRunner.class);

    /** How long an attempt may ignore the interrupt at its timeout before the attempt is recorded as timed out. */
    private static final Duration TIMEOUT_GRACE = Duration.ofSeconds(2);

    private final TaskStore store;
    private final WorkerLease lease;
    private final ClaimedTasks claimedTasks;
    private final DurableDependencies dependencies;
    private final TaskExecutor executor;
    private final TaskCodec codec;
    private final AttemptInputs inputs;
    private final List<TaskFeature> features;
    private final Duration pollInterval;
    private final LongSupplier nanoTime;
    private final Listener listener;
    private final OutcomeRules rules;
    private final ChangeWriter changeWriter;
    private final ClaimChecks claimChecks;
    private final Consumer<TaskChange> onStored;
    private final LongAdder supersededOutcomes = new LongAdder();
    private final FailuresAfterCommit failuresAfterCommit = new FailuresAfterCommit(Clock.systemUTC());
    private final AtomicReference<StopReason> stopReason = new AtomicReference<>(StopReason.NONE);
    private final RetryLog retryLog = new RetryLog(System::nanoTime);

    /** The names of the tasks that have failed because this node is shutting down. This node does not claim these tasks again. */
    private final Set<String> failedByShutdown = ConcurrentHashMap.newKeySet();

    /**
     * Stops the engine after an unexpected error between two phases of a task. The task would otherwise stay claimed forever, under a
     * lease that is still renewed.
     */
    private final FirstError errors = new FirstError("the bookkeeping of a durable task");

    /** Receives the events that let this node claim further tasks, on any thread. No method may block. */
    public interface Listener {

        /** Receives a task when it frees its slot, and again when its claim has ended. */
        void onCapacityChanged(ClaimedTask claimed);

        /** Receives the record after the final change of a claim. */
        void onWritten(TaskRecord task);
    }

    public AttemptRunner(
            TaskChanges writer,
            WorkerLease lease,
            ClaimedTasks claimedTasks,
            DurableDependencies dependencies,
            List<TaskFeature> features,
            Listener listener,
            Duration pollInterval,
            LongSupplier nanoTime) {
        this.store = writer.store();
        this.lease = lease;
        this.claimedTasks = claimedTasks;
        this.dependencies = dependencies;
        this.executor = dependencies.executor();
        this.codec = dependencies.codec();
        this.inputs = new AttemptInputs(dependencies, features, store);
        this.features = features;
        this.pollInterval = pollInterval;
        this.nanoTime = nanoTime;
        this.listener = listener;
        this.rules = new OutcomeRules(store, dependencies, stopReason::get);
        this.claimChecks = new ClaimChecks(store);
        this.onStored = writer.onStored();
        this.changeWriter = new ChangeWriter(writer, claimedTasks::expectsMoreOutcomes, "ha-durable-writer");
    }

    /** Starts all waiting tasks for which there is a slot. */
    public void startWaitingTasks() {
        for (ClaimedTask next = claimedTasks.assignSlot(); next != null; next = claimedTasks.assignSlot()) {
            try {
                start(next);
            } catch (Error e) {
                errors.report(e);
            }
        }
    }

    public Supervised errors() {
        return errors;
    }

    /** Runs the next phase of a task when the future completes, and reports an exception of that phase. */
    private <T> void whenComplete(CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> nextPhase) {
        future.whenComplete((value, error) -> {
            try {
                nextPhase.accept(value, error);
            } catch (RuntimeException | Error e) {
                errors.report(e);
            }
        });
    }

    /** Returns whether this node would start an attempt of the task now. */
    public boolean admits(TaskDefinition task) {
        return !failedByShutdown.contains(task.name()) && executor.admits(task, EligibleNodes.partition(task));
    }

    /** Returns the epoch for a new attempt. The epoch is 0 unless the task has the role MASTER and this node is the master. */
    public long epoch(TaskDefinition task) {
        return task.placement().role() == Role.MASTER
                ? dependencies.mastership().heldEpoch(EligibleNodes.partition(task))
                : 0;
    }

    /** Starts the run of a task from {@link ClaimedTasks#assignSlot}. */
    public void start(ClaimedTask first) {
        List<ClaimedTask> members = first.run().members();
        long now = nanoTime.getAsLong();
        members.forEach(member -> member.markStart(now));
        TaskDefinition task = first.task();
        long epoch = epoch(task);
        // A MASTER task needs the mastership under which it was claimed.
        boolean hasRole = task.placement().role() != Role.MASTER
                || (epoch != 0 && first.record().epoch() == epoch);
        if (!lease.isHeldBy(first.worker()) || !hasRole || !admits(task) || first.isTooLate()) {
            // The next claim checks the same conditions, so the task needs no pause.
            finishAll(members, this::releaseInPlace);
        } else if (!dependencies.tryTakeAttempt(
                task, first.record().failures(), () -> dependencies.alternatives(task))) {
            finishAll(members, record -> Transitions.release(record, store.now().plus(pollInterval)));
        } else {
            List<ClaimedTask> starting = finishReplaced(members);
            if (!starting.isEmpty()) {
                execute(starting, epoch);
            }
        }
    }

    /** Finishes the tasks that were cancelled, or for which a feature stores another change. Returns the other tasks. */
    private List<ClaimedTask> finishReplaced(List<ClaimedTask> members) {
        List<ClaimedTask> starting = new ArrayList<>(members.size());
        for (ClaimedTask member : members) {
            UnaryOperator<TaskRecord> replacement = askFeatures(member);
            if (replacement != null) {
                finish(member, replacement, null);
            } else if (member.record().cancelRequested()) {
                finish(member, this::releaseInPlace, null);
            } else {
                starting.add(member);
            }
        }
        return starting;
    }

    /** Submits the attempt of RUNNING records, unless the lease was lost or the node has started to stop. */
    private void execute(List<ClaimedTask> members, long epoch) {
        ClaimedTask first = members.getFirst();
        Attempt attempt = newAttempt(first, members.size(), epoch);
        if (!lease.isHeldBy(first.worker()) || !claimedTasks.start(members, attempt)) {
            finishAll(members, this::releaseInPlace);
            return;
        }
        AttemptJournal journal = new AttemptJournal(
                first, changeWriter, store.journal(), claimChecks, codec, rules, failuresAfterCommit);
        List<TaskRecord> records = first.joinedRecords();
        CompletableFuture<Outcome> outcome;
        try {
            outcome = executor.submitStored(
                    attempt, () -> inputs.arguments(first.task(), attempt.callerContext(), records), journal);
        } catch (RuntimeException | Error e) {
            log.error(
                    "Task {} could not be submitted to the executor. The task returns to the task store to run later",
                    first,
                    e);
            finishAll(members, this::releaseAfterError);
            return;
        }
        boolean awaitsEnd = records.getFirst().isExclusive() || first.holdsLimit();
        whenComplete(withTimeout(outcome, attempt, awaitsEnd), (result, error) -> {
            keepSlotUntilDone(first, outcome);
            if (members.size() > 1 && !outcome.isDone()) {
                freeLocks(first, journal.transactions());
            }
            finishAttempt(first, journal, result, error);
            startWaitingTasks();
        });
    }

    /** Returns the change to store instead of the attempt, because a feature wants that or has failed; otherwise null. */
    private @Nullable UnaryOperator<TaskRecord> askFeatures(ClaimedTask claimed) {
        try {
            for (TaskFeature feature : features) {
                Optional<UnaryOperator<TaskRecord>> replacement = feature.beforeAttempt(claimed);
                if (replacement.isPresent()) {
                    return replacement.get();
                }
            }
            return null;
        } catch (RuntimeException e) {
            log.warn(
                    "Task {} could not be started and returns to the task store to run later: {}",
                    claimed,
                    e.getMessage());
            return this::releaseAfterError;
        }
    }

    private Attempt newAttempt(ClaimedTask first, int tasks, long epoch) {
        TaskRecord record = first.record();
        return Attempt.ofRun(
                first.task(),
                record.id(),
                record.attempt(),
                EligibleNodes.partition(first.task()),
                epoch,
                nanoTime.getAsLong(),
                record.submittedBy(),
                inputs.values(first),
                tasks == 1 ? StoredContext.parse(record.context()).trace() : Trace.NONE,
                tasks);
    }

    /**
     * Returns a copy of the future that also completes if the method ignores the interrupt at its timeout.
     *
     * @param awaitsEnd whether to wait for such a method, because the next exclusive or limited task would overlap the method
     */
    private static CompletableFuture<Outcome> withTimeout(
            CompletableFuture<Outcome> outcome, Attempt attempt, boolean awaitsEnd) {
        return awaitsEnd || attempt.timeout().equals(TaskDefinition.NO_LIMIT)
                ? outcome.copy()
                : Timeouts.completeAfter(
                        outcome.copy(),
                        new Outcome.Unknown("the task did not finish within " + attempt.deadlineText(), true),
                        attempt.timeout().plus(TIMEOUT_GRACE).toNanos());
    }

    /** A method that outlasts its timeout may still hold a connection, and the slots protect the application's pool. */
    private void keepSlotUntilDone(ClaimedTask claimed, CompletableFuture<Outcome> outcome) {
        if (!outcome.isDone()) {
            claimedTasks.keepSlot(claimed);
            whenComplete(outcome, (_, _) -> {
                claimedTasks.freeKeptSlot(claimed);
                listener.onCapacityChanged(claimed);
                startWaitingTasks();
            });
        }
    }

    /** The members of a hanging run start again alone, and would time out while they wait for the locks of their own items. */
    private static void freeLocks(ClaimedTask first, AttemptTransactions transactions) {
        Runnable rollBack = () -> {
            try {
                transactions.abandon();
            } catch (RuntimeException e) {
                log.warn("The transaction of the hanging task {} could not be rolled back: {}", first, e.getMessage());
            }
        };
        EngineThreads.create("ha-durable-rollback", rollBack).start();
    }

    /**
     * Stores the outcome of an attempt.
     *
     * @param result null if the engine failed with {@code error}
     */
    private void finishAttempt(
            ClaimedTask claimed, AttemptJournal journal, @Nullable Outcome result, @Nullable Throwable error) {
        AttemptTransactions transactions = journal.transactions();
        List<ClaimedTask> members = claimed.joined();
        List<TaskRecord> committed = transactions.committedRecords();
        if (committed != null) {
            for (int i = 0; i < members.size(); i++) {
                finishCommitted(members.get(i), committed.get(i));
            }
            return;
        }
        if (members.size() > 1) {
            finishJoined(claimed, transactions.withRealCause(result), error);
            return;
        }
        Outcome judged =
                rules.afterShutdownRule(claimed, transactions.withRealCause(result), transactions::mayHaveStoredStep);
        Throwable thrown = error;
        if (result instanceof Outcome.Failed failed) {
            noteFailure(claimed, failed, judged);
            thrown = failed.error();
        }
        UnaryOperator<TaskRecord> end = rules.finalTransition(claimed, judged, error);
        // A success stores no trace id, which keeps the usual record small.
        boolean storesTraceId = !(result instanceof Outcome.Succeeded);
        finish(
                claimed,
                running -> journal.endWithReset(storesTraceId ? journal.withTraceId(running) : running, end),
                thrown);
    }

    private void finishJoined(ClaimedTask first, @Nullable Outcome result, @Nullable Throwable error) {
        Throwable thrown = result instanceof Outcome.Failed failed ? failed.error() : error;
        if (thrown != null || (result instanceof Outcome.Unknown unknown && unknown.timedOut())) {
            FailureLog.logJoined(first, thrown, retryLog);
        }
        finishAll(first.joined(), rules.joinedTransition(first, result, error));
    }

    public AttemptInputs inputs() {
        return inputs;
    }

    private void noteFailure(ClaimedTask claimed, Outcome.Failed failed, @Nullable Outcome judged) {
        if (judged instanceof Outcome.Unknown) {
            failedByShutdown.add(claimed.task().name());
            FailureLog.logShutdown(claimed, failed.error());
        } else if (failed.error() instanceof OutOfMemoryError) {
            claimed.markOutOfMemory();
        }
    }

    private TaskRecord releaseInPlace(TaskRecord record) {
        return Transitions.releaseInPlace(record, store.now());
    }

    /** Lets the other due tasks go first, because the error may occur in every start of this task. */
    private TaskRecord releaseAfterError(TaskRecord record) {
        return Transitions.release(record, store.now());
    }

    private void finishAll(List<ClaimedTask> members, UnaryOperator<TaskRecord> transition) {
        members.forEach(member -> finish(member, transition, null));
    }

    /**
     * Frees the slot of the task and queues its final change.
     *
     * @param thrown the exception of the task's method, for the log; null if there is none
     */
    private void finish(ClaimedTask claimed, UnaryOperator<TaskRecord> transition, @Nullable Throwable thrown) {
        claimed.markEnd(nanoTime.getAsLong());
        claimedTasks.finish(claimed);
        writeFinalChange(claimed, transition, thrown);
        listener.onCapacityChanged(claimed);
    }

    /** Finishes a task whose own transaction has written the final change. */
    private void finishCommitted(ClaimedTask claimed, TaskRecord succeeded) {
        claimed.markEnd(nanoTime.getAsLong());
        claimedTasks.finish(claimed);
        onStored.accept(new TaskChange(claimed.record(), succeeded));
        claimed.setRecord(succeeded);
        remove(claimed, WriteResult.WRITTEN, null);
        claimed.ended().complete(null);
    }

    /** Releases a FINISHING task that was never started. The task keeps its place in its queue, and any node can claim it. */
    public void release(ClaimedTask claimed) {
        writeFinalChange(claimed, this::releaseInPlace, null);
    }

    private void writeFinalChange(
            ClaimedTask claimed, UnaryOperator<TaskRecord> transition, @Nullable Throwable thrown) {
        TaskRecord before = claimed.record();
        String progress = claimed.progress();
        UnaryOperator<TaskRecord> change = record -> claimed.hasLostCheckpoint()
                ? Transitions.markInterrupted(record, store.now(), "The task store has lost a checkpoint.")
                : transition.apply(record);
        Runnable logFailure =
                () -> FailureLog.logIfFailed(before, claimed.record(), thrown, claimed.logContext(), retryLog);
        CompletableFuture<WriteResult> written = changeWriter
                .change(claimed, record -> change.apply(Transitions.withProgress(record, progress)), logFailure)
                .exceptionallyCompose(rejection -> {
                    log.warn(
                            "The task store rejected the outcome of task {}; storing it without its values",
                            claimed,
                            rejection);
                    return changeWriter.change(
                            claimed, record -> rules.withoutValues(change.apply(record), rejection), logFailure);
                });
        whenComplete(written, (result, error) -> {
            try {
                if (error != null && thrown != null) {
                    FailureLog.logUnstored(claimed, thrown);
                }
                remove(claimed, result, error);
            } finally {
                claimed.ended().complete(thrown);
                startWaitingTasks();
            }
        });
    }

    /**
     * Stops tracking the task and reports the result of its final change.
     *
     * @param result null if the write failed with {@code error}
     */
    private void remove(ClaimedTask claimed, @Nullable WriteResult result, @Nullable Throwable error) {
        claimedTasks.remove(claimed, result == WriteResult.WRITTEN);
        listener.onCapacityChanged(claimed);
        if (result == WriteResult.WRITTEN) {
            listener.onWritten(claimed.record());
        } else if (error != null) {
            log.error(
                    "The final state of task {} could not be stored; the task will be recovered later, and may "
                            + "then run again",
                    claimed,
                    error);
        } else if (claimed.attempt() != null) {
            supersededOutcomes.increment();
            log.info(
                    "The outcome of task {} is dropped, because this node's claim on the task has ended. The task"
                            + " may run again on another node",
                    claimed);
        } else {
            log.debug("The claim on task {} ended before the task started", claimed);
        }
    }

    /** Returns how many outcomes were dropped because their claim had ended. */
    public long supersededOutcomes() {
        return supersededOutcomes.sum();
    }

    /** Returns null unless the last write of outcomes has failed. */
    public @Nullable StoreFailure writeFailure() {
        return changeWriter.failure();
    }

    public FailuresAfterCommit failuresAfterCommit() {
        return failuresAfterCommit;
    }

    /** Stops or prevents the attempt of a task whose cancellation was requested. */
    public void cancel(ClaimedTask claimed) {
        claimedTasks.finishWaiting(claimed::equals).forEach(this::release);
        Attempt attempt = claimed.attempt();
        if (attempt != null) {
            executor.attempts().cancel(attempt.taskId(), attempt.number(), "cancellation was requested");
        }
    }

    /** Stops the attempt of a task whose claim this node has lost or gives up. */
    public void interrupt(ClaimedTask claimed, String reason) {
        Attempt attempt = claimed.attempt();
        if (attempt != null) {
            executor.attempts().interrupt(attempt.taskId(), attempt.number(), reason);
        }
    }

    public void recordShutdown() {
        stopReason.compareAndSet(StopReason.NONE, StopReason.SHUTDOWN);
    }

    /** Returns whether this node is shutting down, so that a loss of the attempt does not count towards the parking limit. */
    public boolean isExcusedByShutdown(ClaimedTask claimed) {
        Attempt attempt = claimed.attempt();
        // A task that has called System.exit is the cause of the shutdown, and would stop one node after the other.
        return stopReason.get() == StopReason.SHUTDOWN
                && (attempt == null || !executor.attempts().isExitingJvm(attempt));
    }

    /** Records that the engine has failed. Attempts that are interrupted from now on are stored as lost, as if this node had died. */
    public void onEngineFailure() {
        stopReason.compareAndSet(StopReason.NONE, StopReason.ENGINE_FAILURE);
    }

    public void writeProgress() {
        for (ClaimedTask claimed : claimedTasks.all()) {
            String progress = claimed.startProgressWrite(nanoTime.getAsLong());
            if (progress != null) {
                changeWriter
                        .save(
                                claimed,
                                new JournalStore.Entry(claimed.record(), JournalStore.Kind.PROGRESS, progress, 0))
                        .whenComplete((written, error) -> {
                            claimed.finishProgressWrite();
                            if (error != null) {
                                log.warn("The progress of task {} could not be stored and is dropped", claimed, error);
                            }
                        });
            }
        }
    }

    /**
     * Records the attempts that are still running as lost, and stops the writer.
     *
     * @return false if a scheduled run or a method that holds a limit is still running; its claim must then last until the lease expires
     */
    public boolean close(Duration atMost) {
        boolean allEnded = true;
        for (ClaimedTask claimed : claimedTasks.all()) {
            if (claimed.state() == ClaimedTask.ClaimState.RUNNING
                    && (claimed.holdsLimit() || claimed.record().isExclusive())) {
                allEnded = false;
                log.warn(
                        "Task {} ignores its interrupt during this node's shutdown. The task keeps its place in its limit or schedule"
                                + " until ha.durable.lease has passed, so the process should end before then",
                        claimed);
            } else if (claimed.state() == ClaimedTask.ClaimState.RUNNING) {
                log.warn(
                        "Task {} ignores its interrupt during this node's shutdown. The attempt is recorded as lost, "
                                + "and the task's onNodeLoss setting decides whether the task runs again",
                        claimed);
                TaskRecord before = claimed.record();
                UnaryOperator<TaskRecord> lost =
                        rules.lostTransition(claimed, "The node stopped while the task was still running.");
                UnaryOperator<TaskRecord> transition = isExcusedByShutdown(claimed)
                        ? record -> lost.apply(Transitions.excuseAttempt(record, record.attempt()))
                        : lost;
                changeWriter.change(claimed, transition).whenComplete((result, error) -> {
                    if (result == WriteResult.WRITTEN) {
                        FailureLog.logIfFailed(before, claimed.record());
                    } else if (error != null) {
                        log.warn("The loss of task {} could not be stored. Another node recovers it", claimed, error);
                    }
                });
            }
        }
        changeWriter.close(atMost);
        return allEnded;
    }
}

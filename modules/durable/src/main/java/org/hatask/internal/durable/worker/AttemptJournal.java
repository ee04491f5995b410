package org.hatask.internal.durable.worker;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.hatask.HaException;
import org.hatask.TaskStep;
import org.hatask.TaskStoreException;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.context.LogContext;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.Checkpoint.Change;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.JournalStore.Entry;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.hatask.internal.durable.submit.OnFailure;
import org.hatask.internal.durable.transaction.AttemptRecorder;
import org.hatask.internal.durable.transaction.AttemptTransactions;
import org.hatask.internal.durable.transaction.FailuresAfterCommit;
import org.hatask.internal.execute.Children;
import org.hatask.internal.execute.Journal;
import org.jspecify.annotations.Nullable;

/**
 * Stores the progress and the checkpoints of a running attempt. The {@code ClaimLoop} writes progress periodically.
 * {@link AttemptTransactions} decides when a checkpoint is written. Thread-safe.
 *
 * <p>Progress is a text for operators. A checkpoint is a value from which a later attempt continues. The task sets both through its
 * {@code TaskContext}.
 */
public final class AttemptJournal implements Journal, AttemptRecorder {

    /** How long the last checkpoint of an interrupted attempt waits for the store. */
    private static final Duration LAST_CHECKPOINT_WAIT = Duration.ofSeconds(2);

    private final ClaimedTask claimed;
    private final ChangeWriter writer;
    private final JournalStore store;
    private final OutcomeRules rules;
    private final TaskCodec codec;
    private final AttemptTransactions transactions;
    private final AttemptSteps steps;
    private final AtomicBoolean savedAfterInterrupt = new AtomicBoolean();
    private volatile @Nullable Children staging;

    AttemptJournal(
            ClaimedTask claimed,
            ChangeWriter writer,
            JournalStore store,
            ClaimChecks claims,
            TaskCodec codec,
            OutcomeRules rules,
            FailuresAfterCommit failuresAfterCommit) {
        this.rules = rules;
        this.store = store;
        this.claimed = claimed;
        this.writer = writer;
        this.transactions = new AttemptTransactions(claimed, this, store, failuresAfterCommit);
        this.steps = new AttemptSteps(claimed, this, claims, codec);
        this.codec = codec;
    }

    public TaskRecord record() {
        return claimed.record();
    }

    /** Makes each checkpoint include the children that were submitted before it. */
    public void stageWith(Children children) {
        claimed.markRecordsState();
        staging = children;
    }

    @Override
    public void onStart(LogContext logContext) {
        claimed.setLogContext(logContext);
    }

    /** Adds the trace id, if there is one, to the running attempt of the record. */
    TaskRecord withTraceId(TaskRecord record) {
        String id = claimed.logContext().traceId();
        return id == null ? record : record.edit(draft -> draft.editLastAttempt(last -> last.withTraceId(id)));
    }

    /** Ends the attempt of the running record, without the failures that a committed step has reset. */
    TaskRecord endWithReset(TaskRecord record, UnaryOperator<TaskRecord> end) {
        return Transitions.endWithReset(record, transactions.attemptOfLastReset(), end);
    }

    @Override
    public Optional<Instant> scheduledTime() {
        return claimed.record().scheduledTime();
    }

    @Override
    public boolean holdsLimit() {
        return claimed.holdsLimit();
    }

    @Override
    public boolean hasLostClaim(BooleanSupplier isStopped) {
        try {
            return !TaskStoreOutage.outlast(steps::holdsClaim, isStopped);
        } catch (HaException e) {
            return false;
        }
    }

    /** Applies the rules for the end of the attempt to a copy of the record that has no {@code retry}. */
    @Override
    public boolean decideRerun(Outcome.Failed failed) {
        // The call may have run, and the task must be able to react to that.
        if (failed.isLostCall()) {
            claimed.markOrdinary(failed);
        }
        Outcome outcome = transactions.withRealCause(failed.orSnoozed());
        Outcome judged = rules.afterShutdownRule(claimed, outcome, () -> false);
        TaskRecord withoutRetry = record().edit(draft -> draft.maxAttempts = 1);
        // The time decides only when the task would start again, so any time will do.
        TaskRecord ended =
                endWithReset(withoutRetry, rules.at(withoutRetry.dueAt()).finalTransition(claimed, judged, null));
        if (outcome instanceof Outcome.Failed realCause) {
            List.of(failed, realCause).forEach(ended.isWaiting() ? claimed::markFromStep : claimed::markOrdinary);
        }
        return ended.isWaiting();
    }

    @Override
    public void reportProgress(String text) {
        claimed.joined().forEach(member -> member.setProgress(text));
    }

    @Override
    public AttemptTransactions transactions() {
        return transactions;
    }

    @Override
    public List<TaskRecord> succeededRecords(Outcome.Succeeded outcome) {
        UnaryOperator<TaskRecord> succeed = rules.transition(claimed, outcome, null);
        return claimed.joined().stream()
                .map(member -> succeed.apply(Transitions.withProgress(member.record(), member.progress())))
                .toList();
    }

    @Override
    public int checkpointChildren() {
        return claimed.record().attempt() == 1
                ? 0
                : transactions.committedCheckpoint().children();
    }

    @Override
    public @Nullable Object step(String name, Class<?> type, TaskStep<?> step, Runnable betweenSteps) throws Exception {
        return steps.run(name, type, step, betweenSteps);
    }

    @Override
    public boolean isAfterStep() {
        return steps.isAfterStep();
    }

    @Override
    public Runnable markSteps() {
        return steps.mark();
    }

    @Override
    public <T> Optional<T> checkpoint(Class<T> type) {
        String json = transactions.latestValue();
        if (json == null) {
            return Optional.empty();
        }
        claimed.markRecordsState();
        try {
            return Optional.of(codec.readCheckpoint(claimed.task(), json.getBytes(StandardCharsets.UTF_8), type));
        } catch (CodecException e) {
            throw new UnreadableTaskException(e);
        }
    }

    @Override
    @SuppressWarnings("ConstantValue") // The task may be compiled without a null checker.
    public void saveCheckpoint(Object value) {
        if (value == null) {
            throw new IllegalArgumentException("Task " + claimed
                    + " tried to save null as its checkpoint. Save a value from which the next attempt can continue.");
        }
        String json;
        try {
            json = new String(codec.writeCheckpoint(claimed.task(), value), StandardCharsets.UTF_8);
        } catch (CodecException e) {
            throw new TaskStoreException(String.valueOf(e.getMessage()), e);
        }
        requireRoomFor(new Change(null, json, new Checkpoint.Range(0, 0)));
        // A task that runs in a loop may have no other way to notice the interrupt.
        if (Thread.currentThread().isInterrupted() && savedAfterInterrupt.getAndSet(true)) {
            throw new TaskStoreException(
                    "Task " + claimed + " was interrupted and has already saved its last checkpoint. Stop the attempt.",
                    new InterruptedException());
        }
        claimed.markRecordsState();
        transactions.save(new Change(null, json, new Checkpoint.Range(0, flushChildren())));
    }

    /** Stores the children so far, and returns the index of the next child. */
    int flushChildren() {
        Children children = staging;
        return children == null ? 0 : children.flush();
    }

    void requireRoomFor(Change change) {
        long length = transactions.latestLengthWith(change);
        if (!store.fits(length)) {
            throw new TaskStoreException(
                    "The checkpoint of task " + claimed + " is too large for the task store: " + length
                            + " characters of JSON including its steps, " + store.describeSizeLimit()
                            + ". Store the data elsewhere and save a reference.",
                    null);
        }
    }

    @Override
    public void writeNow(Entry checkpoint) {
        boolean written;
        try {
            written = await(writer.save(claimed, checkpoint)) == ChangeWriter.WriteResult.WRITTEN;
        } catch (InterruptedException | TimeoutException e) {
            Thread.currentThread().interrupt();
            throw new TaskStoreException(
                    "Task " + claimed
                            + " was interrupted while its checkpoint was written. The checkpoint may not be stored.",
                    e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof TaskStoreException storeFailure
                    ? storeFailure
                    : new TaskStoreException(
                            "The checkpoint of task " + claimed + " could not be stored", e.getCause());
        }
        if (!written) {
            throw new TaskStoreException(
                    "The checkpoint of task " + claimed
                            + " is not stored, because this attempt was superseded. Stop the attempt.",
                    null);
        }
    }

    /** Waits for the write, but only briefly after an interrupt. Keeps the interrupt flag. */
    private static <T> T await(Future<T> pendingWrite)
            throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return pendingWrite.get();
        } catch (InterruptedException e) {
            try {
                return pendingWrite.get(LAST_CHECKPOINT_WAIT.toNanos(), TimeUnit.NANOSECONDS);
            } finally {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns {@link OnFailure#skipsDefault()} of the durable task that the current thread executes. The tasks that it submits inherit the value. */
    public static boolean currentTaskSkipsDefault() {
        return Journal.current() instanceof AttemptJournal journal
                && OnFailure.skipsDefault(journal.record().onFailure());
    }
}

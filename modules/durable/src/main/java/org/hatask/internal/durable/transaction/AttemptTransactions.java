package org.hatask.internal.durable.transaction;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.Checkpoint.Change;
import org.hatask.internal.durable.model.FailureText;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.JournalStore.Entry;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.execute.Journal;
import org.hatask.internal.execute.RerunError;
import org.hatask.internal.execute.TransactionHook;
import org.hatask.internal.execute.TransactionalCall;
import org.hatask.internal.health.DatabaseOutages;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedRuntimeException;
import org.springframework.util.function.SingletonSupplier;

/**
 * Follows the transactions of one attempt of a durable task from their begin to their completion, and commits the attempt's success and
 * checkpoints with them. Each transaction on the data source of the task store gets an {@link AttemptCommit}. Thread-safe.
 *
 * <p>This class owns the attempt's copy of the committed {@link Checkpoint}. A {@link Change} is applied to that copy only when the change
 * is written. So the changes of different transactions and threads do not overwrite each other.
 */
public final class AttemptTransactions implements TransactionHook {

    record Success(Outcome.Succeeded outcome, List<TaskRecord> records) {}

    private final Claim claim;
    private final AttemptRecorder recorder;
    private final JournalStore store;
    private final FailuresAfterCommit failuresAfterCommit;

    /** The open transactions on the store's data source, by their identity. */
    private final Map<Object, AttemptCommit> commits = new ConcurrentHashMap<>();

    /** The changes that wait for the commit of a transaction on another data source, by its thread. */
    private final Map<Thread, PendingChanges> deferred = new ConcurrentHashMap<>();

    /** Held from reading the committed checkpoint until its replacement has committed or failed. Taken before the lock of the row. */
    private final ReentrantLock replacing = new ReentrantLock();

    /** The text of the last checkpoint that this attempt has written. Guarded by {@link #replacing}, like the time of its first write. */
    private String lastText = "";

    private long changedNanos;

    /** The text of the checkpoint with which this attempt has started; null before the first write. Guarded by {@link #replacing}. */
    private @Nullable String firstText;

    /** The number of blocks of the checkpoint that is being replaced. Guarded by {@link #replacing}. */
    private int storedBlocks;

    /**
     * The number of blocks that the store cannot lose unnoticed, because they precede the claim or a numbered checkpoint. A transaction
     * writes the others again, because a read could make it fail at SERIALIZABLE. Guarded by {@link #replacing}.
     */
    private int confirmedBlocks;

    /** Supplies the committed checkpoint, and reads and parses it only once. */
    private volatile Supplier<Checkpoint> stored;

    /** Copied from the committed checkpoint, because the thread that ends the attempt must not wait for the store. */
    private final AtomicInteger attemptOfLastReset = new AtomicInteger();

    /** The threads on which Spring is about to report the failed commit or rollback of a transaction around a step. */
    private final Set<Thread> failingAroundStep = ConcurrentHashMap.newKeySet();

    private volatile boolean transactionalMethod;
    private volatile @Nullable Success success;
    private volatile @Nullable RuntimeException writeFailure;

    /** The latest exception inside a transaction. If the rollback fails too, Spring throws only the exception of the rollback. */
    private volatile @Nullable Throwable failureInTransaction;

    public AttemptTransactions(
            Claim claim, AttemptRecorder recorder, JournalStore store, FailuresAfterCommit failuresAfterCommit) {
        this.claim = claim;
        this.recorder = recorder;
        this.store = store;
        this.failuresAfterCommit = failuresAfterCommit;
        // Only a claim can save a checkpoint. The number of an attempt can repeat, but not that of a claim.
        this.stored = claim.record().claimNo() == 1 ? Checkpoint::new : SingletonSupplier.of(this::readCheckpoint);
    }

    // From the begin of a transaction to its completion

    /** Rolls the transaction back if the attempt fails. Otherwise a transaction on the store's data source also stores the success. */
    @Override
    public @Nullable Object invoke(TransactionalCall call) throws Throwable {
        // With a propagation such as NOT_SUPPORTED, the advice has started no transaction.
        if (Transaction.isOpen() || Transaction.isIgnored() || call.isReactive()) {
            transactionalMethod = true;
        }
        if (call.isReactive()) {
            return call.invocation().proceed();
        }
        AttemptCommit commit = join();
        if (commit != null && (success != null || claim.hasCommittedBeforeResult())) {
            throw new IllegalStateException("Task " + call.attempt()
                    + " has already committed its changes, so advice cannot call its method again.");
        }
        Object returned;
        try {
            // A second advice calls this method again, and another transaction would wait for the first marker.
            if (commit != null && commits.values().stream().noneMatch(AttemptCommit::hasMarker)) {
                commit.insertMarker();
            }
            returned = call.invocation().proceed();
        } catch (Throwable e) {
            failureInTransaction = e;
            RollbackRule.afterException(call, e);
            throw e;
        }
        Outcome.Succeeded outcome = RollbackRule.afterReturn(call, returned, () -> onPendingFuture(commit));
        if (commit != null && outcome != null) {
            call.sealChildren();
            Objects.requireNonNull(join()).succeed(call, outcome);
        }
        return returned;
    }

    /** Makes the attempt the last one if its transaction commits changes. One that the store cannot join counts as having changes. */
    private void onPendingFuture(@Nullable AttemptCommit commit) {
        if (commit != null) {
            commit.onPendingFuture();
        }
        RollbackRule.unlessRolledBack(() -> {
            if (commit == null || !commit.hasWrittenNothing()) {
                claim.markCommittedBeforeResult();
            }
        });
    }

    /** Lets the transaction of the calling thread commit only while the attempt holds its claim and no cancellation is requested. */
    public void guard() {
        join();
    }

    /** Returns null if the thread has no writing transaction on the data source of the task store or on a router. */
    private @Nullable AttemptCommit join() {
        JournalStore.TaskTransaction transaction = store.currentTransaction();
        if (transaction == null) {
            return null;
        }
        claim.markRecordsState();
        // The statement runs first, because a computation blocks other keys of the map.
        if (!commits.containsKey(transaction.identity())) {
            Optional.ofNullable(TransactionTimeout.current()).ifPresent(transaction::limitStatements);
        }
        return commits.computeIfAbsent(transaction.identity(), identity -> {
            AttemptCommit commit = new AttemptCommit(this, claim, transaction);
            transaction.beforeCommit(() -> write(commit));
            transaction.onCompletion(committed -> {
                commits.remove(identity);
                commit.onCompletion(committed);
            });
            return commit;
        });
    }

    private void write(AttemptCommit commit) {
        try {
            commit.write();
        } catch (RuntimeException e) {
            writeFailure = e;
            failureInTransaction = e;
            if (!commit.pending().toList().isEmpty()) {
                Journal.throwIfRerun(e);
            }
            throw e;
        }
    }

    /** Builds the success just before the commit, and throws if the attempt was stopped since its method returned. */
    Success toSuccess(TransactionalCall call, Outcome.Succeeded outcome) {
        List<TaskRecord> succeeded = recorder.succeededRecords(outcome);
        call.requireNotStopped();
        return new Success(outcome, succeeded);
    }

    void onSuccessCommitted(Success committed) {
        success = committed;
    }

    /** Drops the copy of the checkpoint, because the database may have committed although the commit threw. */
    void onUnknownCommit() {
        stored = SingletonSupplier.of(() -> {
            store.awaitCommit(claim.record());
            return readCheckpoint();
        });
    }

    /** Frees the locks of a method that has ignored its timeout, by a rollback of its open transactions. May block. */
    public void abandon() {
        commits.values().forEach(AttemptCommit::abandon);
    }

    // The outcome of the attempt

    @Override
    public Outcome.@Nullable Succeeded committedSuccess() {
        return success == null ? null : success.outcome();
    }

    /** Returns the {@linkplain Claim#joinedRecords records} after the success that a transaction has committed, or null. */
    public @Nullable List<TaskRecord> committedRecords() {
        return success == null ? null : success.records();
    }

    @Override
    public void onFailureAfterCommit(Throwable failure) {
        failuresAfterCommit.add(claim.record().task(), claim.record().id(), FailureText.of(failure));
    }

    /** Returns the real cause where Spring or Hibernate has wrapped a failed write, or reports only the rollback on a lost connection. */
    public @Nullable Outcome withRealCause(@Nullable Outcome outcome) {
        if (!(outcome instanceof Outcome.Failed failed && failed.error() instanceof NestedRuntimeException)) {
            return outcome;
        }
        RuntimeException wrapped = writeFailure;
        if (wrapped != null && failed.causes().anyMatch(wrapped::equals)) {
            return Outcome.Failed.of(wrapped);
        }
        Throwable first = RerunError.unwrap(Transaction.reasonOfFailedRollback(failed.error()));
        return Optional.ofNullable(first != null ? first : failureInTransaction)
                .filter(hidden ->
                        DatabaseOutages.caused(failed) && failed.causes().noneMatch(hidden::equals))
                .map(Outcome.Failed::of)
                .filter(DatabaseOutages::caused)
                .orElse(failed);
    }

    // Checkpoints and steps

    /** Records that the transaction of the calling thread, if any, encloses a step. */
    public void onStep() {
        Transaction.onCompletion(completion -> {
            if (completion == Transaction.Completion.UNKNOWN) {
                failingAroundStep.add(Thread.currentThread());
            }
        });
    }

    /** Keeps the exception of a step for {@link #withRealCause}. */
    public void onStepFailure(Throwable failure) {
        if (Transaction.isOpen()) {
            failureInTransaction = failure;
        }
    }

    /** Treats a transaction that cannot begin after a step like an exception of the next step, which the transaction may enclose. */
    static void afterFailedBegin(Exception failure) {
        Journal journal = Journal.current();
        if (journal != null && journal.isAfterStep()) {
            Journal.throwIfRerun(failure);
        }
    }

    /** Treats the failed commit or rollback around a step like an exception of that step, whose {@link RerunError} it would replace. */
    static void afterCompletion(@Nullable Throwable failure) {
        Journal journal = failure == null ? null : Journal.current();
        if (journal != null
                && journal.transactions() instanceof AttemptTransactions attempt
                && attempt.failingAroundStep.remove(Thread.currentThread())
                && failure instanceof Exception exception) {
            Journal.throwIfRerun(exception);
        }
    }

    /** Returns whether a transaction has enclosed the whole method of the task. */
    public boolean isTransactionalMethod() {
        return transactionalMethod;
    }

    /** Returns {@link Checkpoint#attemptOfLastReset} of the checkpoints that were read or written so far. Does not block. */
    public int attemptOfLastReset() {
        return attemptOfLastReset.get();
    }

    public Checkpoint committedCheckpoint() {
        return TaskStoreOutage.outlast(stored, () -> false);
    }

    /** Returns whether any attempt has stored a step, or the checkpoint cannot be read. Does not wait for the end of an outage. */
    public boolean mayHaveStoredStep() {
        try {
            return !stored.get().steps().isEmpty();
        } catch (RuntimeException e) {
            return true;
        }
    }

    private Checkpoint readCheckpoint() {
        Checkpoint checkpoint =
                store.checkpoint(claim.record()).map(Checkpoint::new).orElseGet(Checkpoint::new);
        attemptOfLastReset.accumulateAndGet(checkpoint.attemptOfLastReset(), Math::max);
        return checkpoint;
    }

    /** Returns the committed checkpoint with the changes of the calling thread's transaction. */
    public Checkpoint latestCheckpoint() {
        List<Change> changes = pending().flatMap(each -> each.toList().stream()).toList();
        return committedCheckpoint().with(changes, claim.record());
    }

    /** Returns the result of a step in the {@link #latestCheckpoint}, or null. */
    public @Nullable String latestResultOf(String step) {
        return pending()
                .flatMap(each -> Stream.ofNullable(each.resultOf(step)))
                .findAny()
                .orElse(committedCheckpoint().resultOf(step));
    }

    /** Returns the value of the {@link #latestCheckpoint}, or null. */
    public @Nullable String latestValue() {
        List<Change> values = pendingValues().toList();
        return values.isEmpty()
                ? committedCheckpoint().value()
                : values.getLast().json();
    }

    /** Returns the length of the {@link #latestCheckpoint} with this change. With pending steps, it may differ by one name and one gap. */
    public long latestLengthWith(Change change) {
        List<Change> changes = Stream.concat(pendingValues(), Stream.of(change)).toList();
        return committedCheckpoint().lengthWith(changes, claim.record())
                + pending().mapToLong(PendingChanges::lengthOfSteps).sum();
    }

    private Stream<Change> pendingValues() {
        return pending().flatMap(each -> Stream.ofNullable(each.latestValue()));
    }

    /** Returns the changes of the calling thread's transactions. Those on the store's data source are the last. */
    private Stream<PendingChanges> pending() {
        Optional<PendingChanges> joined = Optional.ofNullable(store.currentTransaction())
                .map(transaction -> commits.get(transaction.identity()))
                .map(AttemptCommit::pending);
        return Stream.concat(Stream.ofNullable(deferred.get(Thread.currentThread())), joined.stream());
    }

    /** Stores the change with the transaction of the calling thread, or at once if there is none. */
    public void save(Change change) {
        AttemptCommit commit = join();
        if (commit != null) {
            commit.save(change);
        } else if (Transaction.isWriting()) {
            storeAfterCommit(change);
        } else {
            storeNow(List.of(change));
        }
    }

    private void storeAfterCommit(Change change) {
        Thread thread = Thread.currentThread();
        PendingChanges pending = deferred.computeIfAbsent(thread, _ -> new PendingChanges());
        if (change.savesValue()) {
            pending.dropValues();
        }
        PendingChanges.Group own = new PendingChanges.Group();
        pending.add(own, change);
        Transaction.onCompletion(completion -> {
            List<Change> changes = pending.remove(own);
            if (pending.isEmpty()) {
                deferred.remove(thread, pending);
            }
            if (!changes.isEmpty() && completion == Transaction.Completion.COMMITTED) {
                storeNow(changes);
            }
        });
    }

    void storeNow(List<Change> changes) {
        Checkpoint checkpoint = lockAndMerge(changes);
        try {
            recorder.writeNow(toEntry(checkpoint, storedBlocks));
            onStored(checkpoint, changes);
        } finally {
            unlockCheckpoint();
        }
    }

    /** Returns the next checkpoint. Unless this method throws, the caller must call {@link #unlockCheckpoint}. */
    Checkpoint lockAndMerge(List<Change> changes) {
        replacing.lock();
        try {
            Checkpoint committed = committedCheckpoint();
            storedBlocks = committed.blocks().size();
            if (firstText == null) {
                firstText = committed.text();
                confirmedBlocks = storedBlocks;
            }
            return committed.next(changes, claim.record());
        } catch (RuntimeException | Error e) {
            replacing.unlock();
            throw e;
        }
    }

    /** Returns the entry that a transaction writes for a result of {@link #lockAndMerge}. */
    Entry toEntry(Checkpoint checkpoint) {
        return toEntry(checkpoint, Math.min(confirmedBlocks, storedBlocks));
    }

    private Entry toEntry(Checkpoint checkpoint, int skippedBlocks) {
        String text = checkpoint.text();
        long now = System.nanoTime();
        if (!text.equals(lastText)) {
            lastText = text;
            changedNanos = now;
        }
        long unchangedMillis = TimeUnit.NANOSECONDS.toMillis(now - changedNanos);
        long advancedBy = text.equals(firstText) ? 0 : claim.record().claimNo();
        return new Entry(
                claim.record(),
                JournalStore.Kind.CHECKPOINT,
                text,
                checkpoint.children(),
                unchangedMillis,
                advancedBy,
                checkpoint.blocks(),
                skippedBlocks);
    }

    void unlockCheckpoint() {
        replacing.unlock();
    }

    /** Works like {@link #onStored} for a checkpoint that has committed with a transaction of the task. */
    void onCommitted(Checkpoint checkpoint, List<Change> changes) {
        confirmedBlocks = checkpoint.blocks().size();
        onStored(checkpoint, changes);
    }

    private void onStored(Checkpoint checkpoint, List<Change> changes) {
        stored = () -> checkpoint;
        claim.setAdvanced(!lastText.equals(firstText));
        attemptOfLastReset.accumulateAndGet(checkpoint.attemptOfLastReset(), Math::max);
        if (changes.stream().anyMatch(Change::savesValue)) {
            commits.values().forEach(AttemptCommit::onOtherValue);
        }
    }

    /** Runs the action once, when the changes that the calling thread has {@linkplain #save saved} are stored or rolled back. */
    public void afterTransaction(Runnable action) {
        JournalStore.TaskTransaction joined = store.currentTransaction();
        if (joined != null) {
            joined.onCompletion(committed -> action.run());
        } else if (Transaction.isWriting()) {
            Transaction.onCompletion(completion -> action.run());
        } else {
            action.run();
        }
    }

    /** Runs the action, possibly twice, if a transaction that would store a change of the calling thread does not commit. */
    public void onRollback(Runnable action) {
        Consumer<Boolean> unlessCommitted = committed -> {
            if (!committed) {
                action.run();
            }
        };
        Optional.ofNullable(store.currentTransaction()).ifPresent(joined -> joined.onCompletion(unlessCommitted));
        Transaction.onCompletion(end -> unlessCommitted.accept(end == Transaction.Completion.COMMITTED));
    }
}

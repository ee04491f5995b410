package org.hatask.internal.durable.transaction;

import java.util.List;
import org.hatask.TaskStoreException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.Checkpoint.Change;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.transaction.AttemptTransactions.Success;
import org.hatask.internal.durable.transaction.PendingChanges.Group;
import org.hatask.internal.execute.TransactionalCall;
import org.jspecify.annotations.Nullable;

/**
 * Collects the checkpoints and the success that an attempt records in one transaction. They are written just before the commit, so that
 * the row of the task is locked only briefly. The thread of the transaction owns the instance; only {@link #abandon} runs
 * on another thread.
 */
final class AttemptCommit {

    /** The method has returned this outcome, but the transaction has not written the success yet. */
    private record Returned(TransactionalCall call, Outcome.Succeeded outcome) {}

    private enum State {
        OPEN,
        ABANDONED,
        WRITTEN,
        ENDED
    }

    private final AttemptTransactions attempt;
    private final Claim claim;
    private final JournalStore.TaskTransaction transaction;
    private final Thread thread = Thread.currentThread();
    private final PendingChanges pending = new PendingChanges();
    private @Nullable Returned returned;
    private @Nullable Success success;

    /** If not null, this commit holds the lock of {@link AttemptTransactions#lockAndMerge} until its completion. */
    private @Nullable Checkpoint checkpoint;

    private long checkpointNo;

    /** Guarded by this object's monitor, so that {@link #abandon} never overlaps the commit or the release of the connection. */
    private State state = State.OPEN;

    private boolean hasMarker;
    private boolean futureIsPending;
    private boolean hasWrittenNothing;

    AttemptCommit(AttemptTransactions attempt, Claim claim, JournalStore.TaskTransaction transaction) {
        this.attempt = attempt;
        this.claim = claim;
        this.transaction = transaction;
    }

    /** Must precede the method, because a marker shows only what has happened after its insert. */
    void insertMarker() {
        hasMarker = transaction.insertMarkers(claim.joinedRecords());
        // A rollback to an earlier savepoint removes the marker.
        transaction.onCompletion(_ -> hasMarker = false);
    }

    boolean hasMarker() {
        return hasMarker;
    }

    void onPendingFuture() {
        futureIsPending = true;
    }

    /** Returns whether {@link #write} has found no changes of the method. Only a {@linkplain #onPendingFuture pending future} asks. */
    boolean hasWrittenNothing() {
        return hasWrittenNothing;
    }

    void save(Change change) {
        Group group = TransactionScope.sinceLastSavepoint(this, Group.class, () -> {
            Group created = new Group();
            transaction.onCompletion(committed -> dropUnless(committed, created));
            // The innermost transaction may be another one, on another data source.
            Transaction.onCompletion(end -> dropUnless(end == Transaction.Completion.COMMITTED, created));
            return created;
        });
        pending.add(group, change);
    }

    private void dropUnless(boolean committed, Group group) {
        if (!committed) {
            pending.remove(group);
        }
    }

    /** Drops the values if the calling thread has suspended this transaction, and has committed a later value meanwhile. */
    void onOtherValue() {
        if (thread == Thread.currentThread()) {
            pending.dropValues();
        }
    }

    PendingChanges pending() {
        return pending;
    }

    void succeed(TransactionalCall call, Outcome.Succeeded outcome) {
        returned = new Returned(call, outcome);
    }

    /** Rolls the transaction back unless its commit has begun, and prevents that commit. */
    synchronized void abandon() {
        if (state == State.OPEN) {
            state = State.ABANDONED;
            transaction.rollBack();
        }
    }

    private synchronized boolean beginWrite() {
        if (state == State.ABANDONED) {
            throw new TaskStoreException(
                    "The transaction of task " + claim.record()
                            + " was rolled back after its timeout. Stop the attempt.",
                    null);
        }
        if (state != State.OPEN) {
            return false;
        }
        state = transaction.reachesStore() ? State.WRITTEN : State.ENDED;
        return state == State.WRITTEN;
    }

    /** Returns whether {@link #write} has begun. */
    private synchronized boolean end() {
        boolean written = state == State.WRITTEN;
        state = State.ENDED;
        return written;
    }

    /** Writes to the transaction just before its commit, and throws if the transaction must not commit. */
    void write() {
        if (!beginWrite()) {
            return;
        }
        success = returned == null ? null : attempt.toSuccess(returned.call(), returned.outcome());
        List<Change> changes = pending.toList();
        checkpoint = success != null || changes.isEmpty() ? null : attempt.lockAndMerge(changes);
        // JPA has flushed by now, and the store has neither locked the task nor written the checkpoint.
        hasWrittenNothing = futureIsPending && !transaction.mayHaveWritten();
        boolean held = success == null
                ? transaction.keepClaims(claim.joinedRecords())
                : transaction.storeSuccesses(success.records());
        if (!held) {
            throw new TaskStoreException(
                    "The transaction of task " + claim.record()
                            + " is rolled back, because the task was cancelled or this attempt was superseded. Stop the attempt.",
                    null);
        }
        if (hasMarker) {
            transaction.deleteMarkers(claim.joinedRecords());
        }
        if (futureIsPending && !hasWrittenNothing) {
            transaction.failOnNodeLoss(claim.record());
        }
        if (checkpoint != null) {
            checkpointNo = transaction.saveCheckpoint(attempt.toEntry(checkpoint));
            if (checkpointNo <= claim.checkpointNo()) {
                throw new TaskStoreException(
                        "The transaction of task " + claim.record()
                                + " is rolled back, because the task store has lost an earlier checkpoint. Stop the attempt.",
                        null);
            }
        }
    }

    /** Tells the attempt what has committed. Also prevents a later write, which would follow a rollback to a savepoint. */
    void onCompletion(boolean committed) {
        boolean written = end();
        try {
            List<Change> changes = pending.toList();
            if (committed && success != null) {
                attempt.onSuccessCommitted(success);
            } else if (committed && checkpoint != null) {
                claim.onCheckpointCommitted(checkpointNo);
                attempt.onCommitted(checkpoint, changes);
            } else if (committed && !changes.isEmpty()) {
                // The write has not stored them, for example because the transaction went to another database.
                attempt.storeNow(changes);
            } else if (written && !committed) {
                attempt.onUnknownCommit();
            }
        } finally {
            if (checkpoint != null) {
                attempt.unlockCheckpoint();
            }
        }
    }
}

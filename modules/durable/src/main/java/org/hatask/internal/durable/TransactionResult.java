package org.hatask.internal.durable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The future of a task that may have been submitted in a transaction. The task runs only after the commit, so the thread of the transaction
 * would deadlock by waiting earlier. The blocking methods throw {@link IllegalStateException} in that case. Thread-safe.
 */
final class TransactionResult<T extends @Nullable Object> extends CompletableFuture<T> {

    private final SubmittingTransaction transaction;

    /** The state that this future shares with all its dependent futures. */
    private static final class SubmittingTransaction {

        private final String task;
        private volatile @Nullable Thread thread = Thread.currentThread();

        SubmittingTransaction(String task) {
            this.task = task;
        }

        void rejectWaitBeforeCommit() {
            if (thread == Thread.currentThread()) {
                throw new IllegalStateException("Task " + task
                        + " starts only after the current transaction commits, so waiting for its result inside the transaction"
                        + " would deadlock. Wait for the result after the commit.");
            }
        }
    }

    /** @param task the name of the task, which the calling thread has just submitted */
    TransactionResult(String task) {
        this(new SubmittingTransaction(task));
    }

    private TransactionResult(SubmittingTransaction transaction) {
        this.transaction = transaction;
    }

    /** Allows blocking waits, because the transaction has completed or there was none. */
    void markTransactionCompleted() {
        transaction.thread = null;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new TransactionResult<>(transaction);
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        rejectWaitBeforeCommit();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        rejectWaitBeforeCommit();
        return super.get(timeout, unit);
    }

    @Override
    public T join() {
        rejectWaitBeforeCommit();
        return super.join();
    }

    private void rejectWaitBeforeCommit() {
        if (!isDone()) {
            transaction.rejectWaitBeforeCommit();
        }
    }
}

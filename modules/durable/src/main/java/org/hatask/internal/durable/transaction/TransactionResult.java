package org.hatask.internal.durable.transaction;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.execute.ContextFuture;
import org.jspecify.annotations.Nullable;

/**
 * The future of a durable task. A submission or cancellation in a transaction takes effect only with the commit, so the thread of that
 * transaction would deadlock by waiting earlier. The blocking methods throw {@link IllegalStateException} in that case. Thread-safe.
 */
public final class TransactionResult<T extends @Nullable Object> extends ContextFuture<T> {

    /** The ids of the tasks whose results the thread must not wait for. */
    private static final ThreadLocal<Set<String>> UNCOMMITTED = ThreadLocal.withInitial(HashSet::new);

    private final String taskId;

    public TransactionResult(String taskId, @Nullable Callbacks callbacks) {
        super(callbacks);
        this.taskId = taskId;
    }

    /** Rejects the waits of the calling thread for this task until its transaction completes. Does nothing without a transaction. */
    public static void rejectWaitsInTransaction(String taskId) {
        Set<String> ids = UNCOMMITTED.get();
        if (ids.add(taskId)) {
            Transaction.onCompletion(completion -> ids.remove(taskId));
        }
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new TransactionResult<>(taskId, callbacks());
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
        if (!isDone() && UNCOMMITTED.get().contains(taskId)) {
            throw new IllegalStateException("Task " + taskId
                    + " starts or is cancelled only after the current transaction commits, so waiting for its result inside the transaction"
                    + " would deadlock. Wait for the result after the commit.");
        }
    }
}

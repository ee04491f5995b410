package org.hatask.internal.durable.transaction;

import org.hatask.internal.durable.transaction.Transaction.Completion;

/** A write to the task store that follows a transaction which the store cannot join. The methods block, and never run concurrently. */
public interface DeferredWrite {

    /**
     * Leaves a trace of the write before the transaction commits. An exception rolls the transaction back. Does nothing after
     * {@link #complete}, which a rollback to a savepoint calls early.
     *
     * @param writesInTransaction the number of deferred writes of the transaction, as far as it is known
     */
    void prepare(int writesInTransaction);

    /** Makes the write after a commit, and otherwise drops it. Only the first call has an effect. */
    void complete(Completion completion);
}

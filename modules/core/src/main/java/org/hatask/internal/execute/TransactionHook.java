package org.hatask.internal.execute;

import org.hatask.internal.attempt.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * Lets the transaction of a {@code @Transactional} task decide the outcome of an attempt. The package {@code durable.transaction}
 * implements this interface, and explains the commit. Thread-safe.
 */
public interface TransactionHook {

    /** Calls the method inside its transaction, and returns the method's return value. */
    @Nullable
    Object invoke(TransactionalCall call) throws Throwable;

    /** Returns the success that a transaction has committed, or null. No later exception or stop replaces this outcome. */
    default Outcome.@Nullable Succeeded committedSuccess() {
        return null;
    }

    /** Reports an exception that followed the {@linkplain #committedSuccess committed success}. */
    default void onFailureAfterCommit(Throwable failure) {}
}

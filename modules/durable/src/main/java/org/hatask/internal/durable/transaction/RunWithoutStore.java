package org.hatask.internal.durable.transaction;

import org.hatask.internal.execute.TransactionHook;
import org.hatask.internal.execute.TransactionalCall;
import org.jspecify.annotations.Nullable;

/** Applies only the {@link RollbackRule}, to one attempt of a scheduled run on a node without a task store. Thread-safe. */
public final class RunWithoutStore implements TransactionHook {

    private volatile boolean committedBeforeResult;

    /** See {@link Claim#hasCommittedBeforeResult}. */
    public boolean hasCommittedBeforeResult() {
        return committedBeforeResult;
    }

    @Override
    public @Nullable Object invoke(TransactionalCall call) throws Throwable {
        if (call.isReactive()) {
            return call.invocation().proceed();
        }
        Object returned;
        try {
            returned = call.invocation().proceed();
        } catch (Throwable e) {
            RollbackRule.afterException(call, e);
            throw e;
        }
        RollbackRule.afterReturn(
                call, returned, () -> RollbackRule.unlessRolledBack(() -> committedBeforeResult = true));
        return returned;
    }
}

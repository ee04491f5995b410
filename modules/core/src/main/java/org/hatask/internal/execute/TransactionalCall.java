package org.hatask.internal.execute;

import java.util.concurrent.CancellationException;
import java.util.concurrent.Future;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.execute.StopState.StopCause;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The call of a task's method directly inside the transaction advice, where the return value is known and the transaction is still open.
 * A {@link TransactionHook} sees the attempt only through the methods of this record, which is used only if the application has spring-tx.
 */
public record TransactionalCall(RunningAttempt running, Object advice, MethodInvocation invocation) {

    /** Passes the call to the hook of the attempt. A direct call has no hook, and follows Spring's own rules. */
    @Nullable
    Object run() throws Throwable {
        TransactionHook hook = running.transactionHook();
        if (hook != null) {
            return hook.invoke(this);
        }
        Object returned = invocation.proceed();
        if (!isReactive()) {
            markIfUnfinished(returned);
        }
        return returned;
    }

    public Attempt attempt() {
        return running.details();
    }

    /** Returns whether the method returns a {@code Mono} or suspends, so that its transaction is not bound to the thread. */
    public boolean isReactive() {
        return attempt().task().signature().isReactive()
                || attempt().task().signature().isSuspending();
    }

    /** Records that a direct call commits before its future is complete, so that a later failure is final. */
    private void markIfUnfinished(@Nullable Object returned) {
        if (returned instanceof Future<?> future
                && !future.isDone()
                && TransactionSynchronizationManager.isActualTransactionActive()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    if (status != STATUS_ROLLED_BACK) {
                        running.markCommittedBeforeResult();
                    }
                }
            });
        }
    }

    /** Returns whether a timeout, a cancellation, a shutdown or the loss of a lease has stopped the attempt. */
    public boolean isStopped() {
        return running.stopCauseAtFinish(false) != null;
    }

    /** Throws if the attempt was stopped, because a method that returns after an interrupt may have left its work unfinished. */
    public void requireNotStopped() {
        StopCause cause = running.stopCauseAtFinish(false);
        if (cause != null) {
            throw new CancellationException(
                    "Task " + running.details() + " was stopped (" + cause + "), so its transaction is rolled back.");
        }
    }

    /** {@linkplain Children#seal Stores} the children, if the attempt is the parent of a batch. */
    public void sealChildren() {
        Children children = running.children();
        if (children != null) {
            children.seal();
        }
    }
}

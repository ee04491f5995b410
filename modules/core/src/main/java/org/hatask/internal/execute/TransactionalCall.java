package org.hatask.internal.execute;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.internal.codec.Supertypes;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/** Runs directly inside the transaction advice of a task, where the return value is known and the transaction is still open. */
final class TransactionalCall {

    /** The class is named, because spring-tx is optional. */
    private static final String ADVICE = "org.springframework.transaction.interceptor.TransactionAspectSupport";

    private TransactionalCall() {}

    static boolean isTransactionAdvice(Object advice) {
        return Supertypes.include(advice.getClass(), Set.of(ADVICE));
    }

    /**
     * Calls the method. The transaction of a durable task or a scheduled run rolls back if the attempt fails. If the attempt succeeds, a
     * transaction on the data source of the task store also stores that success.
     */
    static @Nullable Object proceed(RunningAttempt attempt, Object advice, MethodInvocation invocation)
            throws Throwable {
        Journal journal = attempt.journal();
        TaskDefinition task = attempt.details().task();
        if (journal != null) {
            journal.onTransactionalMethod();
        }
        if (task.isReactive() || task.isSuspending()) {
            return invocation.proceed();
        }
        if (journal == null) {
            return markIfUnfinished(attempt, invocation.proceed());
        }
        boolean guarded = journal.guardTransaction();
        if (guarded && journal.committedSuccess() != null) {
            throw new IllegalStateException("Task " + attempt.details()
                    + " has already committed its success, so advice cannot call its method again.");
        }
        Object returned;
        try {
            returned = invocation.proceed();
        } catch (Throwable e) {
            journal.onFailureInTransaction(e);
            RollbackRule.apply(advice, invocation, e);
            throw e;
        }
        requireNotStopped(attempt);
        Object result = returned;
        if (task.async() && returned instanceof Future<?> future) {
            if (!future.isDone() || future.isCancelled()) {
                return markIfUnfinished(attempt, returned);
            }
            try {
                result = future.get();
            } catch (ExecutionException e) {
                RollbackRule.apply(advice, invocation, Objects.requireNonNullElse(e.getCause(), e));
                return returned;
            }
        }
        if (guarded) {
            Children children = attempt.children();
            if (children != null) {
                children.seal();
            }
            journal.succeedWithTransaction(new Outcome.Succeeded(result), () -> requireNotStopped(attempt));
        }
        return returned;
    }

    private static @Nullable Object markIfUnfinished(RunningAttempt attempt, @Nullable Object returned) {
        if (returned instanceof Future<?> future && !future.isDone() && RollbackRule.isInWritingTransaction()) {
            attempt.markCommittedBeforeResult();
        }
        return returned;
    }

    /** A method that returns after an interrupt may have left its work unfinished. */
    private static void requireNotStopped(RunningAttempt attempt) {
        RunningAttempt.StopCause cause = attempt.stopReasonAtFinish(false);
        if (cause != null) {
            throw new CancellationException(
                    "Task " + attempt.details() + " was stopped (" + cause + "), so its transaction is rolled back.");
        }
    }
}

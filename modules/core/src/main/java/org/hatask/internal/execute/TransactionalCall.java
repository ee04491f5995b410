package org.hatask.internal.execute;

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

    /** Calls the method. If the task is stored and the method succeeds, the transaction also stores that success. */
    static @Nullable Object proceed(RunningAttempt attempt, MethodInvocation invocation) throws Throwable {
        Journal journal = attempt.journal();
        TaskDefinition task = attempt.details().task();
        if (journal == null || task.isReactive() || task.isSuspending() || !journal.guardTransaction()) {
            return invocation.proceed();
        }
        if (journal.committedSuccess() != null) {
            throw new IllegalStateException("Task " + attempt.details()
                    + " has already committed its success, so advice cannot call its method again.");
        }
        Object returned;
        try {
            returned = invocation.proceed();
        } catch (Exception e) {
            journal.onFailureInTransaction(e);
            throw e;
        }
        requireNotStopped(attempt);
        Outcome.Succeeded success = task.async() && returned instanceof Future<?> future
                ? successOf(future)
                : new Outcome.Succeeded(returned);
        if (success != null) {
            Children children = attempt.children();
            if (children != null) {
                children.seal();
            }
            journal.succeedWithTransaction(success, () -> requireNotStopped(attempt));
        }
        return returned;
    }

    /** Returns null if the future has failed or is not complete. */
    private static Outcome.@Nullable Succeeded successOf(Future<?> future) throws InterruptedException {
        try {
            return future.isDone() ? new Outcome.Succeeded(future.get()) : null;
        } catch (ExecutionException | CancellationException e) {
            return null;
        }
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

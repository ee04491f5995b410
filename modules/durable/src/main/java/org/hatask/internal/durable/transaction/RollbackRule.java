package org.hatask.internal.durable.transaction;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.execute.TransactionalCall;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;

/**
 * Rolls back a failed attempt after every exception that {@code noRollbackFor} does not name. Spring commits after a checked exception,
 * so the next attempt would repeat the changes. A stopped attempt always rolls back, because the method has not chosen its end. So does
 * a run of joined tasks, which then run again. This class
 * is loaded only if the application has spring-tx.
 */
final class RollbackRule {

    private RollbackRule() {}

    /**
     * Examines the return value of the method. Throws if the attempt was stopped, and treats a failed future like an exception.
     *
     * @param onPending runs if the returned future is pending in a writable transaction
     * @return the success of the attempt; null if the method has returned a future that has not succeeded
     */
    static Outcome.@Nullable Succeeded afterReturn(
            TransactionalCall call, @Nullable Object returned, Runnable onPending) throws InterruptedException {
        try {
            call.requireNotStopped();
        } catch (CancellationException stopped) {
            afterException(call, stopped);
            throw stopped;
        }
        if (call.attempt().tasks() > 1
                && TransactionAspectSupport.currentTransactionStatus().isRollbackOnly()) {
            // All tasks would succeed without an effect, although one item may have caused the mark.
            throw new UnexpectedRollbackException("The transaction of the joined tasks is marked as rollback-only.");
        }
        if (!(call.attempt().task().signature().async() && returned instanceof Future<?> future)) {
            return new Outcome.Succeeded(returned);
        }
        if (!future.isDone()) {
            // The transaction cannot wait for the future, because a task that it has submitted starts only after the
            // commit.
            if (Transaction.isWriting()) {
                onPending.run();
            }
            return null;
        }
        try {
            return new Outcome.Succeeded(future.get());
        } catch (ExecutionException e) {
            afterException(call, Objects.requireNonNullElse(e.getCause(), e));
            return null;
        } catch (CancellationException e) {
            CancellationException reason = e.getCause() instanceof CancellationException own ? own : e;
            afterException(call, reason);
            throw reason;
        }
    }

    /** Runs the action when the open transaction has committed, or may have. */
    static void unlessRolledBack(Runnable action) {
        Transaction.onCompletion(completion -> {
            if (completion != Transaction.Completion.ROLLED_BACK) {
                action.run();
            }
        });
    }

    /** Marks the transaction that the advice has started for the call. Must be called directly inside that advice. */
    static void afterException(TransactionalCall call, Throwable failure) {
        TransactionAttributeSource source = ((TransactionAspectSupport) call.advice()).getTransactionAttributeSource();
        MethodInvocation invocation = call.invocation();
        Object target = invocation.getThis();
        Class<?> type = target == null ? null : AopUtils.getTargetClass(target);
        TransactionAttribute declared =
                source == null ? null : source.getTransactionAttribute(invocation.getMethod(), type);
        if (declared != null
                && !declared.rollbackOn(failure)
                && (call.isStopped() || call.attempt().tasks() > 1 || !isExempt(declared, failure))) {
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        }
    }

    /** Spring applies the rule for the closest superclass, so a last rule for {@code Throwable} replaces only Spring's default. */
    private static boolean isExempt(TransactionAttribute declared, Throwable failure) {
        if (!(declared instanceof RuleBasedTransactionAttribute ruleBased)) {
            return false;
        }
        List<RollbackRuleAttribute> rules = new ArrayList<>(ruleBased.getRollbackRules());
        rules.add(new RollbackRuleAttribute(Throwable.class));
        return !new RuleBasedTransactionAttribute(declared.getPropagationBehavior(), rules).rollbackOn(failure);
    }
}

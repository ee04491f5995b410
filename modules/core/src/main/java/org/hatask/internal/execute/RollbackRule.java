package org.hatask.internal.execute;

import java.util.ArrayList;
import java.util.List;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Rolls back a failed attempt after every exception that {@code noRollbackFor} does not name. Spring commits after a checked exception,
 * so the next attempt would repeat the changes. This class is loaded only if the application has spring-tx.
 */
final class RollbackRule {

    private RollbackRule() {}

    static boolean isInWritingTransaction() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    }

    /** Marks the transaction that the advice has started for the invocation. Must be called directly inside that advice. */
    static void apply(Object advice, MethodInvocation invocation, Throwable failure) {
        TransactionAttributeSource source = ((TransactionAspectSupport) advice).getTransactionAttributeSource();
        Object target = invocation.getThis();
        Class<?> type = target == null ? null : AopUtils.getTargetClass(target);
        TransactionAttribute declared =
                source == null ? null : source.getTransactionAttribute(invocation.getMethod(), type);
        if (declared != null && !declared.rollbackOn(failure) && !isExempt(declared, failure)) {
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

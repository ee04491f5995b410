package org.hatask.internal.durable.transaction;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Starts a {@link TransactionScope} for every transaction of a transaction manager. The scope cannot be created on demand, because the
 * first submission may come from an after-commit callback, where Spring does not reveal that the commit has happened. Thread-safe.
 *
 * <p>The scope records whether the transaction has committed, so that no task is written on the connection of a completed transaction.
 */
final class TransactionObserver implements TransactionExecutionListener {

    private static final TransactionObserver INSTANCE = new TransactionObserver();

    /** The keys of the resources that enclosing transactions have bound. Set only while a transaction starts. */
    private final ThreadLocal<List<Object>> boundBefore = new ThreadLocal<>();

    private TransactionObserver() {}

    static BeanPostProcessor postProcessor() {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof AbstractPlatformTransactionManager manager
                        && !manager.getTransactionExecutionListeners().contains(INSTANCE)) {
                    // The application may have set an immutable list.
                    List<TransactionExecutionListener> listeners =
                            new ArrayList<>(manager.getTransactionExecutionListeners());
                    listeners.add(INSTANCE);
                    manager.setTransactionExecutionListeners(listeners);
                }
                return bean;
            }
        };
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        boundBefore.set(boundResources());
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        List<Object> enclosing = boundBefore.get();
        boundBefore.remove();
        if (failure == null && enclosing != null && transaction.isNewTransaction()) {
            List<Object> ownResources = boundResources();
            ownResources.removeAll(enclosing);
            TransactionScope.begin(ownResources);
            TransactionTimeout.apply(ownResources);
        } else if (failure instanceof Exception exception) {
            AttemptTransactions.afterFailedBegin(exception);
        }
    }

    /** Spring calls this after all synchronizations, so their writes and their failed submissions are covered too. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
        if (transaction.isNewTransaction() && transaction instanceof TransactionStatus status) {
            TransactionScope.prepareCommit(status);
        }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure != null) {
            TransactionScope.afterFailedCommit(transaction, failure);
        }
        AttemptTransactions.afterCompletion(failure);
    }

    /** Spring also tries a rollback after some failed commits. */
    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
        afterCommit(transaction, failure);
    }

    private static List<Object> boundResources() {
        return new ArrayList<>(
                TransactionSynchronizationManager.getResourceMap().keySet());
    }
}

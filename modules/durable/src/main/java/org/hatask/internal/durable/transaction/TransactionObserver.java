package org.hatask.internal.durable.transaction;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.execute.CallerTransactions;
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
 *
 * <p>Also refuses a writable transaction in a task whose caller has one. Without HA Task, both would have been one transaction.
 */
final class TransactionObserver implements TransactionExecutionListener {

    /** The name of the manager's bean, encoded so that it fits into a header of a call. */
    private final String name;

    /** The observed managers of the application, by that name. */
    private final Map<String, AbstractPlatformTransactionManager> managers;

    /** The keys of the resources that enclosing transactions have bound. Set only while a transaction starts. */
    private final ThreadLocal<List<Object>> boundBefore = new ThreadLocal<>();

    private TransactionObserver(String name, Map<String, AbstractPlatformTransactionManager> managers) {
        this.name = name;
        this.managers = managers;
    }

    static BeanPostProcessor postProcessor() {
        Map<String, AbstractPlatformTransactionManager> managers = new ConcurrentHashMap<>();
        return new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String beanName) {
                if (bean instanceof AbstractPlatformTransactionManager manager
                        && manager.getTransactionExecutionListeners().stream()
                                .noneMatch(TransactionObserver.class::isInstance)) {
                    String name = URLEncoder.encode(beanName, StandardCharsets.UTF_8);
                    managers.put(name, manager);
                    // The application may have set an immutable list.
                    List<TransactionExecutionListener> listeners =
                            new ArrayList<>(manager.getTransactionExecutionListeners());
                    listeners.add(new TransactionObserver(name, managers));
                    manager.setTransactionExecutionListeners(listeners);
                }
                return bean;
            }
        };
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        if (transaction.isNewTransaction() && !transaction.isReadOnly()) {
            for (String enclosing : CallerTransactions.ofCurrentTask()) {
                // Two managers of one data source join each other's transactions.
                if (JoinRule.resourceOf(managers.get(enclosing)).equals(JoinRule.resourceOf(managers.get(name)))) {
                    throw CallerTransactions.refuse(enclosing);
                }
            }
        }
        boundBefore.set(boundResources());
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        List<Object> enclosing = boundBefore.get();
        boundBefore.remove();
        if (failure == null && enclosing != null && transaction.isNewTransaction()) {
            List<Object> ownResources = boundResources();
            ownResources.removeAll(enclosing);
            TransactionScope.begin(ownResources, transaction.isReadOnly() ? null : name);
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

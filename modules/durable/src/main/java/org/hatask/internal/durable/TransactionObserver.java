package org.hatask.internal.durable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Starts a {@link TransactionScope} with every transaction of a transaction manager. The first submission may come only after the
 * commit, and by then Spring offers no way to find out that the commit has happened. Thread-safe.
 */
final class TransactionObserver implements TransactionExecutionListener {

    private static final TransactionObserver INSTANCE = new TransactionObserver();

    /** The keys of the resources that enclosing transactions have bound. Set only while a transaction starts. */
    private final ThreadLocal<Set<Object>> boundBefore = new ThreadLocal<>();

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
        Set<Object> enclosing = boundBefore.get();
        boundBefore.remove();
        if (failure == null && enclosing != null && transaction.isNewTransaction()) {
            Set<Object> own = boundResources();
            own.removeAll(enclosing);
            TransactionScope.begin(own);
        }
    }

    /** Runs after all synchronizations, so it also covers a submission that failed in one of them. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
        if (transaction.isNewTransaction()) {
            TransactionScope.requireCommittable();
        }
    }

    private static Set<Object> boundResources() {
        return new HashSet<>(TransactionSynchronizationManager.getResourceMap().keySet());
    }
}

package org.hatask.internal.jdbc.transaction;

import java.lang.reflect.Proxy;
import java.util.Set;
import javax.sql.DataSource;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.ClassUtils;

/**
 * Finds from their declarations which tasks run in a writing transaction on the data source of the task store. Only reports use the
 * result; a running task examines its real transaction. Creates no bean with tasks. Thread-safe.
 */
public record TransactionalTasks(ListableBeanFactory beans, TaskStore store) {

    private static final Set<Integer> STARTS_TRANSACTION = Set.of(
            TransactionDefinition.PROPAGATION_REQUIRED,
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NESTED);

    public boolean includes(TaskDefinition task) {
        return !task.signature().isReactive()
                && !task.signature().isSuspending()
                && beans.getBeanProvider(TransactionInterceptor.class).stream()
                        .anyMatch(advice -> joinsStore(advice, task));
    }

    private boolean joinsStore(TransactionInterceptor advice, TaskDefinition task) {
        Class<?> beanType = beans.getType(task.signature().beanName());
        Class<?> type = beanType == null || Proxy.isProxyClass(beanType)
                ? task.signature().method().getDeclaringClass()
                : ClassUtils.getUserClass(beanType);
        TransactionAttributeSource source = advice.getTransactionAttributeSource();
        TransactionAttribute declared = source == null
                ? null
                : source.getTransactionAttribute(task.signature().method(), type);
        return declared != null
                && !declared.isReadOnly()
                && STARTS_TRANSACTION.contains(declared.getPropagationBehavior())
                && new ManagerLookup(advice, beans).dataSource(declared, type) instanceof DataSource dataSource
                && store.joinsTransactionsOf(dataSource);
    }

    /** Chooses the transaction manager by the rules of Spring, which exposes them only to subclasses. */
    private static final class ManagerLookup extends TransactionAspectSupport {

        ManagerLookup(TransactionInterceptor advice, ListableBeanFactory beans) {
            setTransactionManager(advice.getTransactionManager());
            setBeanFactory(beans);
        }

        /** The managers for JDBC, JPA and Hibernate all have the property {@code dataSource}, but no common type. */
        @Nullable
        Object dataSource(TransactionAttribute declared, Class<?> type) {
            try {
                Object manager = determineTransactionManager(declared, type);
                return manager == null ? null : new BeanWrapperImpl(manager).getPropertyValue("dataSource");
            } catch (BeansException e) {
                return null;
            }
        }
    }
}

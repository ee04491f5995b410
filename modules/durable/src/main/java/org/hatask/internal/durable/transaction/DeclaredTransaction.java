package org.hatask.internal.durable.transaction;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.ClassUtils;

/** The transaction that a source declares for the method of a task, with the manager that Spring would choose. Needs spring-tx. */
public record DeclaredTransaction(
        TransactionAttributeSource source, TransactionAttribute attribute, TransactionManager manager) {

    /** Returns the declaration of each transaction advice of the application. Creates no bean with tasks. */
    public static List<DeclaredTransaction> of(TaskDefinition task, ListableBeanFactory beans) {
        Class<?> beanType = beans.getType(task.signature().beanName());
        Class<?> type = beanType == null || Proxy.isProxyClass(beanType)
                ? task.signature().method().getDeclaringClass()
                : ClassUtils.getUserClass(beanType);
        return beans.getBeanProvider(TransactionInterceptor.class).stream()
                .<DeclaredTransaction>flatMap(advice -> Stream.ofNullable(new Lookup(advice, beans).find(task, type)))
                .toList();
    }

    /** Chooses the transaction manager by the rules of Spring, which exposes them only to subclasses. */
    private static final class Lookup extends TransactionAspectSupport {

        Lookup(TransactionInterceptor advice, ListableBeanFactory beans) {
            setTransactionAttributeSource(advice.getTransactionAttributeSource());
            setTransactionManager(advice.getTransactionManager());
            setBeanFactory(beans);
        }

        @Nullable
        DeclaredTransaction find(TaskDefinition task, Class<?> type) {
            TransactionAttributeSource source = getTransactionAttributeSource();
            TransactionAttribute attribute = source == null
                    ? null
                    : source.getTransactionAttribute(task.signature().method(), type);
            if (source == null || attribute == null) {
                return null;
            }
            try {
                TransactionManager manager = determineTransactionManager(attribute, type);
                return manager == null ? null : new DeclaredTransaction(source, attribute, manager);
            } catch (BeansException e) {
                // Spring reports the missing manager when the task runs.
                return null;
            }
        }
    }
}

package org.hatask.internal.jdbc.transaction;

import java.util.Set;
import javax.sql.DataSource;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.transaction.DeclaredTransaction;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.TransactionDefinition;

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
                && DeclaredTransaction.of(task, beans).stream().anyMatch(this::joinsStore);
    }

    private boolean joinsStore(DeclaredTransaction declared) {
        return !declared.attribute().isReadOnly()
                && STARTS_TRANSACTION.contains(declared.attribute().getPropagationBehavior())
                && dataSourceOf(declared.manager()) instanceof DataSource dataSource
                && store.joinsTransactionsOf(dataSource);
    }

    /** The managers for JDBC, JPA and Hibernate all have the property {@code dataSource}, but no common type. */
    private static @Nullable Object dataSourceOf(Object manager) {
        try {
            return new BeanWrapperImpl(manager).getPropertyValue("dataSource");
        } catch (BeansException e) {
            return null;
        }
    }
}

package org.hatask.internal.durable.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the database connections that Spring has bound to the calling thread. Needs spring-tx. */
final class HeldConnections {

    private HeldConnections() {}

    /** Returns whether a transaction, and not only the session of open-in-view, has bound a connection. */
    static boolean isBoundByTransaction() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                || TransactionSynchronizationManager.getResourceMap().keySet().stream()
                        .anyMatch(DataSource.class::isInstance);
    }

    /** Returns the data source of one such connection, or null. */
    static @Nullable DataSource findPool() {
        for (Map.Entry<Object, Object> bound :
                TransactionSynchronizationManager.getResourceMap().entrySet()) {
            if (bound.getKey() instanceof DataSource pool) {
                return pool;
            }
            DataSource pool = Transaction.HIBERNATE_PRESENT ? InHibernate.findPool(bound) : null;
            if (pool != null) {
                return pool;
            }
        }
        return null;
    }

    /** Returns whether the resource of a transaction is a session of Hibernate whose connection has broken. */
    static boolean isBrokenSession(@Nullable Object resource) {
        return Transaction.HIBERNATE_PRESENT && InHibernate.isBroken(resource);
    }

    /** With open-in-view, a session keeps its connection from its first statement to the end of the web request. */
    private static final class InHibernate {

        static boolean isBroken(@Nullable Object resource) {
            try {
                Connection connection = connectionOf(resource);
                return connection != null && connection.isClosed();
            } catch (SQLException | RuntimeException e) {
                return true;
            }
        }

        private static @Nullable Connection connectionOf(@Nullable Object resource) {
            if (resource instanceof EntityManagerHolder holder
                    && holder.getEntityManager().getDelegate() instanceof SharedSessionContractImplementor session) {
                LogicalConnectionImplementor logical =
                        session.getJdbcCoordinator().getLogicalConnection();
                return logical.isPhysicallyConnected() ? logical.getPhysicalConnection() : null;
            }
            return null;
        }

        static @Nullable DataSource findPool(Map.Entry<Object, Object> bound) {
            return bound.getKey() instanceof EntityManagerFactoryInfo factory && connectionOf(bound.getValue()) != null
                    ? factory.getDataSource()
                    : null;
        }
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.submit.TransactionScope;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Runs statements in the application's transaction on the calling thread, so that a submitted task is committed or
 * rolled back together with the application's data. Uses only the connection that a transaction manager has bound to
 * the thread. This class never borrows a connection, and never commits, rolls back or configures one. Thread-safe.
 */
final class ApplicationTransaction {

    private static final boolean HIBERNATE_PRESENT = Stream.of(
                    "org.hibernate.Session", "org.springframework.orm.jpa.EntityManagerHolder")
            .allMatch(name -> ClassUtils.isPresent(name, ApplicationTransaction.class.getClassLoader()));

    private final DataSource dataSource;
    private final TaskStoreConnections connections;
    private final JdbcStoreSettings settings;

    /** The location of the table that the nodes poll for tasks. Changes if the application replaces its pool. */
    private volatile @Nullable Location polledLocation;

    /** See {@link Joinable#lockedTasks}. A transaction manager creates a holder for each transaction. */
    private final Map<ConnectionHolder, Set<String>> lockedTasks = Collections.synchronizedMap(new WeakHashMap<>());

    /** See {@link Joinable#orderedTasks}. */
    private final Map<ConnectionHolder, List<String>> orderedTasks = Collections.synchronizedMap(new WeakHashMap<>());

    ApplicationTransaction(DataSource dataSource, TaskStoreConnections connections, JdbcStoreSettings settings) {
        this.dataSource = withoutProxies(dataSource);
        this.connections = connections;
        this.settings = settings;
    }

    /**
     * Unwraps Spring's proxies, because the transaction manager and the store may have different proxies of the same
     * data source.
     */
    private static DataSource withoutProxies(DataSource given) {
        DataSource target =
                given instanceof TransactionAwareDataSourceProxy || given instanceof LazyConnectionDataSourceProxy
                        ? ((DelegatingDataSource) given).getTargetDataSource()
                        : null;
        return target == null ? given : withoutProxies(target);
    }

    /** Returns the open, writable transaction over the store's data source; null if the calling thread is in none. */
    @Nullable
    Joinable current() {
        for (Map.Entry<Object, Object> bound :
                TransactionSynchronizationManager.getResourceMap().entrySet()) {
            if (bound.getKey() instanceof DataSource boundDataSource
                    && bound.getValue() instanceof ConnectionHolder holder
                    && usesStoreDataSource(boundDataSource, holder)
                    && belongsToTransaction(boundDataSource, holder)
                    && TransactionScope.isWritable(boundDataSource)) {
                return new Joinable(boundDataSource, holder);
            }
        }
        return null;
    }

    /** Returns whether every writing transaction on the data source can be joined. */
    boolean alwaysJoins(DataSource other) {
        return withoutProxies(other) == dataSource && !isRouted();
    }

    private boolean usesStoreDataSource(DataSource boundDataSource, ConnectionHolder holder) {
        // The second lookup resolves scoped and infrastructure proxies in the way that transaction managers do.
        return withoutProxies(boundDataSource) == dataSource
                || TransactionSynchronizationManager.getResource(dataSource) == holder;
    }

    /**
     * Returns whether the holder belongs to a transaction. {@code JdbcTemplate} also binds a connection, for example
     * during a transaction on another data source, and that connection is never committed. Such a holder is
     * synchronized but has no active transaction. A holder of JPA or Hibernate is not synchronized.
     */
    private static boolean belongsToTransaction(DataSource boundDataSource, ConnectionHolder holder) {
        return !holder.isSynchronizedWithTransaction() || new ActiveTransactionProbe(boundDataSource).isActive();
    }

    /** Reads the flag for an active transaction, which a holder exposes only to transaction managers. */
    @SuppressWarnings("serial")
    private static final class ActiveTransactionProbe extends DataSourceTransactionManager {

        ActiveTransactionProbe(DataSource dataSource) {
            super(dataSource);
        }

        boolean isActive() {
            return isExistingTransaction(doGetTransaction());
        }
    }

    /** A transaction that a submission can join. Used only by the thread of the transaction. */
    final class Joinable {

        private final DataSource boundDataSource;
        private final ConnectionHolder holder;

        private Joinable(DataSource boundDataSource, ConnectionHolder holder) {
            this.boundDataSource = boundDataSource;
            this.holder = holder;
        }

        /** Returns the modifiable set in which a {@link TaskReplacement} records the rows that this transaction has locked. */
        Set<String> lockedTasks() {
            return lockedTasks.computeIfAbsent(holder, any -> new HashSet<>());
        }

        /** Returns the modifiable list of ids for {@link CommitOrder}. Includes tasks that a rollback to a savepoint has removed. */
        List<String> orderedTasks() {
            return orderedTasks.computeIfAbsent(holder, any -> new ArrayList<>());
        }

        /** Returns whether JPA or Hibernate commits the connection. See {@link #belongsToTransaction}. */
        private boolean isManagedByOrm() {
            return !holder.isSynchronizedWithTransaction();
        }

        /** Runs the action after the last write of the application, in the latest callback that the transaction offers. */
        void beforeCommit(Runnable action) {
            if (isManagedByOrm()
                    && HIBERNATE_PRESENT
                    && HibernateCommit.runAfterFlush(holder.getConnection(), action)) {
                return;
            }
            boolean observed = TransactionScope.runBeforeCommit(holder, status -> {
                if (isManagedByOrm()) {
                    // Another JPA provider. The transaction manager translates the exceptions.
                    status.flush();
                }
                action.run();
            });
            if (!observed && TransactionSynchronizationManager.isSynchronizationActive()) {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        action.run();
                    }
                });
            }
        }

        /** Returns false if a routing data source has sent this transaction to another database. */
        boolean reachesStore(SqlSession session) throws SQLException {
            return !isRouted() || isPolled(locate(session));
        }

        ConnectionHolder holder() {
            return holder;
        }

        /**
         * Runs the work in the transaction. {@code task} is the task name for error messages. After a failure the
         * transaction cannot commit, even if the exception is caught.
         */
        <T> T write(String task, SqlCallback<SqlSession, T> work) {
            holder.requested();
            try {
                SqlSession session = connections.session(holder.getConnection());
                if (isRouted()) {
                    requirePolledTable(task, session);
                }
                T result = work.run(session);
                TransactionScope.recordWrite(boundDataSource);
                return result;
            } catch (SQLException | RuntimeException e) {
                RuntimeException failure =
                        e instanceof SQLException sql ? connections.translate(sql) : (RuntimeException) e;
                TransactionScope.preventCommit(failure);
                throw failure;
            } finally {
                holder.released();
            }
        }
    }

    /** Returns whether the data source chooses among several databases, for example one per tenant. */
    private boolean isRouted() {
        try {
            return dataSource.isWrapperFor(AbstractRoutingDataSource.class);
        } catch (SQLException e) {
            return false; // Some data sources do not implement the method. A router does.
        }
    }

    /**
     * Throws unless the connection leads to the table that the nodes poll. Checks the connection and not the routing
     * key, because the key may have changed since the transaction got its connection.
     */
    private void requirePolledTable(String task, SqlSession session) throws SQLException {
        Location actual = locate(session);
        if (!isPolled(actual)) {
            throw new TaskStoreException(
                    "Rejected the submission of task " + task + ": the routing data source " + settings.dataSourceName()
                            + " sends this transaction to " + actual + ", but the nodes poll only " + polledLocation
                            + ", so the task would never run. Submit it outside of this transaction, or set"
                            + " ha.task-store.data-source to a data source that does not route; the task is then stored"
                            + " after the commit.",
                    null);
        }
    }

    private boolean isPolled(Location location) {
        if (!location.equals(polledLocation)) {
            polledLocation = connections.runAutoCommit(this::locate);
        }
        return location.equals(polledLocation);
    }

    private Location locate(SqlSession session) throws SQLException {
        Connection connection = session.connection();
        DatabaseMetaData metaData = connection.getMetaData();
        // Parameters and credentials do not identify a database, and must not appear in a message.
        String url =
                Objects.toString(metaData.getURL()).replaceFirst("[?;].*", "").replaceFirst("//.*@", "//");
        if (session.database() != Database.POSTGRESQL) {
            return new Location(
                    url, connection.getCatalog(), settings.table().contains(".") ? null : connection.getSchema());
        }
        // Different search paths can lead to the same table.
        List<String> schemas = session.query(
                "SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass(:table)",
                Map.of("table", settings.table()),
                row -> row.getString(1));
        return new Location(url, connection.getCatalog(), schemas.isEmpty() ? null : schemas.get(0));
    }

    /** Identifies the task table that a connection writes to. */
    private record Location(
            String url, @Nullable String catalog, @Nullable String schema) {

        @Override
        public String toString() {
            return url + " (database " + catalog + (schema == null ? "" : ", schema " + schema) + ")";
        }
    }
}

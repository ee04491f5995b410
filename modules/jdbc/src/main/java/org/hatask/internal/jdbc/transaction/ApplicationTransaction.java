package org.hatask.internal.jdbc.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.transaction.TransactionScope;
import org.hatask.internal.jdbc.DriverTypes;
import org.hatask.internal.jdbc.SnapshotCheck;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Runs statements in the application's transaction on the calling thread, so that a submitted task is committed or
 * rolled back together with the application's data. Uses only the connection that a transaction manager has bound to
 * the thread. This class never borrows a connection, and never commits or rolls back. Thread-safe.
 */
public final class ApplicationTransaction {

    private static final boolean HIBERNATE_PRESENT = Stream.of(
                    "org.hibernate.Session", "org.springframework.orm.jpa.EntityManagerHolder")
            .allMatch(name -> ClassUtils.isPresent(name, ApplicationTransaction.class.getClassLoader()));

    /** The data sources that choose among several databases, for example one per tenant. */
    private static final List<Class<?>> ROUTERS = DriverTypes.load(Stream.of(
            "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource",
            "com.baomidou.dynamic.datasource.ds.AbstractRoutingDataSource"));

    private static final Logger log = LoggerFactory.getLogger(ApplicationTransaction.class);

    private final DataSource dataSource;
    private final TaskStoreConnections connections;
    private final ActiveTransactionProbe probe;
    private final AtomicBoolean warnedOfOtherTarget = new AtomicBoolean();

    /** See {@link Joinable#lockedTasks}. A transaction manager creates a holder for each transaction. */
    private final Map<ConnectionHolder, Set<String>> lockedTasks = Collections.synchronizedMap(new WeakHashMap<>());

    /** See {@link Joinable#orderedTasks}. */
    private final Map<ConnectionHolder, List<String>> orderedTasks = Collections.synchronizedMap(new WeakHashMap<>());

    public ApplicationTransaction(DataSource dataSource, TaskStoreConnections connections) {
        this.dataSource = withoutProxies(dataSource);
        this.connections = connections;
        probe = new ActiveTransactionProbe(this.dataSource);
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

    /** Returns the open, writable transaction that leads to the store's tables; null if the calling thread is in none. */
    public @Nullable Joinable current() {
        for (Joinable candidate : candidates()) {
            if (candidate.reachesStore()) {
                return candidate;
            }
        }
        return null;
    }

    /** Implements {@link JournalStore#currentTransaction}. */
    public JournalStore.@Nullable TaskTransaction forTask(JdbcTaskTransaction.Writes writes) {
        // A lazy router chooses its database later, so the target is checked at the commit.
        List<Joinable> open = candidates();
        return open.isEmpty() || !TransactionSynchronizationManager.isSynchronizationActive()
                ? null
                : new JdbcTaskTransaction(open.get(0), connections, writes);
    }

    /** Returns the open, writable transaction on the store's data source, followed by those on routers. Uses no connection. */
    private List<Joinable> candidates() {
        List<Joinable> found = new ArrayList<>();
        TransactionSynchronizationManager.getResourceMap().forEach((key, value) -> {
            if (key instanceof DataSource bound && value instanceof ConnectionHolder holder) {
                boolean own = usesStoreDataSource(bound, holder);
                if ((own || isRouter(bound))
                        && belongsToTransaction(bound, holder)
                        && TransactionScope.isWritable(bound)) {
                    found.add(own ? 0 : found.size(), new Joinable(bound, holder));
                }
            }
        });
        return found;
    }

    /** Returns whether every writing transaction on the data source can be joined. */
    public boolean alwaysJoins(DataSource other) {
        return withoutProxies(other) == dataSource && !isRouter(dataSource);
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
    private boolean belongsToTransaction(DataSource boundDataSource, ConnectionHolder holder) {
        return !holder.isSynchronizedWithTransaction()
                || (boundDataSource == dataSource ? probe : new ActiveTransactionProbe(boundDataSource)).isActive();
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
    public final class Joinable {

        private final DataSource boundDataSource;
        private final ConnectionHolder holder;

        private Joinable(DataSource boundDataSource, ConnectionHolder holder) {
            this.boundDataSource = boundDataSource;
            this.holder = holder;
        }

        /** Returns the modifiable set in which replacements and cancellations record the rows that this transaction has locked. */
        public Set<String> lockedTasks() {
            return lockedTasks.computeIfAbsent(holder, any -> new HashSet<>());
        }

        /** Passes to the action whether the work so far has committed. Also runs at a rollback to an earlier savepoint. */
        public void onCompletion(Consumer<Boolean> action) {
            TransactionScope.runAtCompletion(holder, action);
        }

        /** Returns the modifiable list of ids for {@link CommitOrder}. Includes tasks that a rollback to a savepoint has removed. */
        List<String> orderedTasks() {
            return orderedTasks.computeIfAbsent(holder, any -> new ArrayList<>());
        }

        /** Returns whether JPA or Hibernate commits the connection. See {@link #belongsToTransaction}. */
        private boolean isManagedByOrm() {
            return !holder.isSynchronizedWithTransaction();
        }

        /** Returns whether the transaction may not have its connection yet, and a key that the method sets could still choose one. */
        boolean mayChooseTargetLater() {
            return isManagedByOrm() ? mayRoute() : isLazyRouter();
        }

        /** Returns whether a lazy proxy waits with the choice of a database until the first statement. */
        boolean isLazyRouter() {
            return mayRoute() && holder.getConnection() instanceof ConnectionProxy;
        }

        /** An application can write its own router on one of Spring's base classes. */
        private boolean mayRoute() {
            return !alwaysJoins(boundDataSource)
                    || dataSource instanceof AbstractDataSource
                    || dataSource instanceof DelegatingDataSource;
        }

        /** Runs the action after the last write of the application, in the latest callback that the transaction offers. */
        void beforeCommit(Runnable action) {
            if (!(isManagedByOrm()
                    && HIBERNATE_PRESENT
                    && HibernateCommit.runAfterFlush(holder.getConnection(), action))) {
                beforeCommit(isManagedByOrm(), action);
            }
        }

        /** Runs the action in Spring's last callback. Unlike Hibernate, Spring passes an exception of the action on unchanged. */
        public void beforeCommit(boolean flushes, Runnable action) {
            boolean observed = TransactionScope.runBeforeCommit(holder, status -> {
                if (flushes) {
                    // Another JPA provider than Hibernate. The transaction manager translates the exceptions.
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

        /**
         * Returns whether the transaction can write to the tables that the nodes poll. Checks the connection and not a routing key, because
         * the key may have changed since the transaction got its connection.
         */
        boolean reachesStore() {
            try {
                if (connections.isReachedBy(connection())) {
                    return true;
                }
                if (!usesStoreDataSource(boundDataSource, holder)) {
                    return false;
                }
                connections.followApplication();
                if (connections.isReachedBy(connection())) {
                    return true;
                }
            } catch (SQLException | RuntimeException e) {
                throw preventCommit(e);
            }
            if (!warnedOfOtherTarget.getAndSet(true)) {
                log.warn(
                        "A transaction on the data source {} uses another database than the task store, or a user who cannot"
                                + " read its tables. Its submissions and successes are stored after its commit, so a crash in"
                                + " between parks or repeats a task. To accept this, name the main target in"
                                + " ha.task-store.data-source",
                        connections.settings().dataSourceName());
            }
            return false;
        }

        Connection connection() throws SQLException {
            Connection connection = holder.getConnection();
            if (connection.isClosed()) {
                throw new SQLException("The connection of the application's transaction is closed", "08003");
            }
            return connection;
        }

        ConnectionHolder holder() {
            return holder;
        }

        /** Runs the work in the transaction. After a failure the transaction cannot commit, even if the exception is caught. */
        public <T> T write(SqlCallback<SqlSession, T> work) {
            return insert(session -> {
                try (SnapshotCheck suspended = SnapshotCheck.suspend(session.connection(), session.dialect())) {
                    return work.run(session);
                }
            });
        }

        /** Works like {@link #write} in fewer round trips, for work that only inserts rows with new ids, and so locks no existing row. */
        public <T> T insert(SqlCallback<SqlSession, T> work) {
            holder.requested();
            try {
                T result = work.run(connections.session(connection()));
                TransactionScope.recordWrite(boundDataSource);
                return result;
            } catch (SQLException | RuntimeException e) {
                throw preventCommit(e);
            } finally {
                holder.released();
            }
        }

        private RuntimeException preventCommit(Exception e) {
            RuntimeException failure =
                    e instanceof SQLException sql ? connections.translateForApplication(sql) : (RuntimeException) e;
            TransactionScope.preventCommit(failure);
            return failure;
        }
    }

    private static boolean isRouter(DataSource candidate) {
        return ROUTERS.stream().anyMatch(router -> {
            try {
                return candidate.isWrapperFor(router);
            } catch (SQLException | RuntimeException e) {
                return false; // Some data sources do not implement the method. A router always finds its own class.
            }
        });
    }
}

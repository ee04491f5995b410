package org.hatask.internal.jdbc.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.hatask.FenceBlockedException;
import org.hatask.JdbcFence;
import org.hatask.SchemaException;
import org.hatask.StaleEpochException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskContext;
import org.hatask.internal.cluster.FenceFloors;
import org.hatask.internal.jdbc.ConnectionQuota;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.DedicatedConnection;
import org.hatask.internal.jdbc.Dialect;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.SnapshotCheck;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.internal.jdbc.SqlTemplates;
import org.hatask.internal.jdbc.TableLocation;
import org.hatask.internal.jdbc.fence.FenceMonitor.Waiter;
import org.hatask.internal.text.Surrogates;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Implements {@link JdbcFence}, which rejects the writes of a former master, with one table row per fence name. One
 * conditional update stores the caller's epoch in the row and locks the row until the commit. Thread-safe.
 *
 * <p>{@link FenceLock} defines the terms and runs the SQL. {@link FenceMonitor} acts if the row stays locked. {@link
 * FormerFences} handles the rows of earlier application versions.
 */
public final class TableFence implements JdbcFence, InitializingBean {

    /** The width of the column {@code name}. */
    static final int MAX_NAME_LENGTH = 100;

    static final String DATA_SOURCE_NAME = "of the fence";
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(TableFence.class);

    private final DataSource dataSource;
    private final JdbcTemplate jdbc;
    private final String table;
    private final String defaultName;
    private final Schema schema;
    private final ConnectionSource source;
    private final @Nullable LongSupplier standaloneEpoch;
    private final FenceMonitor monitor;
    private final FormerFences formerFences;

    /**
     * The fence names whose rows are committed and need no insert. Names are never removed; a deleted row is detected
     * when the update fails.
     */
    private final Set<String> namesWithRow = ConcurrentHashMap.newKeySet();

    /** Found at startup, or else at the first pass. Concurrent threads find the same value. */
    private volatile @Nullable FoundTable found;

    /** Selects the script that an error message names. */
    private volatile Dialect dialect = Dialects.UNKNOWN;

    /** @param templates name the schema of the table */
    private record FoundTable(TableLocation location, SqlTemplates templates) {}

    /**
     * Creates the fence for a node that may run standalone, which means with {@code ha.standalone=true}.
     *
     * @param dataSource the data source of the fenced transactions
     * @param defaultName the fence name that {@link #pass()} uses. This is the cluster name, because the epochs of two
     *     clusters are unrelated
     * @param standaloneEpoch on a standalone node, supplies the epoch that its tasks see. These tasks, and code outside
     *     a task, pass the fence with {@link #NO_CLUSTER}. Null on the nodes of a cluster
     */
    public TableFence(
            DataSource dataSource, Schema schema, String defaultName, @Nullable LongSupplier standaloneEpoch) {
        this(dataSource, schema, defaultName, standaloneEpoch, FenceMonitor.TICK);
    }

    /** Lets tests change the speed of the {@link FenceMonitor}. */
    TableFence(
            DataSource dataSource,
            Schema schema,
            String defaultName,
            @Nullable LongSupplier standaloneEpoch,
            Duration tick) {
        this.dataSource = dataSource;
        this.jdbc = new JdbcTemplate(dataSource);
        this.table = schema.prefix() + "fence";
        this.defaultName = requireName(defaultName);
        this.schema = schema;
        this.standaloneEpoch = standaloneEpoch;
        this.source = ConnectionSource.of(dataSource);
        this.monitor = new FenceMonitor(source, table, tick);
        this.formerFences = new FormerFences(source, table, monitor);
    }

    @Override
    public long pass() {
        return pass(defaultName);
    }

    @Override
    public long pass(String name) {
        return preventCommitOnFailure(() -> {
            long epoch = currentEpoch();
            // The epochs of two partitions are unrelated, so each partition has its own row.
            String partition = TaskContext.find().map(TaskContext::partition).orElse("");
            return raise(partition.isEmpty() ? name : requireName(name) + "/" + partition, epoch);
        });
    }

    @Override
    public void pass(String name, long epoch) {
        preventCommitOnFailure(() -> raise(name, epoch));
    }

    /** Stores the epoch in the fence's row, which stays locked until the transaction ends. Returns the epoch. */
    private long raise(String name, long epoch) {
        requireName(name);
        if (epoch < 0) {
            throw new IllegalArgumentException("The epoch is " + epoch + " but must be zero or more.");
        }
        requireTransaction(name);
        try {
            TaskContext task = TaskContext.find().orElse(null);
            if (task != null) {
                raiseFormerFences(task, name, epoch);
            }
            Waiter waiter = monitor.enter(name, epoch, task != null && task.isDurable());
            try {
                jdbc.execute((ConnectionCallback<@Nullable Void>) connection -> {
                    try (SnapshotCheck suspended = SnapshotCheck.suspend(connection, Dialects.of(connection))) {
                        lock(new FenceLock(connection, templatesOf(connection), name), waiter, name, epoch);
                        return null;
                    } catch (SQLException e) {
                        if (SqlStates.isRolledBack(e)) {
                            throw conflict(name, e);
                        }
                        throw e;
                    }
                });
            } finally {
                waiter.leave();
            }
            return epoch;
        } catch (BadSqlGrammarException e) {
            throw tableProblem(e.getSQLException());
        }
    }

    /**
     * Raises the {@link FormerFences}. Does nothing if the caller passes a fence with a partition or epoch other than
     * the task's own.
     */
    private void raiseFormerFences(TaskContext task, String name, long epoch) {
        if (!(task instanceof FenceFloors.FloorProvider source) || task.epoch().orElse(-1) != epoch) {
            return;
        }
        String suffix = task.partition().isEmpty() ? "" : "/" + task.partition();
        if (name.endsWith(suffix)) {
            try {
                formerFences.raise(
                        name.substring(0, name.length() - suffix.length()), source.fenceFloors(), task.isDurable());
            } catch (SQLException e) {
                throw new FenceBlockedException(
                        "Fence '" + name + "' cannot be passed, because raising the fences of an earlier version of the"
                                + " application failed: " + e.getMessage()
                                + ". The calling transaction writes nothing.",
                        "Try again later.",
                        e);
            }
        }
    }

    private void lock(FenceLock row, Waiter waiter, String name, long epoch) throws SQLException {
        if (!namesWithRow.contains(name)) {
            createRow(row, waiter, name, epoch);
        }
        boolean passed = row.raise(waiter, epoch);
        if (!passed && row.storedEpoch(waiter).isEmpty()) {
            log.warn(
                    "The row of fence '{}' is missing from table {} and is recreated with epoch {}. While the"
                            + " row was missing, a former master could write. Do not delete rows of this table while "
                            + "nodes are running",
                    name,
                    table,
                    epoch);
            createRow(row, waiter, name, epoch);
            passed = row.raise(waiter, epoch);
        }
        if (!passed) {
            throw staleEpoch(name, epoch, row.storedEpoch(waiter));
        }
        register(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                waiter.release();
            }
        });
        waiter.markAcquired();
    }

    /**
     * Creates the tables if that is allowed, and checks the table. A missing table is thus reported at startup and
     * not at the first change of master.
     *
     * @throws SchemaException if the database is reachable but not supported, or the table is missing or has other columns
     */
    @Override
    public void afterPropertiesSet() {
        // Uses a separate connection,
        // because creating a table would commit a transaction in which this bean is created lazily.
        try (ConnectionQuota pool = new ConnectionQuota(source, 1, ConnectionQuota.BorrowPolicy.ON_DEMAND)) {
            // Starts the application's pool, because an in-memory database disappears with its last connection.
            dataSource.getConnection().close();
            pool.execute(CHECK_TIMEOUT, connection -> {
                FenceDialect supported = (FenceDialect) Dialects.require(connection.jdbc(), DATA_SOURCE_NAME);
                dialect = supported;
                schema.ensure(connection, List.of("SELECT " + supported.fenceColumns() + " FROM " + table), true);
                return findTable(connection);
            });
        } catch (SQLException e) {
            if (SqlStates.isSchemaError(e)) {
                throw tableProblem(e);
            }
            log.warn(
                    "The fence table {} could not be checked at startup. Startup "
                            + "continues. Calls of JdbcFence.pass fail while the database is unreachable or the table "
                            + "is missing. Check the data source. Cause: {}",
                    table,
                    e.getMessage());
        }
        monitor.prepare();
    }

    private long currentEpoch() {
        if (standaloneEpoch != null && TaskContext.find().isEmpty()) {
            return NO_CLUSTER;
        }
        TaskContext context = TaskContext.current();
        OptionalLong epoch = context.epoch();
        if (epoch.isEmpty()) {
            throw new IllegalStateException("Task " + context.task()
                    + " is not a master task, so it has no epoch to pass the fence with. Set role = "
                    + "Role.MASTER, or call pass(name, epoch) with the epoch of the master that requested the "
                    + "write.");
        }
        context.checkMaster();
        boolean isStandalone = standaloneEpoch != null
                && (!context.partition().isEmpty() || standaloneEpoch.getAsLong() == epoch.getAsLong());
        return isStandalone ? NO_CLUSTER : epoch.getAsLong();
    }

    private void requireTransaction(String name) {
        boolean inTransaction = TransactionSynchronizationManager.isActualTransactionActive()
                && Boolean.FALSE.equals(jdbc.execute((ConnectionCallback<Boolean>) Connection::getAutoCommit));
        if (!inTransaction) {
            throw new IllegalStateException("Fence '" + name
                    + "' was passed outside of a transaction on its data source. The lock would be released "
                    + "immediately and protect nothing. Call pass() in the @Transactional method that writes "
                    + "(invoked from another bean), or in a TransactionTemplate. With several data sources, use"
                    + " the transaction manager of the fence's data source.");
        }
    }

    private void createRow(FenceLock row, Waiter waiter, String name, long epoch) throws SQLException {
        waiter.awaitTurnToCreate();
        row.create(waiter, epoch);
        register(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                namesWithRow.add(name);
            }
        });
    }

    private static StaleEpochException staleEpoch(String name, long epoch, OptionalLong newer) {
        StaleEpochException rejection = new StaleEpochException("Fence '" + name + "' rejected epoch " + epoch
                + (epoch == NO_CLUSTER ? " (no cluster)" : "") + ", because a master with epoch "
                + (newer.isPresent() ? newer.getAsLong() : "unknown")
                + " has already written. This transaction cannot commit.");
        log.info("{}", rejection.getMessage());
        return rejection;
    }

    /** Returns Spring's type for the retry rules of the application. Its cause makes a stored task start again, as after an outage. */
    private static CannotAcquireLockException conflict(String name, SQLException e) {
        String message = "Fence '" + name + "' was not passed, because the database rolled the transaction back ("
                + e.getMessage() + "). Repeat the transaction. READ COMMITTED avoids most of these conflicts.";
        return new CannotAcquireLockException(message, new StoreUnavailableException(message, e));
    }

    /** Runs the pass. If the pass fails, the commit fails too, even if the application catches the exception. */
    private static long preventCommitOnFailure(LongSupplier pass) {
        try {
            return pass.getAsLong();
        } catch (RuntimeException | Error failure) {
            if (TransactionSynchronizationManager.isActualTransactionActive()) {
                register(new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        throw failure;
                    }
                });
            }
            throw failure;
        }
    }

    private static void register(TransactionSynchronization synchronization) {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(synchronization);
        }
    }

    private FoundTable findTable(DedicatedConnection own) throws SQLException {
        dialect = Dialects.require(own.jdbc(), DATA_SOURCE_NAME);
        TableLocation location = new TableLocation(own, schema.prefix(), "fence");
        FoundTable result = new FoundTable(location, FenceLock.templates(own.jdbc(), location.prefix() + "fence"));
        found = result;
        return result;
    }

    private SqlTemplates templatesOf(Connection connection) throws SQLException {
        FoundTable cached = found;
        FoundTable known = cached != null ? cached : onOwnConnection(this::findTable);
        boolean reached = known.location()
                .isReachedBy(
                        connection,
                        () -> onOwnConnection(own -> known.location().readId(own.jdbc())));
        // Another database has its own fence table.
        return reached ? known.templates() : FenceLock.templates(connection, table);
    }

    private <T> T onOwnConnection(SqlCallback<DedicatedConnection, T> work) throws SQLException {
        try (ConnectionQuota pool = new ConnectionQuota(source, 1, ConnectionQuota.BorrowPolicy.ON_DEMAND)) {
            return pool.execute(CHECK_TIMEOUT, work);
        }
    }

    private SchemaException tableProblem(SQLException error) {
        return schema.problem(DATA_SOURCE_NAME, dialect, error);
    }

    private static String requireName(String name) {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("The fence name is '" + name + "' but must be 1 to " + MAX_NAME_LENGTH
                    + " characters that are not all blank.");
        }
        Surrogates.requireWhole(name, "The fence name");
        return name;
    }
}

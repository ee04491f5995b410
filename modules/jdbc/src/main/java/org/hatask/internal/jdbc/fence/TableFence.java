package org.hatask.internal.jdbc.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.internal.cluster.FenceFloors;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.internal.jdbc.TableName;
import org.hatask.internal.jdbc.fence.FenceWatch.Waiter;
import org.hatask.spi.FenceBlockedException;
import org.hatask.spi.FenceTableException;
import org.hatask.spi.JdbcFence;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Implements the fence with one row per name. One guarded statement raises the epoch of the row and locks the row until the commit. */
public final class TableFence implements JdbcFence, InitializingBean {

    /** Name of the table, unless configured. */
    public static final String DEFAULT_TABLE = "ha_fence";

    /** As wide as the column. */
    static final int MAX_NAME_LENGTH = 100;

    private static final Logger log = LoggerFactory.getLogger(TableFence.class);

    private final DataSource dataSource;
    private final JdbcTemplate jdbc;
    private final String table;
    private final String defaultName;
    private final @Nullable LongSupplier alone;
    private final FenceWatch watch;
    private final FormerFences formerFences;

    /** Names whose rows are known to be committed, so that they need not be made. Only grows, but for rows that vanish. */
    private final Set<String> committed = ConcurrentHashMap.newKeySet();

    /** Found out at the first connection, always to the same value. */
    private volatile @Nullable Database database;

    /**
     * The fence of a cluster's node.
     *
     * @param dataSource of the transactions that pass
     * @param table name of the table, with its schema where it needs one
     * @param defaultName name of the fence that {@link #pass()} passes: the cluster's
     */
    public TableFence(DataSource dataSource, String table, String defaultName) {
        this(dataSource, table, defaultName, null);
    }

    /**
     * @param dataSource of the transactions that pass
     * @param table name of the table, with its schema where it needs one
     * @param defaultName name of the fence that {@link #pass()} passes: the cluster's, since epochs of two clusters have
     *     nothing to do with each other
     * @param alone for a node that is a cluster of its own, whose tasks write for the epoch {@link #NO_CLUSTER}, as does what runs outside
     *     of a task: gives the epoch that they see. Null for the nodes of other clusters
     */
    public TableFence(DataSource dataSource, String table, String defaultName, @Nullable LongSupplier alone) {
        this(dataSource, table, defaultName, alone, FenceWatch.TICK);
    }

    /** Lets tests change the speed of the {@link FenceWatch}. */
    TableFence(DataSource dataSource, String table, String defaultName, @Nullable LongSupplier alone, Duration tick) {
        if (!TableName.isPlain(table)) {
            throw new IllegalArgumentException(
                    "The fence's table is '" + table + "' but must be " + TableName.EXPECTED + ".");
        }
        this.dataSource = dataSource;
        this.jdbc = new JdbcTemplate(dataSource);
        this.table = table;
        this.defaultName = requireName(defaultName);
        this.alone = alone;
        ConnectionSource source = new ConnectionSource(dataSource, "of the fence");
        this.watch = new FenceWatch(source, table, tick);
        this.formerFences = new FormerFences(source, table, watch);
    }

    @Override
    public long pass() {
        return pass(defaultName);
    }

    @Override
    public long pass(String name) {
        long epoch = currentEpoch();
        // The epochs of two partitions say nothing of each other.
        String partition = TaskContext.find().map(TaskContext::partition).orElse("");
        pass(partition.isEmpty() ? name : requireName(name) + "/" + partition, epoch);
        return epoch;
    }

    @Override
    public void pass(String name, long epoch) {
        requireName(name);
        if (epoch < 0) {
            throw new IllegalArgumentException("The epoch is " + epoch + " but must be zero or more.");
        }
        requireTransaction(name);
        try {
            TaskContext.find().ifPresent(task -> raiseFormerFences(task, name, epoch));
            Waiter waiter = watch.enter(
                    name, epoch, TaskContext.find().map(TaskContext::isDurable).orElse(false));
            try {
                jdbc.execute((ConnectionCallback<@Nullable Void>) connection -> {
                    lock(new FenceLock(connection, databaseOf(connection), table, name), waiter, name, epoch);
                    return null;
                });
            } finally {
                waiter.leave();
            }
        } catch (StaleEpochException | FenceBlockedException e) {
            neverCommit(e);
            throw e;
        } catch (BadSqlGrammarException e) {
            throw tableProblem(e.getSQLException(), e);
        }
    }

    /** Does nothing if the caller passes a fence that is not for the task's own partition and epoch. */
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
        if (!committed.contains(name)) {
            createRow(row, waiter, name, epoch);
        }
        boolean passed = row.raise(waiter, epoch);
        if (!passed && row.storedEpoch(waiter).isEmpty()) {
            log.warn(
                    "The row of the fence '{}' has vanished from {} and is made anew with epoch {}: whoever deleted it must"
                            + " have known that no older master can write any more",
                    name,
                    table,
                    epoch);
            createRow(row, waiter, name, epoch);
            passed = row.raise(waiter, epoch);
        }
        if (!passed) {
            throw refusal(name, epoch, row.storedEpoch(waiter));
        }
        register(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                waiter.release();
            }
        });
        waiter.acquired();
    }

    /**
     * Makes the table on H2, and makes sure of it on other databases, so that a missing one shows at the start and not at
     * the first change of master.
     *
     * @throws FenceTableException when the database is there and the table is not
     */
    @Override
    public void afterPropertiesSet() {
        // A connection of its own: creating a table would commit the transaction in which this bean may be asked for.
        try (Connection connection = dataSource.getConnection();
                Statement statement = connection.createStatement()) {
            Database found = Database.of(connection);
            database = found;
            if (found == Database.H2) {
                createTable(statement, found);
            }
            String holder = found == Database.H2 || found == Database.MYSQL ? ", holder" : "";
            statement
                    .executeQuery("SELECT name, epoch, passes" + holder + " FROM " + table + " WHERE 1 = 0")
                    .close();
        } catch (SQLException e) {
            if (SqlStates.isAboutTables(e)) {
                throw tableProblem(e, e);
            }
            log.warn(
                    "The fence cannot reach its database yet, so whether the table {} is there will show at the first use: {}",
                    table,
                    e.getMessage());
        }
        watch.prepare();
    }

    private void createTable(Statement statement, Database found) {
        try {
            statement.execute(FenceTable.ddl(found, table));
        } catch (SQLException e) {
            // Two nodes at once, or no right to create it: what follows tells whether it is there.
            log.debug("Creating {} failed", table, e);
        }
    }

    private long currentEpoch() {
        if (alone != null && TaskContext.find().isEmpty()) {
            return NO_CLUSTER;
        }
        TaskContext context = TaskContext.current();
        OptionalLong epoch = context.epoch();
        if (epoch.isEmpty()) {
            throw new IllegalStateException("Task " + context.taskName()
                    + " is not for the master, so it has no epoch to pass the fence with: give it role = Role.MASTER, or pass"
                    + " the epoch of whoever decided the write by pass(name, epoch)");
        }
        context.checkMaster();
        boolean isAlone = alone != null && (!context.partition().isEmpty() || alone.getAsLong() == epoch.getAsLong());
        return isAlone ? NO_CLUSTER : epoch.getAsLong();
    }

    private void requireTransaction(String name) {
        boolean inside = TransactionSynchronizationManager.isActualTransactionActive()
                && Boolean.FALSE.equals(jdbc.execute((ConnectionCallback<Boolean>) Connection::getAutoCommit));
        if (!inside) {
            throw new IllegalStateException("The fence '" + name
                    + "' was passed outside of a transaction over its data source, where its lock would be gone at once and"
                    + " protect nothing: call it in the @Transactional method that writes, called from another bean, or in a"
                    + " TransactionTemplate; with several data sources, with the transaction manager of this one");
        }
    }

    private void createRow(FenceLock row, Waiter waiter, String name, long epoch) throws SQLException {
        waiter.awaitTurnToCreate();
        row.create(waiter, epoch);
        whenCommitted(() -> committed.add(name));
    }

    private static StaleEpochException refusal(String name, long epoch, OptionalLong newer) {
        StaleEpochException refusal = new StaleEpochException("The fence '" + name + "' refuses epoch " + epoch
                + (epoch == NO_CLUSTER ? " (no cluster)" : "") + ": a master of epoch "
                + (newer.isPresent() ? newer.getAsLong() : "unknown")
                + " has written. Nothing of this transaction will be written.");
        log.info("{}", refusal.getMessage());
        return refusal;
    }

    /** Whoever catches the refusal and goes on fails at the commit. */
    private static void neverCommit(RuntimeException refusal) {
        register(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                throw refusal;
            }
        });
    }

    private static void whenCommitted(Runnable action) {
        register(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                action.run();
            }
        });
    }

    private static void register(TransactionSynchronization synchronization) {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(synchronization);
        }
    }

    private Database databaseOf(Connection connection) throws SQLException {
        Database known = database;
        if (known == null) {
            known = Database.of(connection);
            database = known;
        }
        return known;
    }

    private FenceTableException tableProblem(SQLException said, Exception cause) {
        Database known = database == null ? Database.OTHER : database;
        return new FenceTableException(
                "The fence's table " + table + " is missing or not as it must be: " + said.getMessage(),
                "Create it in the database of the data source, for example in a migration:\n\n"
                        + FenceTable.ddl(known, table)
                        + "\n\nIf it is there, look at its columns, and at the rights of the user.",
                cause);
    }

    private static String requireName(String name) {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("The name of the fence is '" + name + "' but must be 1 to "
                    + MAX_NAME_LENGTH + " characters that are not all blank.");
        }
        return name;
    }
}

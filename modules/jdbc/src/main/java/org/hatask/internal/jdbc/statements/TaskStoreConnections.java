package org.hatask.internal.jdbc.statements;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.ConnectionQuota;
import org.hatask.internal.jdbc.DedicatedConnection;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.ServerIdentity;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.internal.jdbc.SqlTemplates;
import org.hatask.internal.jdbc.TableLocation;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.jdbc.rows.SqlErrors;
import org.hatask.internal.jdbc.rows.StoreTime;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs the task store's statements on one pool of HA Task's own connections, and translates their errors. The
 * statements never join an application's transaction, whose snapshot could be outdated and which would hold the locks
 * for too long. Thread-safe.
 */
public final class TaskStoreConnections implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskStoreConnections.class);

    /**
     * The maximum number of attempts for a transaction that the database rolls back after a deadlock or a serialization
     * failure.
     */
    private static final int MAX_ATTEMPTS = 5;

    /** A statement that takes this long counts as work, because it may have an outdated plan for rows that this node never reads. */
    private static final Duration SLOW_STATEMENT = Duration.ofMillis(100);

    private final ConnectionQuota pool;

    /** See {@link #forShortWork}. This instance itself, unless its pool serves the application. */
    private final TaskStoreConnections shortWork;

    private final JdbcStoreSettings settings;
    private final TableCheck check;
    private final SqlErrors errors;
    private final StatementTimeouts defaultTimeouts;

    private final EncryptedColumns encryptedColumns;

    /**
     * The templates, created for the first connection. Created again when the {@link StoreTime} or the
     * schema of the tables changes, because the SQL contains both.
     */
    private volatile @Nullable CachedTemplates templates;

    /**
     * Whether the tables are known to exist. An error about a table resets the flag, so that the next statement checks
     * the tables again. Shared by all pools of a store.
     */
    private final AtomicBoolean tablesChecked;

    /** Null until the tables are first checked. Changes only with the database. Shared by all pools of a store. */
    private final AtomicReference<@Nullable TableLocation> location;

    /** The tables are checked again on another server, or in another database of the same server. */
    private volatile @Nullable ServerIdentity lastServer;

    /** Shared by all pools of a store. */
    private final AtomicReference<StoreTime> time;

    /** The {@link System#nanoTime} of the last {@link #recordWork}. Shared by all pools of a store. */
    private final AtomicLong lastWorkNanos;

    /**
     * The timeouts of one statement.
     *
     * @param network longer than the statement timeout, so that the database cancels the statement first
     */
    private record StatementTimeouts(int statementSeconds, Duration network) {

        static StatementTimeouts of(Duration statement, Duration margin) {
            int seconds = (int) Math.max(1, (statement.toMillis() + 999) / 1000);
            return new StatementTimeouts(seconds, margin.plusSeconds(seconds));
        }
    }

    private record CachedTemplates(StoreTime time, String prefix, SqlTemplates templates) {}

    private enum ExecutionMode {
        /** One statement in auto-commit mode, at the connection's own isolation level. */
        AUTO_COMMIT,
        /** Like {@link #AUTO_COMMIT}, but leaves a repeated check of the tables to other statements. */
        LEASE,
        /** One statement at READ COMMITTED. Uses a transaction only if the connection has another level. */
        READ_COMMITTED_STATEMENT,
        /** Several statements in one transaction at READ COMMITTED. */
        TRANSACTION
    }

    /** Runs whenever the tables are checked, and throws if the store must not use them. */
    public interface TableCheck {
        void run(DedicatedConnection connection, SqlSession session, JdbcStoreSettings settings) throws SQLException;
    }

    /** Creates the instance for the first pool of a store. */
    public TaskStoreConnections(ConnectionQuota pool, JdbcStoreSettings settings, TableCheck check) {
        this(pool, settings, check, null, null);
    }

    /** Creates the instance for a further pool of the same store. */
    public TaskStoreConnections(ConnectionQuota pool, TaskStoreConnections first) {
        this(pool, first.settings, first.check, first, null);
    }

    /** Creates the instance for a further pool of the same store, which passes its {@linkplain #forShortWork short work} on. */
    public static TaskStoreConnections withShortWorkOn(TaskStoreConnections shortWork, ConnectionQuota pool) {
        return new TaskStoreConnections(pool, shortWork.settings, shortWork.check, shortWork, shortWork);
    }

    private TaskStoreConnections(
            ConnectionQuota pool,
            JdbcStoreSettings settings,
            TableCheck check,
            @Nullable TaskStoreConnections first,
            @Nullable TaskStoreConnections shortWork) {
        this.check = check;
        this.pool = pool;
        this.settings = settings;
        this.shortWork = shortWork == null ? this : shortWork;
        time = first == null ? new AtomicReference<>(StoreTime.OF_DATABASE) : first.time;
        lastWorkNanos = first == null ? new AtomicLong(System.nanoTime()) : first.lastWorkNanos;
        tablesChecked = first == null ? new AtomicBoolean() : first.tablesChecked;
        location = first == null ? new AtomicReference<>() : first.location;
        encryptedColumns = first == null ? new EncryptedColumns(settings) : first.encryptedColumns;
        errors = new SqlErrors(settings);
        defaultTimeouts = StatementTimeouts.of(settings.statementTimeout(), Duration.ofSeconds(5));
    }

    /** Returns an instance for the rows of another cluster. It shares this pool, and skips the first check of the tables, which writes. */
    public TaskStoreConnections forReading(String cluster) {
        TaskStoreConnections other = new TaskStoreConnections(pool, settings.withCluster(cluster), check);
        other.location.set(location());
        other.tablesChecked.set(true);
        return other;
    }

    public StoreTime time() {
        return Objects.requireNonNull(time.get());
    }

    public void setTime(StoreTime current) {
        time.set(current);
    }

    /** Records that the tables may be growing, so that each connection {@linkplain DedicatedConnection#discardOldPlans plans again}. */
    public void recordWork() {
        lastWorkNanos.set(System.nanoTime());
    }

    /**
     * Returns the connections for short statements that never wait for a lock. A request in a transaction of the application gets
     * separate connections, also in the callbacks after the commit. The other connections for requests may all wait for a lock of that
     * transaction, or come from a pool that such transactions have emptied.
     */
    public TaskStoreConnections forShortWork() {
        return TransactionSynchronizationManager.isActualTransactionActive() && !shortWork.isHeldByCurrentThread()
                ? shortWork
                : this;
    }

    /** Runs one query and maps each row. The query must not wait for a lock. */
    public <T> List<T> query(String sql, Map<String, ?> parameters, SqlCallback<ResultSet, T> mapper) {
        return forShortWork().runAutoCommit(session -> session.query(sql, parameters, mapper));
    }

    /** Returns the values of the rows by the text in their first column. */
    public <T> Map<String, T> queryMap(String sql, Map<String, ?> parameters, SqlCallback<ResultSet, T> value) {
        return query(sql, parameters, row -> Map.entry(row.getString(1), value.run(row))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** Returns the column {@code id} of each row. */
    public List<String> queryIds(String sql, Map<String, ?> parameters) {
        return query(sql, parameters, row -> row.getString("id"));
    }

    /** Runs one query that selects a number. Returns 0 if there is no row. */
    public long queryLong(String sql, Map<String, ?> parameters) {
        return queryOne(sql, parameters, row -> row.getLong(1)).orElse(0L);
    }

    public boolean exists(String sql, Map<String, ?> parameters) {
        return queryOne(sql, parameters, row -> true).isPresent();
    }

    /** Runs one query that selects at most one row. */
    public <T> Optional<T> queryOne(String sql, Map<String, ?> parameters, SqlCallback<ResultSet, T> mapper) {
        return query(sql, parameters, mapper).stream().findFirst();
    }

    /**
     * Runs a statement for which the isolation level does not matter: a read, an insert, or a change of one row by its
     * primary key.
     */
    public <T> T runAutoCommit(SqlCallback<SqlSession, T> work) {
        return run(ExecutionMode.AUTO_COMMIT, defaultTimeouts, work);
    }

    /**
     * Writes a lease like {@link #runAutoCommit}, but with a shorter time limit. After the first check of the tables, this method never
     * reads {@code ha_schema}, so that a migration cannot end the leases of running tasks.
     */
    public <T> T writeLease(Duration atMost, SqlCallback<SqlSession, T> work) {
        StatementTimeouts requested = StatementTimeouts.of(atMost, Duration.ofSeconds(1));
        boolean shorter = requested.statementSeconds() < defaultTimeouts.statementSeconds();
        return run(ExecutionMode.LEASE, shorter ? requested : defaultTimeouts, work);
    }

    /** Runs one statement at READ COMMITTED. The callback may run again after a rollback. */
    public <T> T runReadCommitted(SqlCallback<SqlSession, T> work) {
        return run(ExecutionMode.READ_COMMITTED_STATEMENT, defaultTimeouts, work);
    }

    /** Runs one statement at READ COMMITTED, and returns whether it has changed a row. */
    public boolean update(String sql, Map<String, ?> parameters) {
        return runReadCommitted(session -> session.update(sql, parameters) > 0);
    }

    /** Runs several statements in one transaction at READ COMMITTED. The callback may run again after a rollback. */
    public <T> T runInTransaction(SqlCallback<SqlSession, T> work) {
        return run(ExecutionMode.TRANSACTION, defaultTimeouts, work);
    }

    private <T> T run(ExecutionMode mode, StatementTimeouts timeouts, SqlCallback<SqlSession, T> work) {
        for (int attempt = 1; ; attempt++) {
            try {
                return pool.execute(timeouts.network(), connection -> runOn(connection, mode, timeouts, work));
            } catch (SQLException e) {
                // In both cases nothing was written, so a retry is safe. A read-only error suggests a database
                // failover. The pool has discarded that connection, and a new one may reach the writable server.
                boolean shouldRetry = (SqlStates.isRolledBack(e) && attempt < MAX_ATTEMPTS)
                        || (SqlStates.isReadOnly(e) && attempt == 1);
                if (!shouldRetry) {
                    throw translate(e);
                }
                log.info(
                        "The database rolled back a transaction of the task store; retrying the transaction: {}",
                        e.getMessage());
            }
        }
    }

    private <T> T runOn(
            DedicatedConnection connection,
            ExecutionMode mode,
            StatementTimeouts timeouts,
            SqlCallback<SqlSession, T> work)
            throws SQLException {
        if (lastServer != null && !connection.server().equals(lastServer)) {
            tablesChecked.set(false);
        }
        lastServer = connection.server();
        if (!tablesChecked.get() && (mode != ExecutionMode.LEASE || location.get() == null)) {
            prepareTables(connection, timeouts);
        }
        // Cached query plans must be discarded regularly. That is not allowed on a connection that is borrowed from
        // the application's pool, so such a connection caches no plans.
        boolean cachePlans = !connection.isBorrowed();
        if (cachePlans) {
            connection.discardOldPlans(lastWorkNanos.get());
        }
        SqlCallback<DedicatedConnection, T> inSession = same -> {
            SqlTemplates current = templatesFor(same.jdbc(), location().prefix());
            return work.run(new SqlSession(same.jdbc(), current, timeouts.statementSeconds(), cachePlans));
        };
        boolean autoCommit = mode == ExecutionMode.AUTO_COMMIT
                || mode == ExecutionMode.LEASE
                || (mode == ExecutionMode.READ_COMMITTED_STATEMENT && connection.isReadCommitted());
        long start = System.nanoTime();
        try {
            return autoCommit ? inSession.run(connection) : connection.inLastTransaction(inSession);
        } finally {
            if (System.nanoTime() - start >= SLOW_STATEMENT.toNanos()) {
                recordWork();
            }
        }
    }

    private void prepareTables(DedicatedConnection connection, StatementTimeouts timeouts) throws SQLException {
        Schema schema = settings.schema();
        SqlTemplates configured = templatesFor(connection.jdbc(), settings.prefix());
        List<String> probes = new ArrayList<>(List.of(
                configured.sql("SELECT {columns} FROM {tasks}"),
                configured.sql("SELECT caller_context FROM {schedules}")));
        schema.tables(connection.dialect()).forEach(table -> probes.add("SELECT 1 FROM " + table));
        schema.ensure(connection, probes, location.get() == null);
        TableLocation found = location.get();
        // A borrowed connection may still have the schema of a tenant, so the first result is kept.
        if (found == null || !connection.isBorrowed() || !found.follow(connection)) {
            found = new TableLocation(connection, settings.prefix(), "task");
            location.set(found);
        }
        SqlSession checks = new SqlSession(
                connection.jdbc(), templatesFor(connection.jdbc(), found.prefix()), timeouts.statementSeconds(), false);
        check.run(connection, checks, settings);
        encryptedColumns.refreshHashSecret(checks);
        tablesChecked.set(true);
    }

    private SqlTemplates templatesFor(Connection connection, String prefix) throws SQLException {
        CachedTemplates cached = templates;
        StoreTime current = time();
        if (cached == null || !cached.time().equals(current) || !cached.prefix().equals(prefix)) {
            cached = new CachedTemplates(current, prefix, TaskTables.templates(connection, settings, prefix, current));
            templates = cached;
        }
        return cached.templates();
    }

    /** Returns where the last check has found the tables. */
    private TableLocation location() {
        TableLocation found = location.get();
        return found != null ? found : runAutoCommit(session -> Objects.requireNonNull(location.get()));
    }

    /** Takes a connection, and so detects that the application has replaced its pool. Also checks the tables if necessary. */
    public void followApplication() {
        runAutoCommit(session -> true);
    }

    /** Returns whether a connection of the application leads to the tables that the last check has found. */
    public boolean isReachedBy(Connection connection) throws SQLException {
        return location()
                .isReachedBy(connection, () -> runAutoCommit(own -> location().readId(own.connection())));
    }

    /** Checks the tables unless they are already checked, and creates missing tables if the settings allow. */
    public void checkTables() {
        if (!tablesChecked.get()) {
            followApplication();
        }
    }

    /** See {@link ConnectionQuota#checkServer}. */
    public void checkServer() {
        pool.checkServer();
    }

    /** See {@link ConnectionQuota#isHeldByCurrentThread}. */
    public boolean isHeldByCurrentThread() {
        return pool.isHeldByCurrentThread();
    }

    public JdbcStoreSettings settings() {
        return settings;
    }

    public TaskDialect dialect() {
        CachedTemplates cached = templates;
        return cached != null ? (TaskDialect) cached.templates().dialect() : runAutoCommit(TaskDialect::of);
    }

    public EncryptedColumns encryptedColumns() {
        return encryptedColumns;
    }

    /** Returns the parameters from {@link Column#values}, encrypted according to the settings. */
    public Map<String, Object> values(List<Column> columns, TaskRecord task) {
        return Column.values(columns, task, encryptedColumns);
    }

    /** Returns a session on a connection of the application. */
    public SqlSession session(Connection connection) throws SQLException {
        checkTables();
        return new SqlSession(
                connection, templatesFor(connection, location().prefix()), defaultTimeouts.statementSeconds(), false);
    }

    /**
     * Translates an error in a transaction of the application. A conflict between such transactions can appear at any statement, and the
     * retry rules of the application expect Spring's type. The cause shows that the statement was the store's, so a task starts again as
     * after an outage.
     */
    public RuntimeException translateForApplication(SQLException e) {
        return SqlStates.isRolledBack(e)
                ? new CannotAcquireLockException(String.valueOf(e.getMessage()), translate(e))
                : translate(e);
    }

    private TaskStoreException translate(SQLException e) {
        if (SqlStates.isSchemaError(e)) {
            tablesChecked.set(false);
        }
        CachedTemplates cached = templates;
        return errors.translate(
                e, cached == null ? Dialects.UNKNOWN : cached.templates().dialect());
    }

    @Override
    public void close() {
        pool.close();
    }
}

package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.sql.DataSource;
import org.hatask.TaskStoreException;
import org.hatask.internal.cluster.OneLine;
import org.hatask.internal.durable.PayloadLimit;
import org.hatask.internal.durable.ReservedAccess;
import org.hatask.internal.jdbc.ConnectionPool;
import org.hatask.internal.jdbc.ConnectionPool.Kind;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.FailedRun;
import org.hatask.spi.StoreUnavailableException;
import org.hatask.spi.TaskCounts;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.hatask.spi.WaitingTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.InitializingBean;

/**
 * Keeps durable tasks in the application's database: PostgreSQL, MariaDB, MySQL or H2. A submission is part of the transaction of
 * the thread, if it is in one over the same data source; everything else is done in short transactions of the store's own.
 *
 * <p>Thread-safe. Nodes take tasks at the same time, each locking only what it takes and passing over what others have locked. Open
 * tasks are in a table that stays small, since {@link #tidy} moves what has ended to a history. All times are of the database's
 * clock, in milliseconds since 1970, whatever the time zone of anybody.
 */
public final class JdbcTaskStore implements TaskStore, ReservedAccess, InitializingBean {

    private static final Logger log = LoggerFactory.getLogger(JdbcTaskStore.class);

    private static final Comparator<TaskRecord> LONGEST_DUE =
            Comparator.comparing(TaskRecord::dueAt).thenComparing(TaskRecord::id);

    /** Connections for submissions outside a transaction, queries, operator commands and housekeeping. */
    private static final int REQUEST_CONNECTIONS = 2 * GroupCommit.WRITERS;

    /** Connections for claims, results and takeovers. */
    private static final int WORKER_CONNECTIONS = 2;
    /** Payload bytes after which a batch of abandoned or outdated tasks takes no further task. */
    private static final long BATCH_BYTES = 4 << 20;

    private final PayloadLimit limit;
    private final Duration statementTimeout;
    private final Semaphore keyedInserts = new Semaphore(REQUEST_CONNECTIONS - 1);
    private final Connections leases;
    private final JdbcTaskStore reserved;
    private final Connections connections;
    private final ApplicationTransaction transaction;
    private final DatabaseClock clock;
    private final TaskUpdates changes;
    private final TaskHistory history;
    private final TaskQueries operators;
    private final CorruptRowQuarantine setAside;
    private final KeyScan keyScan;
    private final GroupCommit groupCommit = new GroupCommit(this::insert);

    /** @param dataSource of the transactions in which tasks are submitted */
    public JdbcTaskStore(DataSource dataSource, JdbcStoreSettings settings) {
        this(dataSource, settings, Pools.open(dataSource, settings), false);
    }

    /** The three pools of a store. */
    private record Pools(Connections requests, Connections worker, Connections leases) {

        static Pools open(DataSource dataSource, JdbcStoreSettings settings) {
            ConnectionSource source = new ConnectionSource(dataSource, settings.dataSourceName());
            Connections requests =
                    new Connections(new ConnectionPool(source, REQUEST_CONNECTIONS, Kind.ON_DEMAND), settings);
            return new Pools(
                    requests,
                    requests.withPool(new ConnectionPool(source, WORKER_CONNECTIONS, Kind.RESERVED)),
                    requests.withPool(new ConnectionPool(source, 1, Kind.RESERVED)));
        }
    }

    private JdbcTaskStore(DataSource dataSource, JdbcStoreSettings settings, Pools pools, boolean forWorker) {
        limit = new PayloadLimit(settings.maxPayload());
        connections = forWorker ? pools.worker() : pools.requests();
        statementTimeout = settings.statementTimeout();
        leases = pools.leases();
        reserved = forWorker ? this : new JdbcTaskStore(dataSource, settings, pools, true);
        transaction = new ApplicationTransaction(dataSource, connections, settings);
        // The clock uses the connections of the worker. A transaction that submits reads the clock,
        // and all connections for requests may be waiting for a lock of that transaction.
        clock = forWorker
                ? new DatabaseClock(() -> connections.once(JdbcTaskStore::millis), System::nanoTime)
                : reserved.clock;
        setAside = new CorruptRowQuarantine(connections, settings);
        history = new TaskHistory(connections, setAside);
        changes = new TaskUpdates(connections, history, setAside);
        keyScan = forWorker ? new KeyScan(pools.requests(), System::nanoTime) : reserved.keyScan;
        operators = new TaskQueries(connections, setAside);
    }

    @Override
    public TaskStore reserved() {
        return reserved;
    }

    /**
     * Checks the tables, and creates them if the settings allow it. If the database is unreachable, the first statement does that later.
     *
     * @throws TaskTablesException if the database is reachable and the tables are missing or have another version
     */
    @Override
    public void afterPropertiesSet() {
        try {
            connections.checkTables();
            operators.logOtherClusters(connections.settings());
        } catch (TaskTablesException e) {
            close();
            throw e;
        } catch (TaskStoreException e) {
            log.warn(
                    "The tables of durable tasks could not be checked; trying again at their first use: {}",
                    e.getMessage());
        }
    }

    @Override
    public Instant now() {
        return clock.now().plus(connections.clockOffset());
    }

    /** Sets the time of the store ahead of the clock of the database. The test kit does this on all nodes to move the clock. */
    public void setClockOffset(Duration offset) {
        connections.setClockOffset(offset);
    }

    private static long millis(Statements statements) throws SQLException {
        return statements
                .query(statements.sql().now, Statements.Binder.NOTHING, row -> row.getLong(1))
                .get(0);
    }

    // Submitting and finding

    @Override
    public boolean fits(TaskRecord task) {
        return limit.allows(task);
    }

    @Override
    public List<TaskRecord> submit(List<TaskRecord> tasks) {
        if (tasks.isEmpty()) {
            return List.of();
        }
        limit.require(tasks);
        for (TaskRecord task : tasks) {
            if (task.key() != null && task.key().indexOf('\0') >= 0) {
                throw new TaskStoreException(
                        "The idempotency key of task " + task.task()
                                + " has the character NUL in it, which databases cannot keep. Take another key.",
                        null);
            }
        }
        ApplicationTransaction.Joinable joinable = transaction.current();
        if (joinable != null) {
            // Only the application's transaction can be too old to see what its locks show.
            return joinable.write(tasks.get(0).task(), new Insertion(tasks, this::find)::write);
        }
        // A task with a key may wait for another's transaction, and would hold up all of its group.
        boolean mayShare = tasks.size() == 1
                && tasks.get(0).key() == null
                && connections.database().takesArrays();
        if (mayShare) {
            return List.of(groupCommit.submit(tasks.get(0)));
        }
        return tasks.stream().anyMatch(task -> task.key() != null) ? insertWithKeys(tasks) : insert(tasks);
    }

    /** An insert waits for any open transaction that has submitted the same key, so such inserts must leave one connection free. */
    private List<TaskRecord> insertWithKeys(List<TaskRecord> tasks) {
        try {
            if (!keyedInserts.tryAcquire()
                    && !keyedInserts.tryAcquire(statementTimeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new StoreUnavailableException(
                        "Task " + tasks.get(0).task()
                                + " was not submitted: earlier submissions with idempotency keys did not finish within "
                                + statementTimeout.toSeconds()
                                + "s. Check for a long transaction that has submitted the same keys.",
                        null);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreUnavailableException(
                    "Task " + tasks.get(0).task()
                            + " was not submitted: the thread was interrupted while it waited for a connection.",
                    e);
        }
        try {
            return insert(tasks);
        } finally {
            keyedInserts.release();
        }
    }

    private List<TaskRecord> insert(List<TaskRecord> tasks) {
        Insertion insertion = new Insertion(tasks, ids -> List.of());
        return insertion.isOneStatement(connections.database().takesArrays())
                ? connections.once(insertion::write)
                : connections.transaction(insertion::write);
    }

    @Override
    public boolean joinsTransaction() {
        return transaction.current() != null;
    }

    @Override
    public List<TaskRecord> find(Collection<String> ids) {
        return ids.isEmpty() ? List.of() : readable(connections.once(statements -> TaskRows.find(statements, ids)));
    }

    @Override
    public List<TaskRecord> summaries(Collection<String> ids) {
        return ids.isEmpty()
                ? List.of()
                : readable(connections.once(statements -> TaskRows.summaries(statements, ids)));
    }

    @Override
    public Optional<TaskRecord> find(String task, String key) {
        if (key.indexOf('\0') >= 0 || task.indexOf('\0') >= 0) {
            return Optional.empty();
        }
        IdempotencyKey wanted = new IdempotencyKey(task, key);
        List<String> owners = connections.once(statements -> statements.query(
                statements.sql().ownerOf,
                parameters -> wanted.bind(parameters, statements.sql().database),
                row -> row.getString(1)));
        // The table of keys is not authenticated, so its row may point to another task.
        return find(owners).stream()
                .filter(found -> task.equals(found.task()) && key.equals(found.key()))
                .findFirst();
    }

    @Override
    public List<Boolean> replace(List<TaskRecord> changed) {
        return changes.replace(changed);
    }

    // Workers

    @Override
    public void register(String worker, Duration lease) {
        boolean known = renew(worker, lease);
        if (!known) {
            leases.once(
                    limitOf(lease),
                    statements -> statements.update(
                            statements.sql().register,
                            parameters -> parameters.text(worker).number(lease.toMillis())));
        }
    }

    @Override
    public boolean renew(String worker, Duration lease) {
        return leases.once(
                        limitOf(lease),
                        statements -> statements.update(statements.sql().renew, parameters -> parameters
                                .number(lease.toMillis())
                                .text(worker)))
                > 0;
    }

    /** A connection that hangs must leave time for another try before the lease is over. */
    private static Duration limitOf(Duration lease) {
        return lease.dividedBy(5);
    }

    @Override
    public void release(String worker) {
        connections.once(
                statements -> statements.update(statements.sql().release, parameters -> parameters.text(worker)));
    }

    @Override
    public void expire(Instant latest) {
        connections.statement(
                statements -> statements.update(statements.sql().expire, parameters -> parameters.time(latest)));
    }

    @Override
    public Set<String> workers() {
        return Set.copyOf(names(sql -> sql.allWorkers));
    }

    @Override
    public List<TaskRecord> heldBy(String worker) {
        return readable(connections.once(
                statements -> TaskRows.summaries(statements, statements.sql().heldBy, parameters -> parameters
                        .text(worker)
                        .text(worker))));
    }

    @Override
    public List<TaskRecord> abandoned(int atMost) {
        // A task may have been claimed by another worker between the statements, so the workers are read last.
        List<TaskRecord> tasks = batch(sql -> sql.abandoned(atMost));
        Set<String> registered = tasks.isEmpty() ? Set.of() : workers();
        return tasks.stream()
                .filter(task -> task.lease() != null
                        && !registered.contains(task.lease().worker()))
                .toList();
    }

    @Override
    public List<TaskRecord> outdated(int atMost) {
        // A task may have been ended or retried between the statements. Nothing else changes its time to live.
        return batch(sql -> sql.outdated(atMost)).stream()
                .filter(task -> task.isOutdated(Instant.MAX))
                .toList();
    }

    @Override
    public List<TaskRecord> claim(ClaimRequest request) {
        if (request.tasks().isEmpty()) {
            return List.of();
        }
        return readable(new Claim(request, now()).run(connections)).stream()
                .sorted(LONGEST_DUE)
                .toList();
    }

    @Override
    public boolean tidy() {
        return history.moveEnded();
    }

    @Override
    public boolean encrypts() {
        return connections.settings().encryption().mode() != Encryption.Mode.OFF;
    }

    @Override
    public boolean checkKeys() {
        return keyScan.runBatch();
    }

    @Override
    public long withoutKey() {
        return keyScan.withoutKey();
    }

    /** Loads the tasks whose ids and payload sizes the statement selects, up to {@link #BATCH_BYTES}. */
    private List<TaskRecord> batch(Function<TaskTables, String> statement) {
        record Sized(String id, long bytes) {}
        return readable(connections.once(statements -> {
            List<String> ids = new ArrayList<>();
            long bytes = 0;
            for (Sized task : statements.query(
                    statement.apply(statements.sql()),
                    Statements.Binder.NOTHING,
                    row -> new Sized(row.getString(1), row.getLong(2)))) {
                if (bytes < BATCH_BYTES) {
                    ids.add(task.id());
                    bytes += task.bytes();
                }
            }
            return TaskRows.find(statements, ids);
        }));
    }

    private List<TaskRecord> readable(TaskRows rows) {
        setAside.mark(rows.unreadable());
        return rows.tasks();
    }

    private List<String> names(Function<TaskTables, String> statement) {
        return connections.once(statements -> statements.query(
                statement.apply(statements.sql()), Statements.Binder.NOTHING, row -> OneLine.of(row.getString(1))));
    }

    // Operators

    @Override
    public void pause(String task) {
        operators.pause(task);
    }

    @Override
    public void resume(String task) {
        operators.resume(task);
    }

    @Override
    public Set<String> paused() {
        return new TreeSet<>(names(sql -> sql.allPaused));
    }

    @Override
    public TaskCounts counts() {
        return operators.counts(withoutKey());
    }

    @Override
    public List<WaitingTasks> waiting() {
        return operators.waiting();
    }

    @Override
    public List<TaskRecord> list(TaskQuery query) {
        return operators.list(query);
    }

    @Override
    public List<TaskRecord> schedules(int atMost) {
        return operators.schedules(atMost);
    }

    @Override
    public List<FailedRun> failedRuns(int atMostPerName) {
        return operators.failedRuns(atMostPerName);
    }

    @Override
    public int prune(Instant endedBefore, int atMost) {
        return history.prune(endedBefore, atMost);
    }

    @Override
    public void close() {
        connections.close();
        reserved.connections.close();
        leases.close();
    }
}

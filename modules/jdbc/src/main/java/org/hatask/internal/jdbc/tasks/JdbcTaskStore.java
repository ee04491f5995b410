package org.hatask.internal.jdbc.tasks;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.batch.BatchStore;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.DuplicateCheck;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.QueueHead;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.UnreadableGroup;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.durable.model.WorkerStore;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.durable.worker.ScanBudget;
import org.hatask.internal.jdbc.ConnectionQuota;
import org.hatask.internal.jdbc.ConnectionQuota.BorrowPolicy;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.claim.ClaimDispatcher;
import org.hatask.internal.jdbc.claim.LaneMaintenance;
import org.hatask.internal.jdbc.rows.DatabaseClock;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.CleanupWatch;
import org.hatask.internal.jdbc.statements.ControlTable;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.transaction.ApplicationTransaction;
import org.hatask.internal.jdbc.transaction.CommitOrder;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.text.Surrogates;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.InitializingBean;

/**
 * Stores durable tasks in the application's database. A submission joins the thread's
 * transaction if that uses the same data source. Everything else runs in short transactions on the store's own
 * connections. {@link TaskStore} defines the terms.
 *
 * <p>The store has four connection pools, so that one kind of work cannot delay another: for requests of the
 * application and of operators, for the {@linkplain TaskStoreConnections#forShortWork short work} of such requests, for the
 * worker that executes tasks, and for renewing the worker's lease. {@link #reserved} returns a second instance, and only that
 * instance uses the worker's pool.
 *
 * <p>Thread-safe. Nodes claim tasks concurrently, and skip the rows that other nodes have locked. All times are
 * from the database's clock.
 */
public final class JdbcTaskStore implements DurableStore, InitializingBean {

    private static final Logger log = LoggerFactory.getLogger(JdbcTaskStore.class);

    /** Connections for submissions outside a transaction, queries, operator commands and housekeeping. */
    private static final int REQUEST_CONNECTIONS = 4;

    /** Connections for the statements that a transaction of the application needs in order to finish. */
    private static final int SHORT_WORK_CONNECTIONS = 2;

    /** Connections for claims, results, and taking over the tasks of lost workers. */
    private static final int WORKER_CONNECTIONS = 2;
    /** A batch of {@link #abandoned} or {@link #outdated} tasks is full when its payloads reach this many bytes. */
    private static final long BATCH_BYTES = 4 << 20;

    private static final Sql HELD_BY = new Sql(d -> """
            SELECT {summaryColumns}, worker_id, running_attempt FROM {tasks} {index task_state}
            WHERE cluster = {cluster} AND {running} AND %s
            ORDER BY {fixed cluster, state} task {limit 2147483647}
            """.formatted(d.filter("worker_id = :worker")));

    private static final String PAYLOAD_BYTES = Stream.of("arguments", "failure")
            .map(column -> "COALESCE(OCTET_LENGTH(" + column + "), 0)")
            .collect(Collectors.joining(" + "));

    private static final String HAS_NO_WORKER =
            "worker_id NOT IN (SELECT w.id FROM {workers} w WHERE w.cluster = {cluster} AND w.recover_after IS NULL)";

    private static final Sql SELECT_ABANDONED = new Sql(
            d -> d.first(":atMost", """
            SELECT id, %s FROM {tasks} {index task_state}
            WHERE cluster = {cluster} AND {running} AND %s
            ORDER BY {fixed cluster, state} task
            """.formatted(PAYLOAD_BYTES, d.filter("{decryptable} AND " + HAS_NO_WORKER))));

    private static final Sql SELECT_EXPIRED =
            new Sql(d -> d.first(":atMost", """
            SELECT id, %s FROM {tasks} {index task_expires}
            WHERE cluster = {cluster} AND {expiring} AND expires_at BETWEEN {earliest} AND {now} AND %s
            ORDER BY {fixed cluster, waiting} expires_at
            """.formatted(PAYLOAD_BYTES, d.filter("{outdated} AND {decryptable}"))));

    private final Semaphore keyedInsertPermits = new Semaphore(REQUEST_CONNECTIONS - 1);
    private final WorkerTable workers;
    private final JdbcTaskStore reserved;
    private final TaskStoreConnections connections;

    /** The connections that never wait for a transaction of the application, whether or not the calling thread has one. */
    private final TaskStoreConnections shortWork;

    private final ApplicationTransaction transaction;
    private final DatabaseClock clock;
    private final TaskUpdates updates;
    private final JournalTables journal;
    private final Map<String, String> journalCursors = new ConcurrentHashMap<>();
    private final TaskHistory history;
    private final QueueQueries queues;
    private final CountQueries counts;
    private final ListQueries lists;
    private final ProblemQueries problems;
    private final SampleQueries samples;
    private final CorruptRowQuarantine quarantine;
    private final EncryptionKeyScan keyScan;
    private final ControlTable control;
    private final ActivityTable activity;
    private final LaneMaintenance laneMaintenance;
    private final ScheduleTable schedules;
    private final BatchTable batches;
    private final ClaimDispatcher claims;
    private final CleanupWatch cleanup;
    private final ScanBudget abandonedScans = new ScanBudget(System::nanoTime);

    /** The registered workers when a scan last found no abandoned task while there was a {@link CleanupBlocker}; otherwise null. */
    private volatile @Nullable Set<String> workersAtEmptyScan;

    private final GroupCommit groupCommit = new GroupCommit(this::insert);

    /** Creates a store in the database of the data source. Submissions join the transactions on this data source. */
    public JdbcTaskStore(DataSource dataSource, JdbcStoreSettings settings) {
        this(dataSource, settings, Pools.open(dataSource, settings), false);
    }

    /** The four pools of a store. */
    private record Pools(
            TaskStoreConnections requests,
            TaskStoreConnections shortWork,
            TaskStoreConnections worker,
            TaskStoreConnections leases) {

        static Pools open(DataSource dataSource, JdbcStoreSettings settings) {
            ConnectionSource source = ConnectionSource.of(dataSource);
            TaskStoreConnections worker = new TaskStoreConnections(
                    new ConnectionQuota(source, WORKER_CONNECTIONS, BorrowPolicy.RESERVED),
                    settings,
                    DatabaseChecks::run);
            TaskStoreConnections shortWork = new TaskStoreConnections(
                    new ConnectionQuota(source, SHORT_WORK_CONNECTIONS, BorrowPolicy.RESERVED), worker);
            return new Pools(
                    TaskStoreConnections.withShortWorkOn(
                            shortWork, new ConnectionQuota(source, REQUEST_CONNECTIONS, BorrowPolicy.ON_DEMAND)),
                    shortWork,
                    worker,
                    new TaskStoreConnections(new ConnectionQuota(source, 1, BorrowPolicy.RESERVED), worker));
        }

        boolean holdsConnectionOfClock() {
            return worker.isHeldByCurrentThread() || shortWork.isHeldByCurrentThread();
        }
    }

    private JdbcTaskStore(DataSource dataSource, JdbcStoreSettings settings, Pools pools, boolean forWorker) {

        connections = forWorker ? pools.worker() : pools.requests();
        shortWork = forWorker ? pools.worker() : pools.shortWork();

        workers = new WorkerTable(connections, pools.leases());
        reserved = forWorker ? this : new JdbcTaskStore(dataSource, settings, pools, true);
        transaction = new ApplicationTransaction(dataSource, connections);
        clock = forWorker
                ? new DatabaseClock(this::databaseMillis, pools::holdsConnectionOfClock, System::nanoTime)
                : reserved.clock.withQuery(this::databaseMillis);
        quarantine = new CorruptRowQuarantine(connections);
        history = new TaskHistory(connections);
        updates = new TaskUpdates(connections, quarantine);
        journal = new JournalTables(connections, transaction);
        schedules = new ScheduleTable(connections, transaction, updates);
        keyScan = forWorker ? new EncryptionKeyScan(pools.requests(), schedules, System::nanoTime) : reserved.keyScan;
        cleanup = forWorker ? new CleanupWatch(pools.requests()) : reserved.cleanup;
        control = new ControlTable(connections);
        activity = new ActivityTable(connections);
        laneMaintenance = new LaneMaintenance(connections);
        claims = new ClaimDispatcher(connections, quarantine, cleanup, this::now);
        NameQueries names = new NameQueries(connections);
        queues = new QueueQueries(connections, names, quarantine);
        counts = new CountQueries(connections, names, queues);
        lists = new ListQueries(connections, names, quarantine);
        problems = new ProblemQueries(connections, names);
        samples = new SampleQueries(connections, names, queues, schedules);
        batches = new BatchTable(connections, updates, lists, quarantine);
    }

    @Override
    public DurableStore reserved() {
        return reserved;
    }

    /**
     * Checks the tables, and creates them if the settings allow. If the database is unreachable, the first statement
     * repeats the check.
     *
     * @throws SchemaException if the database is reachable and the tables are missing or have another version
     */
    @Override
    public void afterPropertiesSet() {
        try {
            connections.checkTables();
            // Reserves a borrowed connection now, because the application's pool may be empty at its first use.
            shortWork.followApplication();
            new OtherClusters(connections).log(connections.settings());
        } catch (SchemaException e) {
            close();
            throw e;
        } catch (TaskStoreException e) {
            log.warn(
                    "The tables of durable tasks could not be checked at startup; the check is repeated at "
                            + "their first use: {}",
                    e.getMessage());
        }
    }

    @Override
    public Instant now() {
        return connections.time().now(clock);
    }

    public TestControls testControls() {
        return new TestControls(connections);
    }

    /** Reads the clock as short work, because all connections for requests may wait for a transaction that needs the time. */
    private long databaseMillis() {
        return shortWork
                .query(
                        "SELECT {databaseTime} AS clock",
                        Map.of(),
                        row -> SqlTimes.require(row, "clock").toEpochMilli())
                .get(0);
    }

    // Submitting and finding

    @Override
    public String describeSizeLimit() {
        return connections.settings().describeSizeLimit();
    }

    @Override
    public boolean fits(TaskRecord task) {
        int maxPayload = connections.settings().maxPayload();
        return task.arguments().length() <= maxPayload
                && (task.result() == null || task.result().length() <= maxPayload);
    }

    @Override
    public List<TaskRecord> submit(List<TaskRecord> tasks, DuplicateCheck check) {
        if (tasks.isEmpty()) {
            return List.of();
        }
        tasks.forEach(this::requireStorable);
        connections.recordWork();
        ApplicationTransaction.Joinable joinable = transaction.current();
        if (joinable != null) {
            // The snapshot of the application's transaction may be too old to contain the task
            // that owns an idempotency key, so the insertion can also search on another connection.
            TaskInsertion insertion = new TaskInsertion(tasks, connections.encryptedColumns(), check, quarantine);
            List<TaskRecord> stored = insertion.isOneStatement()
                    ? joinable.insert(insertion::write).get()
                    : joinable.write(insertion::write).get();
            CommitOrder.register(joinable, tasks, connections.encryptedColumns());
            return stored;
        }
        // A task with an idempotency key may wait for another transaction, and would block its whole commit group.
        if (tasks.size() == 1 && tasks.get(0).idempotencyKey() == null) {
            return List.of(groupCommit.submit(tasks.get(0)));
        }
        return tasks.stream().anyMatch(task -> task.idempotencyKey() != null)
                ? withKeyPermit(tasks.get(0), () -> insert(tasks, check))
                : insert(tasks);
    }

    @Override
    public TaskRecord replaceWaiting(TaskRecord task, DuplicateCheck check) {
        requireStorable(task);
        connections.recordWork();
        ApplicationTransaction.Joinable joinable = transaction.current();
        if (joinable != null) {
            TaskRecord stored = joinable.write(
                            new TaskReplacement(task, check, connections, joinable.lockedTasks())::write)
                    .single();
            CommitOrder.register(joinable, List.of(task), connections.encryptedColumns());
            return stored;
        }
        TaskReplacement replacement = new TaskReplacement(task, check, connections, null);
        return withKeyPermit(task, () -> connections.runInTransaction(replacement::write))
                .single();
    }

    @Override
    public List<TaskRecord> replacePlaceholders(List<TaskRecord> tasks, DuplicateCheck check) {
        Supplier<List<TaskRecord>> replace = () -> new Placeholders(connections).replace(tasks, check);
        return tasks.stream().anyMatch(task -> task.idempotencyKey() != null)
                ? withKeyPermit(tasks.get(0), replace)
                : replace.get();
    }

    @Override
    public TaskRecord replacePlaceholderAndWaiting(TaskRecord task, DuplicateCheck check) {
        return withKeyPermit(task, () -> new Placeholders(connections).replaceWithWaiting(task, check));
    }

    @Override
    public void deletePlaceholders(List<String> ids) {
        new Placeholders(connections).delete(ids);
    }

    @Override
    public void requireStorable(TaskRecord task) {
        if (!fits(task)) {
            throw new TaskStoreException(
                    "The arguments of task " + task.task() + " are too large: "
                            + task.arguments().length() + " characters of JSON, " + describeSizeLimit()
                            + ". The task is not submitted. Store large data elsewhere and submit a reference.",
                    null);
        }
        if (task.idempotencyKey() != null && task.idempotencyKey().indexOf('\0') >= 0) {
            throw new TaskStoreException(
                    "The idempotency key of task " + task.task()
                            + " contains the character NUL, which databases cannot store. Use another key.",
                    null);
        }
        if (Surrogates.hasHalf(task.idempotencyKey())) {
            throw new TaskStoreException("The idempotency key of task " + task.task() + Surrogates.PROBLEM, null);
        }
        if (Surrogates.hasHalf(task.flow().key())) {
            throw new TaskStoreException("The @TaskKey argument of task " + task.task() + Surrogates.PROBLEM, null);
        }
    }

    /**
     * Inserts tasks that have idempotency keys. Such an insert waits for any open transaction that has submitted the
     * same key, and could occupy all connections. A semaphore therefore keeps one connection free of such inserts.
     */
    private <T> T withKeyPermit(TaskRecord first, Supplier<T> insert) {
        Duration timeout = connections.settings().statementTimeout();
        String failure = "Task " + first.task() + " was not submitted: ";
        try {
            if (!keyedInsertPermits.tryAcquire()
                    && !keyedInsertPermits.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new StoreUnavailableException(
                        failure + "earlier submissions with idempotency keys did not finish within "
                                + Durations.format(timeout)
                                + ". Check for a long transaction that has submitted the same keys.",
                        null);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreUnavailableException(
                    failure + "the thread was interrupted while it waited for a connection.", e);
        }
        try {
            return insert.get();
        } finally {
            keyedInsertPermits.release();
        }
    }

    private List<TaskRecord> insert(List<TaskRecord> tasks) {
        return insert(tasks, DuplicateCheck.NONE);
    }

    private List<TaskRecord> insert(List<TaskRecord> tasks, DuplicateCheck check) {
        // The store's own transactions see every committed task, so no search on another connection is needed.
        TaskInsertion insertion = new TaskInsertion(tasks, connections.encryptedColumns(), check, null);
        return insertion.isOneStatement()
                ? connections.runAutoCommit(insertion::write).get()
                : connections.runInTransaction(insertion::write).get();
    }

    @Override
    public boolean joinsTransactionsOf(DataSource dataSource) {
        return transaction.alwaysJoins(dataSource);
    }

    @Override
    public JournalStore journal() {
        return journal;
    }

    @Override
    public boolean joinsTransaction() {
        return transaction.current() != null;
    }

    @Override
    public List<TaskRecord> find(Collection<String> ids) {
        return recordWorkIfAny(quarantine.find(ids, /* withPayloads= */ true));
    }

    private List<TaskRecord> recordWorkIfAny(List<TaskRecord> tasks) {
        if (!tasks.isEmpty()) {
            connections.recordWork();
        }
        return tasks;
    }

    @Override
    public List<TaskRecord> summaries(Collection<String> ids) {
        return recordWorkIfAny(quarantine.find(ids, /* withPayloads= */ false));
    }

    @Override
    public Map<String, Long> sizes(Collection<String> ids) {
        return lists.sizes(ids);
    }

    @Override
    public Optional<TaskRecord> find(String task, String idempotencyKey) {
        return withKey(find(lists.idempotencyKeyOwner(task, idempotencyKey)), task, idempotencyKey);
    }

    @Override
    public Optional<TaskRecord> findWithoutValues(String task, String idempotencyKey) {
        List<String> ids = lists.idempotencyKeyOwner(task, idempotencyKey);
        return ids.isEmpty()
                ? Optional.empty()
                : withKey(recordWorkIfAny(quarantine.read(rows -> rows.findWithoutValues(ids))), task, idempotencyKey);
    }

    /** Encryption does not protect the table of idempotency keys, so a forged row may point to another task. */
    private static Optional<TaskRecord> withKey(List<TaskRecord> owners, String task, String idempotencyKey) {
        return owners.stream()
                .filter(found -> task.equals(found.task()) && idempotencyKey.equals(found.idempotencyKey()))
                .findFirst();
    }

    @Override
    public Set<String> succeed(List<TaskRecord> succeeded) {
        return succeeded.isEmpty() ? Set.of() : updates.succeed(succeeded);
    }

    @Override
    public List<TaskChange> change(
            Collection<String> ids,
            UnaryOperator<TaskRecord> rule,
            Function<TaskChange, Optional<TaskRecord>> handlers) {
        return ids.isEmpty() ? List.of() : updates.change(ids, TaskUpdates.IfLocked.SKIP, rule, handlers);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An unchanged task is the same object.
    public Optional<TaskChange> change(String id, UnaryOperator<TaskRecord> rule) {
        // In a transaction, a connection that may wait for a lock can be unavailable. Only a locked row needs one.
        if (connections.forShortWork() != connections) {
            List<TaskChange> changes = change(List.of(id), rule);
            if (!changes.isEmpty() || find(List.of(id)).stream().allMatch(task -> rule.apply(task) == task)) {
                return changes.stream().findFirst();
            }
        }
        return updates.change(List.of(id), TaskUpdates.IfLocked.WAIT, rule, change -> Optional.empty()).stream()
                .findFirst();
    }

    @Override
    public boolean cancelInTransaction(String id, Consumer<TaskRecord> onCommitted) {
        return new TaskCancellation(id, this, updates, requireNonNull(transaction.current()), onCommitted).run();
    }

    // Workers

    @Override
    public WorkerStore workers() {
        return workers;
    }

    @Override
    public List<TaskRecord> heldBy(String worker) {
        return recordWorkIfAny(quarantine.filter(
                connections.runAutoCommit(session -> new TaskRows(session, connections.encryptedColumns())
                        .selectSummaries(HELD_BY.in(session), Map.of("worker", worker)))));
    }

    @Override
    public List<TaskRecord> abandoned(int atMost, Set<String> skipped) {
        if (!cleanup.isBlocked()) {
            workersAtEmptyScan = null;
            return findAbandoned(atMost, skipped);
        }
        // The scan passes the dead entries of all claims. So it runs at once only if the workers have changed.
        Set<String> registered = workers.ids();
        boolean isSettled = registered.equals(workersAtEmptyScan);
        if (isSettled && !abandonedScans.isDue()) {
            return List.of();
        }
        workersAtEmptyScan = null;
        List<TaskRecord> tasks = abandonedScans.spend(() -> findAbandoned(atMost, skipped));
        workersAtEmptyScan = tasks.isEmpty() && skipped.isEmpty() ? registered : null;
        if (!isSettled) {
            // A worker that has ended has returned its tasks, or any node may have recovered them since the last scan.
            claims.onTasksReturned();
        }
        return tasks;
    }

    private List<TaskRecord> findAbandoned(int atMost, Set<String> skipped) {
        // A task may have been claimed by another worker between the statements, so the workers are read last.
        List<TaskRecord> tasks = loadBatch(SELECT_ABANDONED, atMost, skipped);
        Set<String> registered = tasks.isEmpty() ? Set.of() : workers.ids();
        return tasks.stream()
                .filter(task -> task.lease() != null
                        && !registered.contains(task.lease().worker()))
                .toList();
    }

    @Override
    public List<TaskRecord> outdated(int atMost) {
        // A task may have finished or been retried between the statements. Nothing else changes its time to live.
        // The query has already compared the time, so Instant.MAX only checks that the task can still expire.
        return loadBatch(SELECT_EXPIRED, atMost, Set.of()).stream()
                .filter(task -> task.isOutdated(Instant.MAX))
                .toList();
    }

    @Override
    public List<TaskRecord> claim(ClaimRequest request, Runnable retrySoon) {
        return request.tasks().isEmpty() ? List.of() : recordWorkIfAny(claims.claim(request, retrySoon));
    }

    /** While there is a {@link CleanupBlocker}, a claim is cheaper than the search, because the claim resumes at its positions. */
    @Override
    public boolean mayHaveDue(Collection<String> taskNames) {
        return cleanup.isBlocked() || queues.hasDue(taskNames);
    }

    @Override
    public Optional<List<QueueHead>> heads(Collection<String> taskNames) {
        return cleanup.isBlocked() ? Optional.empty() : Optional.of(queues.heads(taskNames));
    }

    @Override
    public @Nullable CleanupBlocker checkCleanup() {
        return cleanup.check();
    }

    @Override
    public void checkVersion() {
        // This regular use also replaces a borrowed connection for short work that is old or broken.
        List<Integer> listed =
                shortWork.query("SELECT version FROM {schema} ORDER BY version", Map.of(), row -> row.getInt(1));
        JdbcStoreSettings settings = connections.settings();
        settings.schema().requireVersion(listed, settings.dataSourceName(), connections.dialect());
    }

    @Override
    public boolean runMaintenance() {
        workers.prune(now());
        boolean hasMore = laneMaintenance.run();
        return journal.deleteUnused(journalCursors) || hasMore;
    }

    @Override
    public boolean checkEncryptionKeys() {
        return keyScan.runBatch();
    }

    @Override
    public long countQuarantined() {
        return counts.countQuarantined() + schedules.countQuarantined();
    }

    @Override
    public long withoutEncryptionKey() {
        return keyScan.withoutEncryptionKey();
    }

    /** Loads the tasks whose ids and payload sizes the statement selects, up to {@link #BATCH_BYTES}. */
    private List<TaskRecord> loadBatch(Sql sql, int atMost, Set<String> skipped) {
        record Sized(String id, long bytes) {}
        List<String> ids = new ArrayList<>();
        long bytes = 0;
        for (Sized task : connections.query(
                sql.in(connections),
                Map.of("atMost", atMost + skipped.size()),
                row -> new Sized(row.getString(1), row.getLong(2)))) {
            if (bytes < BATCH_BYTES && ids.size() < atMost && !skipped.contains(task.id())) {
                ids.add(task.id());
                bytes += task.bytes();
            }
        }
        return find(ids);
    }

    // Flow control

    @Override
    public Map<String, LimitOverride> limitOverrides() {
        return control.overrides();
    }

    @Override
    public void overrideLimit(String name, @Nullable LimitOverride override) {
        control.setOverride(name, override);
    }

    @Override
    public BatchStore batches() {
        return batches;
    }

    // Operators

    @Override
    public void pause(String task) {
        control.setPaused(task, true);
    }

    @Override
    public void resume(String task) {
        control.setPaused(task, false);
    }

    @Override
    public Set<String> paused() {
        return new TreeSet<>(
                connections.query(ControlTable.SELECT_PAUSED_NAMES, Map.of(), row -> OneLine.of(row.getString(1))));
    }

    @Override
    public TaskCounts counts() {
        return counts.counts(withoutEncryptionKey() + batches.countUnreadable(now()) + schedules.countQuarantined());
    }

    @Override
    public Map<TaskState, Long> count(String task, Set<TaskState> states) {
        return counts.count(task, states);
    }

    @Override
    public List<WaitingTasks> waiting() {
        return queues.waiting();
    }

    @Override
    public Set<String> dueNames() {
        return queues.dueNames();
    }

    @Override
    public Optional<TaskRecord> firstDue(String taskName) {
        return queues.firstDue(taskName);
    }

    @Override
    public Map<String, TaskRecord> firstOfKeys(Collection<String> taskNames, Set<String> keys) {
        return lists.firstOfKeys(taskNames, keys);
    }

    @Override
    public List<UnreadableGroup> unreadableGroups() {
        return problems.unreadableGroups();
    }

    @Override
    public List<String> unreadable(UnreadableGroup group, int atMost) {
        return problems.unreadable(group, atMost);
    }

    @Override
    public List<TaskRecord> list(TaskQuery query) {
        return lists.list(query);
    }

    @Override
    public ScheduleStore schedules() {
        return schedules;
    }

    @Override
    public SampleStore samples() {
        return samples;
    }

    /** Returns the samples of another cluster in the same tables, for the test kit. Throws if its rows are missing or cannot be decrypted. */
    public SampleStore samplesOf(String cluster) {
        TaskStoreConnections other = connections.forReading(cluster);
        NameQueries names = new NameQueries(other);
        SampleQueries queries = new SampleQueries(
                other,
                names,
                new QueueQueries(other, names, new CorruptRowQuarantine(other)),
                new ScheduleTable(other, transaction, updates));
        queries.requireVisible();
        return queries;
    }

    @Override
    public Map<String, Long> failureChecksums(int atMostPerName) {
        return problems.failureChecksums(atMostPerName);
    }

    @Override
    public List<FailedRun> failedRuns(String task, int atMost) {
        return problems.failedRuns(task, atMost);
    }

    @Override
    public List<String> quarantined(String task, int atMost) {
        return problems.quarantined(task, atMost);
    }

    @Override
    public int prune(Instant endedBefore, int atMost) {
        Instant now = now();
        Map<String, Instant> ownTimes = new HashMap<>();
        retentions().forEach((task, retention) -> ownTimes.put(task, now.minus(retention)));
        Instant limit = batches.limitPruning(StoredTimes.later(now, endedBefore));
        return history.prune(task -> Collections.min(List.of(limit, ownTimes.getOrDefault(task, endedBefore))), atMost);
    }

    @Override
    public int delete(List<String> ids) {
        return ids.isEmpty() ? 0 : history.delete(ids);
    }

    @Override
    public Map<String, Duration> retentions() {
        return control.retentions();
    }

    @Override
    public void setRetention(String task, @Nullable Duration retention) {
        control.setRetention(task, retention);
    }

    @Override
    public void saveActivity(ActivityRecord record, Instant keptFrom) {
        activity.save(record, keptFrom);
    }

    @Override
    public List<ActivityRecord> activity(Instant from, int atMost) {
        return activity.read(from, atMost);
    }

    @Override
    public void close() {
        if (connections.settings().temporary()) {
            try {
                reserved.testControls().deleteCluster();
            } catch (TaskStoreException e) {
                log.info(
                        "The rows of the test's cluster '{}' stay in the database: {}",
                        connections.settings().cluster(),
                        e.getMessage());
            }
        }
        connections.close();
        shortWork.close();
        reserved.connections.close();
        workers.leaseConnections().close();
    }
}

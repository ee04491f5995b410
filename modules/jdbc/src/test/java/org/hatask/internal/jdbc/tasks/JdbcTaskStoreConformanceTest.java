package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.NodeLoss;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.durable.worker.EngineInternals;
import org.hatask.internal.jdbc.BuiltInStoreConformanceTest;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.TenantSchema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.ResultSetExtractor;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the guarantees that concern tables, connections and transactions. */
@ExtendWith(OutputCaptureExtension.class)
abstract class JdbcTaskStoreConformanceTest extends BuiltInStoreConformanceTest {

    private static final int MAX_PAYLOAD = 1024 * 1024;
    static final List<String> TABLES = settings().schema().tables(Database.H2.dialect());

    private static final Set<Class<?>> STARTED_CLASSES = ConcurrentHashMap.newKeySet();

    private final List<JdbcTaskStore> opened = new CopyOnWriteArrayList<>();

    HikariDataSource pool;
    JdbcTemplate jdbc;
    TransactionTemplate transaction;
    JdbcTaskStore newest;

    abstract Database database();

    /** Returns a data source for the database that the subclass has started. Its sessions use a distant time zone. */
    abstract DataSource dataSource();

    static JdbcStoreSettings settings() {
        return settings(Duration.ofSeconds(30));
    }

    static JdbcStoreSettings settings(Duration timeout) {
        return new JdbcStoreSettings(
                "ledger", "ha_", "shop", MAX_PAYLOAD, timeout, false, Encryption.NONE, false, false);
    }

    static HikariDataSource newPool(DataSource of) {
        HikariDataSource made = new HikariDataSource();
        made.setDataSource(of);
        made.setMaximumPoolSize(12);
        made.setMinimumIdle(0);
        return made;
    }

    /** Creates the missing tables and deletes all rows, which is faster than dropping the tables. */
    static void emptyTables(DataSource dataSource, Database database) {
        database.runScripts(dataSource, "ha_");
        TABLES.stream()
                .filter(table -> !table.equals("ha_schema"))
                .forEach(table -> new JdbcTemplate(dataSource).execute("DELETE FROM " + table));
    }

    void recreateTables() {
        new JdbcTemplate(dataSource()).execute("DROP TABLE IF EXISTS " + String.join(", ", TABLES));
        database().runScripts(dataSource(), "ha_");
    }

    @Override
    protected TaskStore newStore() {
        pool = newPool(dataSource());
        jdbc = new JdbcTemplate(pool);
        transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        if (STARTED_CLASSES.add(getClass())) {
            // Other classes share the database, and may have left their statistics and table options.
            recreateTables();
        }
        emptyTables(pool, database());
        jdbc.execute("CREATE TABLE IF NOT EXISTS application (number INTEGER)");
        jdbc.execute("DELETE FROM application");
        newest = open(pool, settings());
        newest.afterPropertiesSet();
        return newest;
    }

    /** Returns a store that is closed after the test. */
    JdbcTaskStore open(DataSource dataSource, JdbcStoreSettings settings) {
        JdbcTaskStore store = new JdbcTaskStore(dataSource, settings);
        opened.add(store);
        return store;
    }

    @Override
    protected TaskStore sameStore() {
        return open(pool, settings());
    }

    /** Reads the time with a new store, which queries the database. An extrapolated time lags by one round trip. */
    @Override
    protected Instant exactTime() {
        return sameStore().now();
    }

    @AfterEach
    void closePool() {
        opened.forEach(JdbcTaskStore::close);
        pool.close();
    }

    @Test
    void aCounterThatIsBehindTheTasksStopsTheStoreUntilTheAdvisedRepair() {
        TaskFlow ordered = new TaskFlow("key", 0, true, null);
        submit(task("mail").build(newest).withFlow(ordered));
        TaskRecord next = task("mail").build(newest).withFlow(ordered);
        JdbcTaskStore running = open(pool, settings());
        jdbc.update("UPDATE ha_task SET place = place * 1000");

        assertThatThrownBy(() -> transaction.execute(status -> running.submit(List.of(next))))
                .isInstanceOf(SchemaException.class);
        Throwable refusal = catchThrowable(open(pool, settings())::afterPropertiesSet);
        jdbc.execute(refusal.getMessage().split("Run: ")[1]);
        running.submit(List.of(next));

        assertThat(jdbc.queryForList("SELECT id FROM ha_task ORDER BY place", String.class))
                .endsWith(next.id());
    }

    @Test
    void theChecksumOfTheDeclaredSchedulesFollowsTheirSettingsAndNotTheirRuns() {
        ScheduleStore schedules = open(pool, settings()).schedules();
        jdbc.update("DELETE FROM ha_schedule");
        schedules.insert(ScheduleTableConformanceTest.schedule("not declared", newest.now()));
        assertThat(schedules.declaredChecksum()).isZero();
        schedules.insert(ScheduleTableConformanceTest.schedule("", newest.now()));
        long before = schedules.declaredChecksum();

        jdbc.update("UPDATE ha_schedule SET runs = 7, run_id = 'r', due_at = NULL, version = version + 1");
        assertThat(schedules.declaredChecksum()).isEqualTo(before);

        for (String change : List.of("declarations = '[ ]'", "arguments = '[ ]'", "quarantined = TRUE")) {
            jdbc.update("UPDATE ha_schedule SET " + change);
            long after = schedules.declaredChecksum();
            assertThat(after).as(change).isNotEqualTo(before);
            before = after;
        }
        jdbc.update("DELETE FROM ha_schedule");
        assertThat(schedules.declaredChecksum()).isZero();
    }

    @Test
    void aFailureIsNotStoredIfItsHandlerCannotBeInserted() {
        JdbcTaskStore store = open(dataSource(), settings());
        TaskRecord task = store.submit(List.of(task("mail").build(store))).get(0);
        TaskRecord handler = task("alert").build(store);
        store.submit(List.of(handler));

        assertThatThrownBy(() -> store.change(
                        List.of(task.id()),
                        stored -> Transitions.markExpired(stored, store.now()),
                        change -> Optional.of(handler)))
                .isInstanceOf(TaskStoreException.class);

        assertThat(store.find(List.of(task.id()))).containsExactly(task);
    }

    @Test
    void statementTextsAreFewAndChangeNeitherOverTimeNorWithBatchSizes() {
        RecordingDataSource recording = new RecordingDataSource(dataSource());
        try (HikariDataSource recorded = newPool(recording)) {
            JdbcTaskStore store = open(recorded, settings());
            store.workers().register("w.1", "n1", "i1", Duration.ofHours(1));
            IntStream.of(1, 8, 32).forEach(size -> processBatch(store, size));
            Set<String> first = withOneRowPerInsert(recording.statements);
            assertThat(first).hasSizeBetween(15, 55);

            // Longer than the two seconds for which PostgreSQL's plans are kept.
            long end = System.nanoTime() + Duration.ofMillis(2500).toNanos();
            for (int round = 0; round < 8 || System.nanoTime() - end < 0; round++) {
                processBatch(store, 2 + round * 7 % 30);
            }

            assertThat(withOneRowPerInsert(recording.statements)).isSubsetOf(first);
        }
    }

    /** Without arrays, the text of an insert has one tuple for each row. That list cannot be padded. */
    private static Set<String> withOneRowPerInsert(Set<String> statements) {
        return statements.stream()
                .map(sql -> sql.replaceAll("VALUES (\\([^)]+\\))(, \\1)+", "VALUES $1"))
                .collect(Collectors.toSet());
    }

    private void processBatch(JdbcTaskStore store, int size) {
        List<TaskRecord> tasks = IntStream.range(0, size)
                .mapToObj(i -> task("mail")
                        .idempotencyKey("k" + i)
                        .maxAttempts(1 + i / 20)
                        .build(store))
                .toList();
        store.submit(tasks);
        assertThat(store.list(new TaskQuery(null, Set.of(), null, size))).hasSize(size);
        List<TaskRecord> claimed = store.claim(request("w.1", ALL, size));
        assertThat(store.find(claimed.stream().map(TaskRecord::id).toList())).hasSize(size);
        store.abandoned(size);
        store.outdated(size);
        store.failedRuns("mail", size);
        TestWrites.writeAll(
                store,
                claimed.stream()
                        .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                        .toList());
        store.runMaintenance();
        assertThat(store.prune(store.now().plusSeconds(60), size)).isEqualTo(size);
    }

    @Test
    void aQueryDoesNotEnlistItsConnectionInTheTransactionOfTheThread() {
        transaction.executeWithoutResult(status -> {
            Set<Object> before = Set.copyOf(
                    TransactionSynchronizationManager.getResourceMap().keySet());
            newest.paused();
            assertThat(TransactionSynchronizationManager.getSynchronizations()).isEmpty();
            assertThat(TransactionSynchronizationManager.getResourceMap()).containsOnlyKeys(before);
        });
    }

    @Test
    void flowOverridesThatAreCorruptAreSkipped(CapturedOutput output) {
        jdbc.update("INSERT INTO ha_control (cluster, name, concurrency, rate_count, rate_period_ms)"
                + " VALUES ('shop', 'a', 0, NULL, NULL), ('shop', 'b', NULL, 5, NULL),"
                + " ('shop', 'c', 2, NULL, NULL), ('other', 'd', 2, NULL, NULL)");
        assertThat(newest.limitOverrides()).containsOnlyKeys("c");
        assertThat(output).containsOnlyOnce("ha_control is invalid");
    }

    @Test
    void noTextColumnForgesALogLine(CapturedOutput output) {
        String forged = "x\r\nFORGED\u2028FORGED\u0085FORGED\u001b[2J";
        List<String> ids = new ArrayList<>();
        for (String column :
                List.of("id", "task", "unreadable_on", "attempts", "submitted_by", "progress", "cluster")) {
            TaskRecord task = submit(task("mail").build(newest));
            jdbc.update(
                    "UPDATE ha_task SET " + column + " = ? WHERE id = ?",
                    column.equals("cluster") ? "x\nFORGED" : forged,
                    task.id());
            ids.add(column.equals("id") ? forged : task.id());
        }
        jdbc.update("INSERT INTO ha_control (cluster, name, paused) VALUES ('shop', ?, TRUE)", forged);
        newest.workers().register(forged, "n1", "i1", LEASE);

        open(pool, settings()).afterPropertiesSet();
        List<Object> read = new ArrayList<>(List.of(
                newest.waiting(),
                newest.counts(),
                newest.paused(),
                newest.workers().ids()));
        newest.find(ids).forEach(task -> read.add(task.view()));

        assertThat(output).contains("contains a control character", "x  FORGED FORGED FORGED [2J");
        assertThat(output.getAll() + read).doesNotContain("\nFORGED", "\u2028", "\u0085", "\u001b[2J");
        assertThat(newest.counts().unreadable()).isEqualTo(4);
    }

    // Other clusters in the same tables

    private JdbcTaskStore storeOf(String cluster) {
        return open(
                pool,
                new JdbcStoreSettings(
                        "ledger", "ha_", cluster, 1000, Duration.ofSeconds(30), false, Encryption.NONE, false, false));
    }

    @Test
    void aClusterNeitherSeesNorChangesTheTasksOfAnother() {
        newest.workers().register("w.1", "n1", "i1", Duration.ZERO);
        TaskRecord keyed = submit(task("mail").idempotencyKey("k").build(newest));
        TaskRecord outdated = submit(task("mail").timeToLive(Duration.ZERO).build(newest));
        TaskRecord ended = change(
                Transitions.cancel(submit(task("mail").idempotencyKey("ended").build(newest)), newest.now()));
        change(submit(task("mail").build(newest))
                .claimedBy(new Lease("gone.1", "n1"), newest.now(), 0, NodeLoss.RERUN));
        newest.pause("mail");
        List<TaskRecord> before = newest.list(new TaskQuery(null, Set.of(), null, 10));

        // The name differs only in case, which MySQL ignores by default.
        JdbcTaskStore other = storeOf("Shop");
        other.workers().register("w.2", "n1", "i1", LEASE);
        assertThat(other.find(List.of(keyed.id(), ended.id()))).isEmpty();
        assertThat(other.find("mail", "k")).isEmpty();
        assertThat(other.list(new TaskQuery("mail", Set.of(), null, 10))).isEmpty();
        assertThat(other.counts().byTask()).isEmpty();
        assertThat(other.waiting()).isEmpty();
        assertThat(other.paused()).isEmpty();
        assertThat(other.workers().ids()).containsExactly("w.2");
        assertThat(other.heldBy("gone.1")).isEmpty();
        assertThat(other.abandoned(10)).isEmpty();
        assertThat(other.outdated(10)).isEmpty();
        assertThat(other.claim(request("w.2", ALL, 10))).isEmpty();

        TaskRecord sameKey = task("mail").idempotencyKey("ended").build(other);
        assertThat(other.submit(List.of(sameKey))).extracting(TaskRecord::id).containsExactly(sameKey.id());
        List<TaskRecord> claimed = other.claim(request("w.2", ALL, 10));
        assertThat(claimed).extracting(TaskRecord::id).containsExactly(sameKey.id());
        TestWrites.write(other, Transitions.cancel(Transitions.release(claimed.get(0), other.now()), other.now()));
        other.runMaintenance();
        Instant later = other.now().plusSeconds(60);
        assertThat(other.prune(later, 10)).isOne();
        other.workers().expire(later);
        other.resume("mail");

        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 10))).isEqualTo(before);
        assertThat(newest.find("mail", "ended")).contains(ended);
        assertThat(newest.outdated(10)).containsExactly(outdated);
        assertThat(newest.paused()).containsExactly("mail");
        assertThat(newest.workers().ids()).containsExactly("w.1");
    }

    private static JdbcStoreSettings temporary(String cluster) {
        return new JdbcStoreSettings(
                "ledger", "ha_", cluster, 1000, Duration.ofSeconds(30), false, Encryption.NONE, true, false);
    }

    @Test
    void onlyATemporaryStoreDeletesItsRowsWhenItCloses() {
        List<String> tables = TABLES.stream()
                .filter(table -> !table.matches("ha_(schema|fence|coordination.*)"))
                .toList();
        tables.forEach(table -> jdbc.execute("DELETE FROM " + table));
        tables.forEach(table -> insertRow(table, "shop:test-1", 1));
        tables.forEach(table -> insertRow(table, "shop:test-2", 2));

        open(pool, temporary("shop:test-1")).close();
        storeOf("shop:test-2").close();

        for (String table : tables) {
            assertThat(jdbc.queryForList("SELECT cluster FROM " + table, String.class))
                    .as(table)
                    .containsExactly("shop:test-2");
        }
    }

    /** Inserts a row that has arbitrary values in its required columns. */
    private void insertRow(String table, String cluster, int number) {
        Map<String, Object> values = new HashMap<>();
        jdbc.query("SELECT * FROM " + table + " WHERE 1 = 0", (ResultSetExtractor<Void>) rows -> {
            ResultSetMetaData columns = rows.getMetaData();
            for (int i = 1; i <= columns.getColumnCount(); i++) {
                if (columns.isNullable(i) == ResultSetMetaData.columnNoNulls && !columns.isAutoIncrement(i)) {
                    values.put(
                            columns.getColumnName(i).toLowerCase(Locale.ROOT),
                            switch (columns.getColumnType(i)) {
                                case Types.BIT, Types.BOOLEAN -> false;
                                case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> number;
                                case Types.TIMESTAMP, Types.TIMESTAMP_WITH_TIMEZONE -> Timestamp.from(Instant.now());
                                default -> String.valueOf(number);
                            });
                }
            }
            return null;
        });
        values.put("cluster", cluster);
        values.replace("state", "QUARANTINED");
        jdbc.update(
                "INSERT INTO " + table + " (" + String.join(", ", values.keySet()) + ") VALUES ("
                        + String.join(", ", Collections.nCopies(values.size(), "?")) + ")",
                values.values().toArray());
    }

    @Test
    void aTemporaryStoreTriesAStoppedDatabaseOnlyOnceWhileItsNodeStops(CapturedOutput output) {
        AtomicInteger attempts = new AtomicInteger();
        DataSource stopped = new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() throws SQLException {
                attempts.incrementAndGet();
                throw new SQLException("Connection refused", "08001");
            }
        };
        assertThatThrownBy(() -> open(stopped, settings()).reserved().workers().release("w.1"));
        int forRelease = attempts.getAndSet(0);

        JdbcTaskStore store = open(stopped, temporary("shop:test-1"));
        store.reserved().workers().release("w.1");
        store.close();

        assertThat(attempts).hasValue(forRelease);
        assertThat(output).contains("The rows of the test's cluster 'shop:test-1' stay in the database");
    }

    @Test
    void aRenamedClusterLogsTheTasksUnderItsFormerName(CapturedOutput output) {
        submit(task("mail").build(newest));
        storeOf("shop-2").afterPropertiesSet();
        assertThat(output).contains("also has tasks of the clusters [shop], of which [shop] have no running node");
    }

    // The application's transactions

    @Test
    void aSubmissionIsCommittedWithTheTransactionItIsIn() {
        List<String> heard = Collections.synchronizedList(new ArrayList<>());
        TaskRecord task = task("mail").idempotencyKey("k").build(newest);
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            assertThat(newest.joinsTransaction()).isTrue();
            TaskRecord kept = submit(task);
            EngineInternals.onCompletion(heard::add);
            assertThat(kept.state()).isEqualTo(TaskState.PENDING);
            assertThat(newest.find(List.of(task.id()))).isEmpty();
            assertThat(pending(newest)).isEmpty();
            assertThat(heard).isEmpty();
        });
        assertThat(heard).containsExactly("COMMITTED");
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactly(task.id());
    }

    @Test
    void aSubmissionIsRolledBackWithTheTransactionItIsIn() {
        List<String> heard = Collections.synchronizedList(new ArrayList<>());
        transaction.executeWithoutResult(status -> {
            submit(task("mail").idempotencyKey("k").build(newest));
            newest.submit(List.of(task("mail").build(newest), task("mail").build(newest)));
            EngineInternals.onCompletion(heard::add);
            status.setRollbackOnly();
        });
        assertThat(heard).containsExactly("ROLLED_BACK");
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 10))).isEmpty();
        TaskRecord again = task("mail").idempotencyKey("k").build(newest);
        assertThat(submit(again).id()).isEqualTo(again.id());
    }

    @Test
    void outsideOfATransactionWhatFollowsItIsDoneAtOnce() {
        AtomicBoolean done = new AtomicBoolean();
        assertThat(newest.joinsTransaction()).isFalse();
        EngineInternals.onCompletion(completion -> done.set(true));
        assertThat(done).isTrue();
    }

    /** Other transactions that wait for a lock of this transaction may occupy all remaining connections of the pool. */
    @Test
    void aSubmissionInATransactionTakesNoSecondConnection() throws Exception {
        try (HikariDataSource small = newPool(dataSource())) {
            small.setMaximumPoolSize(1);
            JdbcTaskStore store = open(small, settings());
            store.afterPropertiesSet();
            Instant before = store.now();
            Thread.sleep(1100); // Continues until the cached reading of the database clock has expired.
            new TransactionTemplate(new DataSourceTransactionManager(small)).executeWithoutResult(status -> {
                assertThat(store.now()).isBetween(before.plusMillis(1000), before.plusSeconds(30));
                store.submit(List.of(
                        task("mail").idempotencyKey("k").build(store),
                        task("mail").build(store)));
            });
            assertThat(pending(store)).hasSize(2);
        }
    }

    @Test
    void aTransactionOverAnotherDataSourceIsNotJoined() {
        DataSource other = new DriverManagerDataSource("jdbc:h2:mem:other");
        TaskRecord task = task("mail").build(newest);
        new TransactionTemplate(new DataSourceTransactionManager(other)).executeWithoutResult(status -> {
            assertThat(newest.joinsTransaction()).isFalse();
            submit(task);
            status.setRollbackOnly();
        });
        assertThat(newest.find(List.of(task.id()))).hasSize(1);
    }

    /** Otherwise a long application transaction would block the workers from the rows of its tasks. */
    @Test
    void otherOperationsDoNotJoinTheTransaction() throws Exception {
        register("w.1");
        TaskRecord task = submit(task("mail").build(newest));
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            assertThat(TestWrites.write(
                            newest, task.claimedBy(new Lease("w.1", "n1"), newest.now(), 0, NodeLoss.RERUN)))
                    .isTrue();
            TaskRecord leased = newest.find(List.of(task.id())).get(0);
            assertThat(leased.state()).isEqualTo(TaskState.RUNNING);
            // Another thread has its own transaction, which would wait here forever.
            boolean cancelled =
                    inOtherThread(() -> TestWrites.write(newest, Transitions.markCancelled(leased, newest.now())));
            assertThat(cancelled).isTrue();
            assertThat(newest.list(new TaskQuery(null, Set.of(TaskState.CANCELLED), null, 10)))
                    .hasSize(1);
            status.setRollbackOnly();
        });
        assertThat(find(task.id()).state()).isEqualTo(TaskState.CANCELLED);
        assertThat(jdbc.queryForList("SELECT * FROM application")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void aKeyThatIsKnownDoesNotDisturbTheTransaction(int isolation) {
        TaskRecord first = submit(task("mail").idempotencyKey("k").build(newest));
        transaction.setIsolationLevel(isolation);
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            assertThat(submit(task("mail").idempotencyKey("k").build(newest))).isEqualTo(first);
            submit(task("mail").idempotencyKey("other").build(newest));
            jdbc.update("INSERT INTO application VALUES (2)");
        });
        assertThat(jdbc.queryForList("SELECT * FROM application")).hasSize(2);
        assertThat(pending(newest)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKeyThatWasTakenAfterTheSnapshotIsFoundOrIsAConflictOfSpring(boolean replaces) {
        TaskRecord first = task("mail").idempotencyKey("k").build(newest);
        Runnable duplicate = () -> transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT * FROM ha_task_key");
            inOtherThread(() -> submit(first));
            TaskRecord stored = replaces
                    ? replaceWaiting("k", "2")
                    : submit(task("mail").idempotencyKey("k").build(newest));
            assertThat(stored.id()).isEqualTo(first.id());
        });
        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);

        Throwable failure = catchThrowable(duplicate::run);

        // MySQL's locking reads ignore the snapshot.
        if (failure != null || database() != Database.MYSQL) {
            assertThat(failure).isInstanceOf(ConcurrencyFailureException.class);
        }
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactly(first.id());
    }

    @Test
    void aTransactionInTheSchemaOfATenantSubmitsToThePolledTables() {
        try (TenantSchema tenant = TenantSchema.withCopyOf("ha_task", pool, database())) {
            tenant.commit(transaction, () -> {
                submit(task("mail").build(newest));
                submit(task("mail").idempotencyKey("k").build(newest).withFlow(new TaskFlow("key", 0, true, null)));
                replaceWaiting("other", "1");
                assertThat(inOtherThread(() -> pending(newest))).isEmpty();
            });
        }

        assertThat(pending(newest)).hasSize(3);
    }

    @Test
    void theIdOfTheDatabaseIsReadOnceForEachPhysicalConnection() {
        try (HikariDataSource single = newPool(dataSource())) {
            single.setMaximumPoolSize(1);
            DataSource lazy = new LazyConnectionDataSourceProxy(single);
            JdbcTaskStore store = open(lazy, settings());
            TransactionTemplate onLazy = new TransactionTemplate(new DataSourceTransactionManager(lazy));
            store.afterPropertiesSet();
            onLazy.execute(status -> store.submit(List.of(task("mail").build(store))));

            // Another read of the id would fail.
            jdbc.execute("DROP TABLE ha_schema");
            try {
                onLazy.execute(status -> store.submit(List.of(task("mail").build(store))));
            } finally {
                database().runScripts(pool, "ha_");
            }
        }

        assertThat(pending(newest)).hasSize(2);
    }

    @Test
    void aTransactionIsStillJoinedAfterTheTablesHaveGotAnotherId() {
        jdbc.update("UPDATE ha_schema SET database_id = 'restored'");

        transaction.executeWithoutResult(status -> {
            submit(task("mail").build(newest));
            assertThat(inOtherThread(() -> pending(newest))).isEmpty();
        });

        assertThat(pending(newest)).hasSize(1);
    }

    @Test
    void aKeyThatIsTakenTwiceInATransactionIsOneTask() {
        transaction.executeWithoutResult(status -> {
            TaskRecord first = submit(task("mail").idempotencyKey("k").build(newest));
            assertThat(submit(task("mail").idempotencyKey("k").build(newest))).isEqualTo(first);
        });
        assertThat(pending(newest)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConcurrentSubmissionOfAKeyFollowsTheOutcomeOfTheFirstTransaction(boolean committed) throws Exception {
        TaskRecord first = task("mail").idempotencyKey("k").build(newest);
        TaskRecord second = task("mail").idempotencyKey("k").build(newest);
        CountDownLatch end = new CountDownLatch(1);
        CountDownLatch submitted = new CountDownLatch(1);
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            Future<?> one = threads.submit(() -> transaction.executeWithoutResult(status -> {
                submit(first);
                submitted.countDown();
                await(end);
                if (!committed) {
                    status.setRollbackOnly();
                }
            }));
            await(submitted);
            Future<TaskRecord> two = threads.submit(() -> submit(second));
            end.countDown();
            one.get();
            assertThat(two.get().id()).isEqualTo(committed ? first.id() : second.id());
        } finally {
            threads.shutdownNow();
        }
        assertThat(pending(newest)).hasSize(1);
    }

    @Test
    void aTransactionInWhichASubmissionFailedCannotBeCommitted() {
        submit(task("mail").build(newest));
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    jdbc.update("INSERT INTO application VALUES (1)");
                    TaskRecord task = task("mail").build(newest);
                    try {
                        newest.submit(List.of(task, task));
                    } catch (TaskStoreException e) {
                        assertThat(e).hasMessageContaining("ledger");
                    }
                }));
        assertThat(pending(newest)).hasSize(1);
        assertThat(jdbc.queryForList("SELECT * FROM application")).isEmpty();
    }

    @Test
    void anOversizedSubmissionDoesNotAffectTheTransaction() {
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            TaskRecord large =
                    task("mail").arguments("x".repeat(MAX_PAYLOAD + 1)).build(newest);
            assertThatExceptionOfType(TaskStoreException.class).isThrownBy(() -> submit(large));
            assertThatExceptionOfType(TaskStoreException.class)
                    .isThrownBy(() -> submit(task("mail").idempotencyKey("\0").build(newest)))
                    .withMessageContaining("NUL");
        });
        assertThat(jdbc.queryForList("SELECT * FROM application")).hasSize(1);
    }

    @Test
    void aTransactionAwareDataSourceIsUnwrapped() {
        JdbcTaskStore store = open(new TransactionAwareDataSourceProxy(pool), settings());
        TaskRecord task = task("mail").build(store);
        transaction.executeWithoutResult(status -> {
            store.submit(List.of(task));
            assertThat(store.find(List.of(task.id()))).isEmpty();
            status.setRollbackOnly();
        });
        assertThat(store.find(List.of(task.id()))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void replacingFollowsTheOutcomeOfTheTransactionAndHidesTheTaskFromClaims(int isolation) {
        register("w.1");
        TaskRecord first = replaceWaiting("k", "1");
        transaction.setIsolationLevel(isolation);
        transaction.executeWithoutResult(status -> {
            replaceWaiting("k", "2");
            status.setRollbackOnly();
        });
        assertThat(find(first.id())).isEqualTo(first);

        transaction.executeWithoutResult(status -> {
            Object savepoint = status.createSavepoint();
            replaceWaiting("k", "3");
            status.rollbackToSavepoint(savepoint);
            List.of("4", "5").forEach(arguments -> List.of("k", "new").forEach(key -> replaceWaiting(key, arguments)));
            assertThat(inOtherThread(() -> newest.claim(request("w.1", ALL, 10))))
                    .isEmpty();
        });

        assertThat(find(first.id()).arguments()).isEqualTo("5");
        assertThat(newest.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::arguments)
                .containsExactly("5", "5");
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void replacingATaskThatWasClaimedAfterTheSnapshotDoesNotBlockItsResult(int isolation) {
        register("w.1");
        TaskRecord first = replaceWaiting("k", "1");
        transaction.setIsolationLevel(isolation);
        transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT * FROM application");
            jdbc.queryForList("SELECT * FROM ha_task_key");
            TaskRecord running =
                    inOtherThread(() -> newest.claim(request("w.1", ALL, 1))).get(0);

            assertThat(replaceWaiting("k", "2").flow().predecessor()).isEqualTo(first.id());

            inOtherThread(() -> change(Transitions.markSucceeded(running, newest.now(), "1")));
        });
        assertThat(pending(newest)).extracting(TaskRecord::arguments).containsExactly("2");
    }

    @Test
    void entriesNeedTheirClaimAndOnlyACheckpointSkipsALockedTask() {
        register("w.1");
        newest.submit(Stream.generate(() -> task("mail").build(newest)).limit(3).toList());
        List<TaskRecord> tasks = newest.claim(request("w.1", ALL, 3));
        List<String> ids = tasks.stream().map(TaskRecord::id).toList();
        String text = "{\"a\\b\", NULL}";
        List<JournalStore.Entry> checkpoints =
                tasks.stream().map(task -> checkpoint(task, text)).toList();
        List<JournalStore.Entry> progress = tasks.stream()
                .map(task -> new JournalStore.Entry(task, JournalStore.Kind.PROGRESS, text, 0))
                .toList();
        JournalStore journal = newest.journal();
        jdbc.update("UPDATE ha_task SET last_node_id = 'other' WHERE id = ?", ids.get(2));

        transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT id FROM ha_task WHERE id = ? FOR UPDATE", ids.get(1));

            assertThat(journal.write(checkpoints)).containsOnly(checkpoints.get(0));
            assertThat(journal.write(progress)).containsOnly(progress.get(0), progress.get(1));
        });

        assertThat(journal.checkpointNumbers(ids)).isEqualTo(Map.of(ids.get(0), 1L));
        assertThat(journal.checkpoint(tasks.get(0))).contains(checkpoints.get(0));
        assertThat(journal.withProgress(tasks)).extracting(TaskRecord::progress).containsExactly(text, text, null);
    }

    @Test
    void replacingATaskAfterAnAttemptDoesNotBlockTheCheckpointsOfOtherTasks() {
        register("w.1");
        replaceWaiting("k", "1");
        TaskRecord first = newest.claim(request("w.1", ALL, 1)).get(0);
        replaceWaiting("other", "1");
        TaskRecord other = newest.claim(request("w.1", ALL, 1)).get(0);
        change(Transitions.markInterrupted(first, newest.now(), "Stopped."));
        List<JournalStore.Entry> entries = Stream.of(JournalStore.Kind.values())
                .map(kind -> new JournalStore.Entry(other, kind, "1", 0))
                .toList();

        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);
        transaction.executeWithoutResult(status -> {
            replaceWaiting("k", "2");

            assertThat(inOtherThread(() -> newest.journal().write(entries))).isEqualTo(entries);
        });
    }

    @Test
    void replacingATaskThatIsBeingClaimedDoesNotBlockItsResult() throws Exception {
        TaskRecord first = replaceWaiting("k", "1");
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try (Connection claim = pool.getConnection();
                Statement statement = claim.createStatement()) {
            claim.setAutoCommit(false);
            statement.execute(
                    "UPDATE ha_task SET state = 'RUNNING', worker_id = 'w.1', running_attempt = '[[1,\"n1\",0,0,null,null,null,\"RERUN\",false]]', claim_no = 1");
            Future<?> replacing = thread.submit(() -> transaction.executeWithoutResult(status -> {
                assertThat(replaceWaiting("k", "2").flow().predecessor()).isEqualTo(first.id());
                inOtherThread(() -> change(Transitions.cancel(find(first.id()), newest.now())));
            }));
            assertThatExceptionOfType(TimeoutException.class)
                    .isThrownBy(() -> replacing.get(300, TimeUnit.MILLISECONDS));
            claim.commit();
            replacing.get(60, TimeUnit.SECONDS);
        } finally {
            thread.shutdownNow();
        }
    }

    @Test
    void replacingRefusesAKeyThatPointsToAnotherTask() {
        TaskRecord other = replaceWaiting("other", "1");
        replaceWaiting("k", "1");
        jdbc.update("UPDATE ha_task_key SET id = ?", other.id());

        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> replaceWaiting("k", "2"))
                .withMessageContaining("cannot be read");
        assertThat(find(other.id())).isEqualTo(other);
    }

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void cancellingFollowsTheOutcomeOfTheTransactionAndHidesTheTaskFromClaims(int isolation) {
        register("w.1");
        TaskRecord first = replaceWaiting("k", "1");
        transaction.setIsolationLevel(isolation);

        transaction.executeWithoutResult(status -> {
            assertThat(cancel(first.id())).isTrue();
            assertThat(inOtherThread(() -> newest.claim(request("w.1", ALL, 10))))
                    .isEmpty();
            assertThat(cancel("unknown")).isFalse();
            inOtherThread(() -> replaceWaiting("other", "not blocked"));
            status.setRollbackOnly();
        });
        assertThat(find(first.id())).isEqualTo(first);

        transaction.executeWithoutResult(status -> {
            assertThat(cancel(first.id())).isTrue();
            assertThat(cancel(first.id())).isFalse();
            assertThat(cancel(replaceWaiting("k", "2").id())).isTrue();
            replaceWaiting("k", "3");
        });
        assertThat(find(first.id()).state()).isEqualTo(TaskState.CANCELLED);
        assertThat(pending(newest)).extracting(TaskRecord::arguments).containsExactlyInAnyOrder("not blocked", "3");
    }

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void aCancellationCannotCommitAfterTheSuccessOfItsTask(int isolation) {
        TaskRecord running = startTaskWithKey("k");
        transaction.setIsolationLevel(isolation);

        assertThatExceptionOfType(ConcurrencyFailureException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    jdbc.update("INSERT INTO application VALUES (1)");
                    assertThat(cancel(running.id())).isTrue();
                    inOtherThread(() -> change(Transitions.markSucceeded(running, newest.now(), "1")));
                }));

        assertThat(jdbc.queryForList("SELECT * FROM application")).isEmpty();
    }

    @Test
    void aRunningTaskIsCancelledByTheCommitUnlessASavepointUndoesTheCall() {
        String id = startTaskWithKey("k").id();

        transaction.executeWithoutResult(status -> {
            Object savepoint = status.createSavepoint();
            cancel(id);
            status.rollbackToSavepoint(savepoint);
        });
        assertThat(find(id).cancelRequested()).isFalse();

        transaction.executeWithoutResult(status -> cancel(id));
        assertThat(find(id).cancelRequested()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancellingARunningTaskSparesItsReplacementUnderTheSameId(boolean replaces) {
        TaskRecord running = startTaskWithKey("k");

        transaction.executeWithoutResult(status -> {
            cancel(running.id());
            inOtherThread(() -> change(Transitions.snooze(running, newest.now(), Duration.ZERO, "Later.")));
            if (replaces) {
                replaceWaiting("k", "2");
            }
        });

        assertThat(find(running.id()).state()).isEqualTo(replaces ? TaskState.RETRY_WAIT : TaskState.CANCELLED);
    }

    @Test
    void aTaskThatIsNewerThanTheSnapshotIsCancelledOrIsAConflictOfSpring() {
        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);

        Throwable failure = catchThrowable(() -> transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT * FROM ha_task");
            cancel(inOtherThread(() -> replaceWaiting("k", "1")).id());
        }));

        assertThat(pending(newest)).hasSize(failure instanceof ConcurrencyFailureException ? 1 : 0);
    }

    private TaskRecord startTaskWithKey(String key) {
        register("w.1");
        replaceWaiting(key, "1");
        return newest.claim(request("w.1", ALL, 1)).get(0);
    }

    private boolean cancel(String id) {
        return newest.cancelInTransaction(id, task -> {});
    }

    private TaskRecord replaceWaiting(String key, String arguments) {
        return newest.replaceWaiting(
                task("mail").idempotencyKey(key).arguments(arguments).build(newest));
    }

    // Pools and drivers

    @ParameterizedTest
    @ValueSource(strings = {"TRANSACTION_REPEATABLE_READ", "TRANSACTION_SERIALIZABLE"})
    void aPoolWithItsOwnIsolationAndWithoutAutomaticCommitsIsGivenItsConnectionsBackAsTheyWere(String isolation)
            throws Exception {
        try (HikariDataSource strict = newPool(dataSource())) {
            strict.setAutoCommit(false);
            strict.setTransactionIsolation(isolation);
            strict.setMaximumPoolSize(2);
            JdbcTaskStore store = open(strict, settings());
            store.afterPropertiesSet();
            store.workers().register("w.1", "n1", "i1", LEASE);
            store.submit(List.of(task("mail").build(store)));
            store.submit(List.of(
                    task("mail").idempotencyKey("k").build(store),
                    task("mail").idempotencyKey("l").build(store)));
            List<TaskRecord> claimed = store.claim(request("w.1", ALL, 10));
            assertThat(claimed).hasSize(3);
            assertThat(TestWrites.writeAll(
                            store,
                            claimed.stream()
                                    .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                                    .toList()))
                    .containsExactly(true, true, true);
            store.runMaintenance();
            assertThat(newest.counts().byState()).containsEntry(TaskState.SUCCEEDED, 3L);
            TransactionTemplate inStrict = new TransactionTemplate(new DataSourceTransactionManager(strict));
            inStrict.executeWithoutResult(status -> {
                store.submit(List.of(task("mail").build(store)));
                status.setRollbackOnly();
            });
            assertThat(pending(newest)).isEmpty();
            try (Connection connection = strict.getConnection()) {
                assertThat(connection.getAutoCommit()).isFalse();
                assertThat(connection.getTransactionIsolation())
                        .isEqualTo(
                                isolation.contains("SERIAL")
                                        ? Connection.TRANSACTION_SERIALIZABLE
                                        : Connection.TRANSACTION_REPEATABLE_READ);
            }
        }
    }

    @Test
    void theTimeDoesNotDependOnTimeZones() {
        TimeZone usual = TimeZone.getDefault();
        try {
            TimeZone.setDefault(TimeZone.getTimeZone("Pacific/Honolulu"));
            JdbcTaskStore store = open(pool, settings());
            assertThat(Duration.between(store.now(), Instant.now()).abs()).isLessThan(Duration.ofMinutes(1));
            TaskRecord task = submit(task("mail").build(store));
            register("w.1");
            assertThat(store.claim(request("w.1", ALL, 10)))
                    .extracting(TaskRecord::id)
                    .containsExactly(task.id());
        } finally {
            TimeZone.setDefault(usual);
        }
    }

    @Test
    void theLargestTextIsKept() {
        String large = "😀".repeat(MAX_PAYLOAD / 2);
        TaskRecord task = submit(task("mail").arguments(large).build(newest));
        assertThat(find(task.id()).arguments()).isEqualTo(large);
    }

    @Test
    void aCharacterThatTheDatabaseCannotKeepDoesNotKeepATaskFromEnding() {
        register("w.1");
        TaskRecord running = change(
                submit(task("mail").build(newest)).claimedBy(new Lease("w.1", "n1"), newest.now(), 0, NodeLoss.RERUN));
        assertThat(TestWrites.write(newest, Transitions.withProgress(running, "half\0way")))
                .isTrue();
        assertThat(find(running.id()).progress()).isEqualTo("half way");
        assertThat(newest.find(List.of("\0"))).isEmpty();
    }

    // History

    @Test
    void finishedTasksMoveToTheHistoryAndAreFoundThere() {
        TaskRecord open = submit(task("mail").idempotencyKey("open").build(newest));
        TaskRecord done = change(
                Transitions.cancel(submit(task("mail").idempotencyKey("done").build(newest)), newest.now()));
        assertThat(ids("ha_task")).containsExactly(open.id());
        assertThat(ids("ha_task_history")).containsExactly(done.id());
        assertThat(newest.find(List.of(open.id(), done.id()))).containsExactlyInAnyOrder(open, done);
        assertThat(newest.list(new TaskQuery("mail", Set.of(), null, 10)))
                .containsExactlyInAnyOrder(open.summary(), done.summary());
        assertThat(newest.list(new TaskQuery(null, Set.of(TaskState.CANCELLED), null, 10)))
                .containsExactly(done.summary());
        assertThat(newest.counts().byState())
                .containsEntry(TaskState.PENDING, 1L)
                .containsEntry(TaskState.CANCELLED, 1L);
        assertThat(submit(task("mail").idempotencyKey("done").build(newest))).isEqualTo(done);
        assertThat(TestWrites.write(newest, done)).isFalse();
        assertThat(newest.prune(newest.now().plusSeconds(60), 10)).isEqualTo(1);
        assertThat(ids("ha_task_history")).isEmpty();
        TaskRecord again = task("mail").idempotencyKey("done").build(newest);
        assertThat(submit(again).id()).isEqualTo(again.id());
    }

    @Test
    void manyAreMovedAtOnceAndListedPageByPage() {
        List<TaskRecord> tasks = IntStream.range(0, 1203)
                .mapToObj(i -> task("mail").idempotencyKey("" + i).build(newest))
                .toList();
        newest.submit(tasks);
        List<TaskRecord> kept = newest.find(tasks.stream().map(TaskRecord::id).toList());
        assertThat(kept).hasSize(1203);
        assertThat(TestWrites.writeAll(
                        newest,
                        kept.subList(3, 1203).stream()
                                .map(task -> Transitions.cancel(task, newest.now()))
                                .toList()))
                .doesNotContain(false);
        assertThat(ids("ha_task")).hasSize(3);
        assertThat(ids("ha_task_history")).hasSize(1200);
        List<String> listed = new ArrayList<>();
        TaskQuery.Position after = null;
        while (listed.size() < 1203) {
            List<TaskRecord> page = newest.list(new TaskQuery(null, Set.of(), after, 500));
            page.forEach(task -> listed.add(task.id()));
            after = TaskQuery.Position.of(page.get(page.size() - 1));
        }
        assertThat(listed).doesNotHaveDuplicates();
        assertThat(newest.prune(newest.now().plusSeconds(60), 1100)).isEqualTo(1100);
        assertThat(newest.prune(newest.now().plusSeconds(60), 1100)).isEqualTo(100);
        assertThat(jdbc.queryForObject("SELECT COUNT(*) FROM ha_task_key", Integer.class))
                .isEqualTo(3);
    }

    @Test
    void theFirstClaimStartsTheTask() {
        register("w.1");
        TaskRecord task = submit(task("mail").build(newest));
        TaskRecord claimed = newest.claim(request("w.1", ALL, 10)).get(0);
        assertThat(claimed)
                .isEqualTo(task.claimedBy(
                        new Lease("w.1", "n1"), claimed.attempts().get(0).startedAt(), WANTED.epoch(), NodeLoss.RERUN));
        assertThat(find(task.id())).isEqualTo(claimed);
    }

    @Test
    void aFailedTaskStaysInTheTaskTable() {
        register("w.1");
        TaskRecord running = change(
                submit(task("mail").build(newest)).claimedBy(new Lease("w.1", "n1"), newest.now(), 0, NodeLoss.RERUN));
        TaskRecord failed = change(Transitions.markFailed(
                running, newest.now(), new TaskFailure(TaskFailure.Kind.THREW, "no", null), null));
        assertThat(ids("ha_task")).containsExactly(failed.id());
        TaskRecord retried = change(Transitions.retry(failed, newest.now()));
        assertThat(ids("ha_task_history")).isEmpty();
        assertThat(newest.claim(request("w.1", ALL, 10)))
                .singleElement()
                .matches(task -> task.isHeldBy("w.1") && task.claimNo() == retried.claimNo() + 1);
    }

    @Test
    void aTaskAndItsKeyStayVisibleWhileTheTaskMoves() {
        int rounds = 60;
        for (int i = 0; i < rounds; i++) {
            String key = "k" + i;
            TaskRecord task = submit(task("mail").idempotencyKey(key).build(newest));
            CompletableFuture<?> move =
                    CompletableFuture.runAsync(() -> change(Transitions.cancel(task, newest.now())));
            do {
                assertThat(newest.find(List.of(task.id()))).hasSize(1);
                assertThat(submit(task("mail").idempotencyKey(key).build(newest))
                                .id())
                        .isEqualTo(task.id());
            } while (!move.isDone());
            move.join();
        }
        assertThat(newest.counts().byState()).containsEntry(TaskState.CANCELLED, (long) rounds);
    }

    @Test
    void batchesOfAbandonedAndOutdatedTasksAreLimitedByTheirPayloads() {
        String large = "x".repeat(900_000);
        for (int i = 0; i < 7; i++) {
            submit(task("mail")
                    .arguments(large)
                    .at(newest.now().minusSeconds(60))
                    .timeToLive(Duration.ofSeconds(1))
                    .build(newest));
        }
        assertThat(newest.outdated(200)).hasSizeBetween(1, 5);

        jdbc.update(
                "UPDATE ha_task SET state = 'RUNNING', worker_id = 'gone.1', running_attempt = '[[1,\"n9\",0,0,null,null,null,\"RERUN\",false]]'");
        assertThat(newest.abandoned(200)).hasSizeBetween(1, 5);
    }

    // Many nodes

    @Test
    void aClaimDoesNotWaitForTasksThatAnotherNodeIsClaiming() {
        register("w.1");
        List<String> ids = IntStream.range(0, 4)
                .mapToObj(i -> submit(task("mail")
                                .at(newest.now().minusSeconds(60 - i))
                                .build(newest))
                        .id())
                .toList();
        List<String> locked = ids.subList(0, 2);
        transaction.executeWithoutResult(status -> {
            locked.forEach(id -> jdbc.queryForList("SELECT id FROM ha_task WHERE id = ? FOR UPDATE", id));
            List<TaskRecord> claimed = inOtherThread(() -> newest.claim(request("w.1", ALL, 10)));
            assertThat(claimed).hasSize(2).noneMatch(task -> locked.contains(task.id()));
        });
        assertThat(newest.claim(request("w.1", ALL, 10))).hasSize(2);
    }

    /** Small tables are the hard case, because a database tends to scan them fully and wait at every locked row. */
    @Test
    void statementsDoNotWaitForLocksOnUnrelatedRows() {
        register("w.1");
        TaskRecord first = submit(task("mail").idempotencyKey("first").build(newest));
        List<TaskRecord> others = newest.submit(IntStream.range(0, 8)
                .mapToObj(i -> task("mail").idempotencyKey("k" + i).build(newest))
                .toList());
        transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT id FROM ha_task WHERE id = ? FOR UPDATE", first.id());
            submit(task("mail").idempotencyKey("not yet committed").build(newest));
            inOtherThread(() -> {
                List<TaskRecord> claimed = newest.claim(request("w.1", ALL, 3));
                assertThat(claimed).hasSize(3);
                assertThat(TestWrites.writeAll(
                                newest,
                                claimed.stream()
                                        .map(task -> Transitions.markSucceeded(task, newest.now(), "1"))
                                        .toList()))
                        .containsOnly(true);
                assertThat(ids("ha_task_history")).hasSize(3);
                List<TaskRecord> open = others.stream()
                        .filter(task ->
                                claimed.stream().noneMatch(other -> other.id().equals(task.id())))
                        .toList();
                assertThat(TestWrites.writeAll(
                                newest,
                                open.stream()
                                        .map(task -> Transitions.cancel(task, newest.now()))
                                        .toList()))
                        .containsOnly(true);
                assertThat(newest.prune(newest.now().plusSeconds(60), 100)).isEqualTo(8);
                return newest.submit(IntStream.range(0, 4)
                        .mapToObj(i -> task("mail").idempotencyKey("k" + i).build(newest))
                        .toList());
            });
        });
        assertThat(pending(newest)).hasSize(6);
    }

    @Test
    void batchesOfTheSameTasksInAnyOrderDoNotBlockEachOther(CapturedOutput output) throws Exception {
        List<TaskRecord> tasks =
                IntStream.range(0, 40).mapToObj(i -> task("mail").build(newest)).toList();
        List<TaskRecord> kept = newest.submit(tasks);
        List<List<Boolean>> won = inParallel(6, i -> {
            List<TaskRecord> shuffled = new ArrayList<>(kept);
            Collections.shuffle(shuffled);
            return TestWrites.writeAll(
                    newest,
                    shuffled.stream()
                            .map(task -> Transitions.cancel(task, newest.now()))
                            .toList());
        });
        assertThat(won.stream().flatMap(List::stream).filter(Boolean::booleanValue))
                .hasSize(40);
        assertThat(newest.find(kept.stream().map(TaskRecord::id).toList()))
                .allMatch(task -> task.state() == TaskState.CANCELLED);
        assertThat(output).doesNotContain("rolled back a transaction of the task store");
    }

    @Test
    void eachOfManyTasksRunsOnceWhileNodesSubmitClaimCompleteAndTidyAtTheSameTime(CapturedOutput output)
            throws Exception {
        int perNode = 150;
        Set<String> started = ConcurrentHashMap.newKeySet();
        AtomicInteger completed = new AtomicInteger();
        int nodes = 4;
        inParallel(nodes, number -> {
            JdbcTaskStore store = open(pool, settings());
            Lease me = new Lease("w." + number, "n" + number);
            store.workers().register(me.worker(), "n1", "i1", LEASE);
            int submitted = 0;
            while (completed.get() < nodes * perNode) {
                if (submitted < perNode) {
                    List<TaskRecord> some = IntStream.range(0, 10)
                            .mapToObj(i -> task("mail").build(store))
                            .toList();
                    store.submit(some);
                    submitted += 10;
                }
                List<TaskRecord> running =
                        store.claim(new ClaimRequest(me, ALL, Set.of(), 7, false, List.of(), null, Integer.MAX_VALUE));
                running.forEach(task -> assertThat(started.add(task.id())).isTrue());
                List<TaskRecord> done = running.stream()
                        .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                        .toList();
                completed.addAndGet(done.size());
                // The claim of another node may briefly lock a row. A worker then repeats its write too.
                Set<String> written = store.succeed(done);
                done.stream()
                        .filter(task -> !written.contains(task.id()))
                        .forEach(task -> eventually(
                                () -> assertThat(store.succeed(List.of(task))).containsExactly(task.id())));
                store.workers().renew(me.worker(), LEASE, 0);
                store.workers().expire(store.now().plusSeconds(60));
                store.runMaintenance();
            }
            return 0;
        });
        assertThat(newest.counts().byState()).containsEntry(TaskState.SUCCEEDED, (long) nodes * perNode);
        assertThat(newest.workers().ids()).hasSize(nodes);
        assertThat(output).doesNotContain("rolled back a transaction of the task store");
    }

    @Test
    void aTaskClaimedWhileItsWorkerIsReleasedIsAbandoned() throws Exception {
        int tasks = 60;
        newest.submit(IntStream.range(0, tasks)
                .mapToObj(i -> task("mail").build(newest))
                .toList());
        AtomicInteger claimed = new AtomicInteger();
        for (int round = 0; round < 20; round++) {
            String worker = "w." + round;
            register(worker);
            inParallel(2, i -> {
                if (i == 0) {
                    claimed.addAndGet(newest.claim(request(worker, ALL, 3)).size());
                } else {
                    newest.workers().release(worker);
                }
                return 0;
            });
        }
        assertThat(newest.abandoned(tasks)).hasSize(claimed.get());
        assertThat(pending(newest)).hasSize(tasks - claimed.get());
    }

    // Failures

    @Test
    void recordsThatCannotBeReadAreSetAsideAndTheOthersGoOn(CapturedOutput output) {
        register("w.1");
        List<TaskRecord> tasks = newest.submit(IntStream.range(0, 8)
                .mapToObj(i -> task("mail")
                        .idempotencyKey("k" + i)
                        .at(newest.now().minusSeconds(60 - i))
                        .build(newest))
                .toList());
        TaskRecord ended = change(Transitions.cancel(tasks.get(7), newest.now()));
        corrupt("ha_task", "attempts = '[{'", tasks.get(0));
        corrupt("ha_task", "failure = '{\"kind\":\"NONSENSE\"}'", tasks.get(1));
        corrupt("ha_task", "priority = 5000", tasks.get(2));
        corrupt("ha_task", "state = 'RUNNING', worker_id = 'w.1'", tasks.get(3));
        corrupt(
                "ha_task",
                "state = 'RUNNING', worker_id = 'gone', running_attempt = '[[1,\"n9\",0,0,null,null,null,\"RERUN\",false]]', attempts = 'null'",
                tasks.get(4));
        corrupt("ha_task_history", "attempts = ''", ended);

        assertThat(newest.abandoned(10)).isEmpty();
        assertThat(newest.heldBy("w.1")).isEmpty();
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactlyInAnyOrder(id(tasks, 5), id(tasks, 6));
        assertThat(newest.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::id)
                .containsExactly(id(tasks, 5), id(tasks, 6));
        assertThat(newest.find(tasks.stream().map(TaskRecord::id).toList())).hasSize(2);
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 2))).hasSize(2);
        TaskCounts counts = newest.counts();
        assertThat(counts.unreadable()).isEqualTo(6);
        assertThat(counts.byState()).containsEntry(TaskState.RUNNING, 2L).containsEntry(TaskState.PENDING, 0L);
        for (int i : new int[] {0, 1, 2, 3, 4, 7}) {
            assertThat(output.getAll().split("The record of task mail " + id(tasks, i), -1))
                    .hasSize(2);
        }
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> submit(task("mail").idempotencyKey("k0").build(newest)))
                .withMessageContaining(id(tasks, 0));

        jdbc.update("UPDATE ha_task SET attempts = '[]', state = quarantined_from WHERE id = ?", id(tasks, 0));
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactly(id(tasks, 0));
        assertThat(newest.counts().unreadable()).isEqualTo(5);
    }

    @Test
    void quarantinedTasksAreListedIfTheyHaltAKey() {
        TaskFlow keyed = new TaskFlow("a", 0, true, null);
        TaskRecord waiting = submit(task("mail").build(newest).withFlow(keyed));
        corrupt("ha_task", "state = 'QUARANTINED'", waiting);
        corrupt(
                "ha_task_history",
                "state = 'QUARANTINED'",
                change(Transitions.cancel(submit(task("mail").build(newest).withFlow(keyed)), newest.now())));
        corrupt(
                "ha_task",
                "state = 'QUARANTINED'",
                submit(task("fax").build(newest).withFlow(keyed)));
        corrupt("ha_task", "state = 'QUARANTINED'", submit(task("mail").build(newest)));
        submit(task("mail").build(newest).withFlow(keyed));

        assertThat(newest.quarantined("mail", 10)).containsExactly(waiting.id());
    }

    @Test
    void corruptRowsDoNotShortenAPage() {
        List<TaskRecord> tasks = newest.submit(IntStream.range(0, 6)
                .mapToObj(
                        i -> task("mail").at(newest.now().minusSeconds(60 - i)).build(newest))
                .toList());
        corrupt("ha_task", "attempts = '{}'", tasks.get(2));
        corrupt("ha_task", "attempts = '{}'", tasks.get(4));
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 4)))
                .extracting(TaskRecord::id)
                .containsExactly(id(tasks, 5), id(tasks, 3), id(tasks, 1), id(tasks, 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"FROZEN", "SUCCEEDED"})
    void theTaskTableRefusesAStateThatNoQueryWouldFind(String state) {
        TaskRecord task = submit(task("mail").build(newest));
        assertThatExceptionOfType(DataAccessException.class)
                .isThrownBy(() -> corrupt("ha_task", "state = '" + state + "'", task))
                .withMessageMatching("(?is).*constraint.*");
    }

    /** Returns SQL for times that the columns accept, but that no task can have. */
    private List<String> impossibleTimes() {
        return switch (database()) {
            case POSTGRESQL -> List.of("'infinity'", "'200000-01-01'", "'1969-01-01'", "'-infinity'");
            case MYSQL -> List.of("'1969-01-01'", "'1000-01-01'", "'0001-01-01'");
            default -> List.of("'200000-01-01'", "'1969-01-01'", "'-200000-01-01'");
        };
    }

    @Test
    void aListSkipsRowsWithImpossibleSubmissionTimes() {
        TaskRecord honest = submit(task("mail").build(newest));
        for (String time : impossibleTimes()) {
            corrupt("ha_task", "submitted_at = " + time, submit(task("mail").build(newest)));
        }

        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 2)))
                .extracting(TaskRecord::id)
                .containsExactly(honest.id());
    }

    @Test
    void extremeNumbersInOneRowStopNoOtherTask() {
        register("w.1");
        List<String> changes = new ArrayList<>();
        for (long value : new long[] {Long.MAX_VALUE, Long.MAX_VALUE - 1, 1L << 40, -Long.MAX_VALUE, Long.MIN_VALUE}) {
            changes.add("claim_no = " + value);
        }
        for (String time : List.of("1000-01-01 00:00:00", "9999-12-31 00:00:00")) {
            jdbc.update(
                    "INSERT INTO ha_worker (cluster, id, node_id, incarnation, lease_until) VALUES ('shop', '%1$s', 'n', 'i', '%1$s')"
                            .formatted(time));
        }
        for (String column : List.of("submitted_at", "due_at", "expires_at", "ended_at", "failed_at")) {
            impossibleTimes().forEach(time -> changes.add(column + " = " + time));
            changes.add(column + " = '9999-12-30'");
        }
        for (String column : List.of("priority", "max_attempts", "attempts_before", "failures", "node_deaths")) {
            changes.addAll(List.of(column + " = " + Integer.MAX_VALUE, column + " = " + Integer.MIN_VALUE));
        }
        for (String change : changes) {
            for (String state : List.of(
                    "state = 'PENDING'",
                    "state = 'RUNNING', worker_id = 'gone', running_attempt = '[[1,\"n9\",0,0,null,null,null,\"RERUN\",false]]'",
                    change.startsWith("ended_at") ? "state = 'FAILED'" : "state = 'FAILED', ended_at = '2000-01-01'")) {
                corrupt("ha_task", state + ", " + change, submit(task("mail").build(newest)));
            }
        }
        TaskRecord honest = submit(task("mail").build(newest));

        // Lists come last, because they quarantine the rows that the other statements must survive.
        assertThat(newest.counts().oldestDue(name -> true)).isPositive();
        assertThat(newest.waiting()).isNotEmpty();
        assertThat(newest.failureChecksums(100)).isNotEmpty();
        assertThat(newest.failedRuns("mail", 100)).isNotEmpty();
        assertThat(newest.claim(request("w.1", ALL, 200)))
                .extracting(TaskRecord::id)
                .contains(honest.id());
        newest.workers().release("w.1");
        newest.workers().expire(newest.now().plusSeconds(60));
        Instant now = newest.now();
        assertThat(TestWrites.writeAll(
                        newest,
                        newest.abandoned(200).stream()
                                .map(task -> Transitions.markLost(task, now, "lost", 3))
                                .toList()))
                .containsOnly(true);
        TestWrites.writeAll(
                newest,
                newest.outdated(200).stream()
                        .map(task -> Transitions.markExpired(task, now))
                        .toList());
        newest.runMaintenance();
        assertThat(newest.prune(now.minusSeconds(60), 200)).isPositive();
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 200)))
                .extracting(TaskRecord::id)
                .contains(honest.id());
        assertThat(find(honest.id()).state() == TaskState.RUNNING).isFalse();
    }

    @Test
    void aRowWhoseIdIsInTheHistoryIsQuarantinedAndTheOthersFinish() {
        TaskRecord old = change(Transitions.cancel(submit(task("mail").build(newest)), newest.now()));
        TaskRecord planted = submit(task("mail").build(newest));
        TaskRecord honest = submit(task("mail").build(newest));
        corrupt("ha_task_history", "id = '" + planted.id() + "'", old);
        assertThat(newest.summaries(List.of(planted.id()))).hasSize(1);

        assertThat(TestWrites.writeAll(
                        newest,
                        List.of(Transitions.cancel(planted, newest.now()), Transitions.cancel(honest, newest.now()))))
                .endsWith(true);

        assertThat(jdbc.queryForObject("SELECT state FROM ha_task", String.class))
                .isEqualTo("QUARANTINED");
        assertThat(jdbc.queryForList("SELECT state FROM ha_task_history", String.class))
                .containsExactly("CANCELLED", "CANCELLED");
    }

    private void corrupt(String table, String how, TaskRecord task) {
        assertThat(jdbc.update("UPDATE " + table + " SET " + how + " WHERE id = ?", task.id()))
                .isEqualTo(1);
    }

    private static String id(List<TaskRecord> tasks, int index) {
        return tasks.get(index).id();
    }

    @Test
    @NewTables
    void aRemovedVersionIsReportedAndEndsNoLease() {
        newest.workers().register("w.1", "n1", "w", LEASE);
        jdbc.update("UPDATE ha_schema SET version = version + 1000");
        assertThatExceptionOfType(SchemaException.class)
                .isThrownBy(newest::checkVersion)
                .withMessageContainingAll("lists the versions", "1001", "Deploy the release");
        // After an error about a table, the store checks all tables again.
        jdbc.execute("ALTER TABLE ha_control RENAME COLUMN paused TO halted");
        assertThatExceptionOfType(SchemaException.class)
                .isThrownBy(newest::paused)
                .withMessageContaining("restore it");
        assertThatExceptionOfType(SchemaException.class)
                .isThrownBy(newest::paused)
                .withMessageContaining("Deploy the release");

        assertThat(newest.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.RENEWED);

        jdbc.execute("ALTER TABLE ha_control RENAME COLUMN halted TO paused");
        jdbc.update("UPDATE ha_schema SET version = version - 1000");
        newest.checkVersion();
    }

    @Test
    @NewTables
    void onlyTheStartNeedsAListedVersion() {
        newest.checkVersion();
        TABLES.forEach(table -> jdbc.execute("DELETE FROM " + table));

        newest.checkVersion();
        // After an error about a table, the store checks all tables again.
        jdbc.execute("ALTER TABLE ha_control RENAME COLUMN paused TO halted");
        assertThatExceptionOfType(SchemaException.class).isThrownBy(newest::paused);
        jdbc.execute("ALTER TABLE ha_control RENAME COLUMN halted TO paused");
        transaction.executeWithoutResult(status -> submit(task("mail").build(newest)));

        assertThat(pending(newest)).hasSize(1);
        if (database() != Database.H2) {
            try (JdbcTaskStore starting = new JdbcTaskStore(pool, settings())) {
                assertThatThrownBy(starting::afterPropertiesSet).hasMessageContaining("is missing or empty");
            }
        }
    }

    /** Uses a loop, because a parameterized test would start a store again for each table. */
    @Test
    void aMissingTableIsNamedWithTheScriptThatMakesIt() {
        TABLES.forEach(this::assertAbsenceIsReported);
    }

    private void assertAbsenceIsReported(String table) {
        jdbc.execute("DROP TABLE " + table);
        String script = database().latestScript();
        if (database() != Database.H2) {
            try (JdbcTaskStore starting = new JdbcTaskStore(pool, settings())) {
                assertThatExceptionOfType(SchemaException.class)
                        .as("the start without %s", table)
                        .isThrownBy(starting::afterPropertiesSet)
                        .withMessageContaining("ledger")
                        .withMessageContaining(script);
            }
        }
        if (table.equals("ha_task")) {
            assertThatExceptionOfType(SchemaException.class)
                    .isThrownBy(() -> submit(task("mail").build(newest)))
                    .withMessageContaining(script);
        }
        database().runScripts(pool, "ha_");
    }

    @Test
    void aDatabaseThatKeepsAStatementWaitingIsGivenUp() {
        TaskRecord task = submit(task("mail").build(newest));
        try (HikariDataSource own = newPool(dataSource())) {
            if (database() == Database.H2) {
                own.setConnectionInitSql("SET LOCK_TIMEOUT 1500"); // Nothing else ends its wait for a row.
            }
            JdbcTaskStore hasty = open(own, settings(Duration.ofSeconds(1)));
            transaction.executeWithoutResult(status -> {
                jdbc.queryForList("SELECT id FROM ha_task FOR UPDATE");
                assertThatThrownBy(() -> inOtherThread(
                                () -> TestWrites.write(hasty, Transitions.cancel(task, task.submittedAt()))))
                        .hasCauseInstanceOf(StoreUnavailableException.class)
                        .hasMessageContaining("ledger")
                        .hasMessageContaining("statement-timeout");
            });
        }
        change(Transitions.cancel(task, newest.now()));
    }

    @Test
    void theStoreWorksWhileTheApplicationHoldsEveryConnectionOfItsPool() throws Exception {
        try (HikariDataSource small = newPool(dataSource())) {
            small.setMaximumPoolSize(1);
            try (Connection taken = small.getConnection()) {
                JdbcTaskStore store = open(small, settings());
                store.afterPropertiesSet();
                store.workers().register("w.1", "n1", "i1", LEASE);
                store.submit(List.of(task("mail").build(store)));
                TaskRecord claimed =
                        store.reserved().claim(request("w.1", ALL, 1)).get(0);

                assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.RENEWED);
                assertThat(TestWrites.write(store.reserved(), Transitions.markSucceeded(claimed, store.now(), "1")))
                        .isTrue();
                assertThat(taken.isValid(10)).isTrue();
            }
        }
    }

    @Test
    void missingTablesAreCreatedUnderAnyNameOnceTheDatabaseIsReachable() {
        AtomicBoolean reachable = new AtomicBoolean();
        DataSource late = new DelegatingDataSource(dataSource()) {
            @Override
            public Connection getConnection() throws SQLException {
                if (!reachable.get()) {
                    throw new SQLException("Connection refused", "08001");
                }
                return super.getConnection();
            }
        };
        String table = "late" + System.nanoTime() % 1_000_000;
        JdbcTaskStore store = open(
                late,
                new JdbcStoreSettings(
                        "ledger",
                        table + "_",
                        "shop",
                        1000,
                        Duration.ofSeconds(30),
                        true,
                        Encryption.NONE,
                        false,
                        false));
        store.afterPropertiesSet();

        reachable.set(true);
        eventually(
                () -> assertThatNoException().isThrownBy(() -> store.workers().register("w.1", "n1", "i1", LEASE)));
        store.submit(List.of(task("mail").build(store)));

        assertThat(store.claim(request("w.1", ALL, 1))).hasSize(1);
        assertThat(jdbc.queryForList("SELECT version FROM " + table + "_schema", Integer.class))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, settings().schema().version())
                                .boxed()
                                .toList());
    }

    // Helpers

    List<String> ids(String table) {
        return jdbc.queryForList("SELECT id FROM " + table, String.class);
    }

    static <T> T inOtherThread(java.util.concurrent.Callable<T> work) {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            return thread.submit(work).get(60, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(
                    e.getCause() == null ? e.toString() : e.getCause().getMessage(), e.getCause());
        } finally {
            thread.shutdownNow();
        }
    }

    static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Nested
    class ScheduleTransactionTest extends ScheduleTransactionConformanceTest {

        @Override
        JdbcTemplate jdbc() {
            return jdbc;
        }
    }

    @Nested
    class ScheduleTableTest extends ScheduleTableConformanceTest {

        @Override
        JdbcTemplate jdbc() {
            return jdbc;
        }
    }
}

package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.health.DatabaseOutages;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.postgresql.Vacuum;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseProxy;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.InterceptedDataSource;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.jdbc.ReadOnlySessions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionTemplate;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class PostgreSqlTaskStoreTest extends DatabaseServerTaskStoreTest {

    PostgreSqlTaskStoreTest(DatabaseServer server) {
        super(server);
    }

    @Override
    Database database() {
        return Database.POSTGRESQL;
    }

    @Override
    String commit() {
        return "\0COMMIT\0";
    }

    @Override
    String lastRequestOfAChange(TaskRecord task) {
        return task.id(); // One statement, which commits by itself.
    }

    @Override
    DataSource dataSource() {
        // Otherwise the driver tries for ten seconds to cancel a statement on an unresponsive server.
        return server.dataSource("options=-c%20TimeZone=Asia/Tokyo&cancelSignalTimeout=3");
    }

    @Test
    void theStatementsOfALazyConnectionAreLimitedUnlessTheMethodCouldStillRouteIt() {
        AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
            @Override
            protected String determineCurrentLookupKey() {
                return "main";
            }
        };
        router.setTargetDataSources(Map.of("main", pool));
        router.afterPropertiesSet();

        assertThat(statementTimeoutOfATask(new LazyConnectionDataSourceProxy(pool)))
                .isEqualTo("1min");
        assertThat(statementTimeoutOfATask(new LazyConnectionDataSourceProxy(router)))
                .isEqualTo("0");
    }

    private String statementTimeoutOfATask(DataSource source) {
        return new TransactionTemplate(new DataSourceTransactionManager(source)).execute(_ -> {
            newest.journal().currentTransaction().limitStatements(Duration.ofMinutes(1));
            return new JdbcTemplate(source).queryForObject("SHOW statement_timeout", String.class);
        });
    }

    @Test
    void aTransactionThatTheServerEndsAfterItsTimeoutCountsAsAnOutage() {
        assumeTrue(jdbc.queryForObject("SHOW server_version_num", Integer.class) >= 170000, "Needs PostgreSQL 17");

        Throwable failure = catchThrowable(() -> new JdbcTemplate(dataSource())
                .execute("BEGIN; SET LOCAL transaction_timeout = '500ms'; SELECT pg_sleep(60)"));

        assertThat(failure).hasStackTraceContaining("transaction timeout");
        assertThat(DatabaseOutages.caused(Outcome.Failed.of(failure))).isTrue();
    }

    @Test
    void periodicReadsNeedFewStatementsForManyNames() {
        AtomicInteger statements = new AtomicInteger();
        JdbcTaskStore counted = open(new InterceptedDataSource(pool, statements::incrementAndGet), settings());
        List<String> names = IntStream.range(0, 120).mapToObj(i -> "job" + i).toList();
        List<TaskRecord> toFail = newest.submit(
                names.stream().map(name -> task(name).build(newest)).toList());
        TestWrites.writeAll(
                newest,
                toFail.stream()
                        .map(task -> Transitions.markExpired(task, newest.now()))
                        .toList());
        newest.submit(names.stream().map(name -> task(name).build(newest)).toList());
        FailureCache failures = new FailureCache();
        failures.refresh(counted, names);
        counted.now();

        statements.set(0);
        failures.refresh(counted, names);
        assertThat(failures.failures()).hasSameSizeAs(names);
        assertThat(statements).as("unchanged failures").hasValue(1);

        TaskCounts counts = counted.counts();
        assertThat(counts.byState()).containsEntry(TaskState.FAILED, 120L).containsEntry(TaskState.PENDING, 120L);
        assertThat(counts.oldestDueByTask()).containsOnlyKeys(names);
        assertThat(counted.waiting()).extracting(WaitingTasks::task).containsExactlyInAnyOrderElementsOf(names);
        assertThat(counted.list(new TaskQuery(null, Set.of(), null, 500))).hasSize(240);
        assertThat(counted.prune(Instant.EPOCH, 10)).isZero();
        assertThat(statements).as("counts, a list and the pruning").hasValueLessThan(40);
    }

    @Test
    void theStatementsOfAnAttemptNeedOneRoundTripEachWithAWarmDriver() {
        register("w.1");
        try (DatabaseProxy proxy = new DatabaseProxy(server);
                HikariDataSource remote = newPool(proxy.dataSource())) {
            JdbcTaskStore store = open(remote, settings());
            JournalStore journal = store.journal();
            Map<String, Long> fewestTrips = new HashMap<>();
            // The minimum leaves out occasional statements, such as the pool's check of a connection.
            BiConsumer<String, BooleanSupplier> count = (name, work) -> {
                long before = proxy.roundTrips();
                assertThat(work.getAsBoolean()).as(name).isTrue();
                fewestTrips.merge(name, proxy.roundTrips() - before, Math::min);
            };
            for (int round = 0; round < 20; round++) {
                if (round == 15) {
                    fewestTrips.clear(); // The driver has now prepared the statements on the server.
                    // The driver writes BEGIN separately and does not wait, but a fast response would count as a trip.
                    proxy.delay(Duration.ofMillis(20));
                }
                newest.submit(List.of(task("mail").build(newest), task("mail").build(newest)));
                List<TaskRecord> tasks = new ArrayList<>();
                count.accept("claim", () -> tasks.addAll(store.claim(request("w.1", ALL, 2))));
                for (JournalStore.Kind kind : JournalStore.Kind.values()) {
                    List<JournalStore.Entry> entries = tasks.stream()
                            .map(task -> new JournalStore.Entry(task, kind, "1", 0))
                            .toList();
                    count.accept(kind.name(), () -> journal.write(entries).size() == 2);
                }
                TaskRecord task = tasks.get(0);
                List<TaskRecord> run = claimNew(100);
                new TransactionTemplate(new DataSourceTransactionManager(remote)).executeWithoutResult(status -> {
                    JournalStore.TaskTransaction own = journal.currentTransaction();
                    count.accept("lock", () -> own.keepClaims(List.of(task)));
                    count.accept("numbered checkpoint", () -> own.saveCheckpoint(checkpoint(task, "2")) == 2);
                    count.accept("success", () -> own.storeSuccesses(succeeded(List.of(task))));
                    count.accept("locks of a run", () -> own.keepClaims(run));
                    count.accept("successes of a run", () -> own.storeSuccesses(succeeded(run)));
                });
            }

            assertThat(fewestTrips.entrySet())
                    .filteredOn(trips -> trips.getValue() != 1)
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "SET", "SET LOCAL"})
    void aRunReusesItsPlansAndKeepsThePlannerSettingsOfTheApplication(String set) {
        try (HikariDataSource single = newPool(server.dataSource("prepareThreshold=1"))) {
            single.setMaximumPoolSize(1);
            JdbcTaskStore store = open(single, settings());
            store.afterPropertiesSet();
            JdbcTemplate application = new JdbcTemplate(single);
            Supplier<String> planner = () -> application.queryForObject(
                    "SELECT current_setting('plan_cache_mode') || ' ' || current_setting('enable_seqscan')",
                    String.class);
            String defaults = planner.get();
            String chosen = set.isEmpty() ? defaults : "force_custom_plan off";

            for (int size : List.of(1, 3, 1, 3)) {
                List<TaskRecord> run = claimNew(size);
                new TransactionTemplate(new DataSourceTransactionManager(single)).executeWithoutResult(_ -> {
                    if (!set.isEmpty()) {
                        application.execute(set + " plan_cache_mode = force_custom_plan");
                        application.execute(set + " enable_seqscan = off");
                    }
                    JournalStore.TaskTransaction own = store.journal().currentTransaction();
                    assertThat(own.keepClaims(run)).isTrue();
                    assertThat(planner.get()).isEqualTo(chosen);
                    assertThat(own.storeSuccesses(succeeded(run))).isTrue();
                    assertThat(planner.get()).isEqualTo(chosen);
                });
                assertThat(planner.get()).isEqualTo(set.equals("SET") ? chosen : defaults);
            }

            String plans = """
                    SELECT generic_plans || ' reused, ' || custom_plans || ' new' FROM pg_prepared_statements
                    WHERE statement LIKE '%NOT cancel_requested%' AND statement NOT LIKE '%pg_prepared_statements%'
                    """;
            assertThat(application.queryForList(plans, String.class)).hasSize(4).containsOnly("2 reused, 0 new");
        }
    }

    @Test
    void aDatabaseWithoutUnicodeIsRefusedAtStartup() {
        jdbc.execute("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
        DataSource latin = new DriverManagerDataSource(server.url().replaceFirst("\\w+$", "latin"), server.user(), "");
        emptyTables(latin, database());

        assertThatThrownBy(open(latin, settings())::afterPropertiesSet).hasMessageContainingAll("LATIN1", "UTF8");
    }

    @Test
    void theStoreWorksWhenTheDriverRewritesBatchedInserts() {
        try (HikariDataSource rewriting = newPool(server.dataSource("reWriteBatchedInserts=true"))) {
            JdbcTaskStore store = open(rewriting, settings());
            submit(task("mail").idempotencyKey("k2").build(newest));
            List<TaskRecord> kept = store.submit(IntStream.range(0, 5)
                    .mapToObj(i -> task("mail").idempotencyKey("k" + i).build(store))
                    .toList());
            List<TaskRecord> stored = pending(newest);
            assertThat(stored)
                    .map(TaskRecord::withoutValues)
                    .containsExactlyInAnyOrderElementsOf(
                            kept.stream().map(TaskRecord::withoutValues).toList());
            assertThat(TestWrites.writeAll(
                            store,
                            stored.stream()
                                    .map(task -> Transitions.cancel(task, store.now()))
                                    .toList()))
                    .containsOnly(true);
        }
    }

    @Test
    void tasksInsertedByOneStatementKeepTheirEqualAndDifferentValues() {
        Builder plain = task("mail");
        Builder other = task("report").arguments("[1]").maxAttempts(3).timeToLive(Duration.ofDays(1));
        for (List<Builder> bulk : List.of(List.of(other, other), List.of(plain, plain, other), List.of(other, plain))) {
            List<TaskRecord> kept =
                    newest.submit(bulk.stream().map(task -> task.build(newest)).toList());
            assertThat(newest.find(kept.stream().map(TaskRecord::id).toList()))
                    .containsExactlyInAnyOrderElementsOf(kept);
        }
    }

    @Test
    @NewTables
    void aClaimKeepsRowsOnTheirPagesSoThatTheirArgumentsAreNotLoggedAgain() {
        jdbc.execute("TRUNCATE ha_task");
        register("w.1");
        newest.submit(IntStream.range(0, 20)
                .mapToObj(i -> task("mail").arguments("x".repeat(1000)).build(newest))
                .toList());
        String pages = "SELECT (ctid::text::point)[0] FROM ha_task ORDER BY id";
        List<Integer> before = jdbc.queryForList(pages, Integer.class);

        assertThat(newest.claim(request("w.1", ALL, 20))).hasSize(20);

        assertThat(jdbc.queryForList(pages, Integer.class)).isEqualTo(before);
    }

    @Test
    void theTablesCanHaveOtherNamesInASchemaOfTheirOwn() {
        jdbc.execute("CREATE SCHEMA IF NOT EXISTS ops");
        JdbcTaskStore store = open(
                pool,
                new JdbcStoreSettings(
                        "ledger",
                        "ops.job_",
                        "shop",
                        1000,
                        Duration.ofSeconds(30),
                        Schema.Mode.CREATE,
                        Encryption.NONE,
                        false));
        store.afterPropertiesSet();
        TaskRecord task = store.submit(List.of(task("mail").build(store))).get(0);
        assertThat(pending(store)).containsExactly(task);
        assertThat(pending(newest)).isEmpty();
    }

    @Test
    void aChangeThatWaitedForAnotherAppliesItsRuleToTheNewRow() throws Exception {
        String id = submit(task("mail").build(newest)).id();
        try (Connection other = pool.getConnection()) {
            other.setAutoCommit(false);
            other.createStatement().execute("UPDATE ha_task SET failures = 1");
            Future<?> waiting =
                    CompletableFuture.runAsync(() -> newest.change(id, task -> task.edit(draft -> draft.failures++)));
            eventually(() -> assertThat(jdbc.queryForList("SELECT pid FROM pg_locks WHERE NOT granted"))
                    .isNotEmpty());
            other.commit();
            other.setAutoCommit(true);
            waiting.get(30, TimeUnit.SECONDS);
        }
        assertThat(find(id).failures()).isEqualTo(2);
    }

    @Test
    @NewTables
    void aKilledConnectionGivesAllSubmittersOfAGroupAnUnknownOutcome() {
        jdbc.execute("CREATE OR REPLACE FUNCTION die() RETURNS trigger LANGUAGE plpgsql AS"
                + " 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60); RETURN NULL; END'");
        jdbc.execute("CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON ha_task INITIALLY DEFERRED"
                + " FOR EACH ROW WHEN (NEW.task = 'fatal') EXECUTE FUNCTION die()");
        List<TaskRecord> group =
                List.of(task("mail").build(newest), task("fatal").build(newest));

        assertOnlyTheSharedCommitFails(newest, group);

        assertThat(newest.find(group.stream().map(TaskRecord::id).toList())).isEmpty();
    }

    @Test
    void aLostResponseGivesAllSubmittersOfAGroupAnUnknownOutcome() {
        List<TaskRecord> group =
                List.of(task("mail").build(newest), task("mail").build(newest));
        try (DatabaseProxy relay = new DatabaseProxy(server);
                HikariDataSource lossy = newPool(relay.dataSource())) {
            relay.loseAnswerTo(group.get(1).id());

            JdbcTaskStore store = open(lossy, settings());
            store.afterPropertiesSet();
            assertOnlyTheSharedCommitFails(store, group);
        }

        eventually(
                () -> assertThat(newest.find(group.stream().map(TaskRecord::id).toList()))
                        .hasSameSizeAs(group));
    }

    @Test
    void aNodeThatStartsDoesNotWaitForAnOpenSubmission() {
        JdbcStoreSettings creating = new JdbcStoreSettings(
                "ledger", "ha_", "shop", 1000, Duration.ofSeconds(30), Schema.Mode.CREATE, Encryption.NONE, false);
        transaction.executeWithoutResult(status -> {
            submit(task("mail").build(newest));
            assertThat(inOtherThread(() -> open(pool, creating).paused())).isEmpty();
        });
    }

    @Test
    void leasesResultsAndOtherSubmissionsDoNotWaitBehindSubmissionsOfALockedKey() {
        register("w.1");
        submit(task("mail").build(newest));
        List<Future<?>> blocked = new ArrayList<>();
        transaction.executeWithoutResult(status -> {
            submit(task("mail").idempotencyKey("k").build(newest));
            IntStream.range(0, 20)
                    .mapToObj(i -> task("mail").idempotencyKey("k").build(newest))
                    .toList()
                    .forEach(task -> startSubmitter(newest, task, blocked));
            eventually(() -> assertThat(jdbc.queryForList("SELECT pid FROM pg_locks WHERE NOT granted"))
                    .hasSize(3));

            assertThat(inOtherThread(() -> {
                        TaskStore reserved = newest.reserved();
                        TaskRecord claimed =
                                reserved.claim(request("w.1", ALL, 1)).get(0);
                        return newest.workers().renew("w.1", LEASE, 0) == RenewalResult.RENEWED
                                && TestWrites.write(reserved, Transitions.markSucceeded(claimed, reserved.now(), "1"));
                    }))
                    .isTrue();
            assertThat(inOtherThread(() -> submit(task("mail").build(newest))).state())
                    .isEqualTo(TaskState.PENDING);
            assertThat(blocked).noneMatch(Future::isDone);
        });
        blocked.forEach(answer -> assertThat(answer).succeedsWithin(Duration.ofSeconds(30)));
    }

    @Test
    void connectionsThatTurnedReadOnlyAreReplaced() {
        ReadOnlySessions sessions = new ReadOnlySessions(dataSource());
        try (HikariDataSource failingOver = newPool(sessions)) {
            JdbcTaskStore store = open(failingOver, settings());
            store.workers().register("w.1", "n1", "i1", LEASE);
            store.submit(List.of(task("mail").build(store)));
            assertThat(store.reserved().claim(request("w.1", ALL, 1))).hasSize(1);

            sessions.demoteOpenSessions();

            assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.RENEWED);
            store.submit(List.of(task("mail").build(store)));
            assertThat(store.reserved().claim(request("w.1", ALL, 1))).hasSize(1);
        }
    }

    /**
     * Submits each task of the group on its own thread while all writers wait for a lock, so that the tasks share a
     * commit.
     */
    private void assertOnlyTheSharedCommitFails(TaskStore store, List<TaskRecord> group) {
        List<TaskRecord> early = IntStream.range(0, GroupCommit.DIRECT_SUBMITTERS + 1)
                .mapToObj(i -> task("mail").build(newest))
                .toList();
        List<Future<?>> alone = new ArrayList<>();
        List<Future<?>> together = new ArrayList<>();
        transaction.executeWithoutResult(status -> {
            jdbc.execute("LOCK TABLE ha_task");
            String waiting = "SELECT pid FROM pg_locks WHERE relation = 'ha_task'::regclass AND NOT granted";
            for (TaskRecord task : early) {
                startSubmitter(store, task, alone);
                eventually(() -> assertThat(jdbc.queryForList(waiting)).hasSameSizeAs(alone));
            }
            for (TaskRecord task : group) {
                Thread submitter = startSubmitter(store, task, together);
                eventually(() -> assertThat(LockSupport.getBlocker(submitter)).isNotNull());
            }
        });

        together.forEach(answer -> assertThat(answer)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withCauseInstanceOf(StoreUnavailableException.class)
                .withMessageContaining("may or may not have taken effect"));
        alone.forEach(answer -> assertThat(answer).succeedsWithin(Duration.ofSeconds(30)));
        assertThat(store.find(early.stream().map(TaskRecord::id).toList())).hasSameSizeAs(early);
    }

    private static Thread startSubmitter(TaskStore store, TaskRecord task, List<Future<?>> answers) {
        FutureTask<?> answer = new FutureTask<>(() -> store.submit(List.of(task)));
        answers.add(answer);
        Thread thread = new Thread(answer);
        thread.start();
        return thread;
    }

    @Test
    @NewTables
    void aPlanForAnAlmostEmptyTableIsDroppedSoonAfterTheTableHasGrown() {
        jdbc.execute("ALTER TABLE ha_task SET (autovacuum_enabled = false)");
        List<String> ids = List.of(submit(task("mail").build(newest)).id());
        jdbc.execute("ANALYZE ha_task");
        RecordingDataSource recording = new RecordingDataSource(dataSource());
        try (HikariDataSource recorded = newPool(recording)) {
            JdbcTaskStore store = open(recorded, settings());
            IntStream.range(0, 20).forEach(i -> store.find(ids));
            JdbcTemplate own = new JdbcTemplate(new SingleConnectionDataSource(recording.connections.get(0), true));
            String name = own.queryForObject(
                    "SELECT name FROM pg_prepared_statements WHERE statement LIKE '%UNION ALL%'", String.class);
            String explain = "EXPLAIN EXECUTE \"" + name + "\" ('x', 'x')";
            assertThat(own.queryForList(explain).toString()).contains("Seq Scan on ha_task ");

            newest.submit(IntStream.range(0, 3000)
                    .mapToObj(i -> task("mail").build(newest))
                    .toList());

            eventually(() -> {
                store.find(ids);
                assertThat(own.queryForList(explain).toString()).doesNotContain("Seq Scan on ha_task ");
            });
        }
    }

    @Test
    void anIdleStoreKeepsItsPlansUntilItClaimsTheWorkOfAnotherNode() {
        register("w.1");
        RecordingDataSource recording = new RecordingDataSource(dataSource());
        try (HikariDataSource recorded = newPool(recording)) {
            JdbcTaskStore store = open(recorded, settings());
            // Longer than the two seconds for which plans are kept. A slow statement starts this time again.
            Awaitility.await()
                    .during(Duration.ofMillis(2200))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> {
                        recording.plainStatements.clear();
                        store.claim(request("w.1", ALL, 1));
                        return !recording.plainStatements.contains("DISCARD PLANS");
                    });

            submit(task("mail").build(newest));
            assertThat(store.claim(request("w.1", ALL, 1))).hasSize(1);
            store.claim(request("w.1", ALL, 1));

            assertThat(recording.plainStatements).contains("DISCARD PLANS");
        }
    }

    @Test
    @NewTables
    void afterABurstClaimsAreNeitherPlannedAgainNorCompiled() {
        register("w.1");
        jdbc.execute("""
                CREATE OR REPLACE FUNCTION refuse_jit() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN ASSERT NOT current_setting(''jit'')::bool; RETURN NULL; END';
                CREATE TRIGGER refuse_jit BEFORE UPDATE ON ha_task EXECUTE FUNCTION refuse_jit()
                """);
        RecordingDataSource recording = new RecordingDataSource(dataSource());
        try (HikariDataSource recorded = newPool(recording)) {
            JdbcTaskStore store = open(recorded, settings());
            store.submit(IntStream.range(0, 3000)
                    .mapToObj(i -> task("mail").build(store))
                    .toList());
            IntStream.range(0, 20)
                    .forEach(
                            i -> assertThat(store.claim(request("w.1", ALL, 5))).hasSize(5));

            List<JdbcTemplate> sessions = recording.connections.stream()
                    .map(connection -> new JdbcTemplate(new SingleConnectionDataSource(connection, true)))
                    .toList();
            String plans = "SELECT custom_plans FROM pg_prepared_statements WHERE statement LIKE '%SKIP LOCKED%'";
            assertThat(sessions)
                    .flatMap(session -> session.queryForList(plans, Long.class))
                    .containsOnly(0L);
            assertThat(sessions)
                    .as("the settings end with the claim")
                    .map(session -> session.queryForObject("SHOW plan_cache_mode", String.class))
                    .containsOnly("auto");
        } finally {
            jdbc.execute("DROP FUNCTION refuse_jit CASCADE");
        }
    }

    @Test
    void aConnectionOfTheApplicationKeepsNoPlanOfAQuery() {
        transaction.executeWithoutResult(status -> {
            IntStream.range(0, 20)
                    .forEach(
                            i -> submit(task("mail").idempotencyKey("k" + i / 2).build(newest)));

            assertThat(jdbc.queryForList("SELECT statement FROM pg_prepared_statements", String.class))
                    .filteredOn(statement -> statement.contains("ha_task"))
                    .isNotEmpty()
                    .allMatch(statement -> statement.startsWith("INSERT"));
        });
    }

    @Test
    @NewTables
    void besideAnOldTransactionClaimsSkipDeadRowsButMissNoTask() throws Exception {
        register("w.1");
        int dead = Vacuum.MIN_DEAD_ROWS + 1000;
        try (Connection old = dataSource().getConnection()) {
            old.setAutoCommit(false);
            old.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            JdbcTemplate report = new JdbcTemplate(new SingleConnectionDataSource(old, true));
            Integer pid = report.queryForObject("SELECT pg_backend_pid() AS secret", Integer.class);
            assertThat(newest.checkCleanup()).isNull();
            // A session publishes its counters at the latest when it ends.
            new JdbcTemplate(dataSource()).execute("""
                    INSERT INTO ha_task (cluster, id, task, state, submitted_at, submitted_by, due_at, max_attempts,
                                         attempts_before, node_deaths, cancel_requested, arguments, attempts)
                    SELECT 'shop', n, 'mail', 'PENDING', now(), 'n1', to_timestamp(n), 1, 0, 0, FALSE, '[]', '[]' FROM generate_series(1, %d) n;
                    DELETE FROM ha_task
                    """.formatted(dead));
            try (HikariDataSource own = newPool(dataSource());
                    JdbcTaskStore store = new JdbcTaskStore(own, settings())) {
                eventually(() -> assertThat(store.checkCleanup())
                        .isNotNull()
                        .extracting(CleanupBlocker::holder)
                        .asString()
                        .contains("session with pid " + pid + " ")
                        .doesNotContain("secret"));
                for (int i = 0; i < 40; i++) {
                    store.submit(List.of(task("mail").build(store)));
                    eventually(() ->
                            assertThat(store.claim(request("w.1", ALL, 5))).hasSize(1));
                }
                TaskRecord late = submit(task("mail").build(newest));
                jdbc.update("UPDATE ha_task SET due_at = TIMESTAMP '2000-01-01 00:00:00' WHERE id = ?", late.id());
                eventually(() -> assertThat(store.claim(request("w.1", ALL, 5))).hasSize(1));

                // Another node recovers a task whose due time is far before the position of this node.
                register("w.2");
                assertThat(store.abandoned(10, Set.of())).isEmpty();
                store.claim(request("w.1", ALL, 5));
                newest.workers().release("w.2");
                newest.change(late.id(), task -> Transitions.markLost(task, newest.now(), "Died.", 3));
                assertThat(store.abandoned(10, Set.of())).isEmpty();
                assertThat(store.claim(request("w.1", ALL, 5)))
                        .extracting(TaskRecord::id)
                        .containsExactly(late.id());
            }
            eventually(() -> assertThat(jdbc.queryForObject(
                            "SELECT idx_tup_read FROM pg_stat_user_indexes WHERE indexrelname = 'ha_task_ready'",
                            Long.class))
                    .isBetween(2L * dead, 30L * dead));

            eventually(() -> assertThat(newest.checkCleanup()).isNotNull());
            old.rollback();
            assertThat(newest.checkCleanup()).isNull();
        }
    }

    /** Also covers a table whose statistics are missing or outdated. */
    @Test
    @NewTables
    void theFirstTasksAreFoundWithoutSortingAll() {
        newest.submit(IntStream.range(0, 3000)
                .mapToObj(i -> task("mail").build(newest))
                .toList());
        register("w.1");
        jdbc.execute("SELECT pg_stat_reset()");
        newest.claim(request("w.1", ALL, 5));
        eventually(() -> {
            jdbc.execute("SELECT pg_stat_clear_snapshot()");
            assertThat(jdbc.queryForObject(
                            "SELECT idx_tup_read FROM pg_stat_user_indexes WHERE indexrelname = 'ha_task_ready'",
                            Long.class))
                    .isBetween(5L, 100L);
        });
    }

    @Test
    void forcedBinaryTransferIsNamedAtStartup() {
        assertThatThrownBy(open(server.dataSource("prepareThreshold=-1"), settings())::afterPropertiesSet)
                .isInstanceOf(SchemaException.class)
                .hasMessageContaining("prepareThreshold=-1");
    }

    /** The driver prepares a statement on the server from its fifth execution. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "prepareThreshold=0",
                "prepareThreshold=1",
                "prepareThreshold=-1&preferQueryMode=simple",
                "preferQueryMode=simple",
                "preferQueryMode=extendedForPrepared",
                "preferQueryMode=extendedCacheEverything",
                "binaryTransfer=false",
                "autosave=always&cleanupSavepoints=true",
                "autosave=conservative",
                "reWriteBatchedInserts=true"
            })
    void tasksRunWithOtherSettingsOfTheDriver(String parameters) {
        try (HikariDataSource own = newPool(server.dataSource(parameters))) {
            JdbcTaskStore configured = open(own, settings());
            configured.afterPropertiesSet();
            configured.workers().register("w.9", "n9", "i9", Duration.ofMinutes(5));
            for (int round = 0; round < 7; round++) {
                configured.submit(
                        List.of(task("mail").build(configured), task("mail").build(configured)));
                List<TaskRecord> claimed = configured.claim(request("w.9", ALL, 10));
                assertThat(claimed).hasSize(2);
                assertThat(TestWrites.write(
                                configured, Transitions.markSucceeded(claimed.get(0), configured.now(), "1")))
                        .isTrue();
                TaskRecord task = claimed.get(1);
                List<TaskRecord> run = claimNew(2);
                new TransactionTemplate(new DataSourceTransactionManager(own)).executeWithoutResult(status -> {
                    JournalStore.TaskTransaction ofTask = configured.journal().currentTransaction();
                    assertThat(ofTask.keepClaims(List.of(task))).isTrue();
                    assertThat(ofTask.saveCheckpoint(checkpoint(task, "2"))).isEqualTo(1);
                    assertThat(ofTask.storeSuccesses(succeeded(List.of(task)))).isTrue();
                    assertThat(ofTask.keepClaims(run)).isTrue();
                    assertThat(ofTask.storeSuccesses(succeeded(run))).isTrue();
                });
            }
        }
    }
}

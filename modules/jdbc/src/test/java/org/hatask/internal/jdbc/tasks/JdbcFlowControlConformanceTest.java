package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.jdbc.tasks.JdbcTaskStoreFixture.settings;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.NodeLoss;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.ConnectionQuota;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.claim.TestLocks;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests flow control with the application's transactions, the lock, and rows that were changed by hand. */
abstract class JdbcFlowControlConformanceTest extends FlowControlConformanceTest {

    private static final TaskLimit ORDERED = new TaskLimit("mail", Set.of("mail"), 0, null, false, true);

    private static final String LOCK = "SELECT name FROM ha_control WHERE cluster = 'shop' AND name = ? FOR UPDATE";

    private final AtomicInteger retries = new AtomicInteger();
    private final Database database;
    private final HikariDataSource pool;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transaction;
    private final JdbcTaskStore store;

    JdbcFlowControlConformanceTest(Database database, DataSource dataSource) {
        this.database = database;
        pool = JdbcTaskStoreFixture.newPool(dataSource);
        jdbc = new JdbcTemplate(pool);
        transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        store = new JdbcTaskStore(pool, settings());
    }

    @Override
    protected TaskStore newStore() {
        JdbcTaskStoreFixture.emptyTables(pool, database);
        return store;
    }

    @Override
    protected TaskStore sameStore() {
        return new JdbcTaskStore(pool, settings());
    }

    @AfterEach
    void closePool() {
        store.close();
        pool.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"})
    void overlappingTransactionsDoNotWaitAndTheirTasksStartInTheOrderOfTheCommits(Isolation isolation) {
        transaction.setIsolationLevel(isolation.value());
        String early = submit("mail", "a");
        if (database == Database.POSTGRESQL) {
            jdbc.execute("ANALYZE ha_task"); // The planner now prefers to scan the table.
        }
        List<String> expected = new ArrayList<>();

        transaction.executeWithoutResult(status -> {
            List<String> own = new ArrayList<>(List.of(submit("mail", "a")));
            expected.add(onOtherThread(() -> transaction.execute(other -> submit("mail", "a"))));
            assertThat(onOtherThread(() -> runNext(ORDERED))).containsExactly(early);
            onOtherThread(store::runMaintenance);
            own.add(submit("mail", "a"));
            expected.addAll(own);
        });

        expected.forEach(id -> assertThat(runNext()).containsExactly(id));
    }

    @Test
    void savepointsAndSubmissionsDuringTheCommitKeepTheOrder() {
        TransactionTemplate nested = new TransactionTemplate(new DataSourceTransactionManager(pool));
        nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
        List<String> expected = new ArrayList<>();

        transaction.executeWithoutResult(status -> {
            nested.executeWithoutResult(inner -> {
                submit("mail", "a");
                inner.setRollbackOnly();
            });
            expected.add(submit("mail", "a"));
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    expected.add(submit("mail", "a"));
                }
            });
        });

        assertThat(expected).hasSize(2).allSatisfy(id -> assertThat(runNext()).containsExactly(id));
        assertThat(runNext()).isEmpty();
    }

    @Test
    void aLockedRowDelaysOnlyItsOwnTask() {
        TaskLimit single = new TaskLimit("mail", Set.of("mail"), 1, null, false, false);
        String locked = submit("mail", "a");
        String free = submit("mail", "a");

        transaction.executeWithoutResult(status -> {
            jdbc.update("UPDATE ha_task SET submitted_by = 'n2' WHERE id = ?", locked);
            assertThat(onOtherThread(() -> runNext(single))).containsExactly(free);
            status.setRollbackOnly();
        });

        assertThat(runNext(single)).containsExactly(locked);
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = "a")
    void aFrozenHolderOfALockDelaysOnlyItsTasksAndIsCutOff(String key) throws Exception {
        String limited = submit("mail", key);
        String plain = submit("plain", null);
        CompletableFuture<Boolean> holding = new CompletableFuture<>();
        CompletableFuture<Boolean> thawed = new CompletableFuture<>();
        ConnectionQuota own = new ConnectionQuota(ConnectionSource.of(pool), 1, ConnectionQuota.BorrowPolicy.RESERVED);
        try (TaskStoreConnections connections = new TaskStoreConnections(own, settings(), DatabaseChecks::run)) {
            Supplier<Boolean> freeze = () -> holding.complete(true) && thawed.join();
            Runnable hold = key == null
                    ? () -> TestLocks.hold(connections, "mail", freeze)
                    : () -> TestLocks.holdKey(connections, "mail", List.of(keyHashOf(limited)), freeze);
            Thread frozen = new Thread(() -> CompletableFuture.runAsync(hold, Runnable::run));
            frozen.start();
            try {
                holding.get(60, TimeUnit.SECONDS);
                List<String> started = new ArrayList<>(runNext());
                assertThat(started).contains(plain);
                if (database == Database.H2) { // H2 has no idle timeout.
                    assertThat(started).doesNotContain(limited);
                    thawed.complete(true);
                }
                await().atMost(Duration.ofSeconds(60)).until(() -> {
                    started.addAll(runNext());
                    return started.contains(limited);
                });
            } finally {
                thawed.complete(true);
                frozen.join();
            }
        }
    }

    @Test
    void aBusyLockAddsNoReadsToTheNextClaim() {
        ClaimRequest request = request(limit("mail", "mail"));
        submit("mail", "key");
        submit("mail", "key");
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        try (JdbcTaskStore other = new JdbcTaskStore(observed, settings())) {
            succeed(other.claim(request));
            assertThat(whileLocked("mail", () -> other.claim(request))).isEmpty();
            observed.statements.clear();

            assertThat(whileLocked("mail", () -> other.claim(request))).isEmpty();

            assertThat(observed.statements).noneMatch(sql -> sql.contains("ha_task_lane"));
        }
    }

    @Test
    void aClaimUnderAnotherLimitProceedsWhileALimitIsLocked() {
        TaskLimit[] limits = {limit("a", "mail"), limit("b", "bill")};
        String mail = submit("mail", "key");
        String bill = submit("bill", "key");

        assertThat(whileLocked("a", () -> runNext(limits))).containsExactly(bill);
        assertThat(retries).hasValue(1);
        assertThat(runNext(limits)).containsExactly(mail);
    }

    @ParameterizedTest
    @CsvSource({"a", "mail"})
    void aBusyLimitIsLeftOutOfASharedTransaction(String busy) {
        TaskLimit[] limits = {limit(busy, "mail"), limit("b", "bill"), limit("c", "plain")};
        String mail = submit("mail", null);
        List<String> others = List.of(submit("bill", null), submit("plain", null));

        assertThat(whileLocked(busy, () -> runNext(limits))).hasSameElementsAs(others);
        assertThat(runNext(limits)).containsExactly(mail);
    }

    @Test
    void corruptRowsOfOneLimitDoNotDelayAnotherLimit() {
        jdbc.update("INSERT INTO ha_control (cluster, name) VALUES ('shop', 'a ')");
        jdbc.update("UPDATE ha_task SET attempts = 'x' WHERE id = ?", submit("mail", null));
        String bill = submit("bill", null);

        assertThat(runNext(limit("a", "mail"), limit("b", "bill"))).containsExactly(bill);
    }

    @Test
    void limitsThatDoNotFitIntoOneRequestTakeTurnsWhateverTheirNumberOfKeys() {
        IntStream.range(0, 3).forEach(i -> submit("mail", "key" + i));
        submit("bill", null);
        ClaimRequest one = request(limit("a", "mail"), limit("b", "bill")).narrowedTo(Set.of("mail", "bill"), 1);

        List<TaskRecord> claimed = new ArrayList<>(store.claim(one));
        succeed(claimed);
        claimed.addAll(store.claim(one));

        assertThat(claimed).extracting(TaskRecord::task).containsExactlyInAnyOrder("mail", "bill");
    }

    @Test
    void aLimitWithoutKeysNeedsNoLanesAndFewStatements() {
        TaskLimit five = new TaskLimit("mail", Set.of("mail"), 5, null, false, false);
        IntStream.range(0, 12).forEach(i -> submit("mail", null));
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        try (JdbcTaskStore other = new JdbcTaskStore(observed, settings())) {
            succeed(other.claim(request(five)));
            AtomicInteger statements = new AtomicInteger();
            observed.statements.clear();
            observed.beforeStatement = statements::incrementAndGet;

            assertThat(other.claim(request(five))).hasSize(5);

            assertThat(observed.statements)
                    .noneMatch(sql -> sql.contains("ha_task_lane") || sql.contains("ha_task_signal"));
            // MySQL also sets its idle timeout, so that a frozen node cannot keep the lock.
            Map<Database, Integer> allowed = Map.of(Database.POSTGRESQL, 5, Database.H2, 14, Database.MYSQL, 15);
            assertThat(statements).hasValueLessThanOrEqualTo(allowed.get(database));
            assertThat(other.claim(request(five))).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"failed, a", "retried, a", "running, a", "concurrency,", "rate,", "rate, a", "rate per key, a"})
    void repeatedClaimsTakeNoLockForTasksThatCannotStart(String cause, String key) {
        Rate hourly = new Rate(1, Duration.ofHours(1));
        TaskLimit limit = switch (cause) {
            case "concurrency" -> limit("mail", "mail");
            case "rate", "rate per key" ->
                new TaskLimit("mail", Set.of("mail"), 0, hourly, !cause.equals("rate"), false);
            default -> ORDERED;
        };
        submit("mail", key);
        TaskRecord first = store.claim(request(limit)).get(0);
        TaskFailure threw = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        if (cause.equals("failed")) {
            TestWrites.write(store, SampleRecords.failedForGood(first, store.now()));
        } else if (cause.equals("retried")) {
            TestWrites.write(store, SampleRecords.failed(first, store.now(), threw, Duration.ofHours(1)));
        }
        submit("mail", key);
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        try (JdbcTaskStore other = new JdbcTaskStore(observed, settings())) {
            assertThat(other.claim(request(limit))).isEmpty();
            observed.statements.clear();

            assertThat(other.claim(request(limit))).isEmpty();

            assertThat(observed.statements).isNotEmpty().noneMatch(sql -> sql.contains("FOR UPDATE"));
        }
    }

    /** A tie is broken at random, so a name gets fewer than 4 of 40 starts in one of 50 million runs. */
    @ParameterizedTest
    @ValueSource(ints = {0, -1})
    void overdueNamesThatShareTheRateOfAKeyBothGetStarts(int priority) {
        TaskLimit shared =
                new TaskLimit("shop", Set.of("mail", "bill"), 0, new Rate(1, Duration.ofSeconds(5)), true, false);
        for (int i = 0; i < 40; i++) {
            submit("mail", "a");
            submit("bill", "a", priority);
        }
        ClaimRequest any = request(shared);
        List<TaskRecord> started = new ArrayList<>();

        for (int i = 1; i <= 40; i++) {
            store.testControls().setClockOffset(Duration.ofSeconds(6L * i));
            started.addAll(store.claim(new ClaimRequest(
                    any.holder(), any.tasks(), Set.of(), 10, false, any.limits(), store.now(), Integer.MAX_VALUE)));
        }

        assertThat(started.stream().filter(task -> task.task().equals("bill"))).hasSizeBetween(4, started.size() - 4);
    }

    @Test
    void aLaneBehindABacklogOfItsKeySleepsUntilItsTaskIsNext() {
        TaskLimit shared = new TaskLimit("account", Set.of("mail", "bill"), 0, null, false, true);
        List<String> backlog =
                Stream.generate(() -> submit("mail", "a")).limit(3).toList();
        String urgent = submit("bill", "a", 5);
        String sleeping = "SELECT task FROM ha_task_lane WHERE turn_at IS NULL";

        for (String id : backlog.subList(0, 2)) {
            assertThat(runNext(shared)).containsExactly(id);
            assertThat(jdbc.queryForList(sleeping, String.class)).containsExactly("bill");
        }

        assertThat(runNext(shared)).containsExactly(backlog.get(2));
        assertThat(runNext(shared)).containsExactly(urgent);
    }

    @Test
    void aHaltedKeyContinuesAfterAFailureOfAnotherNameIsResolved() {
        TaskLimit shared = new TaskLimit("account", Set.of("mail", "bill"), 0, null, false, true);
        String head = submit("mail", "a");
        String next = submit("bill", "a");
        TestWrites.write(
                store, SampleRecords.failedForGood(store.claim(request(shared)).get(0), store.now()));
        assertThat(runNext(shared)).isEmpty();

        cancel(head);

        assertThat(runNext(shared)).containsExactly(next);
    }

    @Test
    void aClaimLocksOnePriorityAtATime() {
        TaskLimit[] limits = {limit("a", "mail"), limit("b", "bill")};
        submit("bill", "key");
        runNext(limits);
        String mail = submit("mail", "key", 1);
        String bill = submit("bill", "key");
        long signal = jdbc.queryForObject("SELECT id FROM ha_task_signal WHERE task = 'mail'", Long.class);
        store.resume("a"); // Creates the row.

        CompletableFuture<List<String>> slow = transaction.execute(status -> {
            // The first claim stops under the lock of the limit a, when it deletes this signal.
            jdbc.queryForList("SELECT id FROM ha_task_signal WHERE id = ? FOR UPDATE", signal);
            CompletableFuture<List<String>> first = CompletableFuture.supplyAsync(
                    () -> await().until(() -> runNext(limits), ids -> !ids.isEmpty()),
                    work -> new Thread(work).start());
            await().until(() -> jdbc.queryForList(LOCK + " SKIP LOCKED", "a").isEmpty());
            ClaimRequest onlyBill = request(limits).narrowedTo(Set.of("bill"), 1);
            assertThat(onOtherThread(() -> store.claim(onlyBill)))
                    .extracting(TaskRecord::id)
                    .containsExactly(bill);
            return first;
        });

        assertThat(slow.join()).containsExactly(mail);
    }

    @ParameterizedTest
    @CsvSource({"mail", "bill", "a", "b"})
    void aClaimNeedsTheLocksOfAllItsLimitsAndOfTheirTasks(String locked) {
        TaskLimit[] limits = {limit("a", "mail"), limit("b", "mail", "bill")};
        String mail = submit("mail", null);

        assertThat(whileLocked(locked, () -> runNext(limits))).isEmpty();
        assertThat(runNext(limits)).containsExactly(mail);
    }

    @Test
    void claimsThatRaceForAFewKeysGetEachKeyOnce() throws Exception {
        TaskLimit onePerKey = new TaskLimit("shop", Set.of("mail", "bill"), 1, null, true, false);
        IntStream.range(0, 72).forEach(i -> submit(i % 2 == 0 ? "mail" : "bill", "key" + i % 3));
        store.runMaintenance();
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try (TaskStore other = sameStore()) {
            List<Callable<List<TaskRecord>>> claims = new ArrayList<>();
            for (TaskStore node : List.of(store, other)) {
                Stream.of("mail", "bill")
                        .forEach(name ->
                                claims.add(() -> node.claim(request(onePerKey).narrowedTo(Set.of(name), 2))));
            }
            int finished = 0;
            for (int round = 0; finished < 72; round++) {
                assertThat(round).as("rounds of claims").isLessThan(1000);
                List<TaskRecord> running = new ArrayList<>();
                for (Future<List<TaskRecord>> claim : threads.invokeAll(claims)) {
                    running.addAll(claim.get());
                }
                assertThat(running).extracting(task -> task.flow().key()).doesNotHaveDuplicates();
                finished += succeed(running).size();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** The rival is another version: it has another name for the limit or the task, and may have a limit for the whole cluster. */
    @ParameterizedTest
    @CsvSource({"concurrency, a, a", "rate, a, a", "order, a,", "order, , a"})
    void aRivalBetweenAnyTwoStatementsOfAClaimBreaksNoLimit(String kind, String ownKey, String rivalKey) {
        Rate hourly = new Rate(1, Duration.ofHours(1));
        Function<String, TaskLimit> limitOf = name -> switch (kind) {
            case "concurrency" -> new TaskLimit(name, Set.of("mail", "bill"), 1, null, true, false);
            case "rate" -> new TaskLimit("shop", Set.of(name), 0, hourly, true, false);
            default -> new TaskLimit(name, Set.of("mail", "bill"), 0, null, false, true);
        };
        ClaimRequest own = request(limitOf.apply("mail")).narrowedTo(Set.of("mail"), 1);
        ClaimRequest rival = (kind.equals("order")
                        ? request(limitOf.apply("bill"))
                        : request(limitOf.apply("bill"), limit("all", "bill")))
                .narrowedTo(Set.of("bill"), 1);
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        try (JdbcTaskStore other = new JdbcTaskStore(observed, settings())) {
            AtomicInteger untilRival = new AtomicInteger();
            // The first claim has no rival, and creates the rows of the locks.
            for (int statement = 0; untilRival.get() <= 0; statement++) {
                Stream.of("ha_task", "ha_task_lane", "ha_task_signal", "ha_task_rate")
                        .forEach(table -> jdbc.update("DELETE FROM " + table));
                submit("mail", ownKey);
                submit("bill", rivalKey);
                List<TaskRecord> running = new ArrayList<>();
                untilRival.set(statement);
                observed.beforeStatement = () -> {
                    if (untilRival.decrementAndGet() == 0) {
                        observed.connections.forEach(this::liftIdleTimeout);
                        running.addAll(onOtherThread(() -> store.claim(rival)));
                    }
                };

                running.addAll(other.claim(own));

                assertThat(running).as("rival before statement %s", statement).hasSize(1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBusyKeyKeepsItsSignalsAndDelaysNoOtherKey(boolean hasLanes) {
        String busy = submit("mail", "a");
        String free = submitUnderOtherLock(busy);
        if (hasLanes) {
            store.runMaintenance();
        }

        assertThat(whileFirstKeyIsLocked(List.of(busy, free), () -> {
                    store.runMaintenance();
                    return runNext();
                }))
                .containsExactly(free);

        assertThat(retries).hasValue(1);
        assertThat(jdbc.queryForList("SELECT id FROM ha_task_signal")).hasSize(hasLanes ? 0 : 1);
        assertThat(runNext()).containsExactly(busy);
    }

    @Test
    void aLowerPriorityDoesNotWaitForABusyKey() {
        String high = submit("mail", "a", 1);
        List<String> low = List.of(submitUnderOtherLock(high), submit("plain", null));

        assertThat(whileFirstKeyIsLocked(List.of(high), () -> runNext(ORDERED))).hasSameElementsAs(low);
    }

    @Test
    void aBusyKeyIsTriedAgainSoonButNotForEver() {
        String busy = submit("mail", "a");

        whileFirstKeyIsLocked(
                List.of(busy), () -> Stream.generate(this::runNext).limit(50).toList());

        assertThat(retries).hasValueBetween(1, 49);
    }

    @Test
    void aBusyKeyIsNotTriedAgainSoonWhileItsTaskRuns() {
        String running = submit("mail", "a");
        assertThat(store.claim(request(ORDERED))).hasSize(1);
        submit("mail", "a");

        assertThat(whileFirstKeyIsLocked(List.of(running), () -> runNext(ORDERED)))
                .isEmpty();

        assertThat(retries).hasValue(0);
    }

    @Test
    void theFirstPassOverABacklogNoticesThatANewLimitHasNoLocks() {
        submitBurst("mail", 40, Duration.ZERO);
        store.runMaintenance();

        int passes = passesOfAClaim(new TaskLimit("account", Set.of("mail"), 1, null, true, false));

        assertThat(passes).as("before and after the rows are created").isEqualTo(2);
    }

    @Test
    void aClaimContinuesAKeyThatARivalHasServedMeanwhile() {
        assumeTrue(database != Database.H2, "H2 has one time for a whole transaction");
        IntStream.range(0, 80).forEach(i -> submit("mail", "a", 1));
        submit("plain", null);
        ClaimRequest own = request(ORDERED).narrowedTo(Set.of("mail", "plain"), 1);
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        try (JdbcTaskStore other = new JdbcTaskStore(observed, settings())) {
            AtomicInteger untilRival = new AtomicInteger();
            for (int statement = 0; untilRival.get() <= 0; statement++) {
                List<TaskRecord> earlier = new ArrayList<>();
                untilRival.set(statement);
                observed.beforeStatement = () -> {
                    if (untilRival.decrementAndGet() == 0) {
                        observed.connections.forEach(this::liftIdleTimeout);
                        earlier.addAll(onOtherThread(() -> store.claim(own.narrowedTo(Set.of("mail"), 1))));
                        onOtherThread(() -> succeed(earlier));
                    }
                };

                List<TaskRecord> claimed = other.claim(own);

                assertThat(claimed).extracting(TaskRecord::task).containsExactly("mail");
                for (TaskRecord task : earlier) {
                    assertThat(claimed.get(0).startedAt()).isAfterOrEqualTo(task.startedAt());
                }
                succeed(claimed);
            }
        }
    }

    @Test
    void anOrderedKeyNeedsNoLockOfItsNameAndSurvivesTheLossOfItsRow() {
        List<String> tasks = Stream.generate(() -> submit("mail", "a")).limit(3).toList();
        runNext();

        assertThat(whileLocked("mail", () -> runNext(ORDERED))).containsExactly(tasks.get(1));

        // Other versions lock the same row, so this number must never change.
        long row = 1033192555035250688L + Math.floorMod(keyHashOf(tasks.get(2)).hashCode(), 512);
        assertThat(jdbc.update("DELETE FROM ha_task_lock WHERE id = ?", row)).isOne();
        assertThat(runNext()).containsExactly(tasks.get(2));
        assertThat(jdbc.queryForList("SELECT id FROM ha_task_lock")).hasSize(512);
    }

    @Test
    void aLowerPriorityWaitsForABusyLockOnlyBriefly() {
        submit("mail", null, 1);
        String plain = submit("plain", null);

        List<List<String>> claims = whileLocked(
                "mail", () -> Stream.generate(this::runNext).limit(50).toList());

        assertThat(claims).startsWith(List.of(), List.of()).contains(List.of(plain));
        assertThat(retries).hasValueLessThan(50);
    }

    @ParameterizedTest
    @CsvSource({"mail,", "bill,", "mail, a"})
    @Extended
    void aSlotThatBecomesFreeDuringAClaimGoesToTheHighestPriority(String name, String key) {
        List<Integer> places = freeSlotAtEachStatement(() -> submit("mail", key), () -> submit(name, key, 5));

        assertThat(places).containsOnly(0);
    }

    @Test
    void aSlotThatBecomesFreeDuringAClaimGivesNoKeyASecondTurn() {
        List<Integer> places = freeSlotAtEachStatement(
                () -> IntStream.range(0, 3).forEach(i -> submit("mail", "large")), () -> submit("mail", "small"));

        assertThat(places).isNotEmpty().isSubsetOf(0, 1);
    }

    @Test
    void aPlainTaskBetweenTwoPrioritiesOfALimitDoesNotReverseThem() {
        AtomicReference<String> high = new AtomicReference<>();
        List<Integer> places = freeSlotAtEachStatement(
                () -> {
                    high.set(submit("bill", null, 2));
                    submit("plain", null, 1);
                    submit("mail", null, 0);
                },
                high::get);

        assertThat(places).containsOnly(0);
    }

    /**
     * Repeats a claim under a full limit once for each of its statements. Before that statement, a task arrives and the running task ends.
     *
     * @return for each repetition, how many waiting tasks of the limit have started before the task that arrived
     */
    private List<Integer> freeSlotAtEachStatement(Runnable submitBacklog, Supplier<String> arrival) {
        TaskLimit single = limit("one", "mail", "bill");
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        List<Integer> places = new ArrayList<>();
        try (JdbcTaskStore other = new JdbcTaskStore(observed, settings())) {
            while (true) {
                submit("mail", null);
                List<TaskRecord> running = other.claim(request(single));
                submitBacklog.run();
                AtomicInteger statements = new AtomicInteger();
                AtomicReference<String> arrived = new AtomicReference<>();
                observed.beforeStatement = () -> {
                    if (statements.getAndIncrement() == places.size() && arrived.get() == null) {
                        observed.connections.forEach(this::liftIdleTimeout);
                        arrived.set(onOtherThread(() -> {
                            // The task must be due later than any time that the claim has read.
                            Instant later = store.now().plusMillis(2);
                            await().pollInterval(Duration.ofMillis(1))
                                    .until(() -> store.now().isAfter(later));
                            return arrival.get();
                        }));
                        onOtherThread(() -> succeed(running));
                    }
                };
                List<String> started = new ArrayList<>(succeed(other.claim(request(single)).stream()
                        .filter(task -> single.tasks().contains(task.task()))
                        .toList()));
                if (arrived.get() == null) {
                    return places;
                }
                Stream.generate(() -> runNext(single))
                        .takeWhile(ids -> !ids.isEmpty())
                        .forEach(started::addAll);
                places.add(started.indexOf(arrived.get()));
            }
        }
    }

    /** Lets a test pause a claim. Otherwise the database ends the session after three seconds, as for a frozen node. */
    private void liftIdleTimeout(Connection connection) {
        try {
            if (database != Database.H2 && !connection.isClosed() && !connection.getAutoCommit()) {
                try (Statement statement = connection.createStatement()) {
                    statement.execute(
                            database == Database.MYSQL
                                    ? "SET wait_timeout = 600"
                                    : "SET LOCAL idle_in_transaction_session_timeout = 0");
                }
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void aLaneWakesIfANodeWithOtherLimitsAppliesTheSignalOfItsHead() {
        TaskLimit shared = new TaskLimit("account", Set.of("mail", "bill"), 0, null, false, true);
        String head = submit("mail", "a");
        String next = submit("bill", "a");
        store.pause("mail");
        assertThat(runNext(shared)).isEmpty();
        cancel(head);
        store.resume("mail");
        submit("mail", "b");

        assertThat(store.claim(request(ORDERED).narrowedTo(Set.of("mail"), 1))).hasSize(1);

        assertThat(runNext(shared)).containsExactly(next);
    }

    @Test
    void aPauseAndAnOverrideOfOneNameAreIndependent() {
        store.overrideLimit("mail", new LimitOverride(2, null));
        assertThat(store.paused()).isEmpty();
        store.pause("mail");
        assertThat(store.limitOverrides()).containsOnlyKeys("mail");

        store.overrideLimit("mail", null);

        assertThat(store.paused()).containsExactly("mail");
        assertThat(store.limitOverrides()).isEmpty();
    }

    @Test
    void aCorruptRowHaltsItsKeyUntilItIsFixedOrDeleted() {
        String first = submit("mail", "a");
        String second = submit("mail", "a");
        String third = submit("mail", "a");
        String other = submit("mail", "b");
        jdbc.update("UPDATE ha_task SET attempts = 'x' WHERE id IN (?, ?)", first, second);
        assertThat(runNext()).containsExactly(other);
        assertThat(runNext()).isEmpty();

        jdbc.update("UPDATE ha_task SET attempts = '[]', state = 'PENDING' WHERE id = ?", first);
        assertThat(runNext()).containsExactly(first);
        assertThat(runNext()).isEmpty();

        jdbc.update("DELETE FROM ha_task WHERE id = ?", second);
        assertThat(runNext()).containsExactly(third);
    }

    @Test
    void aTaskThatThisNodeCannotDecryptHaltsOnlyItsOrder() {
        String sealed = submit("mail", "a");
        String next = submit("mail", "a");
        jdbc.update("UPDATE ha_task SET encryption_key = 'other' WHERE id = ?", sealed);

        assertThat(runNext()).isEmpty();
        assertThat(runNext(new TaskLimit("mail", Set.of("mail"), 1, null, false, false)))
                .containsExactly(next);
    }

    @Test
    void maintenanceRestoresLostLanesAndLeavesNoRowsBehind() {
        TaskLimit rate = new TaskLimit("mail", Set.of("mail"), 0, new Rate(1, Duration.ofHours(1)), true, false);
        String lost = submit("mail", "a");
        jdbc.update("UPDATE ha_task_signal SET key_hash = 'corrupt'");
        cancel(submit("mail", "b"));

        assertThat(store.runMaintenance()).isFalse();
        assertThat(runNext(rate)).containsExactly(lost);

        store.testControls().setClockOffset(Duration.ofHours(2));
        store.runMaintenance();
        for (String table : List.of("ha_task_lane", "ha_task_signal", "ha_task_rate")) {
            assertThat(jdbc.queryForList("SELECT * FROM " + table)).as(table).isEmpty();
        }
    }

    @Test
    void maintenanceComparesTheLanesOfOnlyAFewNames() {
        IntStream.range(0, 10).forEach(i -> submit("name" + i, "a"));
        jdbc.update("DELETE FROM ha_task_signal");
        store.resume("name0"); // The maintenance starts with the first row of a lock.

        store.runMaintenance();

        assertThat(jdbc.queryForList("SELECT task FROM ha_task_lane")).hasSizeLessThan(10);
        await().until(() -> !store.runMaintenance()
                && jdbc.queryForList("SELECT task FROM ha_task_lane").size() == 10);
    }

    @Test
    void maintenanceReadsTheCheckpointsPageByPage() {
        submitBurst("mail", 1500, Duration.ofHours(1));
        String insert = "INSERT INTO ha_task_checkpoint (cluster, id, content, children) ";
        jdbc.update(insert + "SELECT cluster, id, '1', 0 FROM ha_task");
        jdbc.update(insert + "VALUES ('shop', 'unused', '1', 0)");
        jdbc.update("DELETE FROM ha_task_signal");

        store.runMaintenance();
        assertThat(store.journal().hasCheckpoint("unused")).isTrue();

        store.runMaintenance();
        store.runMaintenance();
        assertThat(jdbc.queryForList("SELECT id FROM ha_task_checkpoint", String.class))
                .hasSize(1500)
                .doesNotContain("unused");
    }

    @ParameterizedTest
    @CsvSource({"mail, 3600", "plain, 3600", "plain, 0"})
    @Extended
    void aNewKeyDoesNotWaitBehindTheSignalsOfABurst(String burstName, int dueInSeconds) {
        submitBurst(burstName, 1500, Duration.ofSeconds(dueInSeconds));
        List<String> fresh =
                IntStream.range(0, 5).mapToObj(i -> submit("mail", "new" + i)).toList();
        // The tasks of the burst cannot start, so that slots are free.
        store.pause("plain");

        assertThat(runNext()).containsExactlyInAnyOrderElementsOf(fresh);

        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(60))
                .until(() -> !store.runMaintenance());
        assertThat(jdbc.queryForList("SELECT id FROM ha_task_signal")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 9})
    void aClaimDeletesItsSignalsBesideAnUncommittedOneInATinyTable(int signals) {
        submitBurst("mail", signals, Duration.ZERO);
        if (database == Database.MYSQL) {
            jdbc.execute("ANALYZE TABLE ha_task_signal"); // The planner now prefers to scan the table.
        }

        transaction.executeWithoutResult(status -> {
            submit("mail", "a");
            assertThat(onOtherThread(() -> runNext(ORDERED))).hasSize(signals);
        });

        assertThat(jdbc.queryForList("SELECT DISTINCT key_hash FROM ha_task_signal"))
                .hasSize(1);
    }

    @Test
    void aSmallClaimAppliesOnlyAFewSignalsOfAnImport() {
        submitBurst("mail", 400, Duration.ZERO);

        assertThat(store.claim(request(ORDERED).narrowedTo(Set.of("mail"), 4))).hasSize(4);

        assertThat(jdbc.queryForList("SELECT id FROM ha_task_signal")).hasSizeGreaterThan(350);
    }

    @Test
    void anOldSignalIsAppliedWhileNewSignalsKeepArriving() {
        String old = submit("mail", "old");
        List<String> started = new ArrayList<>();

        for (int claim = 0; claim < 4; claim++) {
            IntStream.range(0, 20).forEach(i -> submit("mail", "busy"));
            started.addAll(succeed(store.claim(request(ORDERED).narrowedTo(Set.of("mail"), 1))));
        }

        assertThat(started).contains(old);
    }

    @Test
    void aClaimLooksBeyondSignalsThatStartNothing() {
        String waiting = submit("mail", "a");
        submitBurst("mail", 100, Duration.ZERO);
        jdbc.update("DELETE FROM ha_task WHERE id <> ?", waiting);

        assertThat(runNext()).containsExactly(waiting);
    }

    /** Claims one task of the name {@code mail}, and returns how often the claim has read the due lanes. */
    private int passesOfAClaim(TaskLimit limit) {
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        AtomicInteger passes = new AtomicInteger();
        observed.beforeStatement = () -> {
            if (observed.statements.removeIf(sql -> sql.contains("ha_task_lane") && sql.contains("key_hash <> ''"))) {
                passes.incrementAndGet();
            }
        };
        try (JdbcTaskStore other = new JdbcTaskStore(observed, settings())) {
            ClaimRequest one = request(limit).narrowedTo(Set.of("mail"), 1);
            assertThat(other.claim(one)).hasSize(1);
        }
        return passes.get();
    }

    private void submitBurst(String name, int keys, Duration delay) {
        Instant now = store.now();
        store.submit(IntStream.range(0, keys)
                .mapToObj(
                        i -> TaskRecord.draft(UUID.randomUUID().toString(), name, "[]", now, "n1", null, delay, null, 1)
                                .toRecord()
                                .withFlow(new TaskFlow("burst" + i, 0, false, null)))
                .toList());
    }

    private static TaskLimit limit(String name, String... tasks) {
        return new TaskLimit(name, Set.of(tasks), 1, null, false, false);
    }

    private <T> T whileLocked(String name, Supplier<T> action) {
        store.resume(name); // Creates the row.
        return transaction.execute(status -> {
            assertThat(jdbc.queryForList(LOCK, name)).hasSize(1);
            return onOtherThread(action);
        });
    }

    /** Offers the keys of all the tasks to the lock, so that the action would notice if more than the first one were locked. */
    private <T> T whileFirstKeyIsLocked(List<String> taskIds, Supplier<T> action) {
        RecordingDataSource observed = new RecordingDataSource(pool.getDataSource());
        ConnectionQuota own =
                new ConnectionQuota(ConnectionSource.of(observed), 1, ConnectionQuota.BorrowPolicy.RESERVED);
        try (TaskStoreConnections connections = new TaskStoreConnections(own, settings(), DatabaseChecks::run)) {
            return TestLocks.holdKey(
                    connections, "mail", taskIds.stream().map(this::keyHashOf).toList(), () -> {
                        observed.connections.forEach(this::liftIdleTimeout);
                        return action.get();
                    });
        }
    }

    /** Submits a task whose key does not share its lock with the key of the other task. The hashes are random. */
    private String submitUnderOtherLock(String otherId) {
        String id = submit("mail", UUID.randomUUID().toString());
        if ((keyHashOf(id).hashCode() - keyHashOf(otherId).hashCode()) % 512 != 0) {
            return id;
        }
        jdbc.update("DELETE FROM ha_task_signal WHERE key_hash = ?", keyHashOf(id));
        jdbc.update("DELETE FROM ha_task WHERE id = ?", id);
        return submitUnderOtherLock(otherId);
    }

    private String keyHashOf(String taskId) {
        return jdbc.queryForObject("SELECT key_hash FROM ha_task WHERE id = ?", String.class, taskId);
    }

    private void cancel(String id) {
        TestWrites.write(store, Transitions.cancel(store.find(List.of(id)).get(0), store.now()));
    }

    private String submit(String name, String key) {
        return submit(name, key, 0);
    }

    private String submit(String name, String key, int priority) {
        TaskRecord task = TaskRecord.draft(
                        UUID.randomUUID().toString(), name, "[]", store.now(), "n1", null, Duration.ZERO, null, 1)
                .toRecord();
        return store.submit(List.of(task.withFlow(new TaskFlow(key, priority, key != null, null))))
                .get(0)
                .id();
    }

    private List<String> runNext() {
        return runNext(ORDERED);
    }

    private static ClaimRequest request(TaskLimit... limits) {
        ClaimRequest.Claimable wanted = new ClaimRequest.Claimable(0, Set.of(), NodeLoss.RERUN, false, false);
        return new ClaimRequest(
                new Lease("w.1", "n1"),
                Map.of("mail", wanted, "bill", wanted, "plain", wanted),
                Set.of(),
                10,
                false,
                List.of(limits),
                null,
                Integer.MAX_VALUE);
    }

    /** Claims tasks, lets them succeed, and returns their ids. */
    private List<String> runNext(TaskLimit... limits) {
        return succeed(store.claim(request(limits), retries::incrementAndGet));
    }

    private List<String> succeed(List<TaskRecord> claimed) {
        TestWrites.writeAll(
                store,
                claimed.stream()
                        .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                        .toList());
        return claimed.stream().map(TaskRecord::id).toList();
    }

    private static <T> T onOtherThread(Supplier<T> action) {
        return CompletableFuture.supplyAsync(action, work -> new Thread(work).start())
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }
}

package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.sql.Connection;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.NodeLoss;
import org.hatask.SchemaException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.jdbc.core.ResultSetExtractor;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Tests the tables of the task store: their version, the history, and the rows of other clusters. */
abstract class TaskTableConformanceTest extends JdbcTaskStoreFixture {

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

    private JdbcTaskStore storeOf(String cluster) {
        return open(
                pool,
                new JdbcStoreSettings(
                        "ledger",
                        "ha_",
                        cluster,
                        1000,
                        Duration.ofSeconds(30),
                        Schema.Mode.CHECK,
                        Encryption.NONE,
                        false));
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
        assertThat(other.abandoned(10, Set.of())).isEmpty();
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
                "ledger", "ha_", cluster, 1000, Duration.ofSeconds(30), Schema.Mode.CHECK, Encryption.NONE, true);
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
        assertThat(submit(task("mail").idempotencyKey("done").build(newest))).isEqualTo(done.withoutValues());
        assertThat(TestWrites.write(newest, done)).isFalse();
        assertThat(newest.prune(newest.now().plusSeconds(60), 10)).isEqualTo(1);
        assertThat(ids("ha_task_history")).isEmpty();
        TaskRecord again = task("mail").idempotencyKey("done").build(newest);
        assertThat(submit(again).id()).isEqualTo(again.id());
    }

    @Test
    void manyTasksMoveToTheHistoryAtOnceAndAreListedAndPrunedInPages() {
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
        Set<String> first =
                newest.abandoned(200, Set.of()).stream().map(TaskRecord::id).collect(Collectors.toSet());
        assertThat(first).hasSizeBetween(1, 5);
        assertThat(newest.abandoned(200, first))
                .as("the payloads of skipped tasks do not count")
                .isNotEmpty()
                .noneMatch(task -> first.contains(task.id()));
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
                        Schema.Mode.CREATE,
                        Encryption.NONE,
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
}

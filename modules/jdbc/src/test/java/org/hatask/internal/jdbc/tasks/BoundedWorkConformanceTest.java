package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.ALL;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.request;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.assertj.core.api.SoftAssertions;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.batch.Batch;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.Sealer;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.ScheduleQuery;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.rows.BatchColumns;
import org.hatask.internal.jdbc.rows.ScheduleColumns;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Counts the rows that the database reads for each operation of the store while large backlogs of every kind are stored. The system
 * property {@code backlog} sets the size of each backlog, at most a million.
 */
@Timeout(900)
abstract class BoundedWorkConformanceTest {

    private static final int BACKLOG = Integer.getInteger("backlog", 15_000);
    private static final long NOW = System.currentTimeMillis();
    private static final long TOMORROW = NOW + Duration.ofDays(1).toMillis();

    /** When the tables were last analyzed. */
    enum Statistics {
        NEVER,
        WHILE_EMPTY,
        WHILE_SMALL,
        CURRENT
    }

    final DataSource dataSource;
    final JdbcTemplate jdbc;
    private final Database database;
    final SoftAssertions softly = new SoftAssertions();

    /** The rows that a new store reads once to check its tables, measured while the tables are empty. */
    private long catalogRows;

    BoundedWorkConformanceTest(DatabaseServer server, Database database) {
        this.database = database;
        dataSource = server.dataSource("");
        jdbc = new JdbcTemplate(dataSource);
    }

    /** Returns how many rows and index entries the server has read so far, by sessions that are now closed. */
    abstract long rowsRead();

    /** Returns a table expression with the column n, from 1 to the given number. */
    abstract String numbers(int count);

    abstract void disableAutomaticStatistics(String table);

    abstract void analyze();

    private static List<String> unusedNames(int count) {
        return IntStream.range(0, count).mapToObj(i -> "unused" + i).toList();
    }

    @Test
    void anIdleCheckReadsNothingForANameWithoutTasks() {
        createTables();
        insert("ha_task", "future", 5, "PENDING", Map.of("due_at", "" + TOMORROW));

        measure(
                "idle check",
                50,
                store -> assertThat(store.mayHaveDue(unusedNames(200))).isFalse());

        softly.assertAll();
    }

    @ParameterizedTest
    @EnumSource(names = "WHILE_SMALL", mode = EnumSource.Mode.EXCLUDE)
    @Proof
    void noOperationReadsABacklogWithOtherStatistics(Statistics statistics) {
        noOperationReadsABacklog(statistics);
    }

    @ParameterizedTest
    @EnumSource(names = "WHILE_SMALL")
    void noOperationReadsABacklog(Statistics statistics) {
        createTables();
        if (statistics == Statistics.WHILE_EMPTY) {
            insert("ha_task", "gone", 1000, "PENDING", Map.of("task", "'gone'"));
            jdbc.execute("DELETE FROM ha_task");
            analyze();
        }
        insert(
                "ha_task",
                "held",
                10,
                "RUNNING",
                Map.of(
                        "worker_id",
                        "'w.2'",
                        "running_attempt",
                        "'"
                                + TaskJson.writeAttempts(
                                        List.of(TaskAttempt.started(1, "n2", 0, Instant.EPOCH, NodeLoss.RERUN)))
                                + "'"));
        measure("preparation", 2000, store -> {
            store.workers().register("w.1", "n1", "i1", Duration.ofHours(1));
            store.workers().register("w.2", "n1", "i1", Duration.ofHours(1));
            store.pause("bill");
            IntStream.range(0, 500)
                    .forEach(
                            i -> store.schedules().insert(ScheduleTableConformanceTest.schedule("s" + i, store.now())));
        });
        if (statistics == Statistics.WHILE_SMALL) {
            analyze();
        }
        insert("ha_task", "other", BACKLOG, "PENDING", Map.of("task", "'other'"));
        insert(
                "ha_task",
                "unreadable",
                BACKLOG,
                "PENDING",
                Map.of(
                        "due_at",
                        "" + StoredTimes.NEVER.toEpochMilli(),
                        "unreadable_on",
                        "'i1'",
                        "unreadable_group",
                        "MOD(n, 2)"));
        insert("ha_task", "paused", BACKLOG, "PENDING", Map.of("task", "'bill'"));
        insert(
                "ha_task",
                "future",
                BACKLOG,
                "PENDING",
                Map.of("due_at", "" + TOMORROW, "expires_at", TOMORROW + " + 1"));
        insert("ha_task", "expired", BACKLOG, "PENDING", Map.of("task", "'stale'", "expires_at", "n"));
        insert("ha_task", "live", 5, "PENDING", Map.of("task", "'stale'", "due_at", "" + (NOW - 1000)));
        insert("ha_task", "due", 20, "PENDING", Map.of("due_at", "" + (NOW - 1000)));
        insert("ha_task", "ranked", BACKLOG, "PENDING", Map.of("task", "'ranked'", "priority", "MOD(n, 5)"));
        insert(
                "ha_task",
                "later",
                BACKLOG,
                "PENDING",
                Map.of("task", "'ranked'", "priority", "9", "due_at", "" + TOMORROW));
        String keys = "CASE WHEN n <= 3 THEN '%s' ELSE '%s' END".formatted(keyHash("rare"), keyHash("common"));
        insert(
                "ha_task_history",
                "ended",
                BACKLOG,
                "SUCCEEDED",
                Map.of(
                        "ended_at",
                        "n",
                        "key_hash",
                        keys,
                        "task_key",
                        "CASE WHEN n <= 3 THEN 'rare' ELSE 'common' END"));
        // The last third has failed at the same time.
        String failedAt = "LEAST(n, " + BACKLOG * 2 / 3 + ")";
        insert(
                "ha_task",
                "failed",
                BACKLOG,
                "FAILED",
                Map.of("task", "'other'", "ended_at", "0", "failed_at", failedAt));
        String copied = String.join(", ", ScheduleColumns.WRITTEN);
        jdbc.execute("INSERT INTO ha_schedule (cluster, task, id, version, " + copied + ")"
                + " SELECT cluster, 'report', CONCAT('z', n), version, " + copied
                + " FROM (SELECT * FROM ha_schedule LIMIT 1) s, " + numbers(BACKLOG));
        // The rows of another cluster come first in every index.
        insert("ha_task", "foreign", BACKLOG, "PENDING", Map.of("cluster", "'bank'", "expires_at", "0"));
        insert("ha_task_history", "foreign", BACKLOG, "CANCELLED", Map.of("cluster", "'bank'", "ended_at", "0"));
        if (statistics == Statistics.CURRENT) {
            analyze();
        }

        measureClaims();
        measureQueries();
        measure(
                "unreadable tasks",
                200,
                store -> assertThat(store.unreadableGroups())
                        .hasSize(2)
                        .allMatch(group -> store.unreadable(group, 20).size() == 20));
        // Five names have waiting tasks, and two have schedules.
        measure(
                "sample",
                12_000,
                store -> assertThat(store.samples().choose(name -> true)).hasSizeBetween(1400, 2500));
        measure(
                "takeover",
                100,
                store -> assertThat(store.abandoned(200, Set.of())).isEmpty());
        measure("claimed tasks", 100, store -> assertThat(store.heldBy("w.2")).hasSize(10));
        measure("expiry", 500, store -> assertThat(store.outdated(8)).hasSize(8));
        measure("startup", 1000, store -> ((JdbcTaskStore) store).afterPropertiesSet());
        measure(
                "failures",
                500,
                store -> assertThat(store.failedRuns("other", 20)).hasSize(20));
        measure(
                "checksums",
                500,
                store -> assertThat(store.failureChecksums(20)).containsOnlyKeys("other"));
        // The first check passes the index entries of the 1,000 deleted tasks, which the database then marks as dead.
        measure("first check for due tasks", 1050, store -> store.mayHaveDue(List.of("mail")));
        measure(
                "check for due tasks",
                50,
                store -> assertThat(store.mayHaveDue(List.of("mail", "bill"))).isFalse());
        measure(
                "check for due tasks of many names",
                4000,
                store -> assertThat(store.mayHaveDue(unusedNames(50))).isFalse());
        measure(
                "claim and success",
                400,
                store -> assertThat(store.succeed(claim(store, "other").stream()
                                .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                                .toList()))
                        .hasSize(10));
        measure("tidy", 100, DurableStore::runMaintenance);
        measure("prune", 500, store -> assertThat(store.prune(store.now(), 50)).isEqualTo(50));
        softly.assertAll();
    }

    @ParameterizedTest
    @EnumSource
    @Proof
    void noClaimReadsBlockedTasksOrSleepingKeys(Statistics statistics) {
        createTables();
        int many = Math.max(BACKLOG, 100_000);
        if (statistics == Statistics.WHILE_EMPTY) {
            analyze();
        }
        measure("preparation", 1000, store -> {
            store.workers().register("w.1", "n1", "i1", Duration.ofHours(1));
            store.submit(List.of(ordered(store, "halted"), ordered(store, "halted")));
            TestWrites.write(store, Transitions.markLost(claimOrdered(store).get(0), store.now(), "Lost.", 1));
            assertThat(claimOrdered(store)).isEmpty();
        });
        if (statistics == Statistics.WHILE_SMALL) {
            analyze();
        }
        Map<String, Object> halted = jdbc.queryForMap("SELECT * FROM ha_task_lane");
        insertKeyed("blocked", many, "'" + halted.get("key_hash") + "'");
        String hash = database == Database.MYSQL
                ? "LEFT(SHA2(CONCAT('k', n), 256), 32)"
                : "LEFT(ENCODE(SHA256(CAST(CONCAT('k', n) AS BYTEA)), 'hex'), 32)";
        insertKeyed("sleeping", many, hash);
        insert(
                "ha_task",
                "failed",
                many,
                "FAILED",
                Map.of("key_hash", hash, "place", "0", "ended_at", "0", "failed_at", "n"));
        jdbc.execute("INSERT INTO ha_task_lane SELECT 'shop', %s, 'mail', 0, NULL, '2020-01-01', 'mail', '%s' FROM %s"
                .formatted(hash, halted.get("limits_hash"), numbers(many)));
        jdbc.execute("INSERT INTO ha_task_rate SELECT 'shop', 'mail', %s, TRUE, '2020-01-01', '2999-01-01' FROM %s"
                .formatted(hash, numbers(many)));
        if (statistics == Statistics.CURRENT) {
            analyze();
        }

        measure(
                "claim of nothing",
                100,
                store -> assertThat(claimOrdered(store)).isEmpty());
        measure("claim of a new key", 200, store -> {
            store.submit(List.of(ordered(store, "new"), ordered(store, "halted")));
            assertThat(claimOrdered(store)).hasSize(1);
        });
        measure("repair", 3000, DurableStore::runMaintenance);
        measure(
                "claim after the repair",
                5000,
                store -> assertThat(claimOrdered(store)).isEmpty());
        jdbc.execute("INSERT INTO ha_task_signal (cluster, key_hash, task, priority, due_at, ready_at)"
                + " SELECT 'shop', '%s', 'mail', 0, '2020-01-01', '2020-01-01' FROM %s"
                        .formatted(halted.get("key_hash"), numbers(many)));
        measure("claim behind signals", 3000, store -> {
            store.submit(List.of(ordered(store, "newer")));
            assertThat(claimOrdered(store)).hasSize(1);
        });
        softly.assertAll();
    }

    @ParameterizedTest
    @EnumSource
    @Proof
    void noOperationReadsAllChildrenOrAllBatches(Statistics statistics) {
        createTables();
        if (statistics == Statistics.WHILE_EMPTY) {
            analyze();
        }
        insertBatches("due", 5, "RUNNING", "'few'");
        insert("ha_task", "waiting", 5, "PENDING", Map.of());
        insert("ha_task_history", "plain", 5, "SUCCEEDED", Map.of("ended_at", "" + (NOW - 1000)));
        if (statistics == Statistics.WHILE_SMALL) {
            analyze();
        }
        insert("ha_task", "PENDING", BACKLOG, "PENDING", Map.of("batch_id", "'due1'", "batch_index", "2 * n + 1"));
        insert(
                "ha_task_history",
                "",
                BACKLOG,
                "SUCCEEDED",
                Map.of("batch_id", "'due1'", "batch_index", "2 * n", "ended_at", "n"));
        insert(
                "ha_task_history",
                "done",
                BACKLOG,
                "SUCCEEDED",
                Map.of("batch_id", "'done'", "batch_index", "n", "ended_at", "n"));
        insertBatches("finished", BACKLOG, "SUCCEEDED", "'many'");
        insertBatches("overdue", BACKLOG, "RUNNING", "NULL");
        if (statistics == Statistics.CURRENT) {
            analyze();
        }

        // A page reads its size from both tables, and MariaDB counts each row again in every derived table.
        measure(
                "page of children",
                1700,
                store -> assertThat(store.batches().children("due1", 1000, 200)).hasSize(200));
        measure(
                "no due batch",
                50,
                store -> assertThat(store.batches().due(Instant.EPOCH, 20)).isEmpty());
        measure(
                "due batches",
                200,
                store -> assertThat(store.batches().due(store.now().plus(Duration.ofDays(2)), 20))
                        .hasSize(20));
        TaskQuery.Position middle = new TaskQuery.Position(Instant.ofEpochSecond(86_400 + BACKLOG / 2), "x");
        measure(
                "later page of batches",
                400,
                store -> assertThat(store.batches().list(Set.of(), middle, 20)).hasSize(20));
        measure(
                "batches in a rare state",
                50,
                store -> assertThat(store.batches().list(Set.of(Batch.State.FAILED), null, 20))
                        .isEmpty());
        measure(
                "inner batches",
                100,
                store -> assertThat(store.batches().hasUnresolvedInnerBatches("many"))
                        .isFalse());
        measure(
                "batches of a schedule",
                100,
                store -> assertThat(store.batches().hasUnfinished("mail", "", "next"))
                        .isFalse());
        measure(
                "stuck batches",
                50,
                store -> assertThat(store.batches().withProblem(3)).isEmpty());
        measure(
                "prune behind children",
                200,
                store -> assertThat(store.prune(store.now(), 50)).isEqualTo(5));
        measure(
                "deletion of children",
                1000,
                store -> store.batches().deleteSome(new Batch("done", Instant.EPOCH), 100));
        softly.assertAll();
    }

    @ParameterizedTest
    @EnumSource(names = {"NEVER", "WHILE_SMALL"})
    void aSubmissionReadsOnlyItsOwnIdempotencyKeys(Statistics statistics) {
        createTables();
        String insertKeys =
                "INSERT INTO ha_task_key SELECT 'shop', 'mail', CONCAT('%1$s', n), CONCAT('%1$s', n) FROM %2$s";
        if (statistics == Statistics.WHILE_SMALL) {
            jdbc.execute(insertKeys.formatted("few", numbers(5)));
            analyze();
        }
        jdbc.execute(insertKeys.formatted("many", numbers(BACKLOG)));

        measure("submission", 5000, store -> store.submit(withIdempotencyKeys(store, "own", 1100)));
        measure("submission in a transaction", 5000, onOtherPool -> {
            try (DurableStore store = new JdbcTaskStore(dataSource, JdbcTaskStoreFixture.settings())) {
                new TransactionTemplate(new DataSourceTransactionManager(dataSource))
                        .execute(status -> store.submit(withIdempotencyKeys(store, "joined", 1100)));
            }
        });
        softly.assertAll();
    }

    static List<TaskRecord> withIdempotencyKeys(DurableStore store, String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(i ->
                        TaskStoreFixture.task("mail").idempotencyKey(prefix + i).build(store))
                .toList();
    }

    /** Inserts batches of one schedule that are due tomorrow, so that they do not delay the retention. */
    private void insertBatches(String prefix, int count, String state, String outer) {
        Batch template = new Batch(prefix, Instant.ofEpochSecond(86_400));
        template.state = Batch.State.valueOf(state);
        template.parent = new Batch.Parent("mail", 1, null, null, "", null);
        template.resolved = true;
        template.endedAt = template.createdAt;
        template.checkAt = Instant.now().plus(Duration.ofDays(1));
        try (JdbcTaskStore store = new JdbcTaskStore(dataSource, JdbcTaskStoreFixture.settings())) {
            store.batches().write(template);
        }
        String columns = String.join(", ", BatchColumns.WRITTEN);
        String later =
                database == Database.MYSQL ? "created_at + INTERVAL n SECOND" : "created_at + n * INTERVAL '1' SECOND";
        jdbc.execute(
                "INSERT INTO ha_batch (cluster, id, version, %s) SELECT cluster, CONCAT(id, n), 1, %s FROM ha_batch, (SELECT n FROM %s) copies WHERE id = '%s'"
                        .formatted(
                                columns,
                                columns.replace("outer_id", outer).replace("created_at", later),
                                numbers(count),
                                prefix));
    }

    private void insertKeyed(String prefix, int count, String keyHash) {
        insert("ha_task", prefix, count, "PENDING", Map.of("key_hash", keyHash, "place", "n + 10000000"));
    }

    private static TaskRecord ordered(DurableStore store, String key) {
        return TaskRecord.draft(
                        UUID.randomUUID().toString(), "mail", "[]", store.now(), "n1", null, Duration.ZERO, null, 1)
                .toRecord()
                .withFlow(new TaskFlow(key, 0, true, null));
    }

    private static List<TaskRecord> claimOrdered(DurableStore store) {
        TaskLimit limit = new TaskLimit("mail", Set.of("mail"), 0, new Rate(1000, Duration.ofSeconds(1)), true, true);
        return store.claim(new ClaimRequest(new Lease("w.1", "n1"), ALL, Set.of(), 10, false, List.of(limit), null, 0));
    }

    private void measureClaims() {
        measure(
                "claim beside backlogs",
                200,
                store -> assertThat(store.claim(request("w.1", ALL, 10))).hasSize(10));
        measure(
                "claim of the rest",
                200,
                store -> assertThat(store.claim(request("w.1", ALL, 16))).hasSize(10));
        measure(
                "claim of nothing",
                50,
                store -> assertThat(store.claim(request("w.1", ALL, 10))).isEmpty());
        measure(
                "claim from a backlog",
                200,
                store -> assertThat(claim(store, "other")).hasSize(10));
        measure(
                "claim by priority",
                200,
                store -> assertThat(claim(store, "ranked"))
                        .hasSize(10)
                        .allMatch(task -> task.flow().priority() == 4));
        measure(
                "claim behind expired tasks",
                1000,
                store -> assertThat(claim(store, "stale")).hasSize(5));
    }

    private static List<TaskRecord> claim(DurableStore store, String task) {
        return store.claim(request("w.1", Map.of(task, TaskStoreFixture.WANTED), 10));
    }

    private void measureQueries() {
        TaskQuery.Position middle = new TaskQuery.Position(Instant.ofEpochMilli(BACKLOG / 2), "x");
        measure(
                "first page",
                1500,
                store -> assertThat(store.list(new TaskQuery(null, Set.of(), null, 20)))
                        .hasSize(20));
        measure(
                "later page",
                1500,
                store -> assertThat(store.list(new TaskQuery(null, Set.of(), middle, 20)))
                        .hasSize(20));
        measure("pages of failures", 600, store -> {
            assertThat(store.list(new TaskQuery(null, Set.of(), null, Instant.EPOCH, null, 20)))
                    .hasSize(20);
            assertThat(store.list(new TaskQuery(null, Set.of(), null, Instant.EPOCH, middle, 20)))
                    .hasSize(20);
            assertThat(store.list(
                            new TaskQuery(null, Set.of(), null, middle.time().minusMillis(2), middle, 20)))
                    .hasSize(3);
        });
        measure(
                "page of a rare state",
                200,
                store -> assertThat(store.list(new TaskQuery(null, Set.of(TaskState.CANCELLED), null, 20)))
                        .isEmpty());
        measure(
                "page of a rare name",
                200,
                store -> assertThat(store.list(new TaskQuery("none", Set.of(), null, 20)))
                        .isEmpty());
        measure(
                "page of a rare key",
                200,
                store -> assertThat(
                                store.list(new TaskQuery(null, Set.of(), TaskQuery.Key.anyKey("rare"), null, null, 20)))
                        .hasSize(3));
        measure(
                "later page of a common key",
                400,
                store -> assertThat(store.list(
                                new TaskQuery(null, Set.of(), TaskQuery.Key.anyKey("common"), null, middle, 20)))
                        .hasSize(20));
        measure(
                "common key in another state",
                200,
                store -> assertThat(store.list(new TaskQuery(
                                null,
                                Set.of(TaskState.PENDING, TaskState.FAILED),
                                TaskQuery.Key.anyKey("common"),
                                null,
                                null,
                                20)))
                        .isEmpty());
        measure(
                "schedules",
                300,
                store -> assertThat(store.schedules()
                                .list(null, new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, 50, Instant.EPOCH)))
                        .hasSize(50));
        measure(
                "due schedules",
                300,
                store -> assertThat(store.schedules().poll(store.now(), "", 50)).hasSize(50));
        Set<Schedule.Identity> page = new HashSet<>();
        measure("a locked page of due schedules", 300, store -> {
            page.clear();
            store.schedules().changeDue(store.now(), 50, page::add, schedule -> Optional.empty());
            assertThat(page).hasSize(50);
        });
        measure("declared schedules", 100, store -> {
            assertThat(store.schedules().declared()).isEmpty();
            assertThat(store.schedules().declaredChecksum()).isZero();
        });
        measure("a page of schedules", 500, store -> {
            List<ScheduleStore.Change> changes = store.schedules().findPage(List.copyOf(page)).stream()
                    .map(ScheduleStore.Change::new)
                    .toList();
            assertThat(store.schedules().updatePage(changes)).hasSize(50);
        });
        // MySQL counts a row again when it reads it from a derived table.
        int oneRange = (TaskCounts.CAP + 1000) * (database == Database.MYSQL ? 3 : 1);
        for (TaskState state : List.of(TaskState.PENDING, TaskState.SUCCEEDED)) {
            measure(
                    "count of " + state,
                    oneRange,
                    store -> assertThat(store.count("mail", Set.of(state)))
                            .isEqualTo(Map.of(state, (long) TaskCounts.CAP)));
        }
        measure(
                "count of few tasks",
                200,
                store -> assertThat(store.count("mail", Set.of(TaskState.RUNNING)))
                        .isEqualTo(Map.of(TaskState.RUNNING, 30L)));
        measure(
                "count of a name without tasks",
                100,
                store -> assertThat(store.count("unused", Set.of(TaskState.values())))
                        .containsEntry(TaskState.PENDING, 0L));
        int capped = 7 * oneRange;
        measure(
                "counts",
                capped,
                store -> assertThat(store.counts().byTask().get("mail"))
                        .containsEntry(TaskState.PENDING, (long) TaskCounts.CAP)
                        .containsEntry(TaskState.RUNNING, 30L));
        measure(
                "waiting",
                capped,
                store -> assertThat(store.waiting())
                        .hasSize(5)
                        .allMatch(queue -> queue.count() == TaskCounts.CAP)
                        .filteredOn(queue -> queue.task().equals("ranked"))
                        .allMatch(queue -> queue.due() == TaskCounts.CAP));
    }

    void measure(String operation, long rowsAtMost, Consumer<DurableStore> action) {
        long rows = rowsReadBy(action) - catalogRows;
        LoggerFactory.getLogger(getClass()).info("{}: {} rows read", operation, rows);
        softly.assertThat(rows).as("rows read for: " + operation).isLessThanOrEqualTo(rowsAtMost);
    }

    private long rowsReadBy(Consumer<DurableStore> action) {
        long first = rowsRead();
        long before = rowsRead();
        try (HikariDataSource pool = JdbcTaskStoreFixture.newPool(dataSource);
                DurableStore store = new JdbcTaskStore(pool, JdbcTaskStoreFixture.settings())) {
            action.accept(store);
        }
        // In MySQL, reading the counters reads rows too.
        return rowsRead() - before - (before - first);
    }

    void createTables() {
        JdbcTaskStoreFixture.TABLES.forEach(table -> jdbc.execute("DROP TABLE IF EXISTS " + table));
        database.runScripts(dataSource, "ha_");
        List.of(
                        "ha_task",
                        "ha_task_history",
                        "ha_task_key",
                        "ha_task_lane",
                        "ha_task_signal",
                        "ha_task_rate",
                        "ha_task_lock",
                        "ha_batch",
                        "ha_schedule")
                .forEach(this::disableAutomaticStatistics);
        // The first store also makes the server load the definitions of the tables.
        rowsReadBy(store -> store.heldBy("nobody"));
        catalogRows = rowsReadBy(store -> store.heldBy("nobody"));
    }

    /** Inserts tasks named "mail" that have been due since 1970, unless the given SQL expressions say otherwise. Times are in milliseconds. */
    private void insert(String table, String prefix, int count, String state, Map<String, String> special) {
        Map<String, String> columns = new HashMap<>(Map.of(
                "id", "CONCAT('" + prefix + "', n)",
                "task", "'mail'",
                "state", "'" + state + "'",
                "submitted_at", "n",
                "submitted_by", "'n1'",
                "due_at", "n",
                "cancel_requested", "FALSE",
                "arguments", "'[]'",
                "attempts", "'[]'"));
        columns.putAll(Map.of("max_attempts", "1", "attempts_before", "0", "node_deaths", "0"));
        columns.put("cluster", "'shop'");
        columns.putAll(special);
        columns.replaceAll((name, value) -> name.endsWith("_at")
                ? database.dialect().plusMillis(SqlTimes.literal(Instant.EPOCH, database.dialect()), value)
                : value);
        jdbc.execute("INSERT INTO " + table + " (" + String.join(", ", columns.keySet()) + ") SELECT "
                + String.join(", ", columns.values()) + " FROM " + numbers(count));
    }

    private String keyHash(String key) {
        try (JdbcTaskStore store = new JdbcTaskStore(jdbc.getDataSource(), JdbcTaskStoreFixture.settings())) {
            store.afterPropertiesSet(); // Creates the secret.
        }
        byte[] secret = jdbc.queryForObject(
                        "SELECT key_hash_secret FROM ha_task_secret WHERE cluster = 'shop'", String.class)
                .getBytes(StandardCharsets.UTF_8);
        return HexFormat.of().formatHex(Sealer.hmac(secret, key), 0, 16);
    }
}

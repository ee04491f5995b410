package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TimeZone;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Database;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the statements of the task store with different pools, and on many connections at once. */
abstract class TaskConnectionConformanceTest extends TaskRunConformanceTest {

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
        store.abandoned(size, Set.of());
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

    @ParameterizedTest
    @ValueSource(strings = {"TRANSACTION_REPEATABLE_READ", "TRANSACTION_SERIALIZABLE"})
    void aPoolWithStrictIsolationAndWithoutAutoCommitWorksAndKeepsItsSettings(String isolation) throws Exception {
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
        assertThat(newest.abandoned(tasks, Set.of())).hasSize(claimed.get());
        assertThat(pending(newest)).hasSize(tasks - claimed.get());
    }

    @Test
    void aBlockedStatementFailsAfterTheStatementTimeout() {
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
}

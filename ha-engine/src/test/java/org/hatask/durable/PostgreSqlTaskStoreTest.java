package org.hatask.durable;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.TaskState;
import org.hatask.durable.jdbc.JdbcStoreSettings;
import org.hatask.durable.jdbc.JdbcTaskStore;
import org.hatask.jdbc.Database;
import org.hatask.jdbc.DatabaseKind;
import org.hatask.jdbc.DatabaseServer;
import org.hatask.jdbc.LossyRelay;
import org.hatask.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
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
        // Else the driver tries for ten seconds to cancel a statement at a server that hangs.
        return server.dataSource("options=-c%20TimeZone=Asia/Tokyo&cancelSignalTimeout=3");
    }

    @Test
    void batchesThatTheDriverWritesAnewAreKeptAsTheyAre() {
        try (HikariDataSource rewriting = newPool(server.dataSource("reWriteBatchedInserts=true"))) {
            JdbcTaskStore store = new JdbcTaskStore(rewriting, settings());
            submit(task("mail").key("k2").build(newest));
            List<TaskRecord> kept = store.submit(IntStream.range(0, 5)
                    .mapToObj(i -> task("mail").key("k" + i).build(store))
                    .toList());
            assertThat(pending(newest)).containsExactlyInAnyOrderElementsOf(kept);
            assertThat(store.replace(
                            kept.stream().map(task -> task.cancel(store.now())).toList()))
                    .containsOnly(true);
        }
    }

    @Test
    void tasksOfOneStatementKeepWhatTheyShareAndWhatTheyDoNot() {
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
    void theTablesCanHaveOtherNamesInASchemaOfTheirOwn() {
        jdbc.execute("CREATE SCHEMA IF NOT EXISTS ops");
        run(database()
                .ddlFor(JdbcTaskStore.class)
                .replace("ON ha_task", "ON ops.job")
                .replace("EXISTS ha_task", "EXISTS job")
                .replace("TABLE IF NOT EXISTS job", "TABLE IF NOT EXISTS ops.job"));
        JdbcTaskStore store =
                new JdbcTaskStore(pool, new JdbcStoreSettings("ledger", "ops.job", 1000, Duration.ofSeconds(30)));
        store.afterPropertiesSet();
        TaskRecord task = store.submit(List.of(task("mail").build(store))).get(0);
        assertThat(pending(store)).containsExactly(task);
        assertThat(pending(newest)).isEmpty();
    }

    @Test
    void aChangeThatWaitedForAnotherOfTheSameTaskIsTooLate() throws Exception {
        List<TaskRecord> tasks = newest.submit(IntStream.range(0, 3000)
                .mapToObj(i -> task("mail").build(newest))
                .toList());
        jdbc.execute("ANALYZE ha_task");
        for (UnaryOperator<TaskRecord> step : List.<UnaryOperator<TaskRecord>>of(
                task -> task.cancel(newest.now()), task -> task.leasedTo(new Lease("w.1", "n1")))) {
            TaskRecord task = newest.find(List.of(tasks.get(0).id())).get(0);
            ExecutorService thread = Executors.newSingleThreadExecutor();
            try (Connection other = pool.getConnection()) {
                other.setAutoCommit(false);
                other.createStatement()
                        .execute("UPDATE ha_task SET version = version + 1 WHERE id = '" + task.id() + "'");
                Future<List<Boolean>> waiting = thread.submit(() -> newest.replace(List.of(step.apply(task))));
                eventually(() -> assertThat(jdbc.queryForObject(
                                "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'", Integer.class))
                        .isPositive());
                other.commit();
                other.setAutoCommit(true);

                assertThat(waiting.get(30, TimeUnit.SECONDS)).containsExactly(false);
            } finally {
                thread.shutdownNow();
            }
            assertThat(newest.find(List.of(task.id())).get(0).state()).isEqualTo(TaskState.PENDING);
        }
    }

    @Test
    void allWhoShareACommitInWhichTheConnectionIsKilledAreToldThatNobodyKnows() {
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
    void allWhoShareACommitWhoseAnswerIsLostAreToldThatNobodyKnows() {
        List<TaskRecord> group =
                List.of(task("mail").build(newest), task("mail").build(newest));
        try (LossyRelay relay = new LossyRelay(server);
                HikariDataSource lossy = newPool(relay.dataSource())) {
            relay.loseAnswerTo(group.get(1).id());

            assertOnlyTheSharedCommitFails(new JdbcTaskStore(lossy, settings()), group);
        }

        eventually(
                () -> assertThat(newest.find(group.stream().map(TaskRecord::id).toList()))
                        .hasSameSizeAs(group));
    }

    /** Submits each of the group on a thread of its own while all who may write wait for a lock, so that they share a commit. */
    private void assertOnlyTheSharedCommitFails(TaskStore store, List<TaskRecord> group) {
        List<TaskRecord> early = IntStream.range(0, 6) // Twice GroupCommit.WRITERS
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
                .withMessageContaining("is not known"));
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

    /** Also in a table of which the database knows nothing, or nothing that is still true. */
    @Test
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
}

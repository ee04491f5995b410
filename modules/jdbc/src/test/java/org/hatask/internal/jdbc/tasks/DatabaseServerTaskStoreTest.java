package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.hatask.NodeLoss;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.RunTemplate;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.TestScheduler;
import org.hatask.internal.durable.worker.EngineInternals;
import org.hatask.internal.jdbc.ConnectionQuota;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseProxy;
import org.hatask.support.jdbc.DatabaseServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Adds the task store tests that need a database server in a separate process. */
abstract class DatabaseServerTaskStoreTest extends JdbcTaskStoreConformanceTest {

    final DatabaseServer server;

    DatabaseServerTaskStoreTest(DatabaseServer server) {
        this.server = server;
    }

    /** Returns the commit command as the driver sends it over the network. */
    abstract String commit();

    /** Returns text from the last network request of a task update. */
    String lastRequestOfAChange(TaskRecord task) {
        return commit();
    }

    @Test
    @Proof
    void aTransactionOnAnotherServerIsNotJoinedAlthoughItsDatabaseHasTheSameName(CapturedOutput output)
            throws Exception {
        DatabaseKind kind = DatabaseKind.valueOf(server.url().split(":")[1].toUpperCase(Locale.ROOT));
        try (DatabaseServer tenant = DatabaseServer.of(kind)) {
            JdbcTemplate onTenant = new JdbcTemplate(tenant.dataSource(""));
            onTenant.execute("CREATE TABLE application (number INTEGER)");

            submitOnConnectionOf(tenant);
            emptyTables(tenant.dataSource(""), database());
            submitOnConnectionOf(tenant);

            assertThat(onTenant.queryForList("SELECT * FROM application")).hasSize(2);
            assertThat(onTenant.queryForList("SELECT * FROM ha_task")).isEmpty();
            assertThat(jdbc.queryForList("SELECT * FROM ha_task")).hasSize(2);
            assertThat(output).containsOnlyOnce("uses another database than the task store");
        }
    }

    /** Binds the connection to the store's data source, as Spring does for the connection that Hibernate has chosen for a tenant. */
    private void submitOnConnectionOf(DatabaseServer tenant) {
        DataSource other = tenant.dataSource("");
        new TransactionTemplate(new DataSourceTransactionManager(other)).executeWithoutResult(status -> {
            TransactionSynchronizationManager.bindResource(
                    pool, new ConnectionHolder(DataSourceUtils.getConnection(other)));
            try {
                submit(task("mail").build(newest));
                jdbc.update("INSERT INTO application VALUES (1)");
            } finally {
                TransactionSynchronizationManager.unbindResource(pool);
            }
        });
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anUnresponsiveServerBlocksNoCallerForever() throws Exception {
        JdbcTaskStore hasty = open(pool, settings(Duration.ofSeconds(1)));
        TaskRecord task = submit(task("mail").build(newest));
        awaitFound(hasty, task);
        AutoCloseable frozen = server.freeze();
        try {
            assertThatExceptionOfType(StoreUnavailableException.class)
                    .isThrownBy(() -> hasty.find(List.of(task.id())))
                    .withMessageContaining("ledger");
        } finally {
            frozen.close();
        }
        awaitFound(hasty, task);
    }

    @Test
    @Proof
    void aNodeThatFreezesInATransactionOfTheStoreLosesItsLocks() {
        TaskRecord task = submit(task("mail").build(newest));
        try (ConnectionQuota frozen =
                new ConnectionQuota(ConnectionSource.of(pool), 1, ConnectionQuota.BorrowPolicy.RESERVED)) {
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> frozen.execute(
                            Duration.ofMinutes(1),
                            connection -> connection.inTransaction(same -> {
                                connection.jdbc().createStatement().execute("UPDATE ha_task SET priority = 1");
                                return TestWrites.write(newest, Transitions.cancel(task, newest.now()));
                            })));
        }

        assertThat(find(task.id()).state()).isEqualTo(TaskState.CANCELLED);
    }

    /**
     * Retries the lookup, because a store with short timeouts cannot distinguish a busy machine from an unresponsive
     * server.
     */
    private static void awaitFound(TaskStore hasty, TaskRecord task) {
        Awaitility.await()
                .ignoreException(StoreUnavailableException.class)
                .until(() -> hasty.find(List.of(task.id())).equals(List.of(task)));
    }

    @Test
    void aPageOfSchedulesSharesItsRoundTrips() {
        Instant due = newest.now().minusSeconds(1);
        transaction.executeWithoutResult(status -> {
            for (int i = 0; i < 90; i++) {
                Schedule model = ScheduleTableConformanceTest.schedule("s" + i, due);
                RunTemplate withOwnKey = new RunTemplate("[]", "", "key" + i, 1, 0, null);
                newest.schedules()
                        .insert(Schedule.create(model.identity(), due, model.timetable(), model.misfire(), withOwnKey));
            }
        });
        try (DatabaseProxy relay = new DatabaseProxy(server);
                HikariDataSource counted = newPool(relay.dataSource())) {
            JdbcTaskStore store = open(counted, settings());
            TestScheduler scheduler = ScheduleTableConformanceTest.scheduler(store);
            store.now();
            store.paused();

            long beforeSubmitting = relay.roundTrips();
            scheduler.runRound();
            assertThat(relay.roundTrips() - beforeSubmitting).isLessThan(60);

            List<String> runIds = jdbc.queryForList("SELECT id FROM ha_task", String.class);
            assertThat(runIds).hasSize(90);
            newest.change(runIds, run -> Transitions.cancel(run, due), change -> Optional.empty());
            long beforeEnding = relay.roundTrips();
            scheduler.runRound();
            assertThat(relay.roundTrips() - beforeEnding).isLessThan(60);
            assertThat(store.schedules().poll(store.now(), "", 100)).isEmpty();
        } finally {
            jdbc.execute("DELETE FROM ha_schedule");
        }
    }

    @Test
    void anEndWhoseAnswerIsLostWithTheConnectionIsRecognizedAndWrittenOnce() throws Exception {
        register("w.1");
        TaskRecord task = submit(task("mail").build(newest));
        TaskRecord running = change(task.claimedBy(new Lease("w.1", "n1"), newest.now(), 0, NodeLoss.RERUN));
        TaskRecord held;
        try (DatabaseProxy relay = new DatabaseProxy(server);
                HikariDataSource lossy = newPool(relay.dataSource())) {
            JdbcTaskStore store = open(lossy, settings());
            assertThat(store.find(List.of(task.id()))).containsExactly(running);
            CompletableFuture<Void> lost = relay.loseAnswerTo(lastRequestOfAChange(task));
            held = EngineInternals.writeAsWorker(
                    store, running, record -> Transitions.markSucceeded(record, newest.now(), "1"));
            lost.get(30, TimeUnit.SECONDS);
        }
        TaskRecord kept = find(task.id());
        assertThat(kept.state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(kept.claimNo()).isEqualTo(running.claimNo());
        assertThat(held).isEqualTo(kept);
    }

    @Test
    void aSubmissionWhoseResponseIsLostReportsAnUnknownOutcome() throws Exception {
        TaskRecord plain = task("mail").build(newest);
        TaskRecord keyed = task("mail").idempotencyKey("k").build(newest);
        try (DatabaseProxy relay = new DatabaseProxy(server);
                HikariDataSource lossy = newPool(relay.dataSource())) {
            JdbcTaskStore store = open(lossy, settings());
            assertThat(store.find(List.of(plain.id()))).isEmpty();
            for (TaskRecord task : List.of(plain, keyed)) {
                // A submission with a key runs in a transaction.
                CompletableFuture<Void> lost = relay.loseAnswerTo(task == plain ? plain.id() : commit());
                assertThatExceptionOfType(StoreUnavailableException.class)
                        .isThrownBy(() -> store.submit(List.of(task)))
                        .withMessageContaining("The operation may or may not have taken effect");
                lost.get(30, TimeUnit.SECONDS);
                eventually(() -> assertThat(store.find(List.of(task.id()))).hasSize(1));
            }
            assertThat(store.submit(List.of(task("mail").idempotencyKey("k").build(store))))
                    .extracting(TaskRecord::id)
                    .containsExactly(keyed.id());
        }
    }
}

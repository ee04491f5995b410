package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.ALL;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.request;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.task;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationSettings;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationStore;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** PgBouncer has one server session here, so the application sees every change that HA Task makes to its session. */
@NeedsDatabase(DatabaseKind.PGBOUNCER)
@Extended
class PgBouncerTest {

    private static final int TASKS = 100;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String SESSION_SETTINGS =
            "SELECT name, setting FROM pg_settings WHERE name LIKE '%transaction%'"
                    + " OR name LIKE '%timeout' OR name LIKE 'enable%'"
                    + " OR name IN ('search_path', 'plan_cache_mode', 'jit') ORDER BY name";

    @ParameterizedTest(name = "auto-commit {0}")
    @ValueSource(booleans = {true, false})
    void theApplicationKeepsItsIsolationLevelAndItsOtherSessionSettings(boolean autoCommit) throws Exception {
        try (DatabaseServer server = DatabaseServer.postgreSql()) {
            new JdbcTemplate(server.dataSource(""))
                    .execute("ALTER DATABASE postgres SET default_transaction_isolation = 'serializable'");
            try (DatabaseServer bouncer = server.pgBouncer(1);
                    HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(bouncer.url() + "?prepareThreshold=0");
                pool.setUsername(bouncer.user());
                pool.setAutoCommit(autoCommit);
                submitAndComplete(pool);
            }
        }
    }

    private static void submitAndComplete(HikariDataSource pool) throws Exception {
        JdbcTemplate jdbc = new JdbcTemplate(pool);
        TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        List<Map<String, Object>> before = transaction.execute(status -> jdbc.queryForList(SESSION_SETTINGS));
        assertThat(before).contains(Map.of("name", "transaction_isolation", "setting", "serializable"));

        try (JdbcTaskStore store = new JdbcTaskStore(
                        pool,
                        new JdbcStoreSettings(
                                "app", "ha_", "shop", 1000, PATIENCE, Schema.Mode.CREATE, Encryption.NONE, false));
                JdbcCoordinationStore coordination = JdbcCoordinationStore.create(
                        pool, new JdbcCoordinationSettings("c", "n1", "app", "db", "ha_", PATIENCE, true))) {
            coordination.start();
            store.workers().register("w.1", "n1", "i1", PATIENCE);
            await().until(() -> coordination.session() != null);
            CompletableFuture<Void> worker = CompletableFuture.runAsync(() -> completeAll(store.reserved()));

            for (int i = 0; i < TASKS; i++) {
                TaskRecord task = task("mail").idempotencyKey("k" + i).build(store);
                transaction.executeWithoutResult(status -> {
                    assertThat(jdbc.queryForList(SESSION_SETTINGS)).isEqualTo(before);
                    store.submit(List.of(task));
                });
            }

            worker.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);

            for (int size : List.of(1, 2)) {
                store.submit(Stream.generate(() -> task("mail").build(store))
                        .limit(size)
                        .toList());
                List<TaskRecord> succeeded = claimAndRun(store);
                transaction.executeWithoutResult(
                        _ -> assertThat(store.journal().currentTransaction().storeSuccesses(succeeded))
                                .isTrue());
                transaction.executeWithoutResult(
                        _ -> assertThat(jdbc.queryForList(SESSION_SETTINGS)).isEqualTo(before));
            }
        }
    }

    private static List<TaskRecord> claimAndRun(TaskStore store) {
        return store.claim(request("w.1", ALL, 10)).stream()
                .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                .toList();
    }

    private static void completeAll(TaskStore store) {
        AtomicInteger completed = new AtomicInteger();
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).until(() -> {
            List<TaskRecord> ended = claimAndRun(store);
            assertThat(TestWrites.writeAll(store, ended)).doesNotContain(false);
            store.runMaintenance();
            return completed.addAndGet(ended.size()) == TASKS;
        });
    }
}

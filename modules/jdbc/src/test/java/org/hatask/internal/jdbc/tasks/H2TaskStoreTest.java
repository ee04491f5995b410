package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.InterceptedDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionTemplate;

@Extended
class H2TaskStoreTest extends JdbcTaskStoreConformanceTest {

    @Override
    Database database() {
        return Database.H2;
    }

    @Override
    DataSource dataSource() {
        return new DriverManagerDataSource(
                "jdbc:h2:mem:tasks;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000;TIME ZONE=Asia/Tokyo", "sa", "");
    }

    @Test
    void aRuleCanReadTheClockWhileItHoldsTheOnlyBorrowedConnection() {
        TaskStore store =
                open(new InterceptedDataSource(pool, () -> {}), settings()).reserved();
        TaskRecord task = submit(task("mail").build(store));
        Instant afterRefresh = store.now().plusMillis(1100);

        store.change(task.id(), stored -> {
            Awaitility.await().pollInSameThread().until(() -> store.now().isAfter(afterRefresh));
            return Transitions.cancel(stored, store.now());
        });

        assertThat(find(task.id()).state()).isEqualTo(TaskState.CANCELLED);
    }

    /** Without the index for all of its conditions, H2 would read every row. A savepoint makes each later duplicate slower. */
    @Test
    void idempotencyKeysAreLookedUpByTheWholePrimaryKeyAndNeedNoSavepoints() {
        newest.submit(BoundedWorkConformanceTest.withIdempotencyKeys(newest, "k", 100));
        jdbc.execute("SET QUERY_STATISTICS TRUE");
        List<String> statements;
        try {
            newest.submit(BoundedWorkConformanceTest.withIdempotencyKeys(newest, "k", 8));
            statements =
                    jdbc.queryForList("SELECT sql_statement FROM information_schema.query_statistics", String.class);
        } finally {
            jdbc.execute("SET QUERY_STATISTICS FALSE");
        }

        assertThat(statements).noneMatch(sql -> sql.contains("SAVEPOINT"));
        assertThat(statements)
                .filteredOn(sql -> sql.contains("SELECT task, idempotency_key, id FROM"))
                .singleElement()
                .extracting(sql -> sql.replace("task = ?", "task = 'mail'").replace("?", "'k50'"), STRING)
                .satisfies(sql -> assertThat(jdbc.queryForObject("EXPLAIN ANALYZE " + sql, String.class))
                        .contains("scanCount")
                        .doesNotContainPattern("scanCount: \\d\\d"));
    }

    /** H2 has no counter of the rows that it reads, so {@link BoundedWorkConformanceTest} cannot check this. */
    @Test
    void aCountStopsReadingAtItsCap() {
        jdbc.update("""
                INSERT INTO ha_task (id, cluster, task, state, submitted_at, submitted_by, due_at, cancel_requested,
                    arguments, attempts, max_attempts, attempts_before, node_deaths)
                SELECT CONCAT('t', x), 'shop', 'mail', 'PENDING', NOW(), 'n1', NOW(), FALSE, '[]', '[]', 1, 0, 0
                FROM SYSTEM_RANGE(1, 12000)
                """);
        RecordingDataSource recording = new RecordingDataSource(dataSource());

        assertThat(open(recording, settings()).count("mail", Set.of(TaskState.PENDING)))
                .isEqualTo(Map.of(TaskState.PENDING, (long) TaskCounts.CAP));

        String sql = recording.statements.stream()
                .filter(each -> each.contains("AS tasks"))
                .findFirst()
                .orElseThrow();
        String ids = sql.substring(sql.indexOf("SELECT id"), sql.indexOf(") c HAVING"));
        String plan = jdbc.queryForObject("EXPLAIN ANALYZE " + ids, String.class, 0, "mail", TaskCounts.CAP);
        assertThat(plan).contains("index sorted").containsPattern("scanCount: 1000\\d\\b");
    }

    @Test
    void anIdempotencyKeyIsFreeIfItsOwnerIsDeletedBeforeItsValuesAreRead() {
        TaskRecord kept = submit(task("mail").idempotencyKey("kept").build(store));
        change(Transitions.cancel(submit(task("mail").idempotencyKey("deleted").build(store)), store.now()));
        TaskRecord again = task("mail").idempotencyKey("deleted").build(store);
        List<TaskRecord> tasks = List.of(task("mail").idempotencyKey("kept").build(store), again);

        List<TaskRecord> stored = store.submit(tasks, checkOf("", owner -> {
            CompletableFuture.runAsync(() -> store.prune(store.now().plusSeconds(3600), 10))
                    .join();
            return Optional.empty();
        }));

        assertThat(stored).containsExactly(kept.withoutValues(), again);
    }

    @Test
    void theTablesAreCreatedAutomaticallyWithACustomSchemaAndPrefix() {
        jdbc.execute("CREATE SCHEMA IF NOT EXISTS ops");
        JdbcTaskStore store = open(
                pool,
                new JdbcStoreSettings(
                        "ledger",
                        "ops.job$1_",
                        "shop",
                        1000,
                        Duration.ofSeconds(30),
                        Schema.Mode.CHECK,
                        Encryption.NONE,
                        false));
        store.afterPropertiesSet();
        store.afterPropertiesSet();
        TaskRecord task = store.submit(List.of(task("mail").idempotencyKey("k").build(store)))
                .get(0);
        assertThat(pending(store)).containsExactly(task);
        assertThat(pending(newest)).isEmpty();
        assertThat(jdbc.queryForObject("SELECT COUNT(*) FROM ops.job$1_task_key", Integer.class))
                .isEqualTo(1);
    }

    /** Except in PostgreSQL, a claim consists of several statements. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aRunningClaimLeavesTheFirstTaskAfterAPause(int statementAfterThePause) {
        JdbcTaskStore operator = open(pool, settings());
        AtomicInteger countdown = new AtomicInteger();
        DataSource intercepted = new InterceptedDataSource(dataSource(), () -> {
            if (countdown.decrementAndGet() == 0) {
                CompletableFuture.runAsync(() -> {
                            operator.pause("mail");
                            operator.submit(List.of(task("mail").build(operator)));
                        })
                        .join();
            }
        });
        JdbcTaskStore worker = open(intercepted, settings());
        worker.workers().register("w.1", "n1", "i1", Duration.ofMinutes(1));
        worker.submit(List.of(task("bill").build(worker)));

        countdown.set(statementAfterThePause);

        assertThat(worker.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::task)
                .containsExactly("bill");
        assertThat(operator.paused()).containsExactly("mail");
    }

    @Test
    void transactionsStillSubmitAfterARouterHasReplacedItsDefaultPool() {
        IsolationLevelDataSourceRouter router = new IsolationLevelDataSourceRouter();
        router.setTargetDataSources(Map.of());
        JdbcTaskStore store = open(router, settings());
        TransactionTemplate routed = new TransactionTemplate(new DataSourceTransactionManager(router));
        try (HikariDataSource next = newPool(new DriverManagerDataSource("jdbc:h2:mem:moved;DB_CLOSE_DELAY=-1"))) {
            for (DataSource target : List.of(pool, next)) {
                router.setDefaultTargetDataSource(target);
                router.afterPropertiesSet();
                TaskRecord task = task("mail").build(newest);

                routed.executeWithoutResult(status -> store.submit(List.of(task)));

                assertThat(pending(store)).extracting(TaskRecord::id).containsExactly(task.id());
            }
        }
    }

    /** HikariCP reports a closed connection without an SQL state, as a filter reports a rejected statement. */
    @Test
    void aConnectionThatThePoolHasClosedIsAnOutage() {
        TaskRecord task = task("mail").build(newest);

        assertThatExceptionOfType(RuntimeException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    JdbcUtils.closeConnection(DataSourceUtils.getConnection(pool));
                    newest.submit(List.of(task));
                }))
                .extracting(e -> e instanceof TransactionSystemException hiding ? hiding.getApplicationException() : e)
                .isInstanceOf(StoreUnavailableException.class);
    }

    @Test
    void aDatabaseThatCannotBeReachedYetDoesNotEndTheStart() {
        JdbcTaskStore store = open(new DriverManagerDataSource("jdbc:h2:tcp://127.0.0.1:1/none"), settings());
        store.afterPropertiesSet();
        assertThatExceptionOfType(StoreUnavailableException.class)
                .isThrownBy(store::now)
                .withMessageContaining("ledger");
    }
}

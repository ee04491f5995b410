package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.health.DatabaseOutages;
import org.hatask.internal.jdbc.ConnectionQuota;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.SqlErrors;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

@NeedsDatabase(DatabaseKind.MARIADB)
@Extended
class MariaDbTaskStoreTest extends DatabaseServerTaskStoreTest {

    MariaDbTaskStoreTest(DatabaseServer server) {
        super(server);
    }

    @Override
    Database database() {
        return Database.MYSQL;
    }

    @Override
    String commit() {
        return "\u0003COMMIT"; // Not "READ COMMITTED".
    }

    /** Has the default of MariaDB 11.6.2 and later on every server. */
    @Override
    DataSource dataSource() {
        return server.dataSource("sessionVariables=time_zone='-09:30',innodb_snapshot_isolation=ON");
    }

    /** Simulates a failover. Results of tasks that finish during the failover are written afterwards. */
    @Test
    void aConnectionOrColumnWithoutUnicodeIsRefusedAtStartup() {
        try (HikariDataSource latin = newPool(dataSource())) {
            latin.setConnectionInitSql("SET character_set_connection = latin1");
            assertThatThrownBy(open(latin, settings())::afterPropertiesSet)
                    .hasMessageContaining("the connection has latin1");
        }
        jdbc.execute("ALTER TABLE ha_task_history MODIFY result LONGTEXT CHARACTER SET latin1");
        try {
            assertThatThrownBy(open(pool, settings())::afterPropertiesSet)
                    .hasMessageContaining("ha_task_history.result has latin1");
        } finally {
            jdbc.execute("DROP TABLE ha_task_history");
            emptyTables(pool, database());
        }
    }

    @Test
    void theModeThatTurnsEmptyTextsIntoNullIsNamedAtStartup() {
        assumeTrue(server.url().startsWith("jdbc:mariadb:"), "MySQL has no such mode");
        DataSource withMode = server.dataSource("sessionVariables=sql_mode=EMPTY_STRING_IS_NULL");

        assertThatExceptionOfType(SchemaException.class)
                .isThrownBy(open(withMode, settings())::afterPropertiesSet)
                .withMessageContaining("EMPTY_STRING_IS_NULL");
    }

    @Test
    void snapshotIsolationIsOffOnlyForTheStatementsOfHaTask() throws SQLException {
        assumeTrue(server.url().startsWith("jdbc:mariadb:"), "MySQL has no such variable");
        String query = "SELECT @@innodb_snapshot_isolation";

        transaction.executeWithoutResult(_ -> {
            for (int setting : List.of(1, 0, 1)) {
                jdbc.execute("SET innodb_snapshot_isolation = " + setting);
                submit(task("mail").idempotencyKey("k").build(newest));
                assertThat(jdbc.queryForObject(query, Integer.class)).isEqualTo(setting);
            }
        });
        try (Connection lent = dataSource().getConnection()) {
            ConnectionSource source = ConnectionSource.of(new SingleConnectionDataSource(lent, true));
            try (ConnectionQuota quota = new ConnectionQuota(source, 1, ConnectionQuota.BorrowPolicy.ON_DEMAND)) {
                String whileBorrowed = quota.execute(LEASE, own -> SqlSession.queryText(own.jdbc(), query));
                assertThat(whileBorrowed).isEqualTo("0");
            }
            assertThat(SqlSession.queryText(lent, query)).isEqualTo("1");
        }
    }

    @Test
    void aUserWithoutAFreeConnectionHasAnOutage() throws SQLException {
        jdbc.execute("CREATE USER IF NOT EXISTS limited WITH MAX_USER_CONNECTIONS 1");
        jdbc.execute("GRANT SELECT ON *.* TO limited");
        DataSource limited = new DriverManagerDataSource(server.url(), "limited", "");
        try (Connection only = limited.getConnection()) {
            assertThat(only.isClosed()).isFalse();
            assertThatThrownBy(() -> new JdbcTemplate(limited).execute("SELECT 1"))
                    .matches(error -> DatabaseOutages.caused(Outcome.Failed.of(error)));
        }
    }

    @Test
    void aWriteToAReadOnlyServerReportsTheStoreAsUnavailable() {
        jdbc.execute("CREATE USER IF NOT EXISTS app");
        jdbc.execute("GRANT SELECT, INSERT, UPDATE, DELETE ON *.* TO app");
        try (HikariDataSource ofApp = newPool(new DriverManagerDataSource(server.url(), "app", ""))) {
            JdbcTaskStore store = open(ofApp, settings());
            TaskRecord task = submit(task("mail").build(store));
            jdbc.execute("SET GLOBAL read_only = 1");
            try {
                assertThatExceptionOfType(StoreUnavailableException.class)
                        .isThrownBy(() -> TestWrites.write(store, Transitions.cancel(task, store.now())))
                        .withMessageContaining("read-only");
                assertThatThrownBy(() -> new JdbcTemplate(ofApp).update("DELETE FROM ha_task"))
                        .matches(error -> DatabaseOutages.isReadOnly(Outcome.Failed.of(error)));
            } finally {
                jdbc.execute("SET GLOBAL read_only = 0");
            }
            assertThat(TestWrites.write(store, Transitions.cancel(task, store.now())))
                    .isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT 1 INTO OUTFILE '/etc/export'",
                "SET lc_messages = 'ja_JP'; SELECT 1 INTO OUTFILE '/etc/export'",
                "START TRANSACTION READ ONLY; DELETE FROM ha_task",
                "SELECT ?"
            })
    void anErrorThatATaskCausesIsNoOutage(String statements) throws SQLException {
        try (Connection connection = dataSource().getConnection()) {
            assertThatThrownBy(() -> {
                        for (String statement : statements.split(";", -1)) {
                            connection.prepareStatement(statement).execute();
                        }
                    })
                    .matches(error -> !DatabaseOutages.caused(Outcome.Failed.of(error)));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc:mariadb:", "jdbc:mysql:"})
    void anOversizedPacketIsAPermanentError(String driver) throws SQLException {
        Properties properties = new Properties();
        properties.putAll(Map.of("user", server.user(), "maxAllowedPacket", "20000"));
        try (Connection connection =
                        DriverManager.getConnection(server.url().replace("jdbc:mariadb:", driver), properties);
                PreparedStatement update =
                        connection.prepareStatement("UPDATE ha_task SET priority = 1 WHERE id = ?")) {
            update.setString(1, "x".repeat(30_000));

            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(update::executeUpdate)
                    .extracting(error -> new SqlErrors(settings())
                            .translate(error, database().dialect()))
                    .isExactlyInstanceOf(TaskStoreException.class);
        }
    }

    @Test
    void tasksThatExceedOnePacketTogetherAreStoredAllOrNone() {
        try (HikariDataSource limited = newPool(server.dataSource("maxAllowedPacket=1000000"))) {
            JdbcTaskStore store = open(limited, settings());
            List<TaskRecord> tasks = IntStream.range(0, 10)
                    .mapToObj(i -> task("mail").arguments("€".repeat(100_000)).build(store))
                    .toList();
            List<TaskRecord> withDuplicate =
                    Stream.concat(tasks.stream(), Stream.of(tasks.get(0))).toList();

            assertThatThrownBy(() -> store.submit(withDuplicate)).hasMessageContaining("Duplicate");
            assertThat(ids("ha_task")).isEmpty();

            store.submit(tasks);
            assertThat(ids("ha_task")).hasSameSizeAs(tasks);
        }
    }

    @Test
    void concurrentSubmissionsShareAStatement() {
        RecordingDataSource recording = new RecordingDataSource(dataSource());
        try (HikariDataSource recorded = newPool(recording)) {
            JdbcTaskStore store = open(recorded, settings());
            store.afterPropertiesSet();
            CountDownLatch allSubmitting = new CountDownLatch(1);
            recording.beforeStatement = () -> await(allSubmitting);
            long before = statements("insert");

            List<Thread> submitters = IntStream.range(0, 10)
                    .mapToObj(i -> task("mail").build(newest))
                    .map(task -> new Thread(() -> store.submit(List.of(task))))
                    .toList();
            submitters.forEach(Thread::start);
            eventually(() -> assertThat(submitters).allMatch(thread -> LockSupport.getBlocker(thread) != null));
            allSubmitting.countDown();

            eventually(() -> assertThat(ids("ha_task")).hasSameSizeAs(submitters));
            assertThat(statements("insert") - before).isLessThan(submitters.size());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 7, 40, 120})
    void manyTasksNeedOneUpdateAndOneDeleteAndDoNotWaitForAnOpenSubmission(int count) {
        register("w.1");
        transaction.executeWithoutResult(status -> {
            submit(task("mail").build(newest));
            long updatesBefore = statements("update");
            long deletesBefore = statements("delete_multi");

            assertThat(inOtherThread(() -> {
                        newest.submit(IntStream.range(0, count)
                                .mapToObj(i -> task("mail").build(newest))
                                .toList());
                        return newest.succeed(newest.claim(request("w.1", ALL, count)).stream()
                                .map(task -> Transitions.markSucceeded(task, newest.now(), "1"))
                                .toList());
                    }))
                    .hasSize(count);

            assertThat(statements("update") - updatesBefore).isOne();
            assertThat(statements("delete_multi") - deletesBefore).isOne();
        });
    }

    /** Returns how many statements of this kind the server has run. */
    private long statements(String kind) {
        return jdbc.queryForObject("SHOW GLOBAL STATUS LIKE 'Com_" + kind + "'", (row, number) -> row.getLong(2));
    }

    @Test
    void theStoreWorksThroughTheDriverOfMySql() {
        String url = server.url().replace("jdbc:mariadb:", "jdbc:mysql:");
        try (HikariDataSource other = newPool(new DriverManagerDataSource(url, server.user(), ""))) {
            JdbcTaskStore store = open(other, settings());
            store.afterPropertiesSet();
            store.workers().register("w.1", "n1", "i1", LEASE);
            store.submit(List.of(
                    task("mail").idempotencyKey("k").build(store), task("mail").build(store)));

            List<TaskRecord> ended = store.claim(request("w.1", ALL, 10)).stream()
                    .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                    .toList();

            assertThat(TestWrites.writeAll(store, ended)).containsExactly(true, true);
            store.runMaintenance();
            assertThat(ids("ha_task_history")).hasSize(2);
        }
    }

    /**
     * In bulk mode, the driver does not report which updates matched a row. With another option, the driver counts only
     * changed rows.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "useBulkStmts=true",
                "useBulkStmts=true&useServerPrepStmts=true",
                "useAffectedRows=true",
                "disablePipeline=true"
            })
    void everyChangeIsCountedSeparatelyRegardlessOfTheDriversUpdateCounts(String parameters) {
        try (HikariDataSource other = newPool(server.dataSource(parameters))) {
            JdbcTaskStore store = open(other, settings());
            List<TaskRecord> kept = store.submit(IntStream.range(0, 4)
                    .mapToObj(i -> task("mail").idempotencyKey("k" + i).build(store))
                    .toList());
            change(Transitions.cancel(kept.get(2), store.now()));
            assertThat(TestWrites.writeAll(
                            store,
                            kept.stream()
                                    .map(task -> Transitions.cancel(task, store.now()))
                                    .toList()))
                    .containsExactly(true, true, false, true);
            assertThat(store.submit(List.of(
                            task("mail").idempotencyKey("k0").build(store),
                            task("mail").idempotencyKey("k9").build(store))))
                    .extracting(TaskRecord::state)
                    .containsExactly(TaskState.CANCELLED, TaskState.PENDING);
            register("w.1");
            assertThat(store.claim(request("w.1", ALL, 10))).hasSize(1);
            store.pause("mail");
            store.pause("mail");
            assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.RENEWED);
        }
    }
}

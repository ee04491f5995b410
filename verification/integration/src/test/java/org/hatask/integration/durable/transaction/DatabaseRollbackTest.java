package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.SUCCEEDED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.hatask.TaskContext;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The database itself rolls a transaction back: at a deferred constraint, or to end a deadlock. */
@HaClusterTest(nodes = 0, classes = CommitApplication.class)
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class DatabaseRollbackTest extends CommitFixture {

    /** The task store does not join its transactions, because it is another data source. */
    private final DataSource second;

    DatabaseRollbackTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database.url(), database.user());
        second = new DriverManagerDataSource(database.url(), database.user(), "");
        outside.execute("""
                CREATE TABLE orders (id INT UNIQUE DEFERRABLE INITIALLY DEFERRED);
                CREATE TABLE verdict (state TEXT);
                CREATE FUNCTION refuse() RETURNS TRIGGER LANGUAGE plpgsql AS
                    $$ BEGIN
                        PERFORM pg_terminate_backend(pg_backend_pid()) WHERE NEW.state = 'lost';
                        RAISE 'refused' USING ERRCODE = NEW.state;
                    END $$;
                CREATE CONSTRAINT TRIGGER refuse AFTER INSERT ON verdict INITIALLY DEFERRED
                    FOR EACH ROW EXECUTE FUNCTION refuse()""");
    }

    @Test
    void aDeferredConstraintLeavesNoPlaceholderButALostConnectionDoes() {
        LocalContainerEntityManagerFactoryBean jpa = new LocalContainerEntityManagerFactoryBean();
        jpa.setDataSource(second);
        jpa.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        jpa.setManagedTypes(PersistenceManagedTypes.of());
        jpa.afterPropertiesSet();
        List<PlatformTransactionManager> managers = List.of(
                new DataSourceTransactionManager(second),
                new JdbcTransactionManager(second),
                new JpaTransactionManager(jpa.getObject()));
        try {
            assertThat(managers)
                    .noneMatch(manager -> leavesPlaceholder(manager, "INSERT INTO orders VALUES (1), (1)"))
                    .allMatch(manager -> leavesPlaceholder(manager, "INSERT INTO verdict VALUES ('lost')"));
        } finally {
            jpa.destroy();
        }
    }

    @ParameterizedTest
    @CsvSource({"23503, false", "40001, false", "40002, false", "40P01, false", "40003, true", "08007, true"})
    void theStateOfAFailedCommitDecidesWhetherThePlaceholderStays(String state, boolean stays) {
        String sql = "INSERT INTO verdict VALUES ('" + state + "')";

        assertThat(leavesPlaceholder(new DataSourceTransactionManager(second), sql))
                .isEqualTo(stays);
    }

    private boolean leavesPlaceholder(PlatformTransactionManager manager, String sql) {
        node.getAutowireCapableBeanFactory().initializeBean(manager, "second");
        AtomicReference<String> id = new AtomicReference<>();
        assertThatThrownBy(() -> new TransactionTemplate(manager).executeWithoutResult(_ -> {
                    new JdbcTemplate(second).update(sql);
                    id.set(submit("plain", () -> write("mail")));
                }))
                .hasRootCauseInstanceOf(SQLException.class);
        return tasks.find(id.get()).isPresent();
    }

    @Test
    void aDeferredConstraintEndsTheWaitForAJoinedSubmission() {
        PlatformTransactionManager manager = new DataSourceTransactionManager(jdbc.getDataSource());
        node.getAutowireCapableBeanFactory().initializeBean(manager, "plain");

        assertThatThrownBy(() -> new TransactionTemplate(manager).executeWithoutResult(_ -> {
                    jdbc.update("INSERT INTO orders VALUES (1), (1)");
                    try {
                        returned = node.getBean(CommitApplication.Tasks.class).future(run);
                    } catch (Exception e) {
                        throw new AssertionError(e);
                    }
                }))
                .hasRootCauseInstanceOf(SQLException.class);

        assertThat(returned).failsWithin(LONG).withThrowableThat().withMessageContaining("was rolled back");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "jpa"})
    void aDeadlockWithTheWriteOfASuccessStartsTheTaskAgain(String task) throws Exception {
        assertEnds(deadlock(task, "ha_task_history", this::writeAndAwaitMigration), SUCCEEDED, "a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "jpa"})
    void aDeadlockWithTheWriteOfACheckpointStartsTheTaskAgain(String manager) throws Exception {
        String id = deadlock(
                "handled",
                "ha_task_checkpoint",
                () -> in(manager, PROPAGATION_REQUIRED, () -> {
                    writeAndAwaitMigration();
                    TaskContext.current().saveCheckpoint(1);
                }));

        assertEnds(id, SUCCEEDED, "a");
    }

    @Test
    void aDeadlockWithTheWriteOfAStepPassesTheCatchBlocksOfTheTask() throws Exception {
        String id = deadlock("handled", "ha_task_checkpoint", () -> {
            try {
                inNewTransaction(() -> TaskContext.current().step("book", this::writeAndAwaitMigration));
            } catch (RuntimeException e) {
                write(outside, "undone");
            }
        });

        assertEnds(id, SUCCEEDED, "a");
    }

    @Test
    void aDeadlockWithASubmissionStartsTheTaskAgain() throws Exception {
        register(run, () -> write("next"));

        String id = deadlock("plain", "ha_task_key", () -> {
            writeAndAwaitMigration();
            tasks.prepare("plain", run).idempotencyKey(run).submit();
        });

        assertEnds(id, SUCCEEDED, "a next");
    }

    @Test
    void aDeadlockInAStatementOfTheTaskIsItsFailure() throws Exception {
        String id = deadlock("plain", "orders", () -> {
            writeAndAwaitMigration();
            jdbc.update("DELETE FROM orders");
        });

        assertEnds(id, FAILED, "");
    }

    @Test
    void aTaskThatMustNotRunTwiceFailsAtADeadlock() throws Exception {
        String id = deadlock(
                "atMostOnce",
                "ha_task_checkpoint",
                () -> inNewTransaction(() -> {
                    writeAndAwaitMigration();
                    TaskContext.current().saveCheckpoint(1);
                }));

        assertEnds(id, FAILED, "");
    }

    private void writeAndAwaitMigration() {
        write("a");
        if (isFirst()) {
            jdbc.execute("SET LOCAL deadlock_timeout = '50ms'");
            await().atMost(LONG)
                    .until(() -> !outside.queryForList(
                                    "SELECT 1 FROM pg_locks WHERE relation = 'effect'::regclass AND NOT granted")
                            .isEmpty());
        }
    }

    /** Runs a migration that locks the table, and then waits for the table that the task has written. The task is the victim. */
    private String deadlock(String task, String table, Body body) throws SQLException {
        String id = submit(task, body);
        await().atMost(LONG).until(() -> !first.get());
        try (Connection migration = second.getConnection();
                Statement statement = migration.createStatement()) {
            migration.setAutoCommit(false);
            statement.execute("SET deadlock_timeout = '1min'; LOCK TABLE " + table + "; LOCK TABLE effect");
        }
        return id;
    }
}

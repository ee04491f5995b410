package org.hatask.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.hatask.support.jdbc.DatabaseServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Tests the ways to apply the scripts. Each test has an empty database. The test resources add a version 2. */
@Timeout(180)
abstract class SchemaConformanceTest {

    private static final AtomicInteger DATABASES = new AtomicInteger();
    private static final int NODES = 4;

    final DataSource dataSource;
    final JdbcTemplate jdbc;
    private final Database database;

    SchemaConformanceTest(Database database, DataSource empty) {
        this.database = database;
        this.dataSource = empty;
        this.jdbc = new JdbcTemplate(empty);
    }

    static DataSource newDatabase(DatabaseServer server) {
        String name = "scripts" + DATABASES.incrementAndGet();
        new JdbcTemplate(server.dataSource("")).execute("CREATE DATABASE " + name);
        return new DriverManagerDataSource(server.url().replaceFirst("\\w+$", name), server.user(), "");
    }

    @Test
    void flywayAppliesTheUnchangedScript(@TempDir Path migrations) throws Exception {
        Files.write(
                migrations.resolve("V17__ha_task.sql"),
                new ClassPathResource("org/hatask/jdbc/" + database.dialect().scriptFolder() + "/V1__ha_task.sql")
                        .getContentAsByteArray());

        Flyway.configure()
                .dataSource(dataSource)
                .locations("filesystem:" + migrations)
                .load()
                .migrate();

        assertThat(versions()).containsExactly(1);
        start(false, 1);
    }

    @Test
    void liquibaseAppliesTheUnchangedScript() throws Exception {
        SpringLiquibase liquibase = new SpringLiquibase();
        liquibase.setAnalyticsEnabled(false);
        liquibase.setDataSource(dataSource);
        liquibase.setResourceLoader(new DefaultResourceLoader());
        liquibase.setChangeLog("classpath:org/hatask/internal/jdbc/changelog.yaml");

        liquibase.afterPropertiesSet();

        assertThat(versions()).containsExactly(1);
        start(false, 1);
    }

    @Test
    void nodesThatStartAtOnceApplyAllVersionsInOrder() throws Exception {
        startAtOnce(2);

        assertThat(versions()).containsExactly(1, 2);
    }

    @Test
    void aLaterVersionIsAppliedOnceAndOnlyIfAllowed() throws Exception {
        start(true, 1);
        jdbc.update("INSERT INTO ha_fence (name, epoch, passes) VALUES ('a', 1, 0)");
        if (database != Database.H2) {
            assertThatThrownBy(() -> start(false, 2)).hasMessageContainingAll("has version 1", "needs version 2");
        }

        startAtOnce(2);

        assertThat(jdbc.queryForObject("SELECT passes FROM ha_fence", Integer.class))
                .isOne();
    }

    @Test
    void anOlderNodeStartsOnlyWhileItsVersionIsListed() throws Exception {
        start(true, 2);
        start(true, 1);

        jdbc.update("DELETE FROM ha_schema WHERE version = 1");

        assertThatThrownBy(() -> start(true, 1)).hasMessageContainingAll("incompatible version 2", "needs version 1");
        start(true, 2);
        assertThat(versions()).containsExactly(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {9, 16})
    void theNextNodeCompletesTheScriptOfANodeThatDied(int lastStatement) throws Exception {
        Connection real = dataSource.getConnection();
        Connection connection = mock(Connection.class, delegatesTo(real));
        AtomicInteger statements = new AtomicInteger();
        doAnswer(call -> {
                    if (statements.incrementAndGet() > lastStatement) {
                        real.close();
                    }
                    return real.createStatement();
                })
                .when(connection)
                .createStatement();
        DataSource dying = new SingleConnectionDataSource(connection, false);
        assertThatThrownBy(() -> start(dying, new Schema("ha_", true))).isInstanceOf(SQLException.class);

        start(true, 1);

        assertThat(versions()).containsExactly(1);
    }

    private void startAtOnce(int version) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(NODES);
        CyclicBarrier together = new CyclicBarrier(NODES);
        Callable<Boolean> node = () -> {
            together.await();
            start(true, version);
            return true;
        };
        try {
            for (Future<Boolean> started : threads.invokeAll(Collections.nCopies(NODES, node))) {
                started.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    void start(boolean initialize, int version) throws SQLException {
        start(dataSource, new Schema("ha_", initialize, version));
    }

    private void start(DataSource source, Schema schema) throws SQLException {
        try (Connection connection = source.getConnection()) {
            schema.ensure(
                    DedicatedConnection.own(connection),
                    schema.tables(database.dialect()).stream()
                            .map(table -> "SELECT 1 FROM " + table)
                            .toList(),
                    true);
        }
    }

    List<Integer> versions() {
        return jdbc.queryForList("SELECT version FROM ha_schema ORDER BY version", Integer.class);
    }
}

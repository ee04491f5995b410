package org.hatask.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.hatask.support.Documentation;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.Scripts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.flyway.FlywayAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Tests the ways to apply the scripts. Each test has an empty database. The next version is the example of the maintenance recipe. */
@Timeout(180)
abstract class SchemaConformanceTest {

    private static final AtomicInteger DATABASES = new AtomicInteger();
    private static final int NODES = 4;
    private static final int CURRENT = new Schema("ha_", Schema.Mode.CHECK).version();
    private static final int NEXT = CURRENT + 1;
    private static final Path PAGE = Documentation.ROOT.resolve("docs/database.md");

    private final DataSource dataSource;
    private final JdbcTemplate jdbc;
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
    void thePrintedFlywayRecipeAppliesTheScriptsOfThisDatabase(@TempDir Path resources) throws Exception {
        int number = 17;
        for (String vendor : List.of("postgresql", "mysql", "mariadb", "h2")) {
            Path folder = Files.createDirectories(resources.resolve("db/vendor/" + vendor));
            number = 17;
            for (ClassPathResource script : Scripts.in(vendor.replace("mariadb", "mysql"))) {
                Files.write(folder.resolve("V" + number++ + "__ha_task.sql"), script.getContentAsByteArray());
            }
        }
        Path common = Files.createDirectories(resources.resolve("db/migration"));
        Files.writeString(common.resolve("V" + number + "__next.sql"), recipe());

        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {resources.toUri().toURL()}, getClass().getClassLoader())) {
            new ApplicationContextRunner()
                    .withClassLoader(loader)
                    .withConfiguration(AutoConfigurations.of(FlywayAutoConfiguration.class))
                    .withBean(DataSource.class, () -> dataSource)
                    .withPropertyValues(printed("spring.flyway.locations").strip())
                    .run(context -> assertThat(context).hasNotFailed());
        }

        assertThat(versions()).isEqualTo(upTo(NEXT));
        start(false, NEXT);
    }

    @Test
    void thePrintedLiquibaseRecipeAppliesTheScriptsOfThisDatabase(@TempDir Path resources) throws Exception {
        Files.writeString(resources.resolve("changelog.yaml"), printed("databaseChangeLog:"));

        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {resources.toUri().toURL()}, getClass().getClassLoader())) {
            SpringLiquibase liquibase = new SpringLiquibase();
            liquibase.setAnalyticsEnabled(false);
            liquibase.setDataSource(dataSource);
            liquibase.setResourceLoader(new DefaultResourceLoader(loader));
            liquibase.setChangeLog("classpath:changelog.yaml");
            liquibase.afterPropertiesSet();
        }

        assertThat(versions()).isEqualTo(upTo(CURRENT));
        start(false, CURRENT);
    }

    private static String printed(String start) throws IOException {
        return Documentation.samplesOf(PAGE).stream()
                .map(Documentation.Sample::text)
                .filter(text -> text.startsWith(start))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "ha_, 'as migrations, in the schema %s, or set'",
        "job_, 'as migrations, in the schema %s, with ha_ replaced by job_, or set'"
    })
    void theAdviceForAPrefixWithASchemaWorks(String start, String advice, @TempDir Path migrations) throws Exception {
        // In MySQL, all tests share the names of schemas.
        String name = "ops" + DATABASES.incrementAndGet();
        Schema schema = new Schema(name + "." + start, Schema.Mode.CHECK);
        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> start(dataSource, schema))
                .extracting(
                        error -> schema.problem("shop", database.dialect(), error)
                                .remedy(),
                        STRING)
                .contains(advice.formatted(name));

        Matcher row = Pattern.compile("(?im)^\\| " + database + ".* \\| `(.*ops;)` \\| `(.*;)` \\|$")
                .matcher(Files.readString(PAGE));
        assertThat(row.find()).isTrue();
        StringBuilder migration = new StringBuilder("CREATE SCHEMA " + name + ";\n");
        migration.append(row.group(1).replace("ops", name)).append('\n');
        for (ClassPathResource script : Scripts.in(database.dialect().scriptFolder())) {
            migration.append(script.getContentAsString(StandardCharsets.UTF_8).replace("ha_", start));
        }
        migration.append(row.group(2).replace("shop", jdbc.execute(Connection::getCatalog)));
        Files.writeString(migrations.resolve("V17__ha_task.sql"), migration + "\nCREATE TABLE invoice (id INTEGER);");
        Flyway.configure()
                .dataSource(dataSource)
                .locations("filesystem:" + migrations)
                .load()
                .migrate();

        assertThat(jdbc.queryForList("SELECT version FROM " + schema.prefix() + "schema", Integer.class))
                .hasSameElementsAs(upTo(CURRENT));
        start(dataSource, schema);
        assertThat(jdbc.queryForList("SELECT id FROM invoice")).isEmpty();
    }

    @Test
    void aNodeOfATestAcceptsAnEmptyListOfVersionsButNoMissingOne() throws Exception {
        if (database == Database.H2) {
            return; // A node applies the scripts again there.
        }
        Schema ofTest = new Schema("ha_", Schema.Mode.CHECK_UNLESS_EMPTY);
        database.runScripts(dataSource, "ha_");
        jdbc.execute("TRUNCATE TABLE ha_schema");

        start(dataSource, ofTest);

        assertThat(versions()).isEmpty();
        assertThatThrownBy(() -> start(false, CURRENT)).hasMessageContaining("is missing or empty");
        jdbc.execute("DROP TABLE ha_schema");
        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> start(dataSource, ofTest))
                .matches(SqlStates::isMissingTable);
    }

    @Test
    void nodesThatStartAtOnceApplyAllVersionsInOrder() throws Exception {
        startAtOnce(NEXT);

        assertThat(versions()).isEqualTo(upTo(NEXT));
    }

    @Test
    void tablesOfTheFirstVersionAreRefusedWithTheirRemedyOrMigrated() throws Exception {
        start(true, 1);
        Schema checking = new Schema("ha_", Schema.Mode.CHECK);
        if (database != Database.H2) {
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> start(dataSource, checking))
                    .withMessageContaining("has version 1")
                    .extracting(
                            error -> checking.problem("shop", database.dialect(), error)
                                    .remedy(),
                            STRING)
                    .contains(database.latestScript(), "ha.jdbc.initialize-schema=always");
        }

        start(true, CURRENT);

        assertThat(jdbc.queryForList("SELECT caller_context FROM ha_schedule")).isEmpty();
        assertThat(jdbc.queryForList("SELECT DISTINCT database_id FROM ha_schema"))
                .hasSize(1);
        start(false, 1);
    }

    @Test
    void aLaterVersionIsAppliedOnceAndOnlyIfAllowed() throws Exception {
        start(true, CURRENT);
        jdbc.update("INSERT INTO ha_fence (name, epoch, passes) VALUES ('a', 1, 0)");
        if (database != Database.H2) {
            assertThatThrownBy(() -> start(false, NEXT))
                    .hasMessageContainingAll("has version " + CURRENT, "needs version " + NEXT);
        }

        startAtOnce(NEXT);

        assertThat(jdbc.queryForObject("SELECT passes FROM ha_fence", Integer.class))
                .isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ha_", "ops.job_"})
    void theScriptsAndTheRecipeAreRepeatable(String prefix) throws Exception {
        jdbc.execute("CREATE SCHEMA IF NOT EXISTS ops");
        Schema schema = schema(prefix, true, NEXT);
        start(dataSource, schema);

        database.runScripts(dataSource, prefix);
        try (Connection connection = dataSource.getConnection()) {
            SqlSession.execute(
                    connection, List.of(schema.script(database.dialect(), NEXT).split(";")));
        }

        assertThat(jdbc.queryForList("SELECT example FROM " + prefix + "task")).isEmpty();
        assertThat(jdbc.queryForList("SELECT example FROM " + prefix + "task_history"))
                .isEmpty();
        assertThat(jdbc.queryForList("SELECT version FROM " + prefix + "schema", Integer.class))
                .hasSameElementsAs(upTo(NEXT));
    }

    @Test
    void aScriptGivesUpWhileATableIsBusyAndLeavesNoLockTimeoutOnTheConnection() throws Exception {
        start(true, CURRENT);
        try (Connection connection = dataSource.getConnection();
                Connection busy = dataSource.getConnection()) {
            DataSource pool = new SingleConnectionDataSource(connection, true);
            new JdbcTemplate(pool)
                    .execute(database == Database.MYSQL ? "SET lock_wait_timeout = 77" : "SET lock_timeout = 77");
            busy.setAutoCommit(false);
            SqlSession.execute(busy, List.of("DELETE FROM ha_task"));

            assertThatThrownBy(() -> start(pool, schema("ha_", true, NEXT)))
                    .message()
                    .containsIgnoringCase("lock")
                    .containsIgnoringCase("timeout");
            assertThat(lockTimeout(connection)).isEqualTo("77");

            busy.rollback();
            start(pool, schema("ha_", true, NEXT));
            assertThat(lockTimeout(connection)).isEqualTo("77");
        }

        assertThat(versions()).isEqualTo(upTo(NEXT));
    }

    private String lockTimeout(Connection connection) throws SQLException {
        return SqlSession.queryText(
                connection,
                switch (database) {
                    case H2 -> "SELECT LOCK_TIMEOUT()";
                    case POSTGRESQL -> "SELECT setting FROM pg_settings WHERE name = 'lock_timeout'";
                    case MYSQL -> "SELECT @@lock_wait_timeout";
                });
    }

    @Test
    void anOlderNodeStartsOnlyWhileItsVersionIsListed() throws Exception {
        start(true, NEXT);
        start(true, CURRENT);

        jdbc.update("DELETE FROM ha_schema WHERE version < ?", NEXT);

        assertThatThrownBy(() -> start(true, CURRENT))
                .hasMessageContainingAll("incompatible version " + NEXT, "needs version " + CURRENT);
        start(true, NEXT);
        assertThat(versions()).containsExactly(NEXT);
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
        assertThatThrownBy(() -> start(dying, new Schema("ha_", Schema.Mode.CREATE)))
                .isInstanceOf(SQLException.class);

        start(true, CURRENT);

        assertThat(versions()).isEqualTo(upTo(CURRENT));
    }

    private void startAtOnce(int version) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(NODES);
        CyclicBarrier together = new CyclicBarrier(NODES);
        Callable<Boolean> node = () -> {
            Schema schema = schema("ha_", true, version);
            together.await();
            start(dataSource, schema);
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

    private void start(boolean initialize, int version) throws IOException, SQLException {
        start(dataSource, schema("ha_", initialize, version));
    }

    /** Returns a schema whose next script counts its runs, and then follows the recipe. */
    private Schema schema(String prefix, boolean initialize, int version) throws IOException {
        Schema schema = spy(new Schema(prefix, initialize ? Schema.Mode.CREATE : Schema.Mode.CHECK, version));
        doReturn("UPDATE ha_fence SET passes = passes + 1;" + recipe())
                .when(schema)
                .read(any(), eq(NEXT));
        return schema;
    }

    private String recipe() throws IOException {
        return Documentation.samples(database == Database.MYSQL ? "mysql" : "sql").stream()
                .filter(sample -> sample.page().endsWith("maintenance.md"))
                .findFirst()
                .orElseThrow()
                .text()
                .replaceAll("\\b5\\b", String.valueOf(NEXT));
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

    private static List<Integer> upTo(int version) {
        return IntStream.rangeClosed(1, version).boxed().toList();
    }

    private List<Integer> versions() {
        return jdbc.queryForList("SELECT version FROM ha_schema ORDER BY version", Integer.class);
    }
}

package org.hatask.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.JdbcFence;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.autoconfigure.HaFenceAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.TestNodes;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.jdbc.Scripts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts nodes on tables that a migration has created, and that a test has then truncated, including {@code ha_schema}. */
@Extended
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@HaClusterTest(nodes = 0, classes = TruncatedTablesTest.Application.class, properties = "ha.task-store.type=jdbc")
class TruncatedTablesTest {

    private static String url;
    private static String user;
    private static JdbcTemplate jdbc;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @TasksInH2
    @ImportAutoConfiguration(HaFenceAutoConfiguration.class)
    @Import(Ledger.class)
    static class Application {}

    static class Ledger {
        private final JdbcFence fence;
        private final TransactionTemplate transaction;

        Ledger(JdbcFence fence, DataSource dataSource) {
            this.fence = fence;
            this.transaction = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        }

        @HaTask(name = "book", role = Role.MASTER, delivery = Delivery.DURABLE)
        public CompletableFuture<String> book(@TaskKey String account) {
            transaction.executeWithoutResult(status -> fence.pass());
            return CompletableFuture.completedFuture(account);
        }
    }

    @BeforeAll
    static void migrate(DatabaseServer server) {
        new JdbcTemplate(server.dataSource("")).execute("CREATE DATABASE truncated");
        url = server.url().replaceFirst("\\w+$", "truncated");
        user = server.user();
        jdbc = new JdbcTemplate(new DriverManagerDataSource(url, user, ""));
        Scripts.run("postgresql", jdbc.getDataSource());
    }

    @DynamicPropertySource
    static void useDatabase(DynamicPropertyRegistry properties) {
        properties.add("spring.datasource.url", () -> url);
        properties.add("spring.datasource.username", () -> user);
    }

    @BeforeEach
    void truncateAllTables() {
        jdbc.queryForList("SELECT tablename FROM pg_tables WHERE schemaname = 'public'", String.class)
                .forEach(table -> jdbc.execute("TRUNCATE TABLE " + table + " RESTART IDENTITY"));
    }

    @AfterEach
    void noVersionWasWritten() {
        assertThat(jdbc.queryForList("SELECT version FROM ha_schema")).isEmpty();
    }

    @Test
    void aStandaloneNodeAndItsFenceWorkAlsoAfterAnotherTruncation() {
        try (ConfigurableApplicationContext node = start("ha.standalone=true")) {
            assertBooks(node);
            truncateAllTables();
            assertBooks(node);
        }
    }

    @Test
    void aTestClusterAndItsFenceWorkAlsoAfterAnotherTruncation(HaTestCluster cluster) {
        cluster.add("n1");
        assertBooks(cluster.master().context());
        truncateAllTables();
        assertBooks(cluster.add("n2").context());
    }

    @Test
    void aNodeOfARealClusterDoesNotStart() {
        assertThatThrownBy(() -> start("ha.coordination.type=jdbc").close())
                .hasStackTraceContaining("ha_schema is missing or empty");
    }

    private static ConfigurableApplicationContext start(String property) {
        return TestNodes.application(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                        property,
                        "ha.task-store.type=jdbc",
                        "ha.link.enabled=false",
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=" + url,
                        "spring.datasource.username=" + user)
                .run();
    }

    private static void assertBooks(ApplicationContext node) {
        assertThat(node.getBean(Ledger.class).book("a")).succeedsWithin(TestNodes.TIMEOUT);
    }
}

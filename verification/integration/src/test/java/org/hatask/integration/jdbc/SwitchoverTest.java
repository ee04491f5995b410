package org.hatask.integration.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import jakarta.persistence.Table;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.net.TcpProxy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/**
 * Tests a planned switchover of MySQL. The former primary stays up and read-only, and a proxy sends only new connections to the new
 * primary. The nodes have default settings.
 */
@Proof
@Timeout(600)
@EnabledOnOs(OS.LINUX)
class SwitchoverTest {

    private static final List<String> NODES = List.of("n1", "n2");

    /** More than the eight attempts after a lost connection, and enough to mark a node. */
    private static final int FAILURES = 12;

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Jobs.class)
    static class Application {

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Note.class.getName()));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Entity
    @Table(name = "note")
    static class Note {
        @Id
        String id;
    }

    @Component("jobs")
    static class Jobs {

        @Autowired
        private JdbcTemplate jdbc;

        @PersistenceContext
        private EntityManager entities;

        @HaTask(delivery = Delivery.DURABLE)
        public void plain(String id) {
            insertNote(id);
        }

        private void insertNote(String id) {
            jdbc.update("INSERT INTO note VALUES (?)", id);
        }

        @HaTask(delivery = Delivery.DURABLE)
        @Transactional
        public void jpa(String id) {
            Note note = new Note();
            note.id = id;
            entities.persist(note);
        }

        /** Only HA Task writes in this transaction. */
        @HaTask(delivery = Delivery.DURABLE)
        @Transactional
        public void success(String id) {}

        @HaTask(delivery = Delivery.DURABLE)
        @Transactional
        public void checkpoint(String id) {
            TaskContext.current().saveCheckpoint(id);
        }

        /** A real loss would give the pool a connection to the new primary too early. */
        @HaTask(delivery = Delivery.DURABLE)
        public void lost(String id) throws SQLException {
            if (TaskContext.current().attempt() == FAILURES - 1) {
                throw new SQLException("Planned loss of the connection", "08S01");
            }
            insertNote(id);
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void ordered(@TaskKey String key, String id) {
            insertNote(id);
        }

        @HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once(String id) {
            insertNote(id);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(noRetryFor = DataAccessException.class))
        public void excluded(String id) {
            insertNote(id);
        }

        @HaTask
        public void direct(String id) {
            insertNote(id);
        }
    }

    @Test
    void tasksOutlastTheConnectionsToTheFormerPrimary() throws Exception {
        try (DatabaseServer former = mySql(1);
                DatabaseServer next = mySql(2);
                TcpProxy proxy = new TcpProxy(former.port())) {
            JdbcTemplate database = new JdbcTemplate(next.dataSource(""));
            replicate(former, next);
            new JdbcTemplate(former.dataSource("")).execute("CREATE TABLE note (id VARCHAR(20) PRIMARY KEY)");
            try (TestNodes nodes = start(proxy)) {
                await().until(() ->
                        pools(nodes).allMatch(pool -> pool.getHikariPoolMXBean().getTotalConnections() == 10));
                switchOver(former, next, proxy);
                HaTasks tasks = nodes.bean("n1", HaTasks.class);
                Stream.of("plain", "jpa", "success", "checkpoint", "lost", "once", "excluded")
                        .forEach(name -> submit(tasks, name, name));
                submit(tasks, "ordered", "key", "first");
                submit(tasks, "ordered", "key", "second");

                // Skips the pauses, which would take half an hour.
                await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> {
                    endPauses(tasks, database, FAILURES);
                    assertThat(database.queryForList(
                                    "SELECT task FROM ha_task WHERE state = 'RETRY_WAIT' AND failures = " + FAILURES,
                                    String.class))
                            .containsExactlyInAnyOrder(
                                    "jobs.plain",
                                    "jobs.jpa",
                                    "jobs.success",
                                    "jobs.checkpoint",
                                    "jobs.lost",
                                    "jobs.ordered");
                });
                assertThat(database.queryForList(
                                "SELECT task FROM ha_task WHERE state = 'FAILED' AND failures = 1", String.class))
                        .containsExactlyInAnyOrder("jobs.once", "jobs.excluded");
                for (int call = 0; call < 4 * FAILURES; call++) {
                    assertThatThrownBy(() -> nodes.bean("n1", Jobs.class).direct("direct"))
                            .isInstanceOf(DataAccessException.class);
                }
                await().until(() -> statuses(nodes).allMatch(status -> status.contains("database-read-only")));
                await().during(Duration.ofSeconds(3)).until(() -> hasNoMarks(nodes));

                former.kill();

                await().untilAsserted(() -> {
                    endPauses(tasks, database, Integer.MAX_VALUE);
                    assertThat(database.queryForList("SELECT state FROM ha_task_history", String.class))
                            .hasSize(7)
                            .containsOnly("SUCCEEDED");
                });
                assertThat(database.queryForList("SELECT id FROM note", String.class))
                        .containsExactlyInAnyOrder("plain", "jpa", "lost", "first", "second");
                await().until(() -> statuses(nodes).noneMatch(status -> status.contains("database-read-only")));
            }
        }
    }

    private static DatabaseServer mySql(int serverId) throws Exception {
        return DatabaseServer.mySql(
                Path.of("/tmp"),
                "--server-id=" + serverId,
                "--innodb-flush-method=nosync",
                "--innodb-flush-log-at-trx-commit=0",
                "--sync-binlog=0",
                "--performance-schema=OFF");
    }

    private static void replicate(DatabaseServer primary, DatabaseServer replica) {
        JdbcTemplate jdbc = new JdbcTemplate(replica.dataSource(""));
        Object[] position = logPosition(primary);
        jdbc.execute("""
                CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = %d, SOURCE_USER = 'root', SOURCE_SSL = 0,
                SOURCE_LOG_FILE = '%s', SOURCE_LOG_POS = %s""".formatted(primary.port(), position[0], position[1]));
        jdbc.execute("START REPLICA");
    }

    private static void switchOver(DatabaseServer former, DatabaseServer next, TcpProxy proxy) {
        new JdbcTemplate(former.dataSource("")).execute("SET GLOBAL super_read_only = ON");
        JdbcTemplate jdbc = new JdbcTemplate(next.dataSource(""));
        assertThat(jdbc.queryForObject("SELECT SOURCE_POS_WAIT(?, ?, 30)", Long.class, logPosition(former)))
                .isNotNegative();
        jdbc.execute("STOP REPLICA");
        proxy.redirect(next.port());
    }

    private static Object[] logPosition(DatabaseServer server) {
        return new JdbcTemplate(server.dataSource("")).queryForObject("SHOW BINARY LOG STATUS", (row, number) ->
                new Object[] {row.getString(1), row.getLong(2)});
    }

    private static TestNodes start(TcpProxy proxy) throws Exception {
        return new TestNodes(
                        Application.class,
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=jdbc:mysql://127.0.0.1:" + proxy.port() + "/test",
                        "spring.datasource.username=root",
                        "ha.jdbc.initialize-schema=always",
                        "ha.coordination.type=jdbc")
                .startAll(NODES.toArray(String[]::new));
    }

    /** The first submissions can meet HA Task's own connections to the former primary. */
    private static void submit(HaTasks tasks, String name, Object... arguments) {
        await().ignoreException(StoreUnavailableException.class)
                .untilAsserted(() -> tasks.prepare("jobs." + name, arguments).submit());
    }

    /** An update of {@code due_at} would not reach the lane of an ordered task. A due task is left out, because it may fail meanwhile. */
    private static void endPauses(HaTasks tasks, JdbcTemplate database, int belowFailures) {
        database.queryForList(
                        "SELECT id FROM ha_task WHERE state = 'RETRY_WAIT' AND failures < ? AND due_at > UTC_TIMESTAMP(3)",
                        String.class,
                        belowFailures)
                .forEach(tasks::runNow);
        database.update("UPDATE ha_task SET avoid_until = NULL WHERE state = 'RETRY_WAIT'");
    }

    private static Stream<HikariDataSource> pools(TestNodes nodes) {
        return NODES.stream().map(id -> nodes.bean(id, HikariDataSource.class));
    }

    private static Stream<String> statuses(TestNodes nodes) {
        return NODES.stream().map(id -> Operator.read(nodes.node(id), "status").toString());
    }

    private static boolean hasNoMarks(TestNodes nodes) {
        return nodes.bean("n1", ClusterParts.class).state().view().members().stream()
                .allMatch(member -> member.marks().failing().isEmpty());
    }
}

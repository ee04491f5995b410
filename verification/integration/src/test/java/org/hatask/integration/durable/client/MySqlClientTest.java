package org.hatask.integration.durable.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.integration.durable.client.Rendering.ALERTS;
import static org.hatask.integration.durable.client.Rendering.STARTS;

import java.time.Duration;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.durable.flow.PostgreSqlLimitedTasksTest;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.core.JdbcTemplate;

/** On MySQL, the store itself can turn the recovery of a task into a failure. */
@TasksInH2 // The URL of each node replaces H2.
@HaClusterTest(nodes = 0, classes = Rendering.class)
@NeedsDatabase(DatabaseKind.MYSQL)
@Timeout(120)
@Extended
class MySqlClientTest {

    private static final Duration LONG = Duration.ofSeconds(40);

    private final HaTestCluster cluster;
    private final DatabaseServer database;

    MySqlClientTest(HaTestCluster cluster, DatabaseServer database) {
        this.cluster = cluster;
        this.database = database;
    }

    @BeforeEach
    @AfterEach
    void reset() {
        Rendering.reset();
    }

    private HaTestNode add(String id, String property) {
        return cluster.add(
                id,
                Stream.concat(PostgreSqlLimitedTasksTest.properties(database).stream(), Stream.of(property))
                        .toArray(String[]::new));
    }

    @Test
    void aClientLeavesALostTaskWhoseMarkerWasCommittedToTheNextWorker() {
        HaTestNode api = add("api", Rendering.API);
        HaTasks tasks = api.bean(HaTasks.class);
        new JdbcTemplate(api.bean(DataSource.class)).execute("CREATE TABLE IF NOT EXISTS client_staging (id INTEGER)");
        add("worker", Rendering.DEFAULT_HANDLER);
        String marked = tasks.prepare("reload").submit().id();
        String plain = tasks.prepare("hold", "plain").submit().id();
        await().atMost(LONG).until(() -> STARTS.size() == 2);

        cluster.kill("worker");

        await().atMost(LONG)
                .during(Duration.ofMillis(500))
                .until(() -> tasks.find(plain).orElseThrow().state() == TaskState.PENDING);
        assertThat(tasks.find(marked).orElseThrow().state()).isEqualTo(TaskState.RUNNING);

        Rendering.openGate();
        add("next", Rendering.DEFAULT_HANDLER);
        await().atMost(LONG).during(Duration.ofMillis(300)).until(() -> ALERTS.size() == 1);
        assertThat(ALERTS.getFirst().id()).isEqualTo(marked);
        assertThat(ALERTS.getFirst().error()).contains("TRUNCATE");
        assertThat(STARTS).containsOnlyOnce("reload");
    }
}

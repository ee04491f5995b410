package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.batches.BatchNode;
import org.hatask.batches.BatchNode.Step;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Holds a batch at each step between its parent and its {@code then} task on one process, and then kills or freezes that process. Other
 * processes must finish all batches. A journal that the tasks write shows whether a task was lost or doubled.
 */
@Proof
@Timeout(900)
class BatchIT extends ProcessTest {

    /** Enough children to fill the buffer twice before the parent returns. */
    private static final int MANY = 1010;

    private static final int FEW = 10;

    /** The number of children of each job. */
    private final Map<String, Integer> jobs = new HashMap<>();

    private DatabaseServer server;
    private JdbcTemplate jdbc;

    @Test
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    void batchesFinishOnceOnPostgreSql() throws Exception {
        prove(DatabaseKind.POSTGRESQL);
    }

    @Test
    @NeedsDatabase(DatabaseKind.MARIADB)
    void batchesFinishOnceOnMariaDb() throws Exception {
        prove(DatabaseKind.MARIADB);
    }

    private void prove(DatabaseKind kind) throws Exception {
        server = startDatabase(kind);
        jdbc = new JdbcTemplate(server.dataSource(""));
        jdbc.execute("CREATE TABLE journal (job VARCHAR(50), step VARCHAR(20), number INT, node VARCHAR(20),"
                + " task_id VARCHAR(100))");
        jdbc.execute("CREATE TABLE gate (job VARCHAR(50), step VARCHAR(20), node VARCHAR(20))");
        jdbc.execute("CREATE TABLE totals (job VARCHAR(50), succeeded INT, failed INT, total BIGINT)");

        NodeProcess killed = addNode("killed");
        holdEveryStep(killed, killed::kill);
        NodeProcess frozen = addNode("frozen");
        awaitAllBatches();

        holdEveryStep(frozen, frozen::pause);
        NodeProcess last = addNode("last");
        awaitAllBatches();

        jdbc.update("DELETE FROM gate");
        frozen.resume();
        // The node that woke up must finish a batch alone, which also gives its outdated attempts the time to do harm.
        last.kill();
        submit(frozen, "split", "afterwards", FEW);
        awaitAllBatches();

        jobs.forEach(this::assertThatTheJobRanOnce);
        assertThat(count("ha_task_history WHERE task = 'part'") + count("ha_task WHERE task = 'part'"))
                .isEqualTo(jobs.values().stream().mapToLong(parts -> parts).sum());
        report("%s: %d batches, %d journal entries", kind, jobs.size(), count("journal"));
    }

    private NodeProcess addNode(String id) throws Exception {
        // The tasks that wait at gates occupy more slots than a node has by default.
        return startNode(id, BatchNode.class, server, List.of("--ha.durable.concurrency=8"));
    }

    /** The node must be the only running node, so that no other node continues a batch before the fault. */
    private void holdEveryStep(NodeProcess node, Runnable fault) throws Exception {
        hold(node, "then", Step.THEN, FEW);
        hold(node, "part", Step.PART, FEW);
        String lastPart = hold(node, "completion", Step.PART, FEW);
        hold(node, "staging", Step.MIDDLE_OF_PARENT, MANY);
        hold(node, "return", Step.END_OF_PARENT, FEW);
        String release = hold(node, "release", Step.END_OF_PARENT, MANY);
        String inSecondPage = jdbc.queryForObject(
                "SELECT id FROM ha_task WHERE batch_index = 999 AND batch_id IN (SELECT task_id FROM "
                        + entries(release, Step.END_OF_PARENT) + ")",
                String.class);

        try (Connection connection = server.dataSource("").getConnection()) {
            connection.setAutoCommit(false);
            // The release blocks inside its second transaction, and with it all further work on the node's batches.
            new JdbcTemplate(new SingleConnectionDataSource(connection, true))
                    .queryForList("SELECT id FROM ha_task WHERE id = ? FOR UPDATE", inSecondPage);
            openGate(release);
            await("the release waits for the lock").atMost(TIMEOUT).until(this::isALockAwaited);
            openGate(lastPart);
            awaitSuccess(lastPart, Step.PART);
            String unreleased = node.id() + "-unreleased";
            submit(node, "split", unreleased, FEW);
            awaitSuccess(unreleased, Step.END_OF_PARENT);
            submit(node, "batch", node.id() + "-transaction", FEW);
            fault.run();
            connection.rollback();
        }
    }

    private boolean isALockAwaited() {
        return server.url().contains("postgresql")
                ? count("pg_locks WHERE NOT granted") > 0
                : count("information_schema.innodb_trx WHERE trx_state = 'LOCK WAIT'") > 0;
    }

    /** Starts a job, waits until the job has reached the step, and returns the name of the job. */
    private String hold(NodeProcess node, String name, Step step, int parts) throws Exception {
        String job = node.id() + "-" + name;
        jdbc.update("INSERT INTO gate VALUES (?, ?, ?)", job, step.name(), node.id());
        submit(node, "split", job, parts);
        await(job).atMost(TIMEOUT).until(() -> count(entries(job, step) + " AND number = 1") > 0);
        return job;
    }

    private void openGate(String job) {
        jdbc.update("DELETE FROM gate WHERE job = ?", job);
    }

    private void submit(NodeProcess node, String path, String job, int parts) throws Exception {
        jobs.put(job, parts);
        post(node, "/" + path + "?job=" + job + "&parts=" + parts, "");
    }

    private void awaitSuccess(String job, Step step) {
        String succeeded =
                " WHERE state = 'SUCCEEDED' AND id IN (SELECT task_id FROM " + entries(job, step) + " AND number = 1)";
        await(job).atMost(TIMEOUT).until(() -> count("ha_task" + succeeded) + count("ha_task_history" + succeeded) > 0);
    }

    private void awaitAllBatches() {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(jdbc.queryForList("SELECT DISTINCT job FROM totals", String.class))
                    .containsExactlyInAnyOrderElementsOf(jobs.keySet());
            assertThat(count("ha_task WHERE ended_at IS NULL")).isZero();
        });
    }

    /** An attempt may be repeated after the loss of its node, but each child, the {@code then} task and the failure handler must be one task. */
    private void assertThatTheJobRanOnce(String job, int parts) {
        assertThat(countDistinct("number", entries(job, Step.PART))).as(job).isEqualTo(parts);
        assertThat(countDistinct("task_id", entries(job, Step.PART))).as(job).isEqualTo(parts);
        assertThat(countDistinct("task_id", entries(job, Step.THEN))).as(job).isEqualTo(1);
        assertThat(countDistinct("task_id", entries(job, Step.FAILURE_HANDLER)))
                .as(job)
                .isEqualTo(1);
        if (job.endsWith("-part")) {
            assertThat(count(entries(job, Step.PART)))
                    .as("only the running child of %s is repeated", job)
                    .isEqualTo(parts + 1);
        }
        assertThat(jdbc.query(
                        "SELECT DISTINCT succeeded, failed, total FROM totals WHERE job = ?",
                        (row, index) -> List.of(row.getInt(1), row.getInt(2), row.getInt(3)),
                        job))
                .as(job)
                .containsExactly(List.of(parts - 1, 1, parts * (parts + 1) / 2 - BatchNode.FAILING_PART));
    }

    private static String entries(String job, Step step) {
        return "journal WHERE job = '" + job + "' AND step = '" + step + "'";
    }

    private long countDistinct(String column, String rows) {
        return jdbc.queryForObject("SELECT COUNT(DISTINCT " + column + ") FROM " + rows, Long.class);
    }

    private long count(String rows) {
        return jdbc.queryForObject("SELECT COUNT(*) FROM " + rows, Long.class);
    }
}

package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.hatask.proof.ProofNode;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The durable task of a killed worker restarts long before the worker's session ends. That of a frozen worker does not. */
@Proof
@Timeout(900)
class DeadWorkerIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofSeconds(10);

    /** No session ends this soon after a death, because a node renews its session at least three times in its length. */
    private static final Duration BOUND = Duration.ofSeconds(5);

    private final ProofClient client = new ProofClient();
    private Path runs;
    private String task;
    private String taskId;
    private int number;

    @Test
    void withZooKeeper() throws Exception {
        start(null);
        killWorkers();
    }

    @Test
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    void withTheDatabase() throws Exception {
        DatabaseServer server = open(DatabaseServer.postgreSql());
        start(
                new Database(server.url(), server.user(), ""),
                "--ha.coordination.type=jdbc",
                "--ha.jdbc.initialize-schema=always");
        killWorkers();

        NodeProcess worker = startTask("once");
        NodeProcess master = cluster.node(awaitAgreement().master());
        NodeProcess second = worker != master
                ? master
                : cluster.nodes().stream()
                        .filter(node -> node != master)
                        .findFirst()
                        .orElseThrow();
        Runnable killBoth = () -> List.of(worker, second).forEach(NodeProcess::kill);
        assertThat(timeToRestart("kill -9, together with the master,", worker, killBoth))
                .isLessThan(BOUND);
    }

    private void start(Database database, String... properties) throws Exception {
        Path directory = Files.createTempDirectory("ha-runs-");
        open(() -> DeskCluster.delete(directory));
        runs = directory;
        List<String> all = new ArrayList<>(List.of(properties));
        all.add("--proof.directory=" + runs);
        all.add("--ha.tasks.[repeatable].role=WORKER");
        all.add("--ha.tasks.[once].on-node-loss=RERUN");
        startCluster(SESSION, Duration.ofSeconds(20), program(ProofNode.class), database, all.toArray(String[]::new));
    }

    private void killWorkers() throws Exception {
        NodeProcess worker = startTask("repeatable");
        assertThat(timeToRestart("kill -9", worker, worker::kill)).isLessThan(BOUND);
        restartAll();

        NodeProcess draining = startTask("repeatable");
        draining.terminate();
        draining.process()
                .await("it drains", TIMEOUT, () -> read(draining.process().logFile())
                        .contains("Node " + draining.id() + " is draining"));
        assertThat(timeToRestart("kill -9 while draining", draining, draining::kill))
                .isLessThan(BOUND);
        restartAll();

        NodeProcess frozen = startTask("repeatable");
        assertThat(timeToRestart("kill -STOP", frozen, frozen::pause)).isGreaterThan(BOUND);
        frozen.resume();
    }

    private void restartAll() {
        cluster.nodes().stream().filter(node -> !node.process().isAlive()).forEach(this::restart);
    }

    /** Starts a task that outlasts the test, and returns its node. */
    private NodeProcess startTask(String name) throws Exception {
        task = name;
        awaitAgreement();
        // A node can only witness the death of a process that it has reached, and no status shows that it has.
        Polling.pause(Duration.ofSeconds(3));
        cancelPreviousTask();
        taskId = client.submit(cluster.nodes().get(0), task, ++number, 900_000).id();
        return awaitStart(null);
    }

    /** After a second crash, that task would keep the measured task from restarting on the only remaining node. */
    private void cancelPreviousTask() throws Exception {
        if (taskId != null) {
            NodeProcess node = cluster.nodes().get(0);
            client.cancel(node, taskId);
            await().atMost(TIMEOUT)
                    .until(() -> client.find(node, List.of(taskId)).get(taskId).isOver());
        }
    }

    private Duration timeToRestart(String what, NodeProcess worker, Runnable fault) {
        Instant start = Instant.now();
        fault.run();
        awaitStart(worker);
        Duration took = Duration.between(start, Instant.now());
        report("FIGURE %s of a worker: its task restarted after %d ms", what, took.toMillis());
        return took;
    }

    private NodeProcess awaitStart(NodeProcess except) {
        Supplier<Optional<NodeProcess>> found = () -> cluster.nodes().stream()
                .filter(node -> node != except)
                .filter(node -> read(runs.resolve(node.id() + ".runs")).contains("begin " + task + " " + number + " "))
                .findFirst();
        assertThat(Polling.until(TIMEOUT, () -> found.get().isPresent())).isTrue();
        return found.get().orElseThrow();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

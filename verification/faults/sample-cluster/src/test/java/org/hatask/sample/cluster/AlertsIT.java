package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.hatask.support.console.Browser;
import org.hatask.support.metrics.Prometheus;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.Programs;
import org.hatask.trouble.TroubleNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;

/** Triggers each documented alert with real nodes and a real Prometheus, and checks the console. */
@Timeout(600)
@Proof
@EnabledOnOs(OS.LINUX)
class AlertsIT extends ProcessTest {

    private final DeskClient client = new DeskClient(TIMEOUT);
    private final Set<String> fired = new TreeSet<>();

    private Prometheus prometheus;
    private Browser page;
    private NodeProcess n1;
    private NodeProcess n2;

    @Test
    void eachDocumentedAlertFiresWhenItsFaultOccurs() throws Throwable {
        Programs.assumeInstalled("prometheus");
        startCluster(
                Duration.ofSeconds(6),
                program(TroubleNode.class),
                "--ha.console.enabled=true",
                "--management.endpoint.ha.access=unrestricted",
                "--ha.executor.threads=2",
                "--ha.executor.queue-capacity=4",
                "--ha.election.wait=3s",
                "--ha.failure-detection.window=5s",
                "--ha.failure-detection.minimum-calls=2",
                "--ha.tasks.[trouble.ignoresInterrupts].timeout=2s");
        awaitAgreement();
        n1 = cluster.node("n1");
        n2 = cluster.node("n2");
        List<Integer> ports = FreePorts.several(2);
        NodeProcess stray = open(nodeOfAnotherCluster(ports.get(0)));
        prometheus = open(new Prometheus(
                directory.resolve("prometheus"),
                ports.get(1),
                Stream.concat(cluster.nodes().stream(), Stream.of(stray))
                        .map(NodeProcess::uri)
                        .toList()));
        page = console(n1);
        await().ignoreExceptionsInstanceOf(IOException.class)
                .until(() ->
                        prometheus.scraped().size() == 3 && prometheus.firing().isEmpty());

        durableTasksGoWrong();
        nodesStumble();
        callsGoWrong();
        zooKeeperHangs(stray);
        tasksDoNotEnd();

        // ProductionChecklistTest kills all nodes.
        fired.add("HaMetricsMissing");
        assertThat(fired).containsExactlyInAnyOrderElementsOf(Prometheus.documentedAlerts());
    }

    private NodeProcess nodeOfAnotherCluster(int port) throws Exception {
        List<String> properties = new ArrayList<>(
                List.of("--ha.cluster=another", "--ha.zookeeper.connect-string=" + zooKeeper.connectString()));
        properties.addAll(cluster.database().nodeArguments());
        return new NodeProcess(
                "stray", port, FreePorts.one(), directory, program(TroubleNode.class), properties, client);
    }

    private void durableTasksGoWrong() throws Throwable {
        post(n1, "/actuator/ha/durable", "{\"action\": \"pause\", \"task\": \"trouble.durable\"}");
        call(n1, "durable", 3);
        page.goTo("#/tasks");
        page.awaitText("#names [data-label=Waiting]", "3");
        sql("UPDATE ha_task SET due_at = due_at - INTERVAL '10' MINUTE");
        until(() -> {}, "HaDurableTasksWait");
        page.awaitText("#names-note", "the oldest due task has waited for 1");

        sql("UPDATE ha_task SET state = 'PARKED', failed_at = submitted_at");
        sql("UPDATE ha_task SET state = 'PENDING', attempts = 'corrupt' WHERE id = (SELECT MIN(id) FROM ha_task)");
        post(n1, "/actuator/ha/durable", "{\"action\": \"resume\", \"task\": \"trouble.durable\"}");
        until(() -> {}, "HaTasksFailed", "HaDurableTasksParked", "HaDurableRecordsUnreadable", "HaNeedsAttention");
        page.awaitText("#view", "PARKED", "1 record could not be read");
    }

    private void nodesStumble() throws Throwable {
        until(
                () -> client.command(
                        n1.uri(), "promote", awaitAgreement().master().equals("n1") ? "n2" : "n1"),
                "HaMasterChangesOften");
        page.goTo("#/nodes");
        page.awaitText("#changes", "anonymous");

        until(
                () -> {
                    n2.pause();
                    Polling.pause(Duration.ofMillis(1500));
                    n2.resume();
                },
                "HaLinkSlow");
    }

    private void callsGoWrong() throws Throwable {
        until(() -> call(n1, "failsOnN2", 6), "HaNodeExcluded");
        page.goTo("#/nodes");
        page.awaitText("main", "FAILING");

        until(() -> call(n1, "timesOutOnN2", 1), "HaNodeSick");

        until(() -> call(n2, "fails", 20), "HaCallsFail", "HaRetryBudgetUsedUp");
        page.goTo("#/tasks");
        page.awaitText("#calls [data-key='trouble.fails'] [data-label=Failed]", "(100 %)");

        until(() -> call(n1, "hangs", 12), "HaQueueFull", "HaOutcomeUnknown", "HaPanic");
        // The status reports slow nodes only after two windows.
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(500))
                .until(() -> {
                    call(n1, "hangs", 12);
                    return client.ha(n1.uri()).toString().contains("Too many nodes are sick");
                });
        page.awaitText("#concerns", "Too many nodes are sick");
    }

    private void zooKeeperHangs(NodeProcess stray) throws Throwable {
        // The last second of the lease may fall between two scrapes; then the next master is tried.
        until(
                () -> {
                    awaitAgreement();
                    zooKeeper.process().pause();
                    Polling.pause(Duration.ofSeconds(5));
                    zooKeeper.process().resume();
                    Polling.pause(Duration.ofSeconds(2));
                },
                "HaLeaseShort");

        zooKeeper.process().pause();
        stray.start();
        until(
                () -> call(n1, "forTheMaster", 1),
                "HaCoordinationLost",
                "HaTasksStopped",
                "HaCallsNotExecuted",
                "HaNodeOutside",
                "HaMembersDiffer");
        page.awaitText("main", "OUTAGE", "There is no master", "ZooKeeper is unreachable");

        zooKeeper.process().resume();
        until(() -> {}, "HaTwoMasters");
        awaitAgreement();
    }

    private void tasksDoNotEnd() throws Throwable {
        until(
                () -> {
                    for (NodeProcess node : cluster.nodes()) {
                        call(node, "ignoresInterrupts", 1);
                    }
                },
                "HaTaskStuck",
                "HaTaskFailing");
        page.awaitText("#concerns", "Task trouble.ignoresInterrupts");
    }

    /** Repeats the action twice a second until all these alerts have fired. */
    private void until(Executable trouble, String... alerts) throws Throwable {
        Instant begin = Instant.now();
        Set<String> missing = new TreeSet<>(List.of(alerts));
        while (!missing.isEmpty()) {
            assertThat(Instant.now()).as("%s fire", missing).isBefore(begin.plusSeconds(180));
            trouble.execute();
            Polling.pause(Duration.ofMillis(500));
            missing.removeAll(prometheus.firing());
        }
        report("%s after %s", List.of(alerts), millis(begin, Instant.now()));
        fired.addAll(List.of(alerts));
    }

    private static void call(NodeProcess node, String task, int times) throws Exception {
        post(node, "/call/" + task + "/" + times, "");
    }

    private void sql(String change) throws SQLException {
        try (Connection connection = cluster.database().connect();
                Statement statement = connection.createStatement()) {
            assertThat(statement.executeUpdate(change)).isPositive();
        }
    }
}

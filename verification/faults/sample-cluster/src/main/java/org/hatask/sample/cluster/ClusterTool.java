package org.hatask.sample.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hatask.support.Polling;
import org.hatask.support.process.JavaProcess;

/** The main class behind {@code sample-app/cluster}: {@code up} runs a cluster, and {@code drill} tests its failover. */
public final class ClusterTool {

    private static final String USAGE = """
            Usage: sample-app/cluster up | drill [--coordination=zookeeper|jdbc] [--session-timeout=6s] [--callers=4] [--bookers=12]
                   sample-app/cluster kill | pause | resume | stop | start  n1 | n2 | n3 | database | zookeeper
                   sample-app/cluster break | repair  n1 | n2 | n3

              up      starts three nodes, a ZooKeeper server and a database, and follows their logs
              drill   starts the same cluster, kills the master and breaks a node under load, and checks the calls and the trades
              kill …  sends SIGKILL, SIGSTOP, SIGCONT or SIGTERM to a process of the running cluster, or restarts it
              break   removes the disk of a running node, so that every task on that node throws; repair restores the disk
              --all-checks
                      makes drill print its statistics and every check, not only the failed ones
              --idle  makes up send no requests of its own
              --coordination=jdbc
                      coordinates through the database instead of ZooKeeper

            Environment:
              BASE_PORT     port of the first node (8081); all other ports are offsets from it
              DESK_DB_URL, DESK_DB_USER, DESK_DB_PASSWORD
                            a PostgreSQL database to use instead of the built-in H2, e.g. jdbc:postgresql://localhost/desk
            """;

    private static final String ALL_CHECKS = "--all-checks";

    private final Map<String, String> environment;
    private final List<String> arguments;

    /** Set by the shutdown hook. Guarded by this. */
    private boolean stopping;

    private ClusterTool(Map<String, String> environment, List<String> arguments) {
        this.environment = environment;
        this.arguments = arguments;
    }

    public static void main(String[] args) throws Exception {
        System.exit(new ClusterTool(System.getenv(), List.of(args)).run());
    }

    private int run() throws IOException {
        String command = arguments.isEmpty() ? "" : arguments.get(0);
        if (!command.equals("up") && !command.equals("drill") || hasUnknownOption()) {
            System.err.print(USAGE);
            return 2;
        }
        try (Timeline timeline = new Timeline(System.out);
                DeskCluster cluster = cluster()) {
            addShutdownHook(cluster, timeline);
            if (command.equals("up")) {
                up(cluster, timeline);
                return 0;
            }
            return drill(cluster, timeline);
        } catch (ClusterException e) {
            // After Ctrl-C, the nodes are expected to exit.
            if (!isStopping()) {
                System.err.println(e.getMessage());
            }
            return 2;
        }
    }

    private void addShutdownHook(DeskCluster cluster, Timeline timeline) {
        try {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(cluster, timeline), "stop-cluster"));
        } catch (IllegalStateException e) {
            throw new ClusterException("The cluster was stopped before it had started");
        }
    }

    /**
     * Stops following the logs before stopping the cluster. The nodes that stop last report the loss of the others,
     * which is of no interest when the whole cluster is removed.
     */
    private void stop(DeskCluster cluster, Timeline timeline) {
        timeline.close();
        synchronized (this) {
            stopping = true;
            if (cluster.processes().stream().anyMatch(JavaProcess::isAlive)) {
                System.out.println("==== Stopping the cluster");
            }
        }
        cluster.close();
    }

    private synchronized boolean isStopping() {
        return stopping;
    }

    private DeskCluster cluster() {
        Ports ports = Ports.of(environment.getOrDefault("BASE_PORT", "8081"));
        Path directory = Path.of(System.getProperty("sample.run-directory", "target/cluster"))
                .toAbsolutePath()
                .resolve("port-" + ports.base());
        String url = environment.get("DESK_DB_URL");
        Database configured = url == null
                ? null
                : new Database(
                        url,
                        environment.getOrDefault("DESK_DB_USER", "sa"),
                        environment.getOrDefault("DESK_DB_PASSWORD", ""));
        // The nodes listen only on the loopback address, so the console and operator commands can be open.
        List<String> properties =
                new ArrayList<>(List.of("--ha.console.enabled=true", "--management.endpoint.ha.access=unrestricted"));
        if (arguments.get(0).equals("up")) {
            // When ZooKeeper is killed, its client and Curator can log the broken connection with a stack trace.
            // The nodes report the same event in one line.
            properties.add("--logging.level.org.apache.zookeeper=OFF");
            properties.add("--logging.level.org.apache.curator=OFF");
        } else {
            properties.add(Drill.BATCH_RATE);
        }
        if (hasVisitors()) {
            // A line for each settlement would hide the events of the cluster.
            properties.add("--logging.level.org.hatask.sample.booking=WARN");
        }
        String session = option("session-timeout", "");
        if (!session.isEmpty()) {
            properties.add("--ha.coordination.session-timeout=" + session);
        }
        if (!hasZooKeeper()) {
            return DeskCluster.withDatabase(directory, ports, configured, properties);
        }
        return DeskCluster.withOwnZooKeeper(directory, ports, configured, properties);
    }

    private void up(DeskCluster cluster, Timeline timeline) throws IOException {
        System.out.println("Starting " + Ports.NODES + " nodes; their logs are in " + cluster.directory());
        cluster.start();
        timeline.close();
        if (hasVisitors()) {
            DeskClient client = new DeskClient(Duration.ofMinutes(5));
            cluster.nodes().forEach(node -> new Visitors(client, node.uri()).start());
            System.out.println("Simulated visitors price contracts and book trades; --idle turns them off.");
        }
        System.out.println("""

                Open  %1$s/ha
                Try   sample-app/cluster kill n2      in another terminal; also pause, resume, stop, start, break and repair
                      curl -s %1$s/actuator/ha/status
                      curl -s %1$s/price/OPT-0001
                      curl -s %1$s/accounts/ACC-1/trades -H 'Content-Type: application/json' \\
                        -d '{"reference": "mine-1", "contract": "OPT-0001", "quantity": 10, "price": 2.5}'
                      curl -s %1$s/report
                Ctrl-C stops the cluster.
                """.formatted(cluster.nodes().get(0).uri()));
        ProcessCommands commands = new ProcessCommands(cluster, System.out);
        List<LogFollower> logs = new ArrayList<>();
        for (NodeProcess node : cluster.nodes()) {
            logs.add(new LogFollower(node.id(), node.process().logFile(), System.out));
        }
        while (poll(logs, commands)) {
            Polling.pause(Duration.ofMillis(200));
        }
    }

    /** Holds the monitor, so that no log is read and no process is started once the cluster is stopping. Returns false then. */
    private synchronized boolean poll(List<LogFollower> logs, ProcessCommands commands) throws IOException {
        if (stopping) {
            return false;
        }
        for (LogFollower log : logs) {
            log.print();
        }
        commands.poll();
        return true;
    }

    private int drill(DeskCluster cluster, Timeline timeline) {
        int callers = Integer.parseInt(option("callers", "4"));
        int bookers = Integer.parseInt(option("bookers", "12"));
        DrillSummary summary = new DrillSummary(System.out, arguments.contains(ALL_CHECKS));
        Verdict verdict = new Verdict();
        boolean passed = false;
        try {
            Drill.Result result = new Drill(cluster, timeline, verdict, callers, bookers).run();
            timeline.close();
            summary.print(result, verdict, timeline.elapsed());
            passed = verdict.passed();
            return passed ? 0 : 1;
        } catch (ClusterException e) {
            timeline.close();
            if (!isStopping()) {
                summary.printAbort(e.getMessage(), verdict);
            }
            return 2;
        } finally {
            if (!passed && !isStopping() && cluster.keepDirectory()) {
                System.out.println("The logs are kept in " + cluster.directory());
            }
            // The checks are done, and a graceful stop of all nodes can take 20s.
            cluster.nodes().forEach(NodeProcess::kill);
        }
    }

    private boolean hasZooKeeper() {
        return option("coordination", "zookeeper").equals("zookeeper");
    }

    private boolean hasVisitors() {
        return arguments.get(0).equals("up") && !arguments.contains("--idle");
    }

    private boolean hasUnknownOption() {
        return arguments.stream()
                .skip(1)
                .anyMatch(
                        argument -> !argument.matches(
                                "--(idle|all-checks|coordination=(zookeeper|jdbc)|session-timeout=\\w+|callers=\\d+|bookers=\\d+)"));
    }

    private String option(String name, String defaultValue) {
        String prefix = "--" + name + "=";
        return arguments.stream()
                .filter(argument -> argument.startsWith(prefix))
                .map(argument -> argument.substring(prefix.length()))
                .findFirst()
                .orElse(defaultValue);
    }
}

package org.hatask.sample.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.hatask.support.Polling;
import org.hatask.support.process.JavaProcess;
import org.springframework.boot.convert.DurationStyle;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The main class behind {@code sample-app/cluster}: {@code up} runs a cluster, and {@code drill} tests its failover. */
@Command(
        name = "sample-app/cluster",
        description = "Runs the sample as a cluster of three nodes on this machine.",
        footer = """

                While up is running, in another terminal:
                  sample-app/cluster kill | pause | resume | stop | start  n1 | n2 | n3 | database | zookeeper
                      Sends SIGKILL, SIGSTOP, SIGCONT or SIGTERM to a process, or restarts it.
                  sample-app/cluster break | repair  n1 | n2 | n3
                      Removes the disk of a node, so that every task on that node throws, or restores the disk.

                Environment:
                  BASE_PORT
                      The port of the first node (8081). All other ports are offsets from it.
                  DESK_DB_URL, DESK_DB_USER, DESK_DB_PASSWORD
                      A PostgreSQL database to use instead of the built-in H2, such as jdbc:postgresql://localhost/desk.""")
public final class ClusterTool {

    private enum Coordination {
        ZOOKEEPER,
        JDBC;

        /** Returns the form for the help. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private interface ClusterAction {

        /** Returns the exit code. */
        int run(DeskCluster cluster, Timeline timeline) throws IOException;
    }

    private final Map<String, String> environment = System.getenv();

    @Spec
    private CommandSpec spec;

    @Option(names = "--help", usageHelp = true, scope = ScopeType.INHERIT, description = "Shows this help.")
    private boolean help;

    @Option(
            names = "--coordination",
            paramLabel = "STORE",
            scope = ScopeType.INHERIT,
            description = "One of ${COMPLETION-CANDIDATES}. With jdbc, the database replaces ZooKeeper.")
    private Coordination coordination = Coordination.ZOOKEEPER;

    @Option(
            names = "--session-timeout",
            paramLabel = "DURATION",
            scope = ScopeType.INHERIT,
            description = "Sets ha.coordination.session-timeout on the nodes, such as 6s.")
    private Duration sessionTimeout;

    /** Set by the shutdown hook. Guarded by this. */
    private boolean stopping;

    private ClusterTool() {}

    public static void main(String[] args) {
        System.exit(new CommandLine(new ClusterTool())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .registerConverter(Duration.class, text -> DurationStyle.detectAndParse(text))
                .setUsageHelpWidth(120)
                .execute(args));
    }

    @Command(
            name = "up",
            description = "Starts three nodes, a ZooKeeper server and a database, and follows their logs.")
    int runUp(@Option(names = "--idle", description = "Sends no requests of its own.") boolean idle)
            throws IOException {
        // When ZooKeeper is killed, its client and Curator can log the broken connection with a stack trace.
        // The nodes report the same event in one line.
        List<String> properties = new ArrayList<>(
                List.of("--logging.level.org.apache.zookeeper=OFF", "--logging.level.org.apache.curator=OFF"));
        if (!idle) {
            // A line for each settlement would hide the events of the cluster.
            properties.add("--logging.level.org.hatask.sample.booking=WARN");
        }
        return withCluster(properties, (cluster, timeline) -> {
            up(cluster, timeline, idle);
            return 0;
        });
    }

    @Command(
            name = "drill",
            description = "Starts a cluster, kills the master and breaks a node under load, and checks the results.")
    int runDrill(
            @Option(
                            names = "--callers",
                            paramLabel = "N",
                            defaultValue = "4",
                            description = "Threads that price contracts (${DEFAULT-VALUE}).")
                    int callers,
            @Option(
                            names = "--bookers",
                            paramLabel = "N",
                            defaultValue = "12",
                            description = "Threads that book trades (${DEFAULT-VALUE}).")
                    int bookers,
            @Option(names = "--all-checks", description = "Also prints the statistics and the passed checks.")
                    boolean allChecks)
            throws IOException {
        if (callers < 0 || bookers < 0) {
            throw new ParameterException(
                    spec.subcommands().get("drill"), "--callers and --bookers must be at least 0.");
        }
        return withCluster(
                List.of(Drill.BATCH_RATE),
                (cluster, timeline) -> drill(cluster, timeline, callers, bookers, allChecks));
    }

    private int withCluster(List<String> properties, ClusterAction action) throws IOException {
        try (Timeline timeline = new Timeline(System.out);
                DeskCluster cluster = cluster(properties)) {
            addShutdownHook(cluster, timeline);
            return action.run(cluster, timeline);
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

    private DeskCluster cluster(List<String> moreProperties) {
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
        properties.addAll(moreProperties);
        if (sessionTimeout != null) {
            properties.add("--ha.coordination.session-timeout=" + sessionTimeout.toMillis() + "ms");
        }
        if (coordination == Coordination.JDBC) {
            return DeskCluster.withDatabase(directory, ports, configured, properties);
        }
        return DeskCluster.withOwnZooKeeper(directory, ports, configured, properties);
    }

    private void up(DeskCluster cluster, Timeline timeline, boolean idle) throws IOException {
        System.out.println("Starting " + Ports.NODES + " nodes; their logs are in " + cluster.directory());
        cluster.start();
        timeline.close();
        if (!idle) {
            DeskClient client = new DeskClient(Duration.ofMinutes(5));
            cluster.nodes().forEach(node -> new Visitors(client, node.uri()).start());
            System.out.println("Simulated visitors price contracts and book trades; --idle turns them off.");
        }
        System.out.println("""

                Open  %1$s/ha
                Try   sample-app/cluster kill n2      in another terminal; also pause, resume, stop, start, break and repair
                      curl -s %1$s/actuator/ha/status
                      curl -s %1$s/price/OPT-0001
                      curl -s %1$s/portfolio -H 'Content-Type: text/csv' --data-binary @sample-app/portfolio.csv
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

    private int drill(DeskCluster cluster, Timeline timeline, int callers, int bookers, boolean allChecks) {
        DrillSummary summary = new DrillSummary(System.out, allChecks);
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
}

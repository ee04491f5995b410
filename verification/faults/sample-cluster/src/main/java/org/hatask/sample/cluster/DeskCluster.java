package org.hatask.sample.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.hatask.sample.cluster.Rotation.Target;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.zookeeper.ZooKeeperProcess;
import org.springframework.util.FileSystemUtils;

/**
 * The processes of the nodes, their database and their ZooKeeper, with all files in one directory. Thread-safe: the monitor orders launch and
 * close.
 */
final class DeskCluster implements AutoCloseable {

    /** A JVM option with a URL, because the sample's jar does not contain this file. */
    static final String QUIET_LOG =
            "-Dlogback.configurationFile=" + DeskCluster.class.getResource("/org/hatask/support/logback-quiet.xml");

    private static final Duration STOP = Duration.ofSeconds(20);

    /** Shorter than ZooKeeper's default, so that a user can try short session timeouts. */
    private static final Duration TICK = Duration.ofMillis(500);

    private final Path directory;
    private final Ports ports;
    private final H2Process h2;
    private final Database database;
    private final List<NodeProcess> nodes;
    private final boolean startsZooKeeper;
    private volatile ZooKeeperProcess zooKeeper;
    private boolean ownsDirectory;
    private boolean keepDirectory;
    private boolean closed;

    private DeskCluster(
            Path directory,
            Ports ports,
            Database configured,
            NodeProcess.Program program,
            boolean startsZooKeeper,
            List<String> nodeProperties) {
        this.startsZooKeeper = startsZooKeeper;
        this.directory = directory;
        this.ports = ports;
        DeskClient client = new DeskClient(Duration.ofSeconds(2));
        this.h2 = configured == null ? new H2Process(directory, ports.database()) : null;
        this.database = configured == null ? h2.database() : configured;
        this.nodes = IntStream.range(0, Ports.NODES)
                .mapToObj(i -> {
                    List<String> properties = new ArrayList<>(nodeProperties);
                    if (h2 != null) {
                        properties.addAll(database.nodeArguments());
                    }
                    return new NodeProcess(id(i), ports.node(i), ports.link(i), directory, program, properties, client);
                })
                .toList();
    }

    /**
     * Creates a cluster that starts one ZooKeeper server in a separate process.
     *
     * @param configured the database that the nodes' environment names, or null to start an H2 server
     * @param properties additional properties for every node
     */
    static DeskCluster withOwnZooKeeper(Path directory, Ports ports, Database configured, List<String> properties) {
        List<String> all = new ArrayList<>(properties);
        all.add("--ha.zookeeper.connect-string=127.0.0.1:" + ports.zooKeeper());
        all.add("--ha.zookeeper.tick-time=" + TICK.toMillis() + "ms");
        return new DeskCluster(directory, ports, configured, NodeProcess.Program.DESK, true, all);
    }

    /** Creates a cluster of any application that uses an external ZooKeeper and an H2 server. */
    static DeskCluster withZooKeeper(
            Path directory, Ports ports, String connectString, NodeProcess.Program program, List<String> properties) {
        List<String> all = new ArrayList<>(properties);
        all.add("--ha.zookeeper.connect-string=" + connectString);
        return new DeskCluster(directory, ports, null, program, false, all);
    }

    /**
     * Creates a cluster that coordinates through its database.
     *
     * @param configured the database that the nodes' environment names, or null to start an H2 server
     * @param properties additional properties for every node
     */
    static DeskCluster withDatabase(Path directory, Ports ports, Database configured, List<String> properties) {
        List<String> all = new ArrayList<>(properties);
        all.add("--ha.coordination.type=jdbc");
        return new DeskCluster(directory, ports, configured, NodeProcess.Program.DESK, false, all);
    }

    Database database() {
        return database;
    }

    List<NodeProcess> nodes() {
        return nodes;
    }

    /** Returns the nodes, followed by the servers that this cluster starts. */
    List<JavaProcess> processes() {
        List<JavaProcess> processes = new ArrayList<>();
        nodes.forEach(node -> processes.add(node.process()));
        if (h2 != null) {
            processes.add(h2.process());
        }
        if (zooKeeper != null) {
            processes.add(zooKeeper.process());
        }
        return processes;
    }

    NodeProcess node(String id) {
        return nodes.stream()
                .filter(node -> node.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new ClusterException("The cluster has no node " + id));
    }

    List<Target> targets() {
        return nodes.stream().map(node -> new Target(node.id(), node.uri())).toList();
    }

    Path directory() {
        return directory;
    }

    /** Keeps the directory with the logs after the cluster is closed. Returns false if there are no logs. */
    synchronized boolean keepDirectory() {
        keepDirectory = true;
        return ownsDirectory && !closed;
    }

    /** Starts all processes and waits until the nodes are ready. */
    void start() {
        ports.requireFree();
        if (startsZooKeeper) {
            ports.requireFree(ports.zooKeeper());
        }
        if (h2 == null) {
            database.requireReachable();
        }
        launch();
        awaitReady(nodes);
    }

    /**
     * Waits until these starting nodes are ready. The progress of any of them counts, because they can wait for each other.
     *
     * @throws ClusterException if one of the nodes exits, or if their logs show no more progress
     */
    static void awaitReady(List<NodeProcess> starting) {
        for (NodeProcess node : starting) {
            boolean ended = Progress.until(
                    Progress.TIMEOUT,
                    () -> starting.stream()
                            .mapToLong(NodeProcess::startupProgress)
                            .sum(),
                    () -> node.isReady() || findExited(starting).isPresent());
            findExited(starting).ifPresent(exited -> {
                throw new ClusterException(exited.name() + " exited with status " + exited.exitStatus()
                        + " during its start." + exited.logTail());
            });
            if (!ended) {
                throw new ClusterException(node.id() + " is not ready, and has logged nothing new for "
                        + Progress.TIMEOUT.toSeconds() + "s." + node.process().logTail());
            }
        }
    }

    private static Optional<JavaProcess> findExited(List<NodeProcess> nodes) {
        return nodes.stream()
                .map(NodeProcess::process)
                .filter(process -> !process.isAlive())
                .findFirst();
    }

    private synchronized void launch() {
        if (closed) {
            throw new ClusterException("The cluster was stopped before it had started");
        }
        // The ports are free, so no other cluster uses this directory.
        ownsDirectory = true;
        delete(directory);
        if (h2 != null) {
            h2.startAndAwait();
        }
        if (startsZooKeeper) {
            startZooKeeper();
        }
        nodes.forEach(NodeProcess::start);
    }

    private void startZooKeeper() {
        zooKeeper = new ZooKeeperProcess(
                "zookeeper",
                directory,
                ports.zooKeeper(),
                TICK,
                List.of("maxSessionTimeout=120000", "autopurge.purgeInterval=1"),
                jvm -> jvm.packagedApplication("sample").options(QUIET_LOG).ignoreCtrlC());
        zooKeeper.startAndAwait();
    }

    /** Stops the nodes, then the servers, and deletes the directory. A concurrent call waits until that is done. */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        // The nodes need the servers to leave the cluster.
        processes().forEach(JavaProcess::resume);
        nodes.forEach(NodeProcess::terminate);
        long deadline = System.nanoTime() + STOP.toNanos();
        nodes.forEach(node -> node.process().waitFor(Duration.ofNanos(deadline - System.nanoTime())));
        processes().forEach(JavaProcess::kill);
        if (ownsDirectory && !keepDirectory) {
            delete(directory);
        }
    }

    /** Describes a JVM of the cluster, which loads its classes from the sample's jar if that was built. */
    static JavaProcess.Builder jvm(String name, String mainClass, Path directory) {
        return JavaProcess.mainClass(mainClass)
                .name(name)
                .packagedApplication("sample")
                .lightweight()
                .options("-Djava.net.preferIPv4Stack=true")
                // Otherwise Ctrl-C would stop the database while the nodes still need it.
                .ignoreCtrlC()
                .logFile(directory.resolve(name + ".log"));
    }

    static void delete(Path directory) {
        try {
            FileSystemUtils.deleteRecursively(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot delete " + directory, e);
        }
    }

    private static String id(int index) {
        return "n" + (index + 1);
    }
}

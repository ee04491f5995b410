package org.hatask.campaign.rig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.support.Polling;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;

/**
 * The cluster of the soak test. Consists of a ZooKeeper server, a database, several steady nodes, one node that is restarted
 * continually, and one JVM that starts and stops nodes in-process. Each is a separate process on the loopback interface.
 */
public final class SoakCluster implements AutoCloseable {

    /** The name of the JVM that starts and stops nodes in-process. */
    public static final String RESTARTING = "restarting";

    private static final Duration START_TIMEOUT = Duration.ofSeconds(180);

    private final Path directory;
    private final List<String> steady;
    private final Election election;
    private final Http http = new Http();
    private final int zooKeeperPort = FreePorts.one();
    private final int databasePort = FreePorts.one();
    private final Map<String, Integer> nodePorts = new HashMap<>();
    private final Map<String, JavaProcess> children = new HashMap<>();
    private final NodeRestarter restarter;

    public SoakCluster(Path directory, int steady, long seed, Election election) {
        this.directory = directory.toAbsolutePath();
        this.steady = IntStream.rangeClosed(1, steady).mapToObj(i -> "n" + i).toList();
        this.election = election;
        try {
            Files.createDirectories(this.directory);
            children.put(
                    "z1",
                    Processes.zooKeeper(
                            "z1",
                            this.directory,
                            zooKeeperPort,
                            Processes.SHORT_TICK,
                            List.of(),
                            List.of("4lw.commands.whitelist=mntr")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        children.put("db", Processes.database(this.directory, databasePort));
        // The restarting nodes have the lowest ids, so with lowest-node-id their starts and stops change the master.
        Stream.concat(this.steady.stream(), Stream.of("k1")).forEach(name -> {
            nodePorts.put(name, FreePorts.one());
            children.put(name, node(name, "SoakNode", nodePorts.get(name), List.of("--ha.node.id=" + name)));
        });
        children.put(RESTARTING, node("r1", "RestartingNode", 0, List.of()));
        this.restarter = new NodeRestarter(children.get("k1"), () -> responds("k1"), seed);
    }

    private JavaProcess node(String name, String mainClass, int port, List<String> more) {
        List<String> args = new ArrayList<>(List.of(
                "--server.port=" + port,
                "--ha.link.port=" + (port == 0 ? 0 : FreePorts.one()),
                "--ha.node.host=127.0.0.1",
                "--ha.security.key=" + CampaignCluster.KEY,
                "--ha.zookeeper.connect-string=127.0.0.1:" + zooKeeperPort,
                "--spring.datasource.url=" + Processes.databaseUrl(databasePort),
                "--soak.restarts=" + directory.resolve("restarts")));
        args.addAll(election.arguments());
        args.addAll(more);
        return Processes.jvm(name, directory, "org.hatask.campaign.soak.app." + mainClass)
                // Clear soft references in every collection, so that caches do not count as leaks.
                .options("-Xmx192m", "-XX:SoftRefLRUPolicyMSPerMB=0")
                .arguments(args)
                .build();
    }

    /** Starts all processes and waits until the steady nodes respond and the first restarts have happened. */
    public void start() {
        children.get("db").start();
        children.get("z1").start();
        await("the database", this::acceptsConnections);
        Processes.applyScripts(databasePort);
        steady.forEach(name -> children.get(name).start());
        await("the steady nodes", () -> steady.stream().allMatch(this::responds));
        children.get(RESTARTING).start();
        restarter.start();
        await("the first restarts", () -> restarter.restarts() > 0 && inProcessRestarts() > 0);
    }

    private void await(String description, BooleanSupplier works) {
        if (!Polling.until(START_TIMEOUT, works)) {
            throw new IllegalStateException(description + ": timed out after waiting " + START_TIMEOUT.toSeconds()
                    + "s; see the logs in " + directory);
        }
    }

    private boolean acceptsConnections() {
        try {
            DriverManager.getConnection(Processes.databaseUrl(databasePort)).close();
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    private boolean responds(String node) {
        return http.get(nodePorts.get(node), "/actuator/ha/node").isPresent();
    }

    /** Returns the processes whose resource usage must not grow: the steady nodes and the JVM that restarts nodes in-process. */
    public List<String> measuredProcesses() {
        List<String> names = new ArrayList<>(steady);
        names.add(RESTARTING);
        return names;
    }

    public List<String> steady() {
        return steady;
    }

    /** Measures a process after a full garbage collection. The JVM that restarts nodes is measured while no node is running. */
    public ResourceUsage read(String process) {
        return process.equals(RESTARTING) ? readBetweenNodes() : probe(process);
    }

    private ResourceUsage readBetweenNodes() {
        Path hold = directory.resolve("hold");
        Path held = directory.resolve("held");
        try {
            Files.createFile(hold);
            await("the pause between two nodes", () -> Files.exists(held));
            ResourceUsage reading = probe(RESTARTING);
            Files.delete(hold);
            await("the next node", () -> !Files.exists(held));
            return reading;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ResourceUsage probe(String process) {
        return ResourceProbe.jvm(children.get(process))
                .orElseThrow(() -> new IllegalStateException(
                        process + " has exited; see " + children.get(process).logFile()));
    }

    /** Returns the figures of the server. */
    public Map<String, Long> readZooKeeper() {
        return ResourceProbe.zooKeeper(zooKeeperPort);
    }

    /** Returns a steady node's cluster report, or empty if the node does not respond. */
    public Optional<String> report(String node) {
        return http.get(nodePorts.get(node), "/actuator/ha");
    }

    /** Returns the number of nodes that started successfully and were then killed or stopped. */
    public long restarts() {
        return restarter.restarts() + inProcessRestarts();
    }

    /** Returns the number of in-process restarts. */
    private long inProcessRestarts() {
        Path file = directory.resolve("restarts");
        try (Stream<String> lines = Files.exists(file) ? Files.lines(file) : Stream.empty()) {
            return lines.count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the number of restarts that used {@code kill -9}. */
    public long kills() {
        return restarter.kills();
    }

    @Override
    public void close() {
        restarter.close();
        children.values().forEach(JavaProcess::close);
    }
}

package org.hatask.campaign.rig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.hatask.campaign.programs.app.Defect;
import org.hatask.campaign.programs.app.ProgramNode;
import org.hatask.campaign.programs.scenario.Scenario;
import org.hatask.support.Polling;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that runs generated programs: a database server, the nodes, and a ZooKeeper server if the scenario has one. Each node reaches
 * the database through its own route of the {@link Network}. Thread-safe after {@link #start}.
 */
public final class ProgramCluster implements AutoCloseable {

    private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration DEFAULT_TICK = Duration.ofSeconds(2);
    private static final String DATABASE = "database";

    private final Scenario scenario;
    private final Path directory;
    private final Network network;
    private final Http http = new Http();
    private final DatabaseProcess database;
    private final int zooKeeperPort = FreePorts.one();
    private final @Nullable JavaProcess zooKeeper;
    private final Map<String, Integer> ports = new HashMap<>();
    private final Map<String, JavaProcess.Builder> commands = new HashMap<>();
    private final Map<String, JavaProcess> nodes = new ConcurrentHashMap<>();

    /** Starts only the database. */
    public ProgramCluster(Scenario scenario, DatabaseKind kind, Path directory) {
        this.scenario = scenario;
        this.directory = directory.toAbsolutePath();
        this.network = new Network(scenario.seed());
        this.database = new DatabaseProcess(kind);
        this.zooKeeper = scenario.coordination() == Scenario.Coordination.ZOOKEEPER
                ? Processes.zooKeeper("zookeeper", this.directory, zooKeeperPort, DEFAULT_TICK, List.of(), List.of())
                : null;
        for (String node : scenario.nodes()) {
            ports.put(node, FreePorts.one());
            commands.put(node, command(node));
            nodes.put(node, commands.get(node).build());
        }
    }

    private JavaProcess.Builder command(String node) {
        ProxiedRoute route = network.addRoute(
                node, DATABASE, Ports.loopback(FreePorts.one()), Ports.loopback(database.port()), database::isAlive);
        List<String> coordination = zooKeeper == null
                ? List.of("ha.coordination.type=jdbc")
                : List.of(
                        "ha.zookeeper.connect-string=127.0.0.1:" + zooKeeperPort, "ha.zookeeper.auth=programs:secret");
        List<String> own = List.of(
                "server.port=" + port(node),
                "ha.link.port=" + FreePorts.one(),
                "spring.datasource.url="
                        + database.url().replace(":" + database.port() + "/", ":" + route.port() + "/"),
                "ha.security.key=" + CampaignCluster.KEY,
                "programs.node=" + node,
                "programs.seed=" + scenario.seed(),
                "programs.length=" + scenario.length(),
                "programs.directory=" + directory);
        return Processes.jvm(node, directory, ProgramNode.class.getName())
                .arguments(Stream.of(own, coordination, scenario.properties())
                        .flatMap(List::stream)
                        .map(property -> "--" + property)
                        .toList());
    }

    /** Starts the other processes, and waits until all nodes are ready. */
    public void start() {
        network.startMonitoringTargets();
        if (zooKeeper != null) {
            zooKeeper.start();
        }
        nodes.values().forEach(JavaProcess::start);
        nodes.forEach((node, process) -> process.await("it is ready", START_TIMEOUT, () -> isReady(node)));
    }

    /** Starts a node whose process has exited, and waits until it is ready. Like a platform, repeats a start that fails. */
    public void restart(String node) {
        boolean ready = Polling.until(START_TIMEOUT, () -> {
            if (!process(node).isAlive()) {
                process(node).start();
            }
            return isReady(node);
        });
        if (!ready) {
            throw new IllegalStateException(
                    node + " did not become ready again." + process(node).logTail());
        }
    }

    /** Starts a node whose process has exited with another class path, and waits until it is ready. Throws if the start fails. */
    public void deploy(String node, String classPath) {
        nodes.put(node, commands.get(node).classPath(classPath).start());
        process(node).await("it is ready", START_TIMEOUT, () -> isReady(node));
    }

    private boolean isReady(String node) {
        return http.get(port(node), "/actuator/health/readiness").isPresent();
    }

    public JavaProcess process(String node) {
        return nodes.get(node);
    }

    public int port(String node) {
        return ports.get(node);
    }

    /** Returns the URL that bypasses the network's faults. */
    public String databaseUrl() {
        return database.url();
    }

    public void killDatabase() {
        database.kill();
    }

    /** Returns when the database accepts connections again. */
    public void restartDatabase() {
        database.start();
        database.awaitConnections();
    }

    /** Holds all traffic between the node and the database. Cuts may overlap, and each needs its own {@link #reconnect}. */
    public void cutOff(String node) {
        network.between(node, DATABASE).forEach(Flow::cut);
    }

    public void reconnect(String node) {
        network.between(node, DATABASE).forEach(Flow::heal);
    }

    public void resetConnections(String node) {
        network.routesTo(DATABASE, List.of(node)).forEach(ProxiedRoute::reset);
    }

    public void setDefect(String node, Defect defect, boolean present) {
        try {
            if (present) {
                Files.writeString(defect.file(directory, node), "");
            } else {
                Files.deleteIfExists(defect.file(directory, node));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        nodes.values().forEach(JavaProcess::close);
        if (zooKeeper != null) {
            zooKeeper.close();
        }
        network.close();
        database.close();
    }
}

package org.hatask.campaign.rig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.campaign.check.History;
import org.hatask.campaign.check.LedgerAudit;
import org.hatask.support.Polling;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;

/**
 * The cluster under test: a database, the coordination servers and the nodes, connected through a {@link Network}. Each is a
 * separate process on the loopback interface.
 *
 * <p>Each node and server has its own hosts file, which resolves the name of a peer to the proxy for the route to that peer.
 * This gives each pair one route per direction and needs no privileges.
 */
public final class CampaignCluster implements AutoCloseable {

    /** The security key of all clusters that this process starts. */
    static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));

    /** The name of the task store in the {@link Network}. */
    static final String TASK_STORE = "tasks";

    private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(120);
    private static final int ZOOKEEPERS = 3;
    private static final Duration START_TIMEOUT = Duration.ofSeconds(180);

    private final Path directory;
    private final Setup setup;
    private final long seed;
    private final Network network;
    private final Http http = new Http();
    private final Map<String, JavaProcess> processes = new HashMap<>();

    /** The coordination servers, and the task store unless that is H2, by name. */
    private final Map<String, StoreServer> servers = new HashMap<>();

    private final Map<String, ShiftedClock> clocks = new HashMap<>();
    private final Map<String, Integer> nodePorts = new HashMap<>();
    private final Map<String, Integer> linkPorts = new HashMap<>();
    private final Map<String, int[]> serverPorts = new HashMap<>();
    private final int databasePort = FreePorts.one();

    // The H2 server of the register also stores the tasks, unless the setup selects another database.
    private int taskStorePort = databasePort;
    private String taskStoreUrl = Processes.databaseUrl(databasePort);

    public CampaignCluster(Path directory, Setup setup, long seed) {
        this.directory = directory.toAbsolutePath();
        this.setup = setup;
        this.seed = seed;
        this.network = new Network(seed);
    }

    Network network() {
        return network;
    }

    List<String> nodes() {
        return IntStream.rangeClosed(1, setup.nodes()).mapToObj(i -> "n" + i).toList();
    }

    /** Returns the names of the coordination servers. */
    List<String> zooKeepers() {
        return switch (setup.ensemble()) {
            case EXTERNAL ->
                IntStream.rangeClosed(1, ZOOKEEPERS).mapToObj(i -> "z" + i).toList();
            case DATABASE -> List.of("z1");
        };
    }

    /** Returns the coordination servers that the given node or server reaches over the network. */
    List<String> remoteZooKeepers(String node) {
        return zooKeepers().stream().filter(server -> !server.equals(node)).toList();
    }

    Setup setup() {
        return setup;
    }

    JavaProcess process(String node) {
        return processes.get(node);
    }

    StoreServer server(String name) {
        return servers.get(name);
    }

    ShiftedClock clock(String node) {
        return clocks.get(node);
    }

    /** Makes every task on the node throw, or ends that fault. Also works while the node is paused or down. */
    public void setBroken(String node, boolean broken) {
        try {
            if (broken) {
                Files.writeString(brokenMarker(node), "");
            } else {
                Files.deleteIfExists(brokenMarker(node));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path brokenMarker(String node) {
        return directory.resolve(node + ".broken");
    }

    /** Starts all processes and waits until the cluster is healthy. */
    public void start() {
        try {
            Files.createDirectories(directory);
            processes.put("db", Processes.database(directory, databasePort));
            addTaskStore();
            addServers();
            addNodes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        network.startMonitoringTargets();
        process("db").start();
        await("the database", this::createTables);
        Processes.applyScripts(databasePort);
        new LedgerTable(taskStoreUrl).create();
        servers.values().forEach(StoreServer::start);
        nodes().forEach(name -> process(name).start());
        await("the cluster", () -> healthProblems().isEmpty());
    }

    private void await(String description, BooleanSupplier works) {
        if (!Polling.until(START_TIMEOUT, works)) {
            throw new IllegalStateException(description + " did not start within " + START_TIMEOUT.toSeconds()
                    + "s; see the logs in " + directory + (nodePorts.isEmpty() ? "" : ": " + healthProblems()));
        }
    }

    private void addTaskStore() {
        if (setup.database() != TaskDatabase.H2) {
            DatabaseProcess server =
                    new DatabaseProcess(DatabaseKind.valueOf(setup.database().name()));
            servers.put(TASK_STORE, server);
            taskStorePort = server.port();
            taskStoreUrl = server.url();
        }
    }

    /** Returns the JDBC URL of the new route. */
    private String addRouteToTaskStore(String node) {
        ProxiedRoute route = network.addRoute(
                node, TASK_STORE, Ports.loopback(FreePorts.one()), Ports.loopback(taskStorePort), () -> true);
        return taskStoreUrl.replace(":" + taskStorePort + "/", ":" + route.port() + "/");
    }

    private void addServers() throws IOException {
        if (setup.ensemble() == Ensemble.DATABASE) {
            DatabaseProcess server = new DatabaseProcess(DatabaseKind.POSTGRESQL);
            servers.put("z1", server);
            serverPorts.put("z1", new int[] {server.port()});
            return;
        }
        for (String name : zooKeepers()) {
            serverPorts.put(name, new int[] {FreePorts.one(), FreePorts.one(), FreePorts.one()});
        }
        addZooKeepers();
    }

    private void addZooKeepers() throws IOException {
        for (String name : zooKeepers()) {
            List<String> settings = new ArrayList<>(List.of("initLimit=10", "syncLimit=4"));
            for (String peer : zooKeepers()) {
                // A server advertises this name, which each peer resolves to its own proxy for that server.
                settings.add("server." + number(peer) + "=" + peer + ":"
                        + serverPorts.get(peer)[1] + ":" + serverPorts.get(peer)[2]);
            }
            Files.createDirectories(directory.resolve(name));
            Files.writeString(directory.resolve(name).resolve("myid"), Integer.toString(number(name)));
            servers.put(
                    name,
                    StoreServer.of(Processes.zooKeeper(
                            name,
                            directory,
                            serverPorts.get(name)[0],
                            Processes.SHORT_TICK,
                            List.of("-Djdk.net.hosts.file=" + writeHostsFile(name, zooKeepers(), 12)),
                            settings)));
            for (String peer : remoteZooKeepers(name)) {
                addRoutes(name, peer, 12, serverPorts.get(peer)[1], serverPorts.get(peer)[2]);
            }
        }
    }

    private void addNodes() throws IOException {
        Optional<Path> shiftedClock = ShiftedClock.library(directory);
        for (String node : nodes()) {
            nodePorts.put(node, FreePorts.one());
            linkPorts.put(node, FreePorts.one());
        }
        for (String node : nodes()) {
            for (String peer : nodes()) {
                if (!peer.equals(node)) {
                    addRoutes(node, peer, 11, linkPorts.get(peer));
                }
            }
            clocks.put(node, new ShiftedClock(shiftedClock, directory.resolve(node + ".clock")));
            processes.put(node, nodeProcess(node));
        }
    }

    /** Writes a hosts file that resolves the party's own name to 127.0.0.1, and each peer to the proxy for that peer. */
    private Path writeHostsFile(String party, List<String> all, int net) throws IOException {
        List<String> hosts = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (String peer : all) {
            hosts.add((peer.equals(party) ? "127.0.0.1" : routeAddress(party, peer, net)) + " " + peer);
        }
        return Files.write(directory.resolve(party + ".hosts"), hosts);
    }

    private static String routeAddress(String from, String to, int net) {
        return "127." + net + "." + number(from) + "." + number(to);
    }

    private void addRoutes(String from, String to, int net, int... targetPorts) {
        for (int port : targetPorts) {
            network.addRoute(
                    from,
                    to,
                    new InetSocketAddress(routeAddress(from, to, net), port),
                    Ports.loopback(port),
                    () -> isAlive(to));
        }
    }

    private JavaProcess nodeProcess(String node) throws IOException {
        List<String> args = new ArrayList<>(List.of(
                "--server.port=" + nodePorts.get(node),
                "--ha.link.port=" + linkPorts.get(node),
                "--ha.node.id=" + node,
                "--ha.node.host=" + node,
                "--ha.security.key=" + KEY,
                "--ha.jdbc.initialize-schema=always",
                "--spring.datasource.url=" + addRouteToTaskStore(node),
                "--campaign.register-url=" + databaseUrl(),
                "--campaign.events=" + directory.resolve("events"),
                "--campaign.unfenced=" + directory.resolve("unfenced.log"),
                "--campaign.broken=" + brokenMarker(node),
                "--campaign.seed=" + (seed * 10 + number(node)),
                "--campaign.mutation=" + setup.mutation()));
        args.addAll(setup.election().arguments());
        args.addAll(zooKeeperArguments(node));
        return Processes.jvm(node, directory, "org.hatask.campaign.app.CampaignNode")
                .environment(clocks.get(node).environment())
                .options("-Xmx160m", "-Djdk.net.hosts.file=" + writeHostsFile(node, nodes(), 11))
                .arguments(args)
                .build();
    }

    private List<String> zooKeeperArguments(String node) {
        return switch (setup.ensemble()) {
            case EXTERNAL ->
                List.of(
                        "--ha.zookeeper.auth=campaign:" + KEY,
                        "--ha.zookeeper.connect-string="
                                + zooKeepers().stream()
                                        .map(server -> "127.0.0.1:" + addRouteToZooKeeper(node, server))
                                        .collect(Collectors.joining(",")));
            case DATABASE ->
                List.of(
                        "--ha.coordination.type=jdbc",
                        "--ha.jdbc.data-source=coordination",
                        "--ha.task-store.data-source=dataSource",
                        "--campaign.coordination-url=jdbc:postgresql://127.0.0.1:" + addRouteToZooKeeper(node, "z1")
                                + "/postgres?user=test");
        };
    }

    private int addRouteToZooKeeper(String node, String server) {
        int port = serverPorts.get(server)[0];
        return network.addRoute(
                        node, server, Ports.loopback(FreePorts.one()), Ports.loopback(port), () -> isAlive(server))
                .port();
    }

    private boolean isAlive(String name) {
        StoreServer server = servers.get(name);
        JavaProcess child = processes.get(name);
        return server != null ? server.isAlive() : child != null && child.isAlive();
    }

    private String databaseUrl() {
        return Processes.databaseUrl(databasePort);
    }

    private boolean createTables() {
        try (Connection connection = DriverManager.getConnection(databaseUrl());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS register"
                    + " (master VARCHAR(100) PRIMARY KEY, content VARCHAR(100) NOT NULL)");
            statement.execute(
                    "CREATE TABLE IF NOT EXISTS writes (number BIGINT AUTO_INCREMENT PRIMARY KEY, "
                            + "id VARCHAR(100) NOT NULL, epoch BIGINT NOT NULL, master VARCHAR(100) NOT NULL, node VARCHAR(20) NOT NULL)");
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    /** Returns all committed writes in commit order. */
    public List<History.Row> rows() {
        List<History.Row> rows = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection(databaseUrl());
                Statement statement = connection.createStatement();
                ResultSet result =
                        statement.executeQuery("SELECT number, id, epoch, master, node FROM writes ORDER BY number")) {
            while (result.next()) {
                rows.add(new History.Row(
                        result.getLong(1),
                        result.getString(2),
                        result.getLong(3),
                        result.getString(4),
                        result.getString(5)));
            }
            return rows;
        } catch (SQLException e) {
            throw new IllegalStateException("the register cannot be read", e);
        }
    }

    /** Returns the node that reports being master. If several do, returns the node with the highest epoch. */
    Optional<String> master() {
        String master = null;
        long newest = 0;
        for (String node : nodes()) {
            long held = get(node, "/campaign/held").map(Long::parseLong).orElse(0L);
            if (held > newest) {
                master = node;
                newest = held;
            }
        }
        return Optional.ofNullable(master);
    }

    /** Returns whether the node has started and responds. */
    boolean responds(String node) {
        return get(node, "/campaign/held").isPresent();
    }

    /** Returns the reasons why the cluster is not healthy, or an empty list. */
    public List<String> healthProblems() {
        List<String> problems = new ArrayList<>();
        Set<String> masters = new HashSet<>();
        for (String node : nodes()) {
            Optional<String> report = get(node, "/actuator/ha");
            if (report.isEmpty()) {
                problems.add(node + " does not respond");
                continue;
            }
            problems.addAll(ClusterReport.healthProblems(node, report.get(), nodes(), masters));
        }
        if (masters.size() != 1) {
            problems.add("the nodes do not agree on one master: " + masters);
        }
        return problems;
    }

    /** Stops the callers, waits for the calls in progress and for the ledger, and then stops all nodes gracefully. */
    public void stop() {
        // Such a task may wait for a minute, in which its schedule would seem to have stopped.
        Polling.until(SETTLE_TIMEOUT, () -> !new LedgerTable(taskStoreUrl).hasTaskAfterCrash());
        nodes().forEach(node -> post(node, "/campaign/quiet"));
        Polling.until(
                Duration.ofSeconds(20),
                () -> nodes().stream()
                        .allMatch(
                                node -> get(node, "/campaign/open").orElse("0").equals("0")));
        Polling.until(SETTLE_TIMEOUT, this::settleLedger);
        nodes().forEach(node -> process(node).terminate());
        nodes().forEach(node -> process(node).waitFor(Duration.ofSeconds(20)));
    }

    public LedgerAudit ledger() {
        return new LedgerTable(taskStoreUrl).read();
    }

    /** Retries the tasks that three faults have parked, as an operator would. Returns whether the ledger has settled. */
    private boolean settleLedger() {
        Polling.pause(Duration.ofMillis(500));
        LedgerAudit ledger = ledger();
        ledger.unfinished().forEach((id, state) -> {
            if (state.equals("PARKED")) {
                http.post(
                        nodePorts.get("n1"), "/actuator/ha/durable", "{\"action\": \"retry\", \"id\": \"" + id + "\"}");
            }
        });
        return ledger.isSettled();
    }

    private Optional<String> get(String node, String path) {
        if (!process(node).isRunning()) {
            return Optional.empty();
        }
        return http.get(nodePorts.get(node), path);
    }

    private void post(String node, String path) {
        http.post(nodePorts.get(node), path, "");
    }

    /** Sends a promote command through the node {@code via}, and returns whether the command was accepted. */
    boolean promote(String via, String node) {
        return http.post(
                        nodePorts.get(via),
                        "/actuator/ha",
                        "{\"action\": \"promote\", \"node\": \"" + node + "\", \"why\": \"campaign\"}")
                .isPresent();
    }

    /** A server to which the node is connected. */
    Optional<String> zooKeeperOf(String node) {
        return remoteZooKeepers(node).stream()
                .filter(server -> network.connections(node, server) > 0)
                .findFirst();
    }

    private static int number(String name) {
        return Integer.parseInt(name.substring(1));
    }

    @Override
    public void close() {
        processes.values().forEach(JavaProcess::close);
        servers.values().forEach(StoreServer::close);
        network.close();
    }
}

package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.hatask.sample.PricingDeskApplication;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.hatask.support.net.NetworkNamespace;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.UnpackedJar;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.MissingNode;

/**
 * Runs the sample with the settings of the {@link Recipes} on separate hosts, which are network namespaces. The hosts
 * 10.0.1.2 and 10.0.2.2 are connected through a router, which also runs the database.
 */
@Proof
@Timeout(600)
@EnabledOnOs(OS.LINUX)
class SeparateHostsIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private NetworkNamespace router;

    @BeforeAll
    static void prepare() throws Exception {
        NetworkNamespace.assumeAvailable();
        UnpackedJar.prepare("sample", PricingDeskApplication.class.getName());
    }

    @BeforeEach
    void startTheDatabase() {
        router = new NetworkNamespace(directory);
        router.start(
                        "database",
                        DeskCluster.jvm("database", "org.h2.tools.Server", directory)
                                .arguments("-tcp", "-tcpAllowOthers", "-tcpPort", "9092", "-ifNotExists"))
                .await(
                        "it listens",
                        TIMEOUT,
                        () -> !router.execute("ss", "-Hltn").output().isBlank());
    }

    @AfterEach
    void removeTheNetwork() throws Exception {
        router.close();
    }

    @Test
    void containersWithTheSameAddressKeepTheirMasterAndNameTheRemedy() throws Exception {
        Node first = start(host(1).container(), Recipes.composeVariables());
        await("the first node is master", first::isMaster);
        JsonNode master = first.ha("master");

        Node second = start(host(2).container(), Recipes.composeVariables());

        await("the status names the address and the property", () -> {
            String status = second.ha("status").toString();
            return status.contains("172.17.0.2:7820") && status.contains("ha.node.host");
        });
        awaitMaster();
        assertThat(second.id()).isNotEqualTo(first.id());
        assertThat(first.ha("master").path("epoch")).isEqualTo(master.path("epoch"));
        assertThat(first.isMaster()).isTrue();
    }

    @Test
    void containersCallEachOtherThroughMappedPorts() throws Exception {
        for (int i = 1; i <= 2; i++) {
            NetworkNamespace host = host(i);
            host.addRule("nat", "prerouting", "ip daddr " + address(i) + " tcp dport 9002 dnat to 172.17.0.2:7820");
            Map<String, String> variables = Recipes.composeVariables();
            variables.putAll(
                    Map.of("HA_NODE_HOST", address(i), "HA_NODE_PORT", "9001", "HA_LINK_ANNOUNCEDPORT", "9002"));
            start(host.container(), variables);
        }

        assertCallsCrossTheNetwork();
        killTheMaster();
    }

    @Test
    void serversNeedOnlyTheLinkPort() throws Exception {
        router.addRule("filter", "forward", "tcp dport 7820 accept");
        router.addRule("filter", "forward", "tcp sport 7820 accept");
        router.addRule("filter", "forward", "drop");
        for (int i = 1; i <= 2; i++) {
            Map<String, String> variables = Recipes.variables("HA_NODE_ID=");
            variables.putAll(Map.of(
                    "HA_NODE_ID",
                    "server" + i,
                    "HA_NODE_HOST",
                    address(i),
                    "HA_LINK_ADDRESS",
                    address(i),
                    "SERVER_ADDRESS",
                    "127.0.0.1",
                    // No process listens at this outgoing proxy.
                    "JAVA_TOOL_OPTIONS",
                    "-Dhttp.proxyHost=10.0.1.1 -Dhttp.proxyPort=3128"));
            start(host(i), variables);
        }

        assertCallsCrossTheNetwork();
        killTheMaster();
    }

    @Test
    void instancesWithoutPeerTrafficRunSchedulesAndDurableTasks() throws Exception {
        router.addRule("filter", "forward", "drop");
        for (int i = 1; i <= 2; i++) {
            Map<String, String> variables = Recipes.variables("HA_LINK_ENABLED");
            variables.putAll(Map.of("DYNO", "web." + i, "PORT", "8080"));
            start(host(i), variables);
        }
        awaitMaster();
        awaitStatusOk();

        Node survivor = killTheMaster();

        await("a trade is booked", () -> survivor.book().has("number"));
        await("the schedule settles the trade", () -> survivor.process.log().contains("Settled 1 trades"));
        await(
                "the durable task succeeds",
                () -> survivor.ha("durable?state=succeeded").toString().contains("\"SUCCEEDED\""));
    }

    @Test
    void aDeploymentReplacesAKilledPodUnderANewName() throws Exception {
        JsonNode container = Recipes.container("Deployment");
        for (int i = 1; i <= 2; i++) {
            start(host(i), Recipes.podVariables(container, "desk-7d9f8c6b5-x2k4" + i, address(i)));
        }
        assertCallsCrossTheNetwork();
        assertProbesPass(container);

        killTheMaster();
        start(host(3), Recipes.podVariables(container, "desk-7d9f8c6b5-q8w7z", address(3)));

        awaitMaster();
        awaitStatusOk();
    }

    @Test
    void aDeploymentCoordinatesInZooKeeper() throws Exception {
        router.start(
                "zookeeper",
                DeskCluster.jvm("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", directory)
                        .options(DeskCluster.QUIET_LOG, "-Dzookeeper.admin.enableServer=false")
                        .arguments("2181", directory.resolve("zookeeper").toString(), "2000"));
        JsonNode container = Recipes.container("Deployment");
        for (int i = 1; i <= 2; i++) {
            Map<String, String> variables = Recipes.podVariables(container, "desk-7d9f8c6b5-x2k4" + i, address(i));
            variables.remove("HA_COORDINATION_TYPE");
            variables.putAll(Recipes.variables("HA_ZOOKEEPER_AUTH"));
            variables.replace("HA_ZOOKEEPER_CONNECTSTRING", "10.0.1.1:2181");
            variables.replace("HA_ZOOKEEPER_AUTH", "desk:secret");
            start(host(i), variables);
        }

        assertCallsCrossTheNetwork();
        assertProbesPass(container);
    }

    private NetworkNamespace host(int number) {
        return router.attach("10.0." + number);
    }

    private static String address(int host) {
        return "10.0." + host + ".2";
    }

    /** Replaces only the recipe's database. */
    private Node start(NetworkNamespace host, Map<String, String> recipe) {
        Map<String, String> variables = new HashMap<>(recipe);
        variables.putAll(Map.of(
                "SPRING_DATASOURCE_URL", "jdbc:h2:tcp://10.0.1.1:9092/mem:desk;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000",
                "SPRING_DATASOURCE_USERNAME", "sa",
                "SPRING_DATASOURCE_PASSWORD", ""));
        String name = "node" + System.nanoTime();
        Node node = new Node(
                host,
                host.start(
                        name,
                        DeskCluster.jvm(name, PricingDeskApplication.class.getName(), directory)
                                .options("-Duser.home=" + directory)
                                .environment(variables)));
        nodes.add(node);
        if (nodes.size() == 1) {
            // H2 can lose a table that two processes change, so the first node applies the scripts alone.
            await("the first node has started", () -> true);
        }
        return node;
    }

    /** Waits until all nodes are members and agree on the master, and returns the master. */
    private Node awaitMaster() {
        await("all nodes agree on the members and the master", () -> {
            Set<String> masters = new HashSet<>();
            nodes.forEach(node -> masters.add(node.ha("master").path("id").asString()));
            return masters.size() == 1
                    && nodes.stream()
                            .allMatch(node -> node.ha("members").path("members").size() == nodes.size())
                    && nodes.stream().anyMatch(Node::isMaster);
        });
        return nodes.stream().filter(Node::isMaster).findFirst().orElseThrow();
    }

    private void awaitStatusOk() {
        await(
                "the status of all nodes is OK",
                () -> nodes.stream()
                        .allMatch(node ->
                                node.ha("status").path("level").asString().equals("OK")));
    }

    private void assertCallsCrossTheNetwork() {
        awaitMaster();
        for (Node caller : nodes) {
            Set<String> executors = new HashSet<>();
            await("every node has executed a call of " + caller.id(), () -> {
                executors.addAll(caller.json("/price/OPT-0001").findValuesAsString("node"));
                return executors.size() == nodes.size();
            });
        }
    }

    private void assertProbesPass(JsonNode container) {
        for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
            String path = container.path(probe).at("/httpGet/path").asString();
            await(
                    probe + " passes",
                    () -> nodes.stream()
                            .allMatch(node ->
                                    node.json(path).path("status").asString().equals("UP")));
        }
    }

    /** Returns the new master. */
    private Node killTheMaster() {
        Node master = awaitMaster();
        master.process.kill();
        nodes.remove(master);
        return awaitMaster();
    }

    private void await(String description, BooleanSupplier condition) {
        boolean holds = Polling.until(TIMEOUT, () -> {
            nodes.forEach(node ->
                    assertThat(node.process.isAlive()).as(node.process::logTail).isTrue());
            // A started node logs this line. Requests before then would only take CPU time from the start.
            return nodes.stream().allMatch(node -> node.process.log().contains("Started PricingDesk"))
                    && condition.getAsBoolean();
        });
        assertThat(holds)
                .as(() -> description
                        + nodes.stream()
                                .map(node -> "\n" + node.ha("status") + node.process.logTail())
                                .toList())
                .isTrue();
    }

    private record Node(NetworkNamespace host, JavaProcess process) {

        String id() {
            return ha("node").path("id").asString();
        }

        boolean isMaster() {
            return ha("node").path("role").asString().equals("MASTER");
        }

        JsonNode ha(String section) {
            return json("/actuator/ha/" + section);
        }

        JsonNode book() {
            return json(
                    "/accounts/ACC-1/trades",
                    "--header",
                    "Content-Type: application/json",
                    "--data",
                    "{\"reference\": \"one\", \"contract\": \"OPT-0001\", \"quantity\": 1, \"price\": 2}");
        }

        /** Returns a missing node if there is no response. */
        JsonNode json(String path, String... options) {
            Stream<String> curl = Stream.of("curl", "-s", "--noproxy", "*", "-m", "20", "http://127.0.0.1:8080" + path);
            try {
                return JSON.readTree(
                        host.execute(Stream.concat(curl, Stream.of(options)).toArray(String[]::new))
                                .output());
            } catch (JacksonException e) {
                return MissingNode.getInstance();
            }
        }
    }
}

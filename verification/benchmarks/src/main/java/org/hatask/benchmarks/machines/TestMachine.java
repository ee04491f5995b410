package org.hatask.benchmarks.machines;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.support.Polling;
import org.hatask.support.net.NetworkNamespace;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.zookeeper.ZooKeeperProcess;
import org.jspecify.annotations.Nullable;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** One machine with its processes and its faults. Machine 1 has the address 10.0.1.2, and replaces the guide's host zk1. */
final class TestMachine {

    private static final int ZOOKEEPER_PORT = 2181;

    private final int number;
    private final NetworkNamespace router;
    private final NetworkNamespace host;
    private final Journal journal;
    private final RestClient endpoint;
    private final @Nullable JavaProcess zooKeeper;
    private final JavaProcess node;
    private boolean on = true;

    /** Starts the processes, and does not wait for them. */
    TestMachine(
            int number, Setup setup, List<String> properties, NetworkNamespace router, Path directory, Journal journal)
            throws IOException {
        this.number = number;
        this.router = router;
        this.journal = journal;
        host = router.attach("10.0." + number);
        zooKeeper = setup.hasZooKeeper() ? startZooKeeper(setup, directory.resolve("zk" + number)) : null;
        node = host.start(
                id(),
                JavaProcess.mainClass(MachineNode.class.getName())
                        .options("-Xmx512m")
                        .arguments(withAddresses(setup.nodeProperties()))
                        .arguments("ha.node.id=" + id(), "server.address=" + address())
                        .arguments(properties));
        SimpleClientHttpRequestFactory requests = new SimpleClientHttpRequestFactory();
        requests.setReadTimeout(Duration.ofMinutes(1));
        endpoint = RestClient.builder()
                .requestFactory(requests)
                .baseUrl("http://" + address() + ":" + MachineNode.PORT + "/actuator/ha")
                .build();
    }

    private JavaProcess startZooKeeper(Setup setup, Path data) throws IOException {
        Files.writeString(Files.createDirectories(data).resolve("myid"), number + "\n");
        List<String> settings = new ArrayList<>(withAddresses(setup.zooKeeperSettings()));
        settings.replaceAll(line -> line.startsWith("dataDir=") ? "dataDir=" + data : line);
        return host.start("zk" + number, ZooKeeperProcess.jvm(Files.write(data.resolve("zoo.cfg"), settings)));
    }

    private static List<String> withAddresses(List<String> lines) {
        return lines.stream()
                .map(line -> line.replaceAll("zk(\\d):", "10.0.$1.2:"))
                .toList();
    }

    String id() {
        return "n" + number;
    }

    private String address() {
        return "10.0." + number + ".2";
    }

    InetSocketAddress webAddress() {
        return new InetSocketAddress(address(), MachineNode.PORT);
    }

    JavaProcess node() {
        return node;
    }

    /** Returns a section of {@code /actuator/ha}, or a missing node if the request fails. */
    JsonNode read(String section) {
        try {
            return Objects.requireNonNull(
                    endpoint.get().uri("/" + section).retrieve().body(JsonNode.class));
        } catch (RestClientException e) {
            return MissingNode.getInstance();
        }
    }

    /** Sends an operator's command about this machine's node. */
    void command(String action) {
        endpoint.post().body(Map.of("action", action, "node", id())).retrieve().toBodilessEntity();
    }

    /** Returns {@code leader}, {@code follower}, or an empty text if no server is serving. */
    String zooKeeperMode() {
        return ZooKeeperProcess.mode(new InetSocketAddress(address(), ZOOKEEPER_PORT));
    }

    boolean usesZooKeeperOn(TestMachine server) {
        return !host.execute("ss", "-Htn", "state", "established", "dst", server.address() + ":" + ZOOKEEPER_PORT)
                .output()
                .isBlank();
    }

    /** Resets the node's connections to ZooKeeper until the node has moved to that server. */
    void moveToZooKeeperOn(TestMachine server, Duration timeout) {
        String otherServers = "ip daddr != " + server.address() + " tcp dport " + ZOOKEEPER_PORT;
        host.addRule("filter", "output", otherServers + " reject with tcp reset");
        node.await("it uses the server of " + server.id(), timeout, () -> usesZooKeeperOn(server));
        host.removeRules();
    }

    /** Drops the packets first, so that the end of the processes reaches no peer. */
    void die() {
        on = false;
        dropPackets("");
        processes().forEach(JavaProcess::kill);
        journal.add(Journal.Event.MACHINE_DIED, id());
    }

    boolean isOn() {
        return on;
    }

    void restartIfDead() {
        if (!on) {
            on = true;
            router.removeRules();
            processes().forEach(JavaProcess::start);
        }
    }

    private List<JavaProcess> processes() {
        return zooKeeper == null ? List.of(node) : List.of(node, zooKeeper);
    }

    /** Loses that share of the packets in each direction. */
    void losePackets(int percent, Duration time) {
        dropPackets("numgen random mod 100 < " + percent);
        Polling.pause(time);
        router.removeRules();
    }

    /** The router drops the packets, because a sender would notice a packet that its own kernel drops. */
    private void dropPackets(String condition) {
        router.addRule("filter", "prerouting", "ip saddr " + address() + " " + condition + " drop");
        router.addRule("filter", "postrouting", "ip daddr " + address() + " " + condition + " drop");
    }

    void pauseZooKeeper(Duration time) {
        Objects.requireNonNull(zooKeeper).pause();
        Polling.pause(time);
        zooKeeper.resume();
    }
}

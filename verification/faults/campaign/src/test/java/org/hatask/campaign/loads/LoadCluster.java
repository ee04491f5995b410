package org.hatask.campaign.loads;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.hatask.campaign.loads.Load.Entry;
import org.hatask.campaign.loads.LoadNode.View;
import org.hatask.campaign.loads.Work.Call;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.zookeeper.ZooKeeperProcess;

/** A ZooKeeper server, and processes of {@link LoadNode} with default settings. */
final class LoadCluster implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String STARTED = "Started LoadNode";
    private static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));
    private static final JsonMapper JSON = new JsonMapper();
    private static final TestHttp HTTP = new TestHttp();

    record Node(JavaProcess process, int port) {

        String id() {
            return process.name();
        }

        CompletableFuture<String> call(List<Call> calls) {
            return send(request("/calls")
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(
                            JSON.valueToTree(calls).toString())));
        }

        View view() {
            return get("/view", View.class);
        }

        List<String> takeRuns() {
            return List.of(get("/runs", String[].class));
        }

        int takePeak() {
            return get("/peak", Integer.class);
        }

        List<String> warnings() {
            return List.of(get("/warnings", String[].class));
        }

        List<String> healthChanges() {
            return List.of(get("/health-changes", String[].class));
        }

        List<String> logLines(String text) {
            return process.log().lines().filter(line -> line.contains(text)).toList();
        }

        private <T> T get(String path, Class<T> type) {
            try {
                return JSON.readValue(send(request(path)).join(), type);
            } catch (JsonProcessingException e) {
                throw new UncheckedIOException(e);
            }
        }

        private HttpRequest.Builder request(String path) {
            return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                    .timeout(TIMEOUT);
        }

        private CompletableFuture<String> send(HttpRequest.Builder request) {
            return HTTP.sendAsync(request.build()).thenApply(response -> {
                if (response.statusCode() != 200) {
                    throw new IllegalStateException(id() + " responded with " + response.body());
                }
                return response.body();
            });
        }
    }

    private final ZooKeeperProcess zooKeeper;
    private final List<Node> nodes = new ArrayList<>();

    LoadCluster(Plan plan, Path directory) {
        zooKeeper = new ZooKeeperProcess(
                "zookeeper", directory, FreePorts.one(), Duration.ofSeconds(2), List.of(), UnaryOperator.identity());
        for (int i = 1; i <= plan.nodes(); i++) {
            nodes.add(node("n" + i, plan, directory));
        }
    }

    private Node node(String id, Plan plan, Path directory) {
        int port = FreePorts.one();
        JavaProcess process = JavaProcess.mainClass(LoadNode.class.getName())
                .name(id)
                .lightweight()
                .virtualThreads(plan.virtualThreads())
                .options(
                        // Without the optimizing compiler, the encryption of large values would fill the processors.
                        "-XX:TieredStopAtLevel=4",
                        // With more processors, a task that returns a future would get more threads than the control.
                        "-XX:ActiveProcessorCount="
                                + Math.min(Runtime.getRuntime().availableProcessors(), Plan.FUTURE_THREADS),
                        "-Xmx" + plan.heapMegabytes() + "m",
                        // On some virtual machines, the page faults of a growing heap pause a node for seconds.
                        "-Xms" + Math.min(plan.heapMegabytes(), 1024) + "m",
                        "-XX:+AlwaysPreTouch",
                        "-XX:MaxDirectMemorySize=" + plan.directMegabytes() + "m")
                .logFile(directory.resolve(id + ".log"))
                .arguments(
                        // The campaign's application.yaml would change the timeouts.
                        "--spring.config.name=none",
                        "--spring.application.name=loads",
                        "--spring.autoconfigure.exclude=org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
                        "--logging.config=classpath:campaign/logback-node.xml",
                        "--logging.level.org.hatask.internal.link.LinkTransport=debug",
                        "--management.endpoints.web.exposure.include=ha",
                        "--management.endpoint.ha.show-details=always",
                        "--server.address=127.0.0.1",
                        "--server.port=" + port,
                        // The client must not lose a request to a full backlog, or to a connection that Tomcat closes.
                        "--server.tomcat.accept-count=1000",
                        "--server.tomcat.keep-alive-timeout=-1",
                        "--ha.node.id=" + id,
                        "--ha.link.port=" + FreePorts.one(),
                        "--ha.security.key=" + KEY,
                        "--ha.zookeeper.connect-string=" + zooKeeper.connectString())
                .build();
        return new Node(process, port);
    }

    /** Starts the processes, and waits until each node sees all members and a master. */
    void start() {
        zooKeeper.startAndAwait();
        nodes.forEach(node -> node.process().start());
        nodes.forEach(node -> awaitMembership(node, 1));
    }

    /** Stops the node gracefully, starts it again, and waits until it sees all members and a master. */
    void restart(Node node) {
        int starts = node.logLines(STARTED).size();
        node.process().terminate();
        node.process().awaitExit(TIMEOUT);
        node.process().start();
        awaitMembership(node, starts + 1);
    }

    private void awaitMembership(Node node, int starts) {
        node.process()
                .await("it has started", TIMEOUT, () -> node.logLines(STARTED).size() == starts);
        node.process().await("the cluster is complete", TIMEOUT, () -> {
            View view = node.view();
            return view.members() == nodes.size() && !view.master().isEmpty();
        });
    }

    List<Node> nodes() {
        return nodes;
    }

    List<Node> nodes(Entry entry) {
        String master = nodes.get(0).view().master();
        return switch (entry) {
            case MASTER ->
                nodes.stream().filter(node -> node.id().equals(master)).toList();
            case ONE_WORKER ->
                nodes.stream()
                        .filter(node -> !node.id().equals(master))
                        .limit(1)
                        .toList();
            case ALL_NODES -> nodes;
        };
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.process().close());
        zooKeeper.close();
    }
}

package org.hatask.internal.link;

import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.link.protocol.NodeReport;

/** A node with a real web server and the context path {@code /app}. The default server is Tomcat. */
public final class TestNode implements AutoCloseable {

    public static final byte[] KEY = "a key of at least thirty-two bytes!".getBytes(StandardCharsets.US_ASCII);

    /** Longer than any pause of a busy test machine. */
    static final Duration LONG = Duration.ofSeconds(30);

    /** Settings for tests that do not test the timeouts of a link. */
    static final LinkSettings LONG_TIMEOUTS = withLongHeartbeatTimeout(LONG);

    final TestTasks tasks;
    final LinkTransport transport;
    private final TestServer server;
    private volatile Node node;

    private TestNode(
            String id,
            String cluster,
            ClusterKeys keys,
            LinkSettings settings,
            TestTasks tasks,
            Function<LinkTransport, TestServer> server) {
        this.tasks = tasks;
        this.node = node(id, 1);
        this.transport = new LinkTransport(
                cluster,
                () -> node,
                keys,
                new TestTasks.Codec(),
                tasks.receiver,
                () -> NodeReport.capture(tasks.executed.size(), List.of(), null, List.of()),
                settings,
                ClientTls::platformDefault);
        this.server = server.apply(transport);
    }

    static TestNode start(String id) {
        return start(id, LONG_TIMEOUTS);
    }

    static TestNode start(String id, LinkSettings settings) {
        return start(id, "test", ClusterKeys.of(KEY), settings, new TestTasks());
    }

    static TestNode start(String id, String cluster, ClusterKeys keys, LinkSettings settings, TestTasks tasks) {
        return start(id, cluster, keys, settings, tasks, TestTomcat::new);
    }

    static TestNode start(
            String id,
            String cluster,
            ClusterKeys keys,
            LinkSettings settings,
            TestTasks tasks,
            Function<LinkTransport, TestServer> server) {
        TestNode created = new TestNode(id, cluster, keys, settings, tasks, server);
        created.node = node(created.node, created.port());
        return created;
    }

    static LinkSettings withLongHeartbeatTimeout(Duration connectTimeout) {
        LinkSettings usual = LinkSettings.defaults();
        return withLongHeartbeatTimeout(
                connectTimeout, usual.heartbeatInterval(), usual.maxHandshakes(), usual.flushTimeout());
    }

    /** Returns settings with a heartbeat timeout of {@link #LONG} and otherwise the given or default values. */
    static LinkSettings withLongHeartbeatTimeout(
            Duration connectTimeout, Duration heartbeat, int maxHandshakes, Duration flushTimeout) {
        LinkSettings usual = LinkSettings.defaults();
        return new LinkSettings(
                connectTimeout,
                heartbeat,
                (int) LONG.dividedBy(heartbeat),
                usual.maxMessageSize(),
                usual.sendQueueSize(),
                usual.maxWaiting(),
                usual.departedIdle(),
                maxHandshakes,
                usual.maxServed(),
                flushTimeout,
                false);
    }

    static LinkSettings settings(Duration heartbeat, int maxHandshakes) {
        return settings(Duration.ofSeconds(3), heartbeat, 3, maxHandshakes);
    }

    /** Returns settings with a long connect timeout, because the first link of a JVM takes seconds on a busy machine. */
    static LinkSettings withLongConnectTimeout(Duration heartbeat, int missedHeartbeats) {
        return settings(LONG, heartbeat, missedHeartbeats, 32);
    }

    private static LinkSettings settings(
            Duration connectTimeout, Duration heartbeat, int missedHeartbeats, int maxHandshakes) {
        return new LinkSettings(
                connectTimeout,
                heartbeat,
                missedHeartbeats,
                16 * 1024 * 1024,
                64 * 1024 * 1024,
                LinkSettings.defaultMaxWaiting(16 * 1024 * 1024),
                Duration.ofMillis(300),
                maxHandshakes,
                100,
                Duration.ofSeconds(1),
                false);
    }

    public static Node node(String id, int port) {
        return aNode(id, UUID.randomUUID().toString())
                .at("http://localhost:" + port + "/app")
                .build();
    }

    /** Returns the same incarnation with another port. */
    public static Node node(Node process, int port) {
        return aNode(process.id(), process.incarnation())
                .at("http://localhost:" + port + "/app")
                .build();
    }

    /** Advertises the port of a proxy from now on, and returns the node with the new address. */
    Node advertisePort(int port) {
        node = node(node, port);
        return node;
    }

    /** Sets the number of Tomcat's request threads and the handler for all requests except link requests. */
    void onRequest(int threads, Supplier<String> task) {
        ((TestTomcat) server).onRequest(threads, task);
    }

    Node node() {
        return node;
    }

    int port() {
        return server.port();
    }

    CompletableFuture<Outcome> call(TestNode target, String argument) {
        return call(target.node(), argument);
    }

    CompletableFuture<Outcome> call(Node target, String argument) {
        return transport.send(target, TestTasks.attempt(UUID.randomUUID().toString()), TestTasks.bytes(argument));
    }

    /** Repeats a call until a link is open. For nodes whose connect timeout is shorter than a first dial may take. */
    void awaitLink(Node target) {
        await().until(() -> TestTasks.get(call(target, "x")) instanceof Outcome.Succeeded);
    }

    void stopServer() {
        server.stop();
    }

    @Override
    public void close() {
        transport.close();
        stopServer();
    }
}

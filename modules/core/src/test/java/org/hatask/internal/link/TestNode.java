package org.hatask.internal.link;

import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.tcp.LinkTls;
import org.hatask.internal.link.tcp.SelfSignedTls;
import org.hatask.internal.link.tcp.TcpConnector;
import org.hatask.internal.supervision.IdleSleep;

/** A node with a real link port. */
public final class TestNode implements AutoCloseable {

    public static final byte[] KEY = "a key of at least thirty-two bytes!".getBytes(StandardCharsets.US_ASCII);

    /** Shared by the nodes of a JVM, so that a test can describe a node by its port. */
    static final LinkTls TLS = new SelfSignedTls();

    /** Longer than any pause of a busy test machine. */
    static final Duration LONG = Duration.ofSeconds(30);

    /** Settings for tests that do not test the timeouts of a link. */
    static final LinkSettings LONG_TIMEOUTS = withLongHeartbeatTimeout(LONG);

    final TestTasks tasks;
    final LinkTransport transport;
    private final TcpConnector connector;
    private final int port;
    private volatile Node node;

    private TestNode(String id, String cluster, ClusterKeys keys, LinkSettings settings, TestTasks tasks, LinkTls tls) {
        this.tasks = tasks;
        this.node = node(id, 1).withLinkFingerprint(tls.fingerprint());
        this.connector = new TcpConnector(settings, tls);
        this.transport = new LinkTransport(
                cluster,
                () -> node,
                keys,
                new TestTasks.Codec(),
                tasks.receiver,
                () -> NodeReport.capture(tasks.executed.size(), List.of()),
                settings,
                connector,
                ReportListener.NONE,
                new IdleSleep());
        try {
            this.port = connector.listen(InetAddress.getLoopbackAddress(), 0, 0, transport.acceptor());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        advertisePort(port);
    }

    static TestNode start(String id) {
        return start(id, LONG_TIMEOUTS);
    }

    static TestNode start(String id, LinkSettings settings) {
        return start(id, "test", ClusterKeys.of(KEY), settings, new TestTasks());
    }

    static TestNode start(String id, String cluster, ClusterKeys keys, LinkSettings settings, TestTasks tasks) {
        return new TestNode(id, cluster, keys, settings, tasks, TLS);
    }

    static TestNode startWithTls(String id, LinkTls tls) {
        return new TestNode(id, "test", ClusterKeys.of(KEY), LONG_TIMEOUTS, new TestTasks(), tls);
    }

    static LinkSettings withLongHeartbeatTimeout(Duration connectTimeout) {
        LinkSettings usual = LinkSettings.of(Duration.ofSeconds(2), Duration.ofSeconds(1), 3, 16 * 1024 * 1024);
        return withLongHeartbeatTimeout(
                connectTimeout, usual.heartbeatInterval(), usual.maxHandshakes(), usual.closeTimeout());
    }

    /** Returns settings with a heartbeat timeout of {@link #LONG} and otherwise the given or default values. */
    static LinkSettings withLongHeartbeatTimeout(
            Duration connectTimeout, Duration heartbeat, int maxHandshakes, Duration closeTimeout) {
        LinkSettings usual = LinkSettings.of(Duration.ofSeconds(2), Duration.ofSeconds(1), 3, 16 * 1024 * 1024);
        return new LinkSettings(
                connectTimeout,
                heartbeat,
                (int) LONG.dividedBy(heartbeat),
                usual.maxMessageSize(),
                usual.sendQueueSize(),
                usual.maxWaiting(),
                usual.departedIdle(),
                maxHandshakes,
                closeTimeout);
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
                Duration.ofSeconds(1));
    }

    public static Node node(String id, int port) {
        return node(aNode(id, UUID.randomUUID().toString()).build(), port);
    }

    /** Returns the same incarnation with another port. */
    public static Node node(Node process, int port) {
        return aNode(process.id(), process.incarnation())
                .build()
                .withLinkUri(URI.create("tls://localhost:" + port))
                .withLinkFingerprint(TLS.fingerprint());
    }

    /** Advertises the port of a proxy from now on, and returns the node with the new address. */
    Node advertisePort(int port) {
        node = node.withLinkUri(URI.create("tls://localhost:" + port));
        return node;
    }

    Node node() {
        return node;
    }

    int port() {
        return port;
    }

    CompletableFuture<Outcome> call(TestNode target, String argument) {
        return call(target.node(), argument);
    }

    CompletableFuture<Outcome> call(Node target, String argument) {
        return transport.send(
                target,
                TestTasks.attempt(UUID.randomUUID().toString()),
                TestTasks.bytes(argument),
                new CompletableFuture<>());
    }

    /** Repeats a call until a link is open. For nodes whose connect timeout is shorter than a first dial may take. */
    void awaitLink(Node target) {
        await().until(() -> TestTasks.get(call(target, "x")) instanceof Outcome.Succeeded);
    }

    /** Closes the port and all connections without notice, as the death of the process would. */
    void closeSockets() {
        connector.close();
    }

    @Override
    public void close() {
        transport.close();
    }
}

package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.nio.channels.UnresolvedAddressException;
import java.util.Objects;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Outcome;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that each way in which a dial fails leads to a remedy that can help, and how dials use the JVM's proxy. */
class DialCauseTest {

    private static TestNode dialler;
    private static TestNode peer;

    private final ProxySelector originalSelector = ProxySelector.getDefault();

    @BeforeAll
    static void start() {
        dialler = TestNode.start("a");
        peer = TestNode.start("b");
    }

    @AfterAll
    static void stop() {
        dialler.close();
        peer.close();
    }

    @AfterEach
    void restoreSelector() {
        ProxySelector.setDefault(originalSelector);
    }

    private static FailedDial failure(TestNode from, Node target) {
        assertThat(TestTasks.get(from.call(target, "x"))).isInstanceOf(Outcome.NotSent.class);
        return Objects.requireNonNull(from.transport.failedDial(target));
    }

    @ParameterizedTest
    @CsvSource({
        "302, ha.node.scheme=https",
        "400, ha.node.scheme=https",
        "401, demands a login",
        "403, load balancer",
        "404, ha.node.port",
        "426, WebSocket upgrades",
        "502, upstream",
        "503, upstream"
    })
    void anHttpStatusSelectsTheRemedyAndNeverCountsAsACrash(int status, String remedy) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getResponseHeaders().add("WWW-Authenticate", "Basic realm=\"proxy\"");
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        server.start();
        try {
            Node target = TestNode.node("c", server.getAddress().getPort());
            FailedDial failure = failure(dialler, target);

            assertThat(failure.error()).contains("HTTP status " + status);
            assertThat(failure.cause().remedy("c", "a")).contains(remedy);
            assertThat(dialler.transport.isGone(target)).isFalse();
        } finally {
            server.stop(0);
        }
    }

    @Test
    void tlsToAPlainPortPointsToTheScheme() {
        Node target = aNode("c", "tls").at("https://localhost:" + peer.port()).build();

        assertThat(failure(dialler, target).cause().remedy("c", "a")).endsWith("set ha.node.scheme=http");
    }

    /** Uses the exception of the JDK's client, because a test must not query a name server. */
    @Test
    void anUnknownHostPointsOnlyToTheHost() {
        DialError error = DialError.of(new ConnectException().initCause(new UnresolvedAddressException()), peer.node());

        assertThat(error.reason()).isEqualTo("unknown host");
        assertThat(error.cause().remedy("b", "a")).contains("ha.node.host on b").doesNotContain("ha.node.port");
    }

    @Test
    void theProxyOfTheJvmIsIgnoredByDefault() {
        ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", FreePorts.one())));
        try (TestNode caller = TestNode.start("c")) {
            assertThat(TestTasks.get(caller.call(peer, "x"))).isEqualTo(new Outcome.Succeeded("x"));
            assertThat(failure(caller, TestNode.node("d", FreePorts.one())).cause())
                    .isEqualTo(DialCause.REFUSED);
        }
    }

    @Test
    void aRequestedProxyThatFailsIsNamedAndDoesNotCountAsACrashOfThePeer() {
        int port = FreePorts.one();
        ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", port)));
        LinkSettings usual = TestNode.LONG_TIMEOUTS;
        LinkSettings withProxy = new LinkSettings(
                usual.connectTimeout(),
                usual.heartbeatInterval(),
                usual.missedHeartbeats(),
                usual.maxMessageSize(),
                usual.sendQueueSize(),
                usual.maxWaiting(),
                usual.departedIdle(),
                usual.maxHandshakes(),
                usual.maxServed(),
                usual.flushTimeout(),
                true);
        try (TestNode caller = TestNode.start("c", withProxy)) {
            FailedDial failure = failure(caller, peer.node());

            assertThat(failure.error()).contains("through the proxy 127.0.0.1:" + port);
            assertThat(failure.cause().remedy("b", "c")).contains("ha.link.use-proxy=false on c");
            assertThat(caller.transport.isGone(peer.node())).isFalse();
        }
    }

    @Test
    void aStoredReportIsUntrusted() {
        assertThat(FailedDial.parse("nonsense")).isEmpty();
        assertThat(FailedDial.parse("b NEWER maybe \u001b[2J" + "x".repeat(1000)))
                .hasValueSatisfying(failure -> {
                    assertThat(failure.cause()).isEqualTo(DialCause.OTHER);
                    assertThat(failure.error()).doesNotContain("\u001b").hasSize(300);
                });
    }
}

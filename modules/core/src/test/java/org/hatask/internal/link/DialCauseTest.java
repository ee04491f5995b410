package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that each way in which a dial fails leads to a remedy that can help. */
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
    @CsvSource({"HTTP/1.1 400, not of a web server", "SSH-2.0, Another server", "'', plain TCP"})
    void anotherServerSelectsTheRemedyAndNeverCountsAsACrash(String response, String remedy) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Node target = TestNode.node("c", server.getLocalPort());
            CompletableFuture<Outcome> call = dialler.call(target, "x");
            try (Socket socket = server.accept()) {
                socket.getOutputStream().write(TestTasks.bytes(response));
                socket.shutdownOutput();

                assertThat(TestTasks.get(call)).asString().contains("no connection to c at " + target.linkUri());
            }
            assertThat(dialler.transport.failedDial(target).cause().remedy("c", "a"))
                    .contains(remedy);
            assertThat(dialler.transport.isGone(target)).isFalse();
        }
    }

    @Test
    void aClosedPortPointsToTheLinkPort() {
        assertThat(failure(dialler, TestNode.node("c", FreePorts.one())).cause().remedy("c", "a"))
                .contains("firewall", "ha.link.port");
    }

    @Test
    void aBundleOnOnlyOneNodePointsToTheBundle() {
        Node target = TestNode.node("c", peer.port()).withLinkFingerprint(null);

        assertThat(failure(dialler, target).cause().remedy("c", "a")).contains("ha.link.ssl.bundle on both c and a");
    }

    /** Creates the exception, because a test must not query a name server. */
    @Test
    void anUnknownHostPointsOnlyToTheHost() {
        DialError error = DialError.ofConnect(new UnknownHostException("b"), peer.node());

        assertThat(error.reason()).isEqualTo("unknown host");
        assertThat(error.cause().remedy("b", "a")).contains("ha.node.host on b").doesNotContain("port");
    }

    @Test
    void theProxyOfTheJvmIsIgnored() {
        ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", FreePorts.one())));
        try (TestNode caller = TestNode.start("c")) {
            assertThat(TestTasks.get(caller.call(peer, "x"))).isEqualTo(new Outcome.Succeeded("x"));
            assertThat(failure(caller, TestNode.node("d", FreePorts.one())).cause())
                    .isEqualTo(DialCause.REFUSED);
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

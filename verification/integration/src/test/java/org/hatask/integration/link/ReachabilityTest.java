package org.hatask.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import org.hatask.HaCluster;
import org.hatask.NoNodeAvailableException;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WhereDesk;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Tests that the status and the log of both nodes explain why one node cannot connect to another. */
@Timeout(240)
@ExtendWith(OutputCaptureExtension.class)
@Extended
class ReachabilityTest {

    private static final TestHttp HTTP = new TestHttp();
    private static final String OTHER_KEY = "ha.security.key=q0m1yJ1mYxkq7mB0b6cQe2Jt8dPZr4uVwLh9sNfG3aE=";

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application {

        @Bean
        WhereDesk desk(HaCluster cluster) {
            return new WhereDesk(cluster);
        }
    }

    private static String status(TestNodes nodes, String id) throws Exception {
        String url = "http://127.0.0.1:" + nodes.port(id) + "/actuator/ha/status";
        return HTTP.get(url).body();
    }

    private static void awaitStatus(TestNodes nodes, String id, String... parts) {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(300))
                .untilAsserted(() -> assertThat(status(nodes, id)).contains(parts));
    }

    @Test
    @Proof
    void withoutAnyLinkBothNodesNameTheAddressAndTheRemedyUntilThePortsAreMapped(CapturedOutput output)
            throws Exception {
        List<Integer> ports = FreePorts.several(2);
        List<Integer> actual = FreePorts.several(2);
        try (TestNodes nodes = new TestNodes(Application.class)) {
            nodes.start("n1", mapping(ports.get(0), actual.get(0)));
            nodes.masterId();
            nodes.start("n2", mapping(ports.get(1), actual.get(1)));
            nodes.awaitAgreement();
            String error = "from n2 at tls://127.0.0.1:" + ports.get(0) + ": connection refused";

            awaitStatus(
                    nodes,
                    "n2",
                    "is master and cannot be reached " + error,
                    "keeps its role until you promote",
                    "ha.link.announced-port on n1");
            awaitStatus(
                    nodes, "n1", "cannot be reached " + error, "ha.link.announced-port on n1", "ha.link.enabled=false");
            assertThat(status(nodes, "n2")).contains("ha.link.enabled=false").doesNotContain("elected");
            // One line on each node.
            assertThat(output.getOut().lines().filter(line -> line.contains(error) && line.contains("is running but")))
                    .hasSize(2)
                    .allMatch(line -> line.contains("WARN") && line.contains("ha.link.announced-port on n1"));

            try (TcpProxy first = map(ports.get(0), actual.get(0));
                    TcpProxy second = map(ports.get(1), actual.get(1))) {
                awaitStatus(nodes, "n1", "\"level\":\"OK\"");
                awaitStatus(nodes, "n2", "\"level\":\"OK\"");
                WhereDesk.awaitCallsReach(nodes, "n2", "n1", "n2");
                assertThat(List.of(first, second))
                        .allMatch(proxy -> !proxy.connections().isEmpty());
            }
        }
    }

    @Test
    void aNodeWithAnotherKeyCannotCallATask() throws Exception {
        try (TestNodes nodes = new TestNodes(Application.class).startAll("n1")) {
            nodes.start("stranger", OTHER_KEY, "ha.node.accepts-tasks=false", "ha.election.wait=3s");
            await().until(() ->
                    nodes.bean("stranger", HaCluster.class).members().size() == 2);

            assertThatExceptionOfType(NoNodeAvailableException.class)
                    .isThrownBy(nodes.bean("stranger", WhereDesk.class)::where);
            awaitStatus(nodes, "stranger", "different cluster keys");
        }
    }

    private static String[] mapping(int announced, int actual) {
        return new String[] {"ha.link.announced-port=" + announced, "ha.link.port=" + actual};
    }

    private static TcpProxy map(int announced, int actual) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        return new TcpProxy(
                new InetSocketAddress(loopback, announced),
                new InetSocketAddress(loopback, actual),
                connection -> new TcpProxy.Interceptor() {});
    }

    @Proof
    @Test
    void aWrongKeyIsDistinguishedFromAnotherNodeAtTheAddress() throws Exception {
        try (TestNodes nodes = new TestNodes(Application.class).startAll("n1")) {
            nodes.start("key", OTHER_KEY);
            nodes.start("shared", mapping(nodes.linkUri("n1").getPort(), 0));

            awaitStatus(nodes, "key", "different cluster keys", "Set the same ha.security.key on key and");
            awaitStatus(nodes, "n1", "Set the same ha.security.key on key and n1", "same address is announced by n1");
            awaitStatus(nodes, "shared", "same address is announced by n1");
        }
    }

    @Test
    void aPortThatIsRejectedFromTheStartIsReportedAndDeposesNoMaster(CapturedOutput output) throws Exception {
        assertClosedPortIsReportedAndTheMasterStays(FreePorts.one(), "connection refused", output);
    }

    @Proof
    @Test
    @EnabledOnOs(OS.LINUX)
    void aPortThatIsDroppedIsReportedAndDeposesNoMaster(CapturedOutput output) throws Exception {
        try (ServerSocket dropping = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            // Like a firewall, Linux drops connection attempts while the backlog is full.
            assertThatExceptionOfType(SocketTimeoutException.class).isThrownBy(() -> {
                for (int i = 0; i < 100; i++) {
                    try (Socket socket = new Socket()) {
                        socket.connect(dropping.getLocalSocketAddress(), 1000);
                    }
                }
            });

            assertClosedPortIsReportedAndTheMasterStays(dropping.getLocalPort(), "network policy", output);
        }
    }

    /** The master can connect to the worker, which is the only witness that a cluster of two nodes needs. */
    private static void assertClosedPortIsReportedAndTheMasterStays(int closed, String hint, CapturedOutput output)
            throws Exception {
        int workerPort = FreePorts.one();
        try (TcpProxy toWorker = new TcpProxy(workerPort);
                TestNodes nodes = new TestNodes(Application.class)) {
            nodes.start("n1", mapping(closed, 0));
            nodes.awaitAgreement();
            long epoch = nodes.mastership("n1").heldEpoch();
            nodes.start("n2", mapping(toWorker.port(), workerPort));

            // A link that closes, followed by a failed connection, is also what the worker sees of a crash.
            await().until(() ->
                    !nodes.bean("n2", Engine.class).transport().links().isEmpty());
            toWorker.cut();

            String error = "cannot be reached from n2 at tls://127.0.0.1:" + closed;
            for (String id : List.of("n1", "n2")) {
                awaitStatus(nodes, id, "DEGRADED", error, hint);
                assertThat(status(nodes, id)).doesNotContain("ha.link.enabled");
            }
            assertThat(output).contains("Node n1 is running but " + error);
            WhereDesk.awaitCallsReach(nodes, "n2", "n1", "n2");
            assertThat(nodes.mastership("n1").heldEpoch()).isPositive().isEqualTo(epoch);
        }
    }
}

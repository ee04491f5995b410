package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLServerSocket;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.protocol.Handshake;
import org.hatask.internal.link.tcp.BundleTls;
import org.hatask.internal.link.tcp.SelfSignedTls;
import org.hatask.internal.link.tcp.TcpConnector;
import org.hatask.support.Extended;
import org.hatask.support.TestCertificates;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslOptions;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the TLS of links, with a generated certificate and with a bundle. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class TlsLinkTest {

    /** The certificates of the nodes, and of a relay. Both have the same trusted issuer. */
    private static SslBundle nodeBundle;

    private static SslBundle relayBundle;

    private final List<AutoCloseable> opened = new ArrayList<>();

    @BeforeAll
    static void issueCertificates(@TempDir Path directory) throws Exception {
        TestCertificates certificates = new TestCertificates(directory)
                .authority("ca")
                .issue("node", "ca", "dns:localhost")
                .issue("relay", "ca", "dns:localhost");
        JksSslStoreDetails trust = store(certificates.trustStore("ca"));
        nodeBundle = SslBundle.of(new JksSslStoreBundle(store(certificates.keyStore("node")), trust));
        relayBundle = SslBundle.of(new JksSslStoreBundle(store(certificates.keyStore("relay")), trust));
    }

    private static JksSslStoreDetails store(String file) {
        return JksSslStoreDetails.forLocation("file:" + file).withPassword(TestCertificates.PASSWORD);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    private static BundleTls tls(SslBundle bundle) {
        return new BundleTls("node", new DefaultSslBundleRegistry("node", bundle));
    }

    private TestNode start(String id, boolean withBundle) {
        return keep(TestNode.startWithTls(id, withBundle ? tls(nodeBundle) : new SelfSignedTls()));
    }

    private RawClient connect(SSLContext context, TestNode node) throws IOException {
        return keep(new RawClient(context.getSocketFactory().createSocket("localhost", node.port())));
    }

    private static SSLContext relayContext() throws SSLException {
        return RawClient.trustingAll(relayBundle.getManagers().getKeyManagers());
    }

    private SSLServerSocket listenAsRelay() throws IOException {
        return keep((SSLServerSocket)
                relayContext().getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }

    private static String relayFingerprint() throws Exception {
        return HexFormat.of()
                .formatHex(
                        Handshake.binding(relayBundle.getStores().getKeyStore().getCertificate("relay")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodesCallEachOther(boolean withBundle) {
        assertThat(TestTasks.get(start("a", withBundle).call(start("b", withBundle), "x")))
                .isEqualTo(new Outcome.Succeeded("x"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRelayWithItsOwnCertificateCannotForwardTheProofEvenIfTheDiallerTrustsIt(boolean withBundle) throws Exception {
        TestNode server = start("b", withBundle);
        SSLServerSocket relay = listenAsRelay();
        relay.setNeedClientAuth(withBundle);
        // The attacker has also changed the member record.
        Node forged =
                server.advertisePort(relay.getLocalPort()).withLinkFingerprint(withBundle ? null : relayFingerprint());

        CompletableFuture<Outcome> call = start("a", withBundle).call(forged, "secret");
        RawClient toDialler = keep(new RawClient(relay.accept()));
        RawClient toAcceptor = connect(relayContext(), server);
        toDialler.send(toAcceptor.next());
        toAcceptor.send(toDialler.next());
        ByteBuffer answer = toAcceptor.next();
        toDialler.send(answer);

        assertThat(answer).isEqualTo(Handshake.refusal());
        assertThat(TestTasks.get(call)).isInstanceOf(Outcome.NotSent.class);
        assertThat(server.transport.links()).isEmpty();
    }

    @Test
    void aServerWithAnotherCertificateThanThePublishedOneGetsNoProof() throws Exception {
        SSLServerSocket proxy = listenAsRelay();
        Node target = start("b", false).advertisePort(proxy.getLocalPort());
        TestNode dialler = start("a", false);

        CompletableFuture<Outcome> call = dialler.call(target, "secret");

        RawClient toDialler = keep(new RawClient(proxy.accept()));
        assertThatThrownBy(() -> toDialler.send(new byte[Handshake.LENGTH])).isInstanceOf(IOException.class);
        assertThat(TestTasks.get(call)).isInstanceOf(Outcome.NotSent.class);
        assertThat(dialler.transport.failedDial(target).cause().remedy("b", "a"))
                .contains("a proxy that terminates TLS");
    }

    @Test
    void aDiallerRefusesItsOwnProofAsTheAnswerAndSendsNoFrameBefore() throws Exception {
        SSLServerSocket mirror = listenAsRelay();
        Node forged = TestNode.node("b", mirror.getLocalPort()).withLinkFingerprint(relayFingerprint());

        CompletableFuture<Outcome> call = start("a", false).call(forged, "secret");
        RawClient toDialler = keep(new RawClient(mirror.accept()));
        toDialler.send(new byte[Handshake.LENGTH]);
        ByteBuffer greeting = toDialler.next();
        byte[] proof = RawClient.bytes(greeting.position(greeting.limit() - Handshake.LENGTH));
        toDialler.send(RawClient.concat(Handshake.VERSIONS, proof));

        assertThat(toDialler.awaitClosed()).isEmpty();
        assertThat(TestTasks.get(call)).asString().contains("does not have this cluster's key");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClientThatOffersOnlyTls12IsRefused(boolean withBundle) throws Exception {
        RawClient old = connect(relayContext(), start("b", withBundle));
        old.tls().setEnabledProtocols(new String[] {"TLSv1.2"});

        assertThatThrownBy(old::next).isInstanceOf(SSLException.class).hasMessageContaining("protocol_version");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aServerThatOffersOnlyTls12IsRefused(boolean withBundle) throws Exception {
        SSLServerSocket old = listenAsRelay();
        old.setEnabledProtocols(new String[] {"TLSv1.2"});
        Node target =
                TestNode.node("b", old.getLocalPort()).withLinkFingerprint(withBundle ? null : relayFingerprint());

        CompletableFuture<Outcome> call = start("a", withBundle).call(target, "x");

        assertThatThrownBy(keep(new RawClient(old.accept())).tls()::startHandshake)
                .isInstanceOf(SSLException.class);
        assertThat(TestTasks.get(call)).asString().contains("must allow TLS 1.3");
    }

    /** The JDK sends these alerts, user_canceled and close_notify, when a node stops or drops a connection. */
    @Test
    void aCancelledTlsHandshakeIsAClosedConnectionAndCausesNoWarning(CapturedOutput output) throws Exception {
        byte[] alerts = HexFormat.of().parseHex("1503030002015a" + "15030300020100");
        TestNode node = start("a", false);

        RawClient client = keep(new RawClient(node.port()));
        client.socket.getOutputStream().write(alerts);
        client.awaitClosed();

        ServerSocket server = keep(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        Node target = TestNode.node("b", server.getLocalPort());
        CompletableFuture<Outcome> call = node.call(target, "x");
        keep(server.accept()).getOutputStream().write(alerts);

        assertThat(TestTasks.get(call)).isInstanceOf(Outcome.NotSent.class);
        assertThat(node.transport.failedDial(target).cause()).isEqualTo(DialCause.CLOSED);
        // The JVM prints WARNING when the first test of a run loads Mockito.
        assertThat(output).doesNotContainPattern("\\b(WARN|ERROR)\\b");
    }

    @Test
    void withABundleAClientWithoutACertificateGetsNoChallenge() throws Exception {
        assertThat(keep(RawClient.overTls(start("b", true).port())).awaitClosed())
                .isEmpty();
    }

    /** A resumed session keeps the time of its first handshake. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noSessionIsResumed(boolean withBundle) throws Exception {
        TestNode server = start("b", withBundle);
        SSLContext remembering = relayContext();
        RawClient first = connect(remembering, server);
        first.next();
        long created = first.tls().getSession().getCreationTime();
        await().until(() -> System.currentTimeMillis() > created);

        RawClient second = connect(remembering, server);
        second.next();

        assertThat(second.tls().getSession().getCreationTime()).isGreaterThan(created);
    }

    @Test
    void aBundleWithoutTls13IsRefused() {
        for (SslOptions options : List.of(
                SslOptions.of(null, new String[] {"TLSv1.2"}),
                SslOptions.of(new String[] {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"}, null))) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> tls(SslBundle.of(nodeBundle.getStores(), null, options)))
                    .withMessageContaining("does not allow TLS 1.3");
        }
    }

    @Extended
    @ParameterizedTest
    @ValueSource(strings = {"EC keySize < 384", "ecdsa_secp256r1_sha256", "TLSv1.3"})
    void aPolicyThatForbidsTheCertificateStopsTheStartWithARemedy(String forbidden, @TempDir Path directory)
            throws Exception {
        Path policy = Files.writeString(directory.resolve("policy"), "jdk.tls.disabledAlgorithms=" + forbidden);

        try (JavaProcess start = JavaProcess.mainClass(Start.class.getName())
                .lightweight()
                .options("-Djava.security.properties=" + policy)
                .logFile(directory.resolve("log"))
                .start()) {
            assertThat(start.awaitExit(Duration.ofMinutes(1))).isNotZero();
            assertThat(start.log()).contains("Links need TLS 1.3 with a P-256");
        }
    }

    static final class Start {

        public static void main(String[] arguments) {
            new TcpConnector(TestNode.LONG_TIMEOUTS, new SelfSignedTls()).warmUp();
            System.exit(0);
        }
    }
}

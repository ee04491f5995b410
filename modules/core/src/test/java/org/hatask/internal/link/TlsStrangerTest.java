package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.link.tcp.BundleTls;
import org.hatask.support.Extended;
import org.hatask.support.TestCertificates;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;

/** Tests a node while the TLS handshake of a stranger occupies the thread that computes such handshakes. */
@Timeout(60)
@Extended
class TlsStrangerTest {

    private static SslBundle bundle;

    private final CompletableFuture<Void> occupied = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private TestNode node;
    private RawClient occupier;
    private RawClient stranger;

    @BeforeAll
    static void issueCertificate(@TempDir Path directory) throws Exception {
        String keys = new TestCertificates(directory).authority("localhost").keyStore("localhost");
        JksSslStoreDetails store =
                JksSslStoreDetails.forLocation("file:" + keys).withPassword(TestCertificates.PASSWORD);
        bundle = SslBundle.of(new JksSslStoreBundle(store, store));
    }

    @BeforeEach
    void occupyTheThread() throws Exception {
        node = start("a", pausingInFirstHandshake());
        occupier = new RawClient(node.port());
        stranger = new RawClient(node.port());
        await().until(() -> node.transport.acceptor().pendingHandshakes() == 2);
        occupier.socket.getOutputStream().write(RawClient.clientHello());
        occupied.get();
    }

    @AfterEach
    void close() throws Exception {
        released.complete(null);
        occupier.close();
        stranger.close();
        node.close();
    }

    @Test
    void aStrangerWhoseHandshakeWaitsCannotFillTheMemory() throws Exception {
        stranger.socket.getOutputStream().write(RawClient.clientHello());
        byte[] megabyte = new byte[1 << 20];

        assertThatIOException().isThrownBy(() -> {
            // More than the buffers of both sockets hold.
            for (int i = 0; i < 64; i++) {
                stranger.socket.getOutputStream().write(megabyte);
            }
        });
    }

    @Test
    void theNodeStillOpensALinkThatCarriesLargeCalls() {
        try (TestNode peer = start("b", bundle)) {
            String large = "x".repeat(1 << 20);

            assertThat(TestTasks.get(node.call(peer, large))).isEqualTo(new Outcome.Succeeded(large));
        }
    }

    private static TestNode start(String id, SslBundle own) {
        return TestNode.startWithTls(id, new BundleTls("node", new DefaultSslBundleRegistry("node", own)));
    }

    /** Returns a bundle whose first handshake waits for its private key until the test has ended. */
    private SslBundle pausingInFirstHandshake() throws Exception {
        SslManagerBundle managers = bundle.getManagers();
        X509ExtendedKeyManager real = (X509ExtendedKeyManager) managers.getKeyManagers()[0];
        X509ExtendedKeyManager pausing = mock(X509ExtendedKeyManager.class, delegatesTo(real));
        doAnswer(call -> {
                    if (occupied.complete(null)) {
                        released.join();
                    }
                    return real.getPrivateKey(call.getArgument(0));
                })
                .when(pausing)
                .getPrivateKey(any());
        return SslBundle.of(bundle.getStores(), null, null, null, new SslManagerBundle() {
            @Override
            public KeyManagerFactory getKeyManagerFactory() {
                return managers.getKeyManagerFactory();
            }

            @Override
            public TrustManagerFactory getTrustManagerFactory() {
                return managers.getTrustManagerFactory();
            }

            @Override
            public KeyManager[] getKeyManagers() {
                return new KeyManager[] {pausing};
            }
        });
    }
}

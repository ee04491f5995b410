package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.link.tcp.LinkTls;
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
class TlsStrangerTest {

    private static SslBundle bundle;

    private final CompletableFuture<Void> occupied = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private TestNode node;
    private RawClient occupier;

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
        occupier = startHandshake();
        occupied.get();
    }

    @AfterEach
    void close() throws Exception {
        released.complete(null);
        occupier.close();
        node.close();
    }

    @Test
    void aStrangerWhoseHandshakeWaitsCannotFillTheMemory() throws Exception {
        try (RawClient stranger = startHandshake()) {
            byte[] megabyte = new byte[1 << 20];

            assertThatIOException().isThrownBy(() -> {
                // More than the buffers of both sockets hold.
                for (int i = 0; i < 64; i++) {
                    stranger.socket.getOutputStream().write(megabyte);
                }
            });
        }
    }

    @Test
    void theNodeStillOpensALinkThatCarriesLargeCalls() {
        try (TestNode peer = start("b", bundle)) {
            String large = "x".repeat(1 << 20);

            assertThat(TestTasks.get(node.call(peer, large))).isEqualTo(new Outcome.Succeeded(large));
        }
    }

    private static TestNode start(String id, SslBundle own) {
        return TestNode.startWithTls(id, new LinkTls("node", new DefaultSslBundleRegistry("node", own)));
    }

    private RawClient startHandshake() throws Exception {
        SSLEngine engine = bundle.createSslContext().createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        RawClient stranger = new RawClient(node.port());
        stranger.socket.getOutputStream().write(hello.array(), 0, hello.position());
        return stranger;
    }

    /** Returns a bundle whose first handshake waits for its random numbers until the test has ended. */
    private SslBundle pausingInFirstHandshake() throws Exception {
        SslManagerBundle managers = bundle.getManagers();
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), managers.getTrustManagers(), new SecureRandom() {
            @Override
            public void nextBytes(byte[] bytes) {
                if (Thread.currentThread().getName().startsWith("ha-link-tls") && occupied.complete(null)) {
                    released.join();
                }
                super.nextBytes(bytes);
            }
        });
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
            public SSLContext createSslContext(String protocol) {
                return context;
            }
        });
    }
}

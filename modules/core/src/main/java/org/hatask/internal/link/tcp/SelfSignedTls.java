package org.hatask.internal.link.tcp;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.config.ConfigurationException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Provides TLS without any setting. The acceptor presents a certificate that this node generates, and the dialler
 * compares it with the fingerprint in the acceptor's member record. The dialler has no certificate.
 */
public final class SelfSignedTls extends LinkTls {

    /** Generated on demand, because a node without a cluster key never needs a certificate. */
    private final Supplier<SelfSignedCertificate> certificate = SingletonSupplier.of(SelfSignedCertificate::generate);

    @Override
    public String fingerprint() {
        return certificate.get().fingerprint();
    }

    /** Runs a handshake with this node in memory, which also stops the start on a runtime that would fail every link. */
    @Override
    void warmUp() {
        try {
            handshakeWithSelf(newClientEngine(fingerprint()));
        } catch (SSLException | RuntimeException e) {
            throw new ConfigurationException(
                    "Links need TLS 1.3 with a P-256 (secp256r1) certificate, but this Java runtime refuses that: "
                            + NestedExceptionUtils.getMostSpecificCause(e).getMessage() + ".",
                    "Allow TLSv1.3 and ecdsa_secp256r1_sha256 in the runtime's security policy, or set"
                            + " ha.link.ssl.bundle to certificates that the policy allows. If you have built the runtime"
                            + " with jlink, add the module jdk.crypto.ec. If this node needs no direct calls to or from"
                            + " other nodes, set ha.link.enabled=false.",
                    e);
        }
    }

    @Override
    SSLEngine newClientEngine(Node target) throws SSLException {
        String expected = target.linkFingerprint();
        if (expected == null) {
            throw onlyOneNodeHasBundle();
        }
        return newClientEngine(expected);
    }

    private SSLEngine newClientEngine(String fingerprint) {
        return newEngine(/* client= */ true, new KeyManager[0], new FingerprintTrustManager(fingerprint));
    }

    @Override
    SSLEngine newServerEngine() {
        SelfSignedCertificate own = certificate.get();
        // The server asks for no certificate. But without a trust manager, a provider may load the JDK's trust store.
        return newEngine(/* client= */ false, new KeyManager[] {own}, new FingerprintTrustManager(own.fingerprint()));
    }

    private SSLEngine newEngine(boolean client, KeyManager[] keys, TrustManager trust) {
        SSLEngine engine = newContext(keys, new TrustManager[] {trust}).createSSLEngine();
        engine.setUseClientMode(client);
        engine.setEnabledProtocols(new String[] {PROTOCOL});
        return engine;
    }

    /** Trusts one certificate. */
    private record FingerprintTrustManager(String expected) implements X509TrustManager {

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            if (!SelfSignedCertificate.fingerprint(chain[0]).equals(expected)) {
                throw new CertificateException("the certificate does not have the published fingerprint");
            }
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            checkServerTrusted(chain, authType);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}

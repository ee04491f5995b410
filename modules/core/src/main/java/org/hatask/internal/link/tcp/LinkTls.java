package org.hatask.internal.link.tcp;

import java.net.URI;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslOptions;

/**
 * Provides mutual TLS for links from {@code ha.link.ssl.bundle}. The thread that reloads the bundle replaces the
 * settings, and each new connection reads the latest ones.
 */
public final class LinkTls {

    private static final Logger log = LoggerFactory.getLogger(LinkTls.class);

    private record LoadedBundle(SSLContext context, SslOptions options) {}

    private volatile LoadedBundle current;

    public LinkTls(String name, SslBundles bundles) {
        current = load(name, bundles.getBundle(name));
        bundles.addBundleUpdateHandler(name, reloaded -> {
            try {
                current = load(name, reloaded);
                log.info("New links use the reloaded SSL bundle '{}'", name);
            } catch (RuntimeException e) {
                log.error(
                        "SSL bundle '{}' was reloaded but cannot be used. Links keep using the previous version. "
                                + "Check the bundle's files",
                        name,
                        e);
            }
        });
    }

    private static LoadedBundle load(String name, SslBundle bundle) {
        // A bundle without any store may provide its key through its own key manager.
        if (bundle.getStores().getKeyStore() == null && bundle.getStores().getTrustStore() != null) {
            throw new IllegalStateException("SSL bundle '" + name + "' (ha.link.ssl.bundle) has no key store."
                    + " Links use mutual TLS, so add the certificate and the private key of this node to the bundle.");
        }
        return new LoadedBundle(bundle.createSslContext(), bundle.getOptions());
    }

    /** Returns an engine that requires a certificate for the host of the address. */
    SSLEngine newClientEngine(URI address) {
        LoadedBundle bundle = current;
        SSLEngine engine = bundle.context().createSSLEngine(address.getHost(), address.getPort());
        engine.setUseClientMode(true);
        SSLParameters parameters = parameters(bundle);
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** Returns an engine that requires a trusted certificate from the client. */
    SSLEngine newServerEngine() {
        LoadedBundle bundle = current;
        SSLEngine engine = bundle.context().createSSLEngine();
        engine.setUseClientMode(false);
        SSLParameters parameters = parameters(bundle);
        parameters.setNeedClientAuth(true);
        engine.setSSLParameters(parameters);
        return engine;
    }

    private static SSLParameters parameters(LoadedBundle bundle) {
        return new SSLParameters(bundle.options().getCiphers(), bundle.options().getEnabledProtocols());
    }
}

package org.hatask.internal.node;

import java.util.List;
import java.util.function.Supplier;
import org.hatask.internal.link.ClientTls;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;

/**
 * Supplies the TLS settings of outgoing links, which are this node's connections to other nodes:
 * {@code ha.link.ssl.bundle}, else the web server's settings, else the JVM's defaults. The startup thread and the
 * thread that reloads the bundle write the settings. Each new link reads the latest value.
 */
final class LinkTls implements Supplier<ClientTls> {

    private static final Logger log = LoggerFactory.getLogger(LinkTls.class);

    private volatile ClientTls currentSettings = ClientTls.platformDefault();

    static LinkTls of(@Nullable String bundle, ApplicationContext context) {
        SslBundles bundles = context.getBeanProvider(SslBundles.class).getIfAvailable();
        LinkTls tls = new LinkTls();
        if (bundle != null && !bundle.isBlank()) {
            tls.useBundle(bundle, bundles, true);
            return tls;
        }
        ServerTls server = ServerTls.of(context.getEnvironment());
        String serverBundle = server == null ? null : server.bundleName();
        if (serverBundle != null) {
            tls.useBundle(serverBundle, bundles, false);
        } else if (server != null) {
            tls.currentSettings = client(server.bundle(bundles), false);
        }
        return tls;
    }

    private void useBundle(String name, @Nullable SslBundles bundles, boolean tlsRequired) {
        if (bundles == null) {
            throw new IllegalStateException("SSL bundle '" + name
                    + "' is configured, but the application has no SSL bundles. Do not exclude Spring Boot's "
                    + "SslAutoConfiguration.");
        }
        currentSettings = client(bundles.getBundle(name), tlsRequired);
        bundles.addBundleUpdateHandler(name, reloaded -> {
            try {
                currentSettings = client(reloaded, tlsRequired);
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

    private static ClientTls client(SslBundle bundle, boolean tlsRequired) {
        String[] protocols = bundle.getOptions().getEnabledProtocols();
        return new ClientTls(
                bundle.createSslContext(), protocols == null ? List.of() : List.of(protocols), tlsRequired);
    }

    @Override
    public ClientTls get() {
        return currentSettings;
    }
}

package org.hatask.internal.link;

import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for links to {@code https} addresses. The peer's certificate must always contain the host of the URI.
 *
 * @param context the trusted certificates and the client certificate, or null for the JVM's default context
 * @param protocols the allowed TLS versions, or empty for the versions of the context
 * @param required whether this node refuses to open links without TLS
 */
public record ClientTls(@Nullable SSLContext context, List<String> protocols, boolean required) {

    public ClientTls {
        protocols = List.copyOf(protocols);
    }

    /** Returns settings that use the JVM's default context and do not require TLS. */
    public static ClientTls platformDefault() {
        return new ClientTls(null, List.of(), false);
    }
}

package org.hatask.internal.node;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerSslBundle;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * The TLS settings of the application's web server. Spring Boot 4 provides the {@code Ssl} type only to web
 * applications, and Spring inspects the methods of every bean. A bean method with that type would fail in other
 * applications, so this record keeps the type out of all bean classes.
 */
record ServerTls(Ssl settings) {

    private static final boolean SSL_CLASS_PRESENT =
            ClassUtils.isPresent("org.springframework.boot.web.server.Ssl", ServerTls.class.getClassLoader());

    /** Returns the settings, or null if the server does not use TLS. */
    static @Nullable ServerTls of(Environment environment) {
        if (!SSL_CLASS_PRESENT) {
            return null;
        }
        Ssl ssl = Binder.get(environment).bind("server.ssl", Ssl.class).orElse(null);
        return ssl != null && Ssl.isEnabled(ssl) ? new ServerTls(ssl) : null;
    }

    /** Returns the name of the server's SSL bundle, or null if the server is configured without a bundle. */
    @Nullable
    String bundleName() {
        return settings.getBundle();
    }

    SslBundle bundle(@Nullable SslBundles bundles) {
        return WebServerSslBundle.get(settings, bundles);
    }
}

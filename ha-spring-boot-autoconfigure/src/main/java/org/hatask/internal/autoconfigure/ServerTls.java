package org.hatask.internal.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerSslBundle;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * The TLS of the application's own web server. In Spring Boot 4 its types are there only with one, and Spring looks at the methods of
 * every bean: so no bean has them.
 */
record ServerTls(Ssl settings) {

    private static final boolean POSSIBLE =
            ClassUtils.isPresent("org.springframework.boot.web.server.Ssl", ServerTls.class.getClassLoader());

    /** Null when it has none. */
    static @Nullable ServerTls of(Environment environment) {
        if (!POSSIBLE) {
            return null;
        }
        Ssl own = Binder.get(environment).bind("server.ssl", Ssl.class).orElse(null);
        return own != null && Ssl.isEnabled(own) ? new ServerTls(own) : null;
    }

    /** Name of the SSL bundle that it uses, or null when it has settings of its own. */
    @Nullable
    String bundleName() {
        return settings.getBundle();
    }

    SslBundle bundle(@Nullable SslBundles bundles) {
        return WebServerSslBundle.get(settings, bundles);
    }
}

package org.hatask.internal.node;

import jakarta.servlet.ServletContext;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.web.server.Ssl;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Reads the settings of the application's web server. Uses types that only web applications have. */
final class WebSettings {

    private static final String SERVLET_CONTEXT = "servletContext";

    private WebSettings() {}

    static boolean usesTls(Environment environment) {
        return Ssl.isEnabled(
                Binder.get(environment).bind("server.ssl", Ssl.class).orElse(null));
    }

    /** Returns the path below which the application serves its pages; empty for the root. */
    static String basePath(ApplicationContext context) {
        Environment environment = context.getEnvironment();
        if (!context.containsBean(SERVLET_CONTEXT)) {
            return normalize(environment.getProperty("spring.webflux.base-path", ""));
        }
        return context.getBean(SERVLET_CONTEXT, ServletContext.class).getContextPath()
                + normalize(environment.getProperty("spring.mvc.servlet.path", ""));
    }

    /** Returns the path with a leading slash and without a trailing slash. */
    private static String normalize(String path) {
        String bare = StringUtils.trimTrailingCharacter(StringUtils.trimLeadingCharacter(path.strip(), '/'), '/');
        return bare.isEmpty() ? "" : "/" + bare;
    }
}

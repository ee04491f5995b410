package org.hatask.internal.autoconfigure;

import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpServlet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.link.LinkServer;
import org.springframework.boot.web.servlet.ServletContextInitializer;
import org.springframework.boot.web.servlet.ServletRegistrationBean;

/**
 * Chooses the path below which a servlet application accepts links. A container runs filters only for paths that belong
 * to a servlet, so the path must be inside a mapping of the application, such as {@code spring.mvc.servlet.path}.
 *
 * <p>This class adds a servlet only if the application has no such mapping. Spring Security 6 rejects
 * {@code requestMatchers(String)} if a second servlet exists beside a {@code DispatcherServlet} that has a path.
 */
final class LinkServletPath implements ServletContextInitializer {

    private final String prefix;
    private final boolean needsServlet;

    LinkServletPath(Stream<? extends ServletRegistrationBean<?>> servlets, boolean linksEnabled) {
        List<String> prefixes = servlets.filter(ServletRegistrationBean::isEnabled)
                // Prefer the application's main servlet to a tool, such as a database console.
                .sorted(Comparator.comparing(servlet -> !"dispatcherServlet".equals(servlet.getServletName())))
                .flatMap(servlet -> servlet.getUrlMappings().stream())
                .filter(mapping -> mapping.equals("/") || mapping.startsWith("/") && mapping.endsWith("/*"))
                .map(mapping -> mapping.substring(0, mapping.lastIndexOf('/')))
                .toList();
        this.needsServlet = linksEnabled && prefixes.isEmpty();
        this.prefix = prefixes.isEmpty() || prefixes.contains("") ? "" : prefixes.get(0);
    }

    /** Returns the path between the context path and {@link LinkServer#PATH}; empty or with a leading slash. */
    String prefix() {
        return prefix;
    }

    @Override
    public void onStartup(ServletContext context) {
        if (needsServlet) {
            var registration = context.addServlet("haLinkServlet", new Placeholder());
            registration.addMapping(LinkServer.PATH);
            registration.setAsyncSupported(true);
        }
    }

    /** Receives no requests, because the filter {@link LinkServer} handles them all. */
    @SuppressWarnings("serial")
    private static final class Placeholder extends HttpServlet {}
}

package org.hatask.internal.autoconfigure;

import jakarta.servlet.FilterRegistration;
import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.websocket.server.ServerContainer;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.hatask.internal.link.protocol.Handshake;
import org.hatask.internal.link.websocket.LinkServer;
import org.hatask.internal.node.EmbeddedServer;
import org.hatask.internal.node.LinkServerAdapter;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.web.context.WebApplicationContext;

/**
 * Registers the filter that accepts links in a servlet application, and chooses its path.
 * A container runs filters only for paths that belong
 * to a servlet, so the path must be inside a mapping of the application, such as {@code spring.mvc.servlet.path}.
 *
 * <p>This class adds a servlet only if the application has no such mapping. Spring Security 6 rejects
 * {@code requestMatchers(String)} if a second servlet exists beside a {@code DispatcherServlet} that has a path.
 */
final class ServletLinks extends FilterRegistrationBean<LinkServer> implements LinkServerAdapter {

    private final WebApplicationContext context;

    /** The path between the context path and {@link Handshake#PATH}; empty or with a leading slash. */
    private final String prefix;

    private final boolean needsServlet;

    ServletLinks(
            LinkServer filter, Stream<? extends ServletRegistrationBean<?>> servlets, WebApplicationContext context) {
        super(filter);
        this.context = context;
        List<String> prefixes = servlets.filter(ServletRegistrationBean::isEnabled)
                // Prefer the application's main servlet to a tool, such as a database console.
                .sorted(Comparator.comparing(servlet -> !"dispatcherServlet".equals(servlet.getServletName())))
                .flatMap(servlet -> servlet.getUrlMappings().stream())
                .filter(mapping -> mapping.equals("/") || (mapping.startsWith("/") && mapping.endsWith("/*")))
                .map(mapping -> mapping.substring(0, mapping.lastIndexOf('/')))
                .toList();
        this.needsServlet = prefixes.isEmpty();
        this.prefix = prefixes.isEmpty() || prefixes.contains("") ? "" : prefixes.get(0);
        addUrlPatterns(prefix + Handshake.PATH);
        // A link authenticates itself, so the application's security rules need no exception for links.
        setOrder(HIGHEST_PRECEDENCE);
    }

    @Override
    protected FilterRegistration.Dynamic addRegistration(String description, ServletContext container) {
        if (needsServlet) {
            var registration = container.addServlet("haLinkServlet", new Placeholder());
            registration.addMapping(Handshake.PATH);
            registration.setAsyncSupported(true);
        }
        return super.addRegistration(description, container);
    }

    @Override
    public @Nullable String unsupportedReason(EmbeddedServer.RunningServer server) {
        return servletContext().getAttribute(ServerContainer.class.getName()) != null
                ? null
                : server.name()
                        + " has no WebSocket support. Keep only one web server on the class path, because Spring "
                        + "Boot configures WebSocket for only one; or add spring-boot-starter-websocket or the "
                        + "container's WebSocket module";
    }

    @Override
    public String path() {
        return servletContext().getContextPath() + prefix;
    }

    private ServletContext servletContext() {
        return Objects.requireNonNull(context.getServletContext());
    }

    /** Receives no requests, because the filter {@link LinkServer} handles them all. */
    @SuppressWarnings("serial")
    private static final class Placeholder extends HttpServlet {}
}

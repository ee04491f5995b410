package org.hatask.internal.autoconfigure;

import jakarta.servlet.ServletContext;
import jakarta.websocket.server.ServerContainer;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.WebApplicationContext;

/**
 * Checks whether the application's web server can accept links, the WebSocket connections from other nodes, and
 * provides the base path of their address. The methods are called once the server is running.
 */
interface LinkServerAdapter {

    /**
     * Returns why the server cannot accept links and how to fix that, as a clause that follows "because" in the log
     * message of {@link NodeIdentity}. Returns null if the server accepts links.
     */
    @Nullable
    String unsupportedReason(EmbeddedServer.RunningServer server);

    /** Returns the application's base path, which is empty for the root. */
    String path();

    /**
     * The adapter for servlet containers.
     *
     * @param servletPath see {@link LinkServletPath#prefix}
     */
    record ServletAdapter(WebApplicationContext context, String servletPath) implements LinkServerAdapter {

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
            return servletContext().getContextPath() + servletPath;
        }

        private ServletContext servletContext() {
            ServletContext servletContext = context.getServletContext();
            if (servletContext == null) {
                throw new IllegalStateException("The web server is running, but there is no servlet context");
            }
            return servletContext;
        }
    }

    /**
     * The adapter for WebFlux, which accepts links only on Netty.
     *
     * @param path the base path; empty for the root
     */
    record NettyAdapter(String path) implements LinkServerAdapter {

        @Override
        public @Nullable String unsupportedReason(EmbeddedServer.RunningServer server) {
            return server.isNetty()
                    ? null
                    : "WebFlux runs on " + server.name()
                            + ", which does not accept links. Use spring-boot-starter-reactor-netty";
        }
    }
}

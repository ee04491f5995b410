package org.hatask.internal.autoconfigure;

import jakarta.servlet.ServletContext;
import jakarta.websocket.server.ServerContainer;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.WebApplicationContext;

/** How links of other nodes come into this application. Asked when its web server listens. */
interface LinkServerAdapter {

    /** Why none can, and what to change, as the end of a sentence; null when they can. */
    @Nullable
    String unsupportedReason(EmbeddedServer.RunningServer server);

    /** The path below which the application answers; empty for the root. */
    String path();

    /** Where servlets run. */
    record ServletAdapter(WebApplicationContext context) implements LinkServerAdapter {

        @Override
        public @Nullable String unsupportedReason(EmbeddedServer.RunningServer server) {
            return servlets().getAttribute(ServerContainer.class.getName()) != null
                    ? null
                    : server.name()
                            + " has no WebSocket support here: exclude all web servers but one from the class path, since"
                            + " Spring Boot sets it up for one of them alone; or add spring-boot-starter-websocket, or the"
                            + " WebSocket module of the container";
        }

        @Override
        public String path() {
            return servlets().getContextPath();
        }

        private ServletContext servlets() {
            ServletContext servlets = context.getServletContext();
            if (servlets == null) {
                throw new IllegalStateException("A web server listens, but there is no servlet context");
            }
            return servlets;
        }
    }

    /**
     * Where WebFlux runs on Netty.
     *
     * @param path empty for the root
     */
    record NettyAdapter(String path) implements LinkServerAdapter {

        @Override
        public @Nullable String unsupportedReason(EmbeddedServer.RunningServer server) {
            return server.isNetty()
                    ? null
                    : "WebFlux runs on " + server.name()
                            + ", where links are not accepted: use spring-boot-starter-reactor-netty";
        }
    }
}

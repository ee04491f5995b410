package org.hatask.internal.node;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.server.WebServer;
import org.springframework.context.ApplicationContext;

/**
 * Gives access to the application's embedded web server, whose context type differs between Spring Boot 3 and 4. An
 * application without an embedded web server has no bean of this type.
 */
@FunctionalInterface
public interface EmbeddedServer {

    /** Returns the server, or null until the server is running. Thread-safe. */
    @Nullable
    RunningServer runningServer();

    /** Returns whether the application has an embedded server that is configured to listen on a port. */
    static boolean willListen(ApplicationContext context) {
        return context.getBeanProvider(EmbeddedServer.class).getIfAvailable() != null
                && !context.getEnvironment()
                        .getProperty("server.port", "")
                        .strip()
                        .startsWith("-");
    }

    /**
     * Describes a running web server. Other classes use this record instead of Spring Boot's {@code WebServer}, which
     * Spring Boot 4 provides only to web applications.
     *
     * @param port negative if the server does not listen on a port
     */
    record RunningServer(int port) {

        public static @Nullable RunningServer of(@Nullable WebServer server) {
            return server == null ? null : new RunningServer(server.getPort());
        }
    }
}

package org.hatask.internal.node;

import org.springframework.context.ApplicationContext;

/**
 * Gives access to the application's embedded web server, whose context type differs between Spring Boot 3 and 4. An
 * application without an embedded web server has no bean of this type.
 */
@FunctionalInterface
public interface EmbeddedServer {

    /** Returns the port on which the server listens, or a value below 1 while it does not listen. Thread-safe. */
    int port();

    /** Returns whether the application has an embedded server that is configured to listen on a port. */
    static boolean willListen(ApplicationContext context) {
        return context.getBeanProvider(EmbeddedServer.class).getIfAvailable() != null
                && !context.getEnvironment()
                        .getProperty("server.port", "")
                        .strip()
                        .startsWith("-");
    }
}

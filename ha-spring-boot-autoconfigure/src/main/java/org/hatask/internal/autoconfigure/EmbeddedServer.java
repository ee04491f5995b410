package org.hatask.internal.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.server.WebServer;

/**
 * The application's own web server, whose context the generations of Spring Boot know by different types. There is no bean of this
 * type where the application has none.
 */
@FunctionalInterface
public interface EmbeddedServer {

    /** The server; null until it listens. Thread-safe. */
    @Nullable
    RunningServer runningServer();

    /**
     * A server that listens. Other types than this one do not name Spring Boot's: without a web server Spring Boot 4 lacks it.
     *
     * @param name as people know it, such as {@code TomcatWebServer}
     * @param port below zero where it has none
     */
    record RunningServer(String name, int port) {

        public static @Nullable RunningServer of(@Nullable WebServer server) {
            return server == null ? null : new RunningServer(server.getClass().getSimpleName(), server.getPort());
        }

        /** Whether it is the one server that takes links in reactive applications. */
        boolean isNetty() {
            return name.equals("NettyWebServer");
        }
    }
}

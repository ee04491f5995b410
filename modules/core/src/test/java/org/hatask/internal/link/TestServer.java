package org.hatask.internal.link;

/** The web server of a {@link TestNode}, which accepts links under the context path {@code /app}. */
interface TestServer {

    int port();

    /** Stops the server and breaks all connections. Has no effect if the server is already stopped. */
    void stop();
}

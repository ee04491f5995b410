package org.hatask.internal.node;

import org.jspecify.annotations.Nullable;

/**
 * Checks whether the application's web server can accept links, the WebSocket connections from other nodes, and
 * provides the base path of their address. The methods are called once the server is running.
 */
public interface LinkServerAdapter {

    /**
     * Returns why the server cannot accept links and how to fix that, as a clause that follows "because" in the log
     * message of {@link NodeIdentity}. Returns null if the server accepts links.
     */
    @Nullable
    String unsupportedReason(EmbeddedServer.RunningServer server);

    /** Returns the application's base path, which is empty for the root. */
    String path();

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

package org.hatask.sample.cluster;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.hatask.sample.cluster.Rotation.Target;
import org.hatask.support.process.FreePorts;

/** An HTTP server with configurable responses, in place of a node. */
final class FakeNode implements AutoCloseable {

    private record Reply(int status, String body) {}

    private final String id;
    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile Reply reply = new Reply(200, "{}");
    private volatile String ha = "{}";

    FakeNode(String id) throws IOException {
        this.id = id;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.one()), 0);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            Reply now = reply;
            answer(exchange, now.status(), now.body());
        });
        server.createContext("/actuator/ha", exchange -> answer(exchange, 200, ha));
        server.createContext("/actuator/health", exchange -> answer(exchange, 200, "{}"));
        server.start();
    }

    FakeNode answering(int newStatus, String newBody) {
        reply = new Reply(newStatus, newBody);
        return this;
    }

    FakeNode reportingStatus(String json) {
        ha = json;
        return this;
    }

    Target target() {
        return new Target(
                id, URI.create("http://127.0.0.1:" + server.getAddress().getPort()));
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }

    private static void answer(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.getRequestBody().readAllBytes();
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status, bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }
}

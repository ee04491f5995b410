package org.hatask.benchmarks.fleet;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import tools.jackson.databind.ObjectMapper;

/** The webhook of the nodes, which accepts and records every message. It listens on all addresses of the router's namespace. */
final class Chat implements AutoCloseable {

    record Message(long nanos, String text) {

        /** Returns false for a message that only has ends. */
        boolean startsAlert() {
            return text.lines().anyMatch(line -> line.startsWith("WARNING: ") || line.startsWith("CRITICAL: "));
        }
    }

    private static final ObjectMapper JSON = new ObjectMapper();

    private final List<Message> messages = new CopyOnWriteArrayList<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(0), 0);

    Chat() throws IOException {
        server.createContext("/", exchange -> {
            String text = JSON.readTree(exchange.getRequestBody()).path("text").asString();
            messages.add(new Message(System.nanoTime(), text));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    List<Message> alertsSince(long nanos) {
        return messages.stream()
                .filter(message -> message.nanos() - nanos > 0 && message.startsAlert())
                .toList();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}

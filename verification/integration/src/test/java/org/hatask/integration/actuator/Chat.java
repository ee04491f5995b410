package org.hatask.integration.actuator;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** An HTTP server that records the texts of alerts. */
final class Chat implements AutoCloseable {

    /** The texts whose next message gets no response. Other nodes may post other alerts first. */
    private final Set<String> hangsOn = ConcurrentHashMap.newKeySet();

    private final List<String> messages = new CopyOnWriteArrayList<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    Chat() throws IOException {
        server.createContext("/", exchange -> {
            String text = new ObjectMapper()
                    .readTree(exchange.getRequestBody())
                    .path("text")
                    .asText();
            boolean hangs = hangsOn.removeIf(text::contains);
            if (!hangs) {
                messages.add(text);
                exchange.sendResponseHeaders(204, -1);
                exchange.close();
            }
        });
        server.start();
    }

    /** Leaves the next message that contains the text without a response. */
    void hangOnceOn(String text) {
        hangsOn.add(text);
    }

    boolean hasHung() {
        return hangsOn.isEmpty();
    }

    String property() {
        return "ha.alerts.webhook-url=http://127.0.0.1:" + server.getAddress().getPort() + "/secret-token";
    }

    /** Returns the ids of the nodes whose messages contain the text, once for each message. */
    List<String> sendersOf(String text) {
        return messages.stream()
                .filter(message -> message.contains(text))
                .map(message -> message.replaceFirst("(?s)HA Task in shop, reported by (\\w+).*", "$1"))
                .toList();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}

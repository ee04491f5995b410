package org.hatask.integration.actuator;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/** An HTTP server that records the texts of alerts. */
final class Chat implements AutoCloseable {

    /** While true, the next alert about the failed task gets no response, and resets this flag. Other nodes may post other alerts first. */
    final AtomicBoolean hangsOnce = new AtomicBoolean();

    private final List<String> messages = new CopyOnWriteArrayList<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    Chat() throws IOException {
        server.createContext("/", exchange -> {
            String text = new ObjectMapper()
                    .readTree(exchange.getRequestBody())
                    .path("text")
                    .asText();
            boolean hangs = text.contains(AlertsTest.FAILED) && hangsOnce.getAndSet(false);
            if (!hangs) {
                messages.add(text);
                exchange.sendResponseHeaders(204, -1);
                exchange.close();
            }
        });
        server.start();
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

package org.hatask.sample.cluster;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.hatask.sample.booking.TradeOrder;
import org.hatask.support.net.TestHttp;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.JsonNodeFactory;

/** An HTTP client for the sample's API and its actuator endpoints. Thread-safe. */
final class DeskClient {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Duration timeout;
    private final TestHttp http = TestHttp.withConnectTimeout(Duration.ofSeconds(2));

    /** @param timeout after this time a call fails like a broken connection */
    DeskClient(Duration timeout) {
        this.timeout = timeout;
    }

    /** An HTTP status and a JSON body. The body is a problem detail unless the status is 200. */
    record Response(int status, JsonNode body) {

        boolean isOk() {
            return status == 200;
        }
    }

    /** @throws IOException if there was no response */
    Response price(URI node, String contract) throws IOException {
        return send(request(node, "/price/" + contract, timeout).GET().build());
    }

    /** @throws IOException if there was no response */
    Response valuePortfolio(URI node, String csv) throws IOException {
        return send(request(node, "/portfolio", timeout)
                .header("Content-Type", "text/csv")
                .POST(HttpRequest.BodyPublishers.ofString(csv))
                .build());
    }

    /** @throws IOException if there was no response; the trade may have been booked */
    Response book(URI node, String account, TradeOrder order) throws IOException {
        String json = JSON.writeValueAsString(order);
        return send(request(node, "/accounts/" + account + "/trades", timeout)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json))
                .build());
    }

    /** @throws IOException if there was no response */
    Response report(URI node) throws IOException {
        return send(request(node, "/report", timeout).GET().build());
    }

    /** @throws IOException if there was no response; the revaluation may have started */
    Response revalue(URI node, int contracts) throws IOException {
        return send(request(node, "/revaluations?limit=" + contracts, timeout)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build());
    }

    Response payOut(URI node, String account) throws IOException {
        return send(request(node, "/payouts/" + account, timeout)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build());
    }

    /** Returns the details of a durable task, or a missing node if there was no response. */
    JsonNode task(URI node, String id) {
        return tryGet(node, "/actuator/ha/durable/" + id).map(Response::body).orElse(JSON.missingNode());
    }

    /** Returns the progress of a revaluation, or a missing node if there was no response. */
    JsonNode revaluation(URI node, String id) {
        return tryGet(node, "/revaluations/" + id).map(Response::body).orElse(JSON.missingNode());
    }

    /**
     * Sends an operator command, such as {@code promote}.
     *
     * @throws IOException if there was no response
     */
    Response command(URI node, String action, String subject) throws IOException {
        String json = JSON.writeValueAsString(Map.of("action", action, "node", subject));
        return send(request(node, "/actuator/ha", timeout)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json))
                .build());
    }

    /** Returns the node's {@code /actuator/ha}, or empty if the request fails. */
    Optional<JsonNode> ha(URI node) {
        return tryGet(node, "/actuator/ha").filter(Response::isOk).map(Response::body);
    }

    /** Requests the health with this client's full timeout. {@link #isHealthy} gives up after a few seconds. */
    Response health(URI node) throws IOException {
        return send(request(node, "/actuator/health", timeout).GET().build());
    }

    boolean isHealthy(URI node) {
        return tryGet(node, "/actuator/health").filter(Response::isOk).isPresent();
    }

    /** Returns whether the node has joined as a backup, which refuses web traffic and so is never healthy. */
    boolean isBackup(URI node) {
        return ha(node).filter(ha -> {
                    String id = ha.path("node").path("id").asString();
                    return ha.path("topology").asString().equals("primary-backup")
                            && ha.path("members").findValuesAsString("id").contains(id)
                            && !ha.path("master").path("id").asString(id).equals(id);
                })
                .isPresent();
    }

    private Optional<Response> tryGet(URI node, String path) {
        try {
            return Optional.of(
                    send(request(node, path, Duration.ofSeconds(3)).GET().build()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static HttpRequest.Builder request(URI node, String path, Duration timeout) {
        return HttpRequest.newBuilder(node.resolve(path)).timeout(timeout);
    }

    private Response send(HttpRequest request) throws IOException {
        try {
            HttpResponse<String> response = http.send(request);
            return new Response(response.statusCode(), json(response.body()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(request.uri().toString());
        }
    }

    private static JsonNode json(String text) {
        try {
            return JSON.readTree(text);
        } catch (JacksonException e) {
            return JsonNodeFactory.instance.stringNode(text);
        }
    }
}

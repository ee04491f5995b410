package org.hatask.campaign.programs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Answer.Reply;
import org.hatask.campaign.programs.history.ClusterView;
import org.hatask.campaign.programs.history.Sample.Status;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.rig.ProgramCluster;
import org.hatask.support.net.TestHttp;

/** Sends HTTP requests to the nodes. A request that fails or times out gives an empty value. Thread-safe. */
final class NodeApi {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** A node that does not respond in this time is missing in the sample. */
    static final Duration SAMPLE_TIMEOUT = Duration.ofSeconds(3);

    /** Outlasts each fault, so that no change happens after its client has given up. */
    private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(5);

    private final TestHttp client = new TestHttp();
    private final ProgramCluster cluster;
    private final List<String> nodes;
    private final AtomicInteger turn = new AtomicInteger();

    NodeApi(ProgramCluster cluster, List<String> nodes) {
        this.cluster = cluster;
        this.nodes = nodes;
    }

    /** Returns the nodes that are neither down, frozen nor stopping. */
    List<String> runningNodes() {
        return nodes.stream().filter(node -> cluster.process(node).isRunning()).toList();
    }

    /** Chooses the running nodes in turn, like a load balancer. */
    Optional<String> nextNode() {
        List<String> running = runningNodes();
        return running.isEmpty() ? Optional.empty() : Optional.of(running.get(turn.getAndIncrement() % running.size()));
    }

    CompletableFuture<Optional<Reply>> operate(String node, String path) {
        return post(node, path, "").thenApply(body -> body.map(json -> parse(json, Reply.class)));
    }

    /** Sends an operator command for durable tasks, and returns whether the node has accepted it. */
    CompletableFuture<Boolean> command(String node, Map<String, String> fields) {
        return post(node, "/actuator/ha/durable", JSON.valueToTree(fields).toString())
                .thenApply(Optional::isPresent);
    }

    Optional<List<StoredTask>> tasks(String node, Set<TaskState> states, Duration timeout) {
        String path = "/tasks?states=" + states.stream().map(Enum::name).collect(Collectors.joining(","));
        return send(request(node, path).timeout(timeout), Set.of(200))
                .join()
                .map(json -> List.of(parse(json, StoredTask[].class)));
    }

    CompletableFuture<Optional<Status>> status(String node) {
        // The code is 503 while there is no master.
        return send(request(node, "/actuator/ha/status").timeout(SAMPLE_TIMEOUT), Set.of(200, 503))
                .thenApply(body -> body.map(json -> parse(json, Status.class)));
    }

    CompletableFuture<Set<String>> failingNodes(String node) {
        return send(request(node, "/actuator/ha/failureDetection").timeout(SAMPLE_TIMEOUT), Set.of(200))
                .thenApply(body -> body.stream()
                        .flatMap(json -> parse(json, JsonNode.class).findParents("kind").stream())
                        .filter(mark -> mark.path("kind").asText().equals("FAILING"))
                        .map(mark -> mark.path("node").asText())
                        .collect(Collectors.toSet()));
    }

    Optional<ClusterView> view(String node) {
        return get(node, "/view").map(json -> parse(json, ClusterView.class));
    }

    /** Lets the node call a task, and returns the node that has run the task. */
    Optional<String> call(String node) {
        return get(node, "/call");
    }

    private Optional<String> get(String node, String path) {
        return send(request(node, path).timeout(SAMPLE_TIMEOUT), Set.of(200)).join();
    }

    private CompletableFuture<Optional<String>> post(String node, String path, String json) {
        return send(
                request(node, path)
                        .timeout(WRITE_TIMEOUT)
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(json)),
                Set.of(200));
    }

    private HttpRequest.Builder request(String node, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + cluster.port(node) + path));
    }

    private CompletableFuture<Optional<String>> send(HttpRequest.Builder request, Set<Integer> codes) {
        return client.sendAsync(request.build())
                .handle((response, failure) -> Optional.ofNullable(response)
                        .filter(received -> codes.contains(received.statusCode()))
                        .map(HttpResponse::body)
                        // Spring takes a reset connection to the database for a client that has gone,
                        // and sends an empty response.
                        .filter(body -> !body.isEmpty()));
    }

    private static <T> T parse(String json, Class<T> type) {
        try {
            return JSON.readValue(json, type);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }
}

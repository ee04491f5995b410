package org.hatask.internal.actuator.report;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/**
 * Collects the statistics of the other nodes for {@link HaReport}. A node is polled only when a report is built, and
 * about once per second at most. A report uses the node's cached response if that is recent, and otherwise waits
 * briefly for the pending response. A hanging node therefore causes one short delay and is then reported without
 * statistics. Thread-safe.
 */
public final class StatisticsPoller {

    private static final Logger log = LoggerFactory.getLogger(StatisticsPoller.class);

    /** Slightly less than the refresh interval of the web console, so that each refresh triggers a poll. */
    private static final long PERIOD_NANOS = Duration.ofMillis(900).toNanos();

    private static final long TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long MAX_AGE_NANOS = Duration.ofSeconds(3).toNanos();

    /** Accepts the same nesting as a node with Jackson 2. */
    private static final JsonFactory FACTORY = JsonFactory.builderWithJackson2Defaults()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(1000).build())
            .build();

    private static final Supplier<ObjectMapper> JSON = SingletonSupplier.of(() -> JsonMapper.builder(FACTORY)
            .configureForJackson2()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build());

    private final Function<Node, CompletableFuture<byte[]>> transport;
    private final LongSupplier nanoTime;

    /** The polled nodes by incarnation. */
    private final Map<String, PolledNode> peers = new ConcurrentHashMap<>();

    public StatisticsPoller(Function<Node, CompletableFuture<byte[]>> transport, LongSupplier nanoTime) {
        this.transport = transport;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns the statistics by node id, for the nodes that have responded within the last three seconds. Waits for at
     * most one second.
     */
    public Map<String, NodeStatistics> poll(List<Node> others) {
        peers.keySet().retainAll(others.stream().map(Node::incarnation).toList());
        long now = nanoTime.getAsLong();
        Map<String, CompletableFuture<byte[]>> responses = new HashMap<>();
        others.forEach(node -> responses.put(
                node.id(),
                peers.computeIfAbsent(node.incarnation(), any -> new PolledNode())
                        .poll(node, now)));
        Map<String, NodeStatistics> found = new HashMap<>();
        responses.forEach((id, response) -> {
            NodeStatistics statistics = read(id, response.join());
            if (statistics != null) {
                found.put(id, statistics);
            }
        });
        return found;
    }

    private record CachedStatistics(byte[] json, long atNanos) {}

    /**
     * The polling state of one node. The monitor of this object guards the request. The response arrives on the thread
     * that reads the connection to the node.
     */
    private final class PolledNode {

        private @Nullable CompletableFuture<byte[]> request;
        private long requestedNanos;

        /** Completes with the response to the current request, or with an empty array after the timeout. */
        private CompletableFuture<byte[]> responseOrTimeout = new CompletableFuture<>();

        private volatile @Nullable CachedStatistics lastResponse;

        synchronized CompletableFuture<byte[]> poll(Node node, long now) {
            if (request == null || now - requestedNanos >= PERIOD_NANOS) {
                requestedNanos = now;
                CompletableFuture<byte[]> current = transport.apply(node);
                // The transport returns the same future until the node responds. Its timeout must not start again.
                if (current != request) {
                    request = current;
                    current.thenAccept(json -> lastResponse = new CachedStatistics(json, nanoTime.getAsLong()));
                    responseOrTimeout = Timeouts.completeAfter(current.copy(), new byte[0], TIMEOUT_NANOS);
                }
            }
            CachedStatistics cached = lastResponse;
            return cached != null && now - cached.atNanos() <= MAX_AGE_NANOS
                    ? CompletableFuture.completedFuture(cached.json())
                    : responseOrTimeout;
        }
    }

    public static byte[] write(NodeStatistics statistics) {
        return JSON.get().writeValueAsBytes(statistics);
    }

    private static @Nullable NodeStatistics read(String node, byte[] json) {
        try {
            return json.length == 0 ? null : JSON.get().readValue(json, NodeStatistics.class);
        } catch (JacksonException e) {
            log.debug("The statistics of node {} cannot be read", node, e);
            return null;
        }
    }
}

package org.hatask.internal.actuator;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Asks the other nodes for their statistics, only while somebody looks and at most once a second, however many do. The first look
 * waits a moment for the answers; later ones get the last answers at once. So a node that hangs holds up one look, and is then
 * shown without figures. Thread-safe.
 */
final class StatisticsPoller {

    private static final Logger log = LoggerFactory.getLogger(StatisticsPoller.class);

    /** A little less than the time between two looks of the console. */
    private static final long PERIOD_NANOS = Duration.ofMillis(900).toNanos();

    private static final long TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long MAX_AGE_NANOS = Duration.ofSeconds(3).toNanos();

    private static final Supplier<ObjectMapper> JSON =
            SingletonSupplier.of(() -> new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));

    private final Function<Node, CompletableFuture<byte[]>> transport;
    private final LongSupplier nanoTime;

    /** By incarnation. */
    private final Map<String, PolledNode> peers = new ConcurrentHashMap<>();

    StatisticsPoller(Function<Node, CompletableFuture<byte[]>> transport, LongSupplier nanoTime) {
        this.transport = transport;
        this.nanoTime = nanoTime;
    }

    /** By id, of those nodes whose last answer is three seconds old at most. Waits for a second at most. */
    Map<String, NodeStatistics> poll(List<Node> others) {
        peers.keySet().retainAll(others.stream().map(Node::incarnation).toList());
        long now = nanoTime.getAsLong();
        Map<String, CompletableFuture<byte[]>> answers = new HashMap<>();
        others.forEach(node -> answers.put(
                node.id(),
                peers.computeIfAbsent(node.incarnation(), any -> new PolledNode())
                        .poll(node, now)));
        Map<String, NodeStatistics> found = new HashMap<>();
        answers.forEach((id, answer) -> {
            NodeStatistics statistics = read(id, answer.join());
            if (statistics != null) {
                found.put(id, statistics);
            }
        });
        return found;
    }

    private record CachedResponse(byte[] json, long atNanos) {}

    /** One other process. Its monitor guards what was asked; the answer comes on a thread of the links. */
    private final class PolledNode {

        private @Nullable CompletableFuture<byte[]> request;
        private long requestedNanos;

        /** The answer to that question, or no bytes when patience is over. */
        private CompletableFuture<byte[]> responseOrTimeout = new CompletableFuture<>();

        private volatile @Nullable CachedResponse last;

        synchronized CompletableFuture<byte[]> poll(Node node, long now) {
            if (request == null || now - requestedNanos >= PERIOD_NANOS) {
                requestedNanos = now;
                CompletableFuture<byte[]> asked = transport.apply(node);
                if (asked != request) {
                    request = asked;
                    asked.thenAccept(json -> last = new CachedResponse(json, nanoTime.getAsLong()));
                    responseOrTimeout =
                            asked.copy().completeOnTimeout(new byte[0], TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
                }
            }
            CachedResponse known = last;
            return known != null && now - known.atNanos() <= MAX_AGE_NANOS
                    ? CompletableFuture.completedFuture(known.json())
                    : responseOrTimeout;
        }
    }

    static byte[] write(NodeStatistics statistics) {
        try {
            return JSON.get().writeValueAsBytes(statistics);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static @Nullable NodeStatistics read(String node, byte[] json) {
        try {
            return json.length == 0 ? null : JSON.get().readValue(json, NodeStatistics.class);
        } catch (IOException e) {
            log.debug("The statistics of node {} cannot be read", node, e);
            return null;
        }
    }
}

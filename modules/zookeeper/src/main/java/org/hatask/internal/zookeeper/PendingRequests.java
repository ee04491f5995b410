package org.hatask.internal.zookeeper;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that every request to ZooKeeper completes. The client normally completes each request, but not if one of its
 * threads dies or drops the callback. This can happen after an {@code OutOfMemoryError}. The caller would then wait
 * forever, so this class completes an overdue request with a connection loss, which every caller must handle anyway.
 * Thread-safe.
 */
final class PendingRequests {

    /**
     * A request is overdue after this many calls of {@link #expire}, which the engine's supervisor causes once a
     * second.
     */
    private static final int TIMEOUT_CHECKS = 10;

    /** The pending requests, each with the value of {@link #checks} at the time of sending. */
    private final Map<PendingRequest<?>, Long> pending = new ConcurrentHashMap<>();

    /** Written by the supervisor's thread. */
    private volatile long checks;

    static final class PendingRequest<T extends @Nullable Object> {

        final CompletableFuture<T> response = new CompletableFuture<>();
        private final Supplier<T> connectionLoss;
        private final PendingRequests owner;

        private PendingRequest(PendingRequests owner, Supplier<T> connectionLoss) {
            this.owner = owner;
            this.connectionLoss = connectionLoss;
        }

        void complete(T value) {
            response.complete(value);
            owner.pending.remove(this);
        }

        private void timeOut() {
            complete(connectionLoss.get());
        }
    }

    /**
     * Registers a request.
     *
     * @param connectionLoss supplies the response to use if the client never completes the request
     */
    <T extends @Nullable Object> PendingRequest<T> add(Supplier<T> connectionLoss) {
        PendingRequest<T> request = new PendingRequest<>(this, connectionLoss);
        pending.put(request, checks);
        return request;
    }

    /** Counts one check of the supervisor, and completes the requests that are overdue. */
    void expire() {
        long now = checks + 1;
        checks = now;
        pending.forEach((request, checksAtSending) -> {
            if (now - checksAtSending > TIMEOUT_CHECKS) {
                request.timeOut();
            }
        });
    }
}

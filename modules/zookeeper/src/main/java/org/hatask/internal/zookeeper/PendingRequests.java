package org.hatask.internal.zookeeper;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.hatask.internal.supervision.HeapGuard;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that every request to ZooKeeper is answered. The client answers each one, unless one of its threads dies or drops the
 * callback. Coordination would wait for that answer forever, whereas it can handle a lost connection at any time. Thread-safe.
 */
final class PendingRequests {

    private static final int TIMEOUT_CHECKS = 10;

    /** The open requests, each with the value of {@link #checks} when it was sent. */
    private final Map<PendingRequest<?>, Long> open = new ConcurrentHashMap<>();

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
            HeapGuard.awaitAvailable();
            response.complete(value);
            owner.open.remove(this);
        }

        private void timeOut() {
            complete(connectionLoss.get());
        }
    }

    /** @param connectionLoss the answer that the request gets if the client never answers it */
    <T extends @Nullable Object> PendingRequest<T> add(Supplier<T> connectionLoss) {
        PendingRequest<T> request = new PendingRequest<>(this, connectionLoss);
        open.put(request, checks);
        return request;
    }

    void expire() {
        long now = checks + 1;
        checks = now;
        open.forEach((request, sent) -> {
            if (now - sent > TIMEOUT_CHECKS) {
                request.timeOut();
            }
        });
    }
}

package org.hatask.internal.zookeeper;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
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

    /** The actions that end the pending requests, each with the value of {@link #checks} at the time of sending. */
    private final Map<Runnable, Long> pending = new ConcurrentHashMap<>();

    /** Written by the supervisor's thread. */
    private volatile long checks;

    /**
     * Registers a request.
     *
     * @param connectionLoss the response to use if the client never completes the request
     */
    <T extends @Nullable Object> CompletableFuture<T> add(T connectionLoss) {
        CompletableFuture<T> response = new CompletableFuture<>();
        Runnable timeOut = () -> response.complete(connectionLoss);
        pending.put(timeOut, checks);
        var _ = response.whenComplete((result, failure) -> pending.remove(timeOut));
        return response;
    }

    /** Counts one check of the supervisor, and completes the requests that are overdue. */
    void expire() {
        long now = checks + 1;
        checks = now;
        pending.forEach((timeOut, checksAtSending) -> {
            if (now - checksAtSending > TIMEOUT_CHECKS) {
                timeOut.run();
            }
        });
    }
}

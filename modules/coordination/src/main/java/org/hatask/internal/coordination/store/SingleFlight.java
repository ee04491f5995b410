package org.hatask.internal.coordination.store;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Allows one request to the store at a time, so that a check which runs often does not send the same write twice. The next request is
 * allowed when the previous one has completed, normally or exceptionally. The coordination thread (the {@link Loop}) owns the state.
 */
public final class SingleFlight {

    private final Loop loop;
    private boolean running;

    public SingleFlight(Loop loop) {
        this.loop = loop;
    }

    /** Sends the request and passes its result to the callback on the loop. Does nothing while an earlier request is running. */
    public <T> void run(Supplier<CompletableFuture<T>> request, Consumer<T> callback) {
        if (running) {
            return;
        }
        loop.onCompletion(request.get(), (result, failure) -> {
            running = false;
            if (result != null) {
                callback.accept(result);
            }
        });
        running = true;
    }
}

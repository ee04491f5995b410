package org.hatask.internal.coordination;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;

/**
 * The one thread on which all of a node's coordination happens, and the clocks it goes by. Tasks run one after the other, in the
 * order in which they came, and must not wait for anything. A simulation has its own.
 */
public interface Loop extends Executor, Supervised {

    /** Runs the task after that time, or at once when it is not positive. */
    void schedule(Duration delay, Runnable task);

    /** Runs the task and waits for its end, but not longer than that. */
    void executeAndWait(Runnable task, Duration atMost);

    /** Whether the caller is on it. */
    boolean isCurrent();

    /** Monotonic, as {@link System#nanoTime()}: only differences mean something, and only on this node. */
    long nanoTime();

    /** The wall clock. Never compared with that of another node. */
    Instant now();

    /** Runs the callback on this loop if the future completes normally. Reports an exception of either. */
    default <T extends @Nullable Object> void onResult(CompletableFuture<T> future, Consumer<T> callback) {
        future.thenAcceptAsync(callback, this).whenComplete(this::reportFailure);
    }

    /** Runs the callback on this loop however the future completes. Reports an exception of either. */
    default <T> void onCompletion(CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> callback) {
        future.whenCompleteAsync(callback, this).whenComplete(this::reportFailure);
    }

    /**
     * Ends a chain of futures: {@code chain.whenComplete(loop::reportFailure)}. A future only stores the exception of its callback, so without this
     * stage the failure would go unnoticed.
     */
    default void reportFailure(@Nullable Object result, @Nullable Throwable failure) {
        if (failure != null) {
            GuardedScheduler.logFailure(failure);
        }
    }

    @Override
    default @Nullable String check() {
        return null;
    }
}

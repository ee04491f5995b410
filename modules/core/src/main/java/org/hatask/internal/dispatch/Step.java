package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Attempt;
import org.jspecify.annotations.Nullable;

/** What an {@link Execution} wants done next. */
sealed interface Step {

    /**
     * Make this attempt on this node and tell the execution what became of it.
     *
     * @param node where
     * @param attempt what
     */
    record SendAttempt(Node node, Attempt attempt) implements Step {}

    /**
     * Ask the node what became of this attempt and tell the execution.
     *
     * @param node where it was sent
     * @param attempt what
     * @param callId by which the node knows it
     */
    record QueryOutcome(Node node, Attempt attempt, long callId) implements Step {}

    /**
     * Wait, then ask again.
     *
     * @param wake ends the wait early when it completes
     * @param atMost longest wait
     * @param obstacle why no node takes the call; null for a mere pause
     */
    record Wait(
            CompletableFuture<?> wake,
            Duration atMost,
            @Nullable Obstacle obstacle) implements Step {}

    /**
     * What keeps a call from being executed.
     *
     * @param sinceNanos since when it looks for a node
     * @param reason put into words when somebody asks, on any thread
     */
    record Obstacle(long sinceNanos, Supplier<String> reason) {}

    /**
     * Finished.
     *
     * @param value the result
     */
    record Return(@Nullable Object value) implements Step {}

    /**
     * Finished.
     *
     * @param error what the caller gets to see
     */
    record Throw(Throwable error) implements Step {}
}

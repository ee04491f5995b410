package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * The next action that an {@link Execution} requests from the {@link Dispatcher}. The execution decides how one call of
 * a task proceeds, and the dispatcher sends and waits.
 */
sealed interface Action {

    /** An action whose outcome the dispatcher must report to the execution. */
    sealed interface NodeRequest extends Action {
        Node node();

        Attempt attempt();
    }

    /** Send the attempt to the node, and report the outcome to the execution. */
    record SendAttempt(Node node, Attempt attempt) implements NodeRequest {}

    /**
     * Query the node for the outcome of an attempt that was already sent, and report the result to the execution.
     *
     * @param callId the id of the attempt on that node
     */
    record QueryOutcome(Node node, Attempt attempt, long callId) implements NodeRequest {}

    /**
     * Wait, then request the next action.
     *
     * @param wake ends the wait early by completing
     * @param atMost the longest time to wait
     * @param obstacle why no node accepts the call; null for a plain pause
     */
    record Wait(
            CompletableFuture<?> wake,
            Duration atMost,
            @Nullable Obstacle obstacle) implements Action {}

    /**
     * The reason why a call is waiting for a node.
     *
     * @param sinceNanos when the search for a node started
     * @param reason builds the description on demand, on any thread
     */
    record Obstacle(long sinceNanos, Supplier<String> reason) {}

    /** Finish the call with this result. */
    record Return(@Nullable Object value) implements Action {}

    /** Finish the call with this exception. */
    record Throw(Throwable error) implements Action {}
}

package org.hatask.internal.link;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;

/**
 * Carries attempts to other nodes. The built-in one is the link; a test or another wire can take its place.
 * Thread-safe.
 */
public interface TaskTransport extends AutoCloseable {

    /**
     * Sends an attempt to another node.
     *
     * <p>The future completes with the outcome: {@link Outcome.NotSent} only when it is certain that the node has not
     * received the attempt as a whole, {@link Outcome.Refused} only on the authenticated word of the node, and
     * {@link Outcome.Unknown} as soon as no answer can come any more. It completes exceptionally, with
     * {@link org.hatask.TaskArgumentException}, only when the arguments are too large for the way. It does not watch the
     * attempt's deadline: the caller does. It may complete on a thread that reads connections, so what is chained to it must
     * not block, nor {@linkplain Outcome#decode() read} the outcome.
     *
     * <p>To cancel the future tells the other node to stop the attempt, without waiting for it.
     *
     * @param arguments as {@link org.hatask.internal.execute.ArgumentCodec#writeArguments} wrote them
     */
    CompletableFuture<Outcome> send(Node target, Attempt attempt, byte[] arguments);

    /**
     * Asks a node what became of an attempt whose outcome was {@link Outcome.Unknown} with a {@code callId}.
     *
     * <p>The future completes with the outcome as if that of the call itself, when the attempt has ended there;
     * with {@link Outcome.Refused} when it was not started there and never will be; with {@link Outcome.NotSent} when there is no
     * connection now but may be one in a moment; and with {@link Outcome.Unknown} when the node does not know, or there is
     * nobody to ask. With a {@code callId} again, it can be asked once more. Otherwise it is like that of {@link #send}.
     */
    default CompletableFuture<Outcome> queryOutcome(Node target, Attempt attempt, long callId) {
        return CompletableFuture.completedFuture(new Outcome.Unknown("this transport cannot ask", false));
    }

    /**
     * Whether the node could be reached the last time it was tried, or has not been tried. A node that could not be
     * reached counts as reachable again after a short while, so that it is tried again.
     */
    boolean isReachable(Node target);

    /** Whether to wait for the node is in vain: nothing listens at its address any more, or it has said that it is about to stop. */
    default boolean isGone(Node target) {
        return !isReachable(target);
    }

    /** Closes all connections; pending attempts become {@link Outcome.Unknown}. */
    @Override
    void close();
}

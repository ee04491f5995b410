package org.hatask.internal.link;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;

/**
 * Sends attempts to other nodes. An attempt is one try to execute a task call on one node. {@link LinkTransport} is the
 * built-in implementation. Implementations are thread-safe.
 */
public interface TaskTransport extends AutoCloseable {

    /**
     * Sends an attempt to another node and returns a future of the outcome.
     *
     * <ul>
     *   <li>{@link Outcome.NotSent} means that the node has certainly not received the complete call.
     *   <li>{@link Outcome.Refused} means that the authenticated node has refused the call.
     *   <li>{@link Outcome.Unknown} is reported as soon as no response can arrive.
     *   <li>The future fails, with {@link org.hatask.TaskArgumentException}, only if the call exceeds a size limit of the transport.
     * </ul>
     *
     * <p>The caller must enforce the deadline of the attempt. The future may complete on a thread that reads connections, so dependent
     * stages must neither block nor call {@link Outcome#decode()}. Cancelling the future requests the node to stop the
     * attempt, and does not wait.
     *
     * @param arguments the result of {@link org.hatask.internal.execute.ArgumentCodec#writeArguments}
     */
    CompletableFuture<Outcome> send(Node target, Attempt attempt, byte[] arguments);

    /**
     * Queries a node for the outcome of an attempt that was reported as {@link Outcome.Unknown} with a {@code callId}.
     * The transport assigns that id when it sends the attempt. The future
     * behaves like the future of {@link #send}, and completes with one of these outcomes:
     *
     * <ul>
     *   <li>the outcome of the attempt, once the attempt has finished on the node;
     *   <li>{@link Outcome.Refused} if the attempt was not started and never will be;
     * <li>{@link Outcome.NotSent} if the query could not be sent now; the attempt itself may still have run;
     *   <li>{@link Outcome.Unknown} if the node has no record of the call or has exited. If this outcome has a {@code callId}, the
     *       query can be repeated.
     * </ul>
     */
    default CompletableFuture<Outcome> queryOutcome(Node target, Attempt attempt, long callId) {
        return CompletableFuture.completedFuture(
                new Outcome.Unknown("this transport does not support outcome queries", false));
    }

    /**
     * Returns false if the last attempt to reach the node failed. After a short backoff the node counts as reachable again, so that a
     * call retries the connection.
     */
    boolean isReachable(Node target);

    /** Returns whether waiting for the node is pointless, because no process listens at its address or the node is stopping. */
    default boolean isGone(Node target) {
        return !isReachable(target);
    }

    /** Returns whether the node has announced that it stops and accepts no more calls. */
    default boolean isLeaving(Node target) {
        return false;
    }

    /** Closes all connections. Pending attempts complete with {@link Outcome.Unknown}. */
    @Override
    void close();
}

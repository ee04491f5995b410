package org.hatask;

/**
 * Determines whether a call of a task survives the loss of the calling node.
 *
 * @see HaTask#delivery()
 */
public enum Delivery {
    /**
     * The calling node sends the call to an executing node, waits for the result and handles failover. Nothing is stored, so the call
     * ends if the calling node dies.
     */
    DIRECT,
    /**
     * The call is written to the task store, and returns without waiting for the execution. A node then claims and executes the task,
     * even if the calling node has died. The method must return {@code void} or a {@link java.util.concurrent.CompletableFuture}, or be a Kotlin {@code suspend} function.
     * The application does not start without a task store ({@code ha.task-store.type=jdbc}).
     */
    DURABLE
}

package org.hatask.internal.execute;

import org.jspecify.annotations.Nullable;

/**
 * Turns arguments, results and errors into JSON and back, for other nodes and for records. Every node must do it in the same way.
 * Thread-safe.
 */
public interface ArgumentCodec {

    /**
     * @param arguments one for every parameter of the task
     * @throws org.hatask.TaskArgumentException when one cannot travel
     */
    byte[] writeArguments(TaskDefinition task, @Nullable Object[] arguments);

    /**
     * @throws CodecException when they do not fit the declared types
     */
    @Nullable
    Object[] readArguments(TaskDefinition task, byte[] json);

    /** Never fails: what cannot travel is replaced by a note that says so, see {@link #writeLostResult}. */
    byte[] writeResult(TaskDefinition task, @Nullable Object result);

    /**
     * Writes that the method returned and what it returned is lost.
     *
     * @param why as the message of the exception that reading it ends with
     */
    byte[] writeLostResult(String why);

    /**
     * @throws org.hatask.TaskResultException when it is lost, or does not fit the declared type
     */
    @Nullable
    Object readResult(TaskDefinition task, byte[] json);

    /**
     * Writes what a durable task keeps for its next attempt.
     *
     * @throws CodecException when it cannot be written
     */
    byte[] writeCheckpoint(TaskDefinition task, Object value);

    /**
     * @throws CodecException when it does not fit the type
     */
    <T> T readCheckpoint(TaskDefinition task, byte[] json, Class<T> type);

    /** Writes an exception with its fields and causes, as far as they can travel. Never fails. */
    byte[] writeError(TaskDefinition task, Outcome.Failed failure);

    /**
     * Makes the exception again, where this node has its class, else a {@link org.hatask.RemoteTaskException}.
     *
     * @param nodeId the node that executed the task; its stack trace says so
     * @throws CodecException when the bytes are no error
     */
    Outcome.Failed readError(TaskDefinition task, byte[] json, String nodeId);

    /**
     * Whether caller and method may hold one and the same object: nobody can change it, and it could travel for certain. All else is
     * written and read also on its own node.
     */
    boolean isImmutable(@Nullable Object value);
}

package org.hatask.internal.execute;

import org.jspecify.annotations.Nullable;

/**
 * Serializes arguments, results and exceptions to JSON and back, for other nodes and for the task store. All nodes must
 * use the same format. Thread-safe.
 */
public interface ArgumentCodec {

    /**
     * Serializes the arguments of a call.
     *
     * @param arguments one value for each parameter of the task
     * @throws org.hatask.TaskArgumentException if an argument is not serializable
     */
    byte[] writeArguments(TaskDefinition task, @Nullable Object[] arguments);

    /**
     * Deserializes the arguments of a call.
     *
     * @throws CodecException if the arguments do not match the declared types
     */
    @Nullable
    Object[] readArguments(TaskDefinition task, byte[] json);

    /**
     * Serializes a result, and never throws. A result that is not serializable is replaced as by
     * {@link #writeLostResult}.
     */
    byte[] writeResult(TaskDefinition task, @Nullable Object result);

    /**
     * Writes a marker for a method that has returned, but whose result cannot be delivered.
     *
     * @param why the message of the exception that {@link #readResult} throws for this marker
     */
    byte[] writeLostResult(String why);

    /**
     * Deserializes a result.
     *
     * @throws org.hatask.TaskResultException if the result was lost or does not match the declared type
     */
    @Nullable
    Object readResult(TaskDefinition task, byte[] json);

    /**
     * Deserializes a result of a task that this node lacks, or declares with another result type.
     *
     * @param reader the task that needs the result; its allowed classes apply, together with those that {@code type} declares
     * @param task the name of the task that has returned the result
     * @throws org.hatask.TaskResultException if the result was lost or does not match the type
     */
    default @Nullable Object readResultAs(TaskDefinition reader, String task, byte[] json, Class<?> type) {
        return readResult(reader, json);
    }

    /**
     * Serializes a checkpoint, which is the value that a durable task saves so that its next attempt can resume.
     *
     * @throws CodecException if the value is not serializable
     */
    byte[] writeCheckpoint(TaskDefinition task, Object value);

    /**
     * Deserializes a checkpoint.
     *
     * @throws CodecException if the checkpoint does not match the type
     */
    <T> T readCheckpoint(TaskDefinition task, byte[] json, Class<T> type);

    /** Serializes an exception with those of its fields and causes that are serializable. Never throws. */
    byte[] writeError(TaskDefinition task, Outcome.Failed failure);

    /** Works like {@link #writeError}, but omits the fields that the exception classes of libraries declare. */
    byte[] writeErrorForStore(TaskDefinition task, Outcome.Failed failure);

    /**
     * Recreates an exception, or creates a {@link org.hatask.RemoteTaskException} if this node lacks the exception's
     * class.
     *
     * @param nodeId the node that executed the task, which is named in the stack trace
     * @throws CodecException if the bytes are not a serialized exception
     */
    Outcome.Failed readError(TaskDefinition task, byte[] json, String nodeId);

    /**
     * Returns whether the value is immutable and certainly serializable, so that the caller and the method may share
     * the object. All other values are copied, even in a local call.
     */
    boolean isImmutable(@Nullable Object value);
}

package org.hatask.internal.durable.submit;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.hatask.FailedTask;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.hatask.internal.value.FailedTaskValue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stored form of a {@link FailedTask}, in place of the arguments of a handler. The arguments and the exception of the failed task stay
 * serialized, so that a node without their classes can write the snapshot. {@link FailedTask} describes the other components.
 */
public record FailureSnapshot(
        String id,
        String task,
        @Nullable String idempotencyKey,
        @Nullable String arguments,
        TaskFailure failure,
        int attempts,
        @Nullable String node,
        @Nullable Instant scheduledTime,
        @Nullable String batchId,
        Instant failedAt) {

    private static final Logger log = LoggerFactory.getLogger(FailureSnapshot.class);

    public FailureSnapshot {
        // The JSON of a stored snapshot may lack any field.
        List.of(id, task, failure, failedAt).forEach(Objects::requireNonNull);
    }

    /**
     * Creates the argument of a handler.
     *
     * @throws CodecException if the JSON is invalid, or this node cannot read the arguments
     */
    public static FailedTask read(String json, TaskRegistry registry, TaskCodec codec) {
        return TaskJson.read(json, FailureSnapshot.class)
                .orElseThrow(() -> new CodecException("The stored description of the failed task cannot be read", null))
                .toFailedTask(registry, codec);
    }

    private FailedTask toFailedTask(TaskRegistry registry, TaskCodec codec) {
        return new FailedTaskValue(
                id,
                task,
                idempotencyKey,
                readArguments(registry, codec),
                failure.hasThrown()
                        ? FailedTask.Reason.THREW
                        : FailedTask.Reason.valueOf(failure.kind().name()),
                failure.message(),
                readError(registry, codec),
                attempts,
                node,
                scheduledTime,
                batchId,
                failedAt);
    }

    private @Nullable List<@Nullable Object> readArguments(TaskRegistry registry, TaskCodec codec) {
        if (arguments == null) {
            return null;
        }
        TaskDefinition failed = registry.find(task).orElseThrow(() -> UnreadableTaskException.forUnknownTask(task));
        return Collections.unmodifiableList(
                Arrays.<@Nullable Object>asList(codec.readStoredArguments(failed, arguments)));
    }

    /** Returns null for an unreadable exception, because the message still describes the failure. */
    private @Nullable Throwable readError(TaskRegistry registry, TaskCodec codec) {
        TaskDefinition failed = registry.find(task).orElse(null);
        String json = failure.error();
        try {
            return failed == null || json == null
                    ? null
                    : codec.readError(failed, json.getBytes(StandardCharsets.UTF_8), String.valueOf(node))
                            .error();
        } catch (CodecException e) {
            log.debug("The exception of the failed task {} cannot be read; its handler gets null", failed, e);
            return null;
        }
    }
}

package org.hatask.internal.durable.submit;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.TaskException;
import org.hatask.TaskOutcome;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskResultException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.dispatch.FutureFailures;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/** Turns the record of a finished task into the value or the exception that its caller receives. Stateless. */
public record ResultDecoder(Supplier<TaskRegistry> registry, TaskCodec codec) {

    /** Completes the future with the outcome of the task. Throws nothing. */
    public <T> void complete(
            CompletableFuture<@Nullable T> result, TaskRecord record, Function<@Nullable Object, @Nullable T> cast) {
        try {
            switch (record.state()) {
                case SUCCEEDED -> result.complete(cast.apply(readResult(record)));
                case CANCELLED ->
                    result.completeExceptionally(new CancellationException("Task " + record + " was cancelled"));
                default -> result.completeExceptionally(FutureFailures.wrap(toException(record)));
            }
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(FutureFailures.wrap(e));
        }
    }

    private @Nullable Object readResult(TaskRecord record) {
        String json = record.result();
        try {
            return json == null ? null : codec.readStoredResult(definition(record), json);
        } catch (TaskResultException e) {
            // The codec has neither the id of the task nor the node.
            throw new TaskResultException(
                    String.valueOf(e.getMessage()), record.task(), record.id(), record.lastNode(), e.getCause());
        }
    }

    private TaskDefinition definition(TaskRecord record) {
        return registry.get()
                .find(record.task())
                .orElseThrow(() -> new HaException(
                        "Cannot deserialize the result of " + record + ", because this node has no task '"
                                + record.task() + "'. Read the result on a node that has the task."));
    }

    private Throwable toException(TaskRecord record) {
        TaskFailure failure = record.failure();
        if (failure == null) {
            return new HaException("Task " + record + " finished without a result");
        }
        String node = String.valueOf(record.lastNode());
        String message = "Task " + record + ": " + failure.message();
        return switch (failure.kind()) {
            case THREW, READ_ONLY -> readThrownException(record, failure, message, node);
            case TIMED_OUT -> new HaTaskTimeoutException(message, record.task(), record.id(), node, null);
            case OUTCOME_UNKNOWN -> new TaskOutcomeUnknownException(message, record.task(), record.id(), node, null);
            case EXPIRED, PARKED, UNREADABLE ->
                new HaTaskRejectedException(
                        message,
                        record.task(),
                        record.id(),
                        record.lastNode(),
                        record.attempts().isEmpty() ? TaskOutcome.NOT_RUN : TaskOutcome.MAY_HAVE_RUN);
        };
    }

    private Throwable readThrownException(TaskRecord record, TaskFailure failure, String message, String node) {
        String error = failure.error();
        return error == null
                ? new TaskException(message, record.task(), record.id(), node, TaskOutcome.RAN, null)
                : codec.readError(definition(record), error.getBytes(StandardCharsets.UTF_8), node)
                        .error();
    }
}

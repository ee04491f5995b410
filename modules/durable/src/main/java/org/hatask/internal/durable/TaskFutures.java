package org.hatask.internal.durable;

import static org.hatask.internal.durable.submit.CallChecker.requireArgument;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.hatask.HaTasks;
import org.hatask.internal.dispatch.FutureFailures;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.submit.ResultDecoder;
import org.hatask.internal.durable.submit.Submission;
import org.hatask.internal.durable.transaction.TransactionResult;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.execute.ContextFuture;
import org.hatask.internal.execute.StoredContext;
import org.jspecify.annotations.Nullable;

/** Creates the futures with which callers wait for durable tasks. Stateless. */
record TaskFutures(
        Submitter submitter, ResultDecoder decoder, CurrentMode mode, TaskCommands commands, Callbacks contexts) {

    /** Submits the call of a method that returns a future, and returns that future. */
    CompletableFuture<@Nullable Object> submit(Submission submission) {
        if (mode.get().staging() != null) {
            submitter.submitOrStage(List.of(submission));
            return resultOfUnreleasedChild(submission.call().task().name());
        }
        mode.get().refuseLostChild();
        String id = submitter.access().nextId();
        TransactionResult<@Nullable Object> result = new TransactionResult<>(
                id, contexts.forFutureOf(submission.call().task()));
        TransactionResult.rejectWaitsInTransaction(id);
        CompletableFuture<Void> stored = new CompletableFuture<>();
        TaskRecord record = submitter
                .submit(
                        List.of(submission),
                        () -> id,
                        () -> stored.complete(null),
                        error -> result.completeExceptionally(FutureFailures.wrap(error)))
                .get(0);
        // The task may be stored only after a commit, when the thread can have another context.
        Executor callbacks =
                mode.get().resultCallbacks(StoredContext.parse(record.context()).values());
        stored.thenRun(() -> completeWhenFinished(id, Function.identity(), result, callbacks));
        return result;
    }

    /** Implements {@link HaTasks#result}. */
    <T> CompletableFuture<@Nullable T> result(String taskId, Class<T> type) {
        requireArgument(taskId, "id of the task");
        requireArgument(type, "type of the result");
        if (mode.get().staging() != null && commands.explainUnreleased(taskId).isPresent()) {
            return resultOfUnreleasedChild(taskId);
        }
        CompletableFuture<@Nullable T> result = new TransactionResult<>(taskId, contexts);
        completeWhenFinished(taskId, type::cast, result, mode.get().resultCallbacks(null));
        return result;
    }

    /** Completes the future with the result or the failure of the task. Polling for the task stops if the caller cancels the future. */
    private <T> void completeWhenFinished(
            String taskId,
            Function<@Nullable Object, @Nullable T> cast,
            CompletableFuture<@Nullable T> result,
            Executor callbacks) {
        CompletableFuture<TaskRecord> finished = mode.get().resultFuture(taskId);
        finished.whenCompleteAsync(
                (record, error) -> {
                    if (record == null) {
                        result.completeExceptionally(FutureFailures.wrap(error));
                    } else {
                        decoder.complete(result, record, cast);
                    }
                },
                callbacks);
        ContextFuture.whenDone(result, (value, error) -> finished.cancel(false));
    }

    private static <T> CompletableFuture<@Nullable T> resultOfUnreleasedChild(String child) {
        String message = "The result of task " + child + " is not available here, because the children of a batch"
                + " start only after their parent has finished. Read the result from the BatchResult.";
        return CompletableFuture.failedFuture(FutureFailures.wrap(new IllegalStateException(message)));
    }
}

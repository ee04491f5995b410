package org.hatask.internal.dispatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.hatask.AllNodesException;
import org.hatask.TaskOutcome;
import org.hatask.internal.attempt.TaskObserver.CallResult;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Collects the results of one call of a task with the role {@code ALL}. The call has one {@link Execution} for each
 * member. Only the caller's thread uses an instance.
 */
final class AllNodesCall {

    private record Part(Node member, Execution execution, CompletableFuture<?> result) {}

    private final List<Part> parts = new ArrayList<>();

    void add(Node member, Execution execution, CompletableFuture<?> result) {
        parts.add(new Part(member, execution, result));
    }

    /** Blocks until every execution has finished, and throws {@link AllNodesException} if one has failed. */
    void await(TaskDefinition task, String taskId) {
        Map<String, Throwable> failures = new TreeMap<>();
        List<String> succeeded = new ArrayList<>();
        for (Part part : parts) {
            try {
                part.result().get();
                if (part.execution().hasSucceeded()) {
                    succeeded.add(part.member().id());
                }
            } catch (ExecutionException | CancellationException e) {
                // get() wraps a cancellation too, in a CancellationException with the message "get".
                failures.put(part.member().id(), Objects.requireNonNullElse(e.getCause(), e));
            } catch (InterruptedException e) {
                parts.forEach(each -> each.result().cancel(true));
                Thread.currentThread().interrupt();
                throw new CancellationException("The caller of task " + task + " (" + taskId + ") was interrupted");
            }
        }
        if (!failures.isEmpty()) {
            throw new AllNodesException(
                    "Task " + task + " (" + taskId + ") failed on " + failures.size() + " of " + parts.size()
                            + " nodes, and succeeded on " + succeeded + ". "
                            + failures.entrySet().stream()
                                    .map(failure -> failure.getKey() + ": " + failure.getValue())
                                    .collect(Collectors.joining("; ")),
                    task.name(),
                    taskId,
                    attempts() == 0 ? TaskOutcome.NOT_RUN : TaskOutcome.MAY_HAVE_RUN,
                    failures,
                    succeeded);
        }
    }

    /** Returns how the call ended, given the exception that the caller receives. */
    CallResult result(@Nullable Throwable error) {
        if (error instanceof CancellationException) {
            return CallResult.CANCELLED;
        }
        return error == null ? CallResult.SUCCEEDED : attempts() == 0 ? CallResult.NOT_RUN : CallResult.FAILED;
    }

    /** Returns the highest number of attempts on one member. */
    int attempts() {
        return parts.stream()
                .mapToInt(part -> part.execution().startedAttempts())
                .max()
                .orElse(0);
    }
}

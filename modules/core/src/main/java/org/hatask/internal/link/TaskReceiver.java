package org.hatask.internal.link;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.execute.Nesting;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.link.protocol.CallBody;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.Handshake.PeerId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.StringUtils;

/**
 * Validates the calls of other nodes and submits them to the executor. A call must match a registered task by name and signature. The
 * arguments are deserialized only when the task is executed. Stateless; runs on the thread that reads the link.
 *
 * @param registry called for every call, and must not block
 */
public record TaskReceiver(Supplier<TaskRegistry> registry, TaskCodec codec, TaskExecutor executor) {

    private static final Logger log = LoggerFactory.getLogger(TaskReceiver.class);

    /** Caps the timeout that a caller sends, so that deadlines on the monotonic clock cannot overflow. */
    private static final long MAX_TIMEOUT_MILLIS = TimeUnit.DAYS.toMillis(365);

    /**
     * Handles a call.
     *
     * @param slotListener used only if the caller has asked for the reports
     * @param responder called exactly once, either on this thread or later on an executor thread
     */
    void receive(Frame.Call call, PeerId caller, SlotListener slotListener, Consumer<Frame.CallResponse> responder) {
        try {
            admit(call, caller, slotListener, responder);
        } catch (RuntimeException e) {
            log.error(
                    "Unexpected error before the start of task {} {}#{} from node {}. The call is refused, so the caller "
                            + "can try another node. If this repeats, report the stack trace as a bug",
                    call.task(),
                    call.taskId(),
                    call.attempt(),
                    caller.nodeId(),
                    e);
            responder.accept(refused(call, Refusal.BUSY, "the node failed to admit the task; see the node's log"));
        }
    }

    private void admit(
            Frame.Call call, PeerId caller, SlotListener slotListener, Consumer<Frame.CallResponse> responder) {
        TaskDefinition task = registry.get().find(call.task()).orElse(null);
        if (task == null || !task.signature().text().equals(call.signature())) {
            responder.accept(refused(
                    call,
                    Refusal.UNKNOWN_TASK,
                    task == null
                            ? "the node has no task with this name"
                            : "the task has another signature: "
                                    + task.signature().text()));
            return;
        }
        // The placement is the task's group and key parameter, by which the caller chose the partition. A node whose
        // application version declares them differently can still send calls after it has dropped out of the cluster.
        String placement = call.headers().get(PendingCall.PLACEMENT);
        if (placement != null && !placement.equals(task.placement().text())) {
            responder.accept(refused(
                    call,
                    Refusal.UNKNOWN_TASK,
                    "the task is declared differently: "
                            + Placements.describe(task.placement().text())));
            return;
        }
        if (call.remainingMillis() <= 0) {
            responder.accept(refused(call, Refusal.TOO_LATE, "the call had already timed out when it arrived"));
            return;
        }
        long deadline =
                System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(call.remainingMillis(), MAX_TIMEOUT_MILLIS));
        CallBody body = CallBody.decode(call.arguments());
        String transactions = call.headers().get(PendingCall.TRANSACTIONS);
        Attempt attempt = new Attempt(
                task,
                call.taskId(),
                call.attempt(),
                task.placement().group().isEmpty()
                        ? Partition.CLUSTER
                        : new Partition(task.placement().group(), call.partition()),
                call.epoch(),
                task.direct().timeout(),
                deadline,
                call.headers().containsKey(PendingCall.INHERITED_DEADLINE),
                caller.nodeId(),
                body.context(),
                Trace.of(call.headers()),
                depth(call.headers()),
                new CallKeys(
                        call.headers().getOrDefault(PendingCall.KEY, ""),
                        call.headers().getOrDefault(PendingCall.ENCLOSING_KEYS, "")),
                transactions == null ? Set.of() : StringUtils.commaDelimitedListToSet(transactions),
                call.headers().containsKey(PendingCall.REPORT_SLOT) ? slotListener : null);
        CompletableFuture<Outcome> running = new CompletableFuture<>();
        // Attached before the start. Otherwise the link's thread would serialize the result of a fast task.
        running.whenComplete((outcome, error) -> responder.accept(toResponse(call, task, outcome, error)));
        try {
            executor.submitRemote(attempt, () -> codec.readArguments(task, body.arguments()), running::complete);
        } catch (RuntimeException | Error e) {
            // The attempt may have started, so report an unknown outcome and not a refusal.
            running.completeExceptionally(e);
        }
    }

    /** Returns how deeply a call is nested in other task calls, or 0 if the header is missing or malformed. */
    static int depth(Map<String, String> headers) {
        try {
            int depth = Integer.parseInt(headers.getOrDefault(PendingCall.DEPTH, "0"));
            return Math.max(0, Math.min(depth, Nesting.MAX_DEPTH));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    void cancel(Frame.Call call, String callerNode) {
        executor.attempts().cancel(call.taskId(), call.attempt(), "its caller " + callerNode + " stopped waiting");
    }

    void handBack(Frame.Call call) {
        executor.attempts().handBack(call.taskId(), call.attempt());
    }

    /** Cancels the calls of a caller that has left the cluster and can no longer receive responses. */
    void cancelOrphanedCalls(Collection<Frame.Call> calls) {
        Set<AttemptKey> orphaned = calls.stream()
                .map(call -> new AttemptKey(call.taskId(), call.attempt()))
                .collect(Collectors.toSet());
        executor.attempts()
                .stopForDepartedCaller(
                        attempt -> orphaned.contains(new AttemptKey(attempt.taskId(), attempt.number())));
    }

    private record AttemptKey(String taskId, int number) {}

    private Frame.CallResponse toResponse(
            Frame.Call call, TaskDefinition task, @Nullable Outcome outcome, @Nullable Throwable error) {
        long id = call.correlationId();
        try {
            return switch (outcome) {
                case Outcome.Succeeded succeeded -> new Frame.Result(id, codec.writeResult(task, succeeded.value()));
                case Outcome.Failed failed -> new Frame.Error(id, codec.writeError(task, failed));
                case Outcome.Refused(var refusal, var message, var retryAfter) ->
                    new Frame.Refused(id, refusal, Math.toIntExact(retryAfter.toMillis()), message);
                case Outcome.Unknown(var reason, var cause, long _) -> new Frame.Unknown(id, cause, reason);
                case Outcome.Cancelled _ -> new Frame.Cancelled(id);
                case Outcome.NotSent _, Outcome.Snoozed _, Outcome.Undecoded _ -> internalError(call, error);
                case null -> internalError(call, error);
            };
        } catch (RuntimeException | Error e) {
            log.error(
                    "Failed to serialize the result or exception of task {} {}#{}. The caller receives an unknown outcome"
                            + ", although the task has run. Check the type that the task returns or throws",
                    call.task(),
                    call.taskId(),
                    call.attempt(),
                    e);
            return new Frame.Unknown(
                    id, Outcome.Unknown.Cause.LOST, "the response could not be serialized; see the node's log");
        }
    }

    private static Frame.Unknown internalError(Frame.Call call, @Nullable Throwable error) {
        log.error(
                "Unexpected error in the execution of task {} {}#{}. The caller receives an unknown outcome"
                        + ": the task may have run. Check its effects before you repeat the call",
                call.task(),
                call.taskId(),
                call.attempt(),
                error);
        return new Frame.Unknown(
                call.correlationId(), Outcome.Unknown.Cause.LOST, "internal error; see the node's log");
    }

    private static Frame.Refused refused(Frame.Call call, Refusal refusal, String message) {
        log.debug("Refused task {} {}#{}: {}, {}", call.task(), call.taskId(), call.attempt(), refusal, message);
        return new Frame.Refused(call.correlationId(), refusal, 0, message);
    }
}

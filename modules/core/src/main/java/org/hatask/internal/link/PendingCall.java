package org.hatask.internal.link;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.jspecify.annotations.Nullable;

/** An attempt on its way, or the question what became of one. */
final class PendingCall {

    /** The header with what the application names of the caller's context. */
    static final String CONTEXT = "ha-context";

    /** The header with the depth of a nested call, as a decimal number. */
    static final String DEPTH = "ha-depth";

    /** The header with the placement by which the caller has chosen the partition. Only calls of a task with a group have it. */
    static final String PLACEMENT = "ha-placement";

    private final long id;
    private final Attempt attempt;
    private final byte @Nullable [] arguments;
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

    /** Whether the socket may have taken it. Written and read under the lock of the {@link Outbox}, or after its close. */
    private boolean written;

    /** The name under which the receiver has the task. Set before the call is queued. */
    private String taskName;

    private PendingCall(long id, Attempt attempt, byte @Nullable [] arguments) {
        this.id = id;
        this.attempt = attempt;
        this.taskName = attempt.task().name();
        this.arguments = arguments;
    }

    /**
     * @param id used by this process for nothing else
     */
    static PendingCall of(long id, Attempt attempt, byte[] arguments) {
        return new PendingCall(id, attempt, arguments);
    }

    /** Asks about the call that was sent with this id. */
    static PendingCall outcomeQuery(long id, Attempt attempt) {
        return new PendingCall(id, attempt, null);
    }

    /** Addresses the call to a node, which may have the task under a former name. */
    PendingCall addressTo(Node target) {
        taskName = attempt.task().nameOn(target);
        return this;
    }

    long id() {
        return id;
    }

    boolean isOutcomeQuery() {
        return arguments == null;
    }

    Attempt attempt() {
        return attempt;
    }

    CompletableFuture<Outcome> outcome() {
        return outcome;
    }

    /** @param traced whether it tells of the trace that it belongs to */
    Frame frame(boolean traced) {
        if (arguments == null) {
            return new Frame.Ask(id);
        }
        long remainingNanos = attempt.deadlineNanos() - System.nanoTime();
        return new Frame.Call(
                id,
                taskName,
                attempt.task().signature(),
                attempt.taskId(),
                attempt.number(),
                attempt.partition().number(),
                attempt.epoch(),
                // Rounded up, so that the last millisecond still counts.
                Math.floorDiv(remainingNanos + 999_999, 1_000_000L),
                headers(traced),
                arguments);
    }

    /** The caller's context always goes along, and comes first: of too many headers the last stay behind. */
    private Map<String, String> headers(boolean traced) {
        Map<String, String> trace = traced ? attempt.trace().headers() : Map.of();
        boolean hasGroup = !attempt.task().group().isEmpty();
        if (attempt.callerContext().isEmpty() && attempt.depth() == 0 && !hasGroup) {
            return trace;
        }
        Map<String, String> headers = new LinkedHashMap<>();
        if (hasGroup) {
            headers.put(PLACEMENT, attempt.task().placement());
        }
        if (attempt.depth() > 0) {
            headers.put(DEPTH, Integer.toString(attempt.depth()));
        }
        if (!attempt.callerContext().isEmpty()) {
            headers.put(CONTEXT, attempt.callerContext());
        }
        headers.putAll(trace);
        return headers;
    }

    void markWritten() {
        written = true;
    }

    boolean isWritten() {
        return written;
    }

    void completeNotSent(String reason) {
        outcome.complete(new Outcome.NotSent(reason));
    }

    /**
     * There is no connection.
     *
     * @param gone whether there is no process any more, so that there is nobody to ask either
     */
    void completeNotSent(String reason, boolean gone) {
        outcome.complete(gone && isOutcomeQuery() ? new Outcome.Unknown(reason, false) : new Outcome.NotSent(reason));
    }
}

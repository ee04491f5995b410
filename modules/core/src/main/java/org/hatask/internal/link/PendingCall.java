package org.hatask.internal.link;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.link.protocol.CallBody;
import org.hatask.internal.link.protocol.Frame;
import org.jspecify.annotations.Nullable;

/**
 * A task call to another node that has no outcome yet. Can also be an <em>outcome query</em>, which asks that node for
 * the outcome of an earlier call whose connection broke.
 */
final class PendingCall {

    /** The header with the nesting depth of a call that a task makes, as a decimal number. */
    static final String DEPTH = "ha-depth";

    /**
     * The header with the placement, which is the group and the key parameter by which the caller chose the partition.
     * Sent only for tasks with a group.
     */
    static final String PLACEMENT = "ha-placement";

    /** The header with {@link CallKeys#own}. Sent also if the task is not ordered, because a newer master may order the task. */
    static final String KEY = "ha-key";

    /** The header with {@link CallKeys#enclosing}. */
    static final String ENCLOSING_KEYS = "ha-enclosing-keys";

    /** The header with {@link Attempt#callerTransactions}, separated by commas. */
    static final String TRANSACTIONS = "ha-transactions";

    /** The header of a call whose caller has a {@link Attempt#slotListener}. Its value has no meaning. */
    static final String REPORT_SLOT = "ha-report-slot";

    /** The header of a call that {@linkplain Attempt#inheritsDeadline inherits its deadline}. Its value has no meaning. */
    static final String INHERITED_DEADLINE = "ha-inherited-deadline";

    private final long id;
    private final Attempt attempt;
    /** Null for an outcome query. */
    private final byte @Nullable [] arguments;

    private final CompletableFuture<Void> recall;
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

    /** Whether the call may have reached the socket. Accessed under the lock of the {@link Outbox}, or after the outbox is closed. */
    private boolean written;

    private PendingCall(long id, Attempt attempt, byte @Nullable [] arguments, CompletableFuture<Void> recall) {
        this.id = id;
        this.attempt = attempt;
        this.arguments = arguments;
        this.recall = recall;
    }

    /** Creates a call. The id must be unique within this process. */
    static PendingCall of(long id, Attempt attempt, byte[] arguments, CompletableFuture<Void> recall) {
        return new PendingCall(id, attempt, arguments, recall);
    }

    /** Creates a query for the outcome of the call that was sent with this id. */
    static PendingCall outcomeQuery(long id, Attempt attempt) {
        return new PendingCall(id, attempt, null, new CompletableFuture<>());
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

    /** Returns the future that completes when the caller wants the call back. */
    CompletableFuture<Void> recall() {
        return recall;
    }

    /** Returns the frame to send, with trace headers if {@code traced} is set. */
    Frame frame(boolean traced) {
        if (arguments == null) {
            return new Frame.Ask(id);
        }
        long remainingNanos = attempt.deadlineNanos() - System.nanoTime();
        return new Frame.Call(
                id,
                attempt.task().name(),
                attempt.task().signature().text(),
                attempt.taskId(),
                attempt.number(),
                attempt.partition().number(),
                attempt.epoch(),
                // Rounded up, so that the last millisecond still counts.
                Math.floorDiv(remainingNanos + 999_999, 1_000_000L),
                headers(traced),
                new CallBody(attempt.callerContext(), arguments).encode());
    }

    /** Returns the headers. The engine's own headers come first, because the encoder drops the last headers if there are too many. */
    private Map<String, String> headers(boolean traced) {
        CallKeys keys = attempt.keys();
        Map<String, String> headers = new LinkedHashMap<>();
        if (!attempt.task().placement().group().isEmpty()) {
            headers.put(PLACEMENT, attempt.task().placement().text());
        }
        if (attempt.depth() > 0) {
            headers.put(DEPTH, Integer.toString(attempt.depth()));
        }
        if (!keys.own().isEmpty()) {
            headers.put(KEY, keys.own());
        }
        if (!keys.enclosing().isEmpty()) {
            headers.put(ENCLOSING_KEYS, keys.enclosing());
        }
        if (!attempt.callerTransactions().isEmpty()) {
            headers.put(TRANSACTIONS, String.join(",", attempt.callerTransactions()));
        }
        if (attempt.slotListener() != null) {
            headers.put(REPORT_SLOT, "1");
        }
        if (attempt.inheritsDeadline()) {
            headers.put(INHERITED_DEADLINE, "1");
        }
        if (traced) {
            headers.putAll(attempt.trace().headers());
        }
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
     * Completes the call when no connection is available.
     *
     * @param gone whether the peer's process has exited; the outcome of a queried call then stays unknown
     */
    void completeNotSent(String reason, boolean gone) {
        outcome.complete(gone && isOutcomeQuery() ? new Outcome.Unknown(reason, false) : new Outcome.NotSent(reason));
    }
}

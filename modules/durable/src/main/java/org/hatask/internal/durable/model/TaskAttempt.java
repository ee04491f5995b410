package org.hatask.internal.durable.model;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.hatask.NodeLoss;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Describes one attempt of a durable task, which is one try to execute the method on one node. Times are truncated to
 * milliseconds. The components are stored in their order, as a JSON array.
 *
 * @param number the number of the attempt, from 1 and over the whole life of the task
 * @param node the id of the executing node
 * @param epoch the epoch of the master for a MASTER task, and otherwise 0
 * @param startedAt the time of the claim
 * @param endedAt when the attempt finished; null until then
 * @param end the outcome; null while the attempt runs
 * @param error the error message, the reason of a snooze, or null
 * @param onNodeLoss what happens to the task if the node is lost, as declared on the node of this attempt. The value is
 *     stored, because the node that handles the loss may run another version of the application. A
 *     {@linkplain Transitions#failOnNodeLoss commit} can change it
 * @param excused whether the loss of this attempt does not count as a node death (see {@link TaskFailure.Kind#PARKED}),
 *     because its node was shutting down or has survived, or because the task was claimed {@linkplain ClaimRequest#inAdvance in advance}
 * @param traceId the id of the attempt's trace; null without a tracer, and for an attempt that has succeeded or was lost
 */
public record TaskAttempt(
        int number,
        String node,
        long epoch,
        Instant startedAt,
        @Nullable Instant endedAt,
        @Nullable End end,
        @Nullable String error,
        NodeLoss onNodeLoss,
        boolean excused,
        @Nullable String traceId) {

    private static final int MAX_TRACE_ID = 100;

    /** Classifies the outcome of an attempt. */
    public enum End {
        /** The method returned. */
        SUCCEEDED,
        /** The method threw. */
        FAILED,
        /** The method asked to start again later. */
        SNOOZED,
        /** The attempt exceeded the task's timeout. */
        TIMED_OUT,
        /** HA Task stopped the attempt for a shutdown, a planned change of the master or a lost lease. */
        INTERRUPTED,
        /** The fence rejected a write of the attempt. This is an interruption, and is {@linkplain #reportedEnd reported} as one. */
        FENCED,
        /** The node was lost before recording an outcome. */
        LOST,
        /** A cancellation interrupted the attempt. */
        CANCELLED
    }

    public TaskAttempt {
        node = OneLine.of(node);
        error = error == null ? null : OneLine.of(error);
        traceId = traceId == null ? null : OneLine.of(traceId, MAX_TRACE_ID);
        Objects.requireNonNull(onNodeLoss);
        startedAt = StoredTimes.normalize(startedAt);
        endedAt = endedAt == null ? null : StoredTimes.normalize(endedAt);
    }

    /** Creates an attempt that has just started. */
    public static TaskAttempt started(int number, String node, long epoch, Instant now, NodeLoss onNodeLoss) {
        return new TaskAttempt(number, node, epoch, now, null, null, null, onNodeLoss, false, null);
    }

    /** Returns this attempt with an outcome, and with an error message unless that is null. */
    public TaskAttempt ended(Instant now, End outcome, @Nullable String message) {
        return new TaskAttempt(number, node, epoch, startedAt, now, outcome, message, onNodeLoss, excused, traceId);
    }

    /** Returns whether the attempt was interrupted or lost, and so has no outcome of its own. */
    public boolean wasInterruptedOrLost() {
        return end == End.INTERRUPTED || end == End.FENCED || end == End.LOST;
    }

    /** Returns the outcome as the API and the endpoint name it. */
    public @Nullable End reportedEnd() {
        return end == End.FENCED ? End.INTERRUPTED : end;
    }

    /** Returns this attempt as one whose loss does not count as a node death. */
    public TaskAttempt asExcused() {
        return new TaskAttempt(number, node, epoch, startedAt, endedAt, end, error, onNodeLoss, true, traceId);
    }

    /** Returns this attempt as one whose loss fails the task. */
    TaskAttempt failingOnNodeLoss() {
        return new TaskAttempt(number, node, epoch, startedAt, endedAt, end, error, NodeLoss.FAIL, excused, traceId);
    }

    /** Returns this attempt with the id of its trace. */
    public TaskAttempt withTraceId(String id) {
        return new TaskAttempt(number, node, epoch, startedAt, endedAt, end, error, onNodeLoss, excused, id);
    }

    /** Returns a new list of the earlier attempts that are kept, followed by this attempt with the next number. */
    public List<TaskAttempt> appendTo(List<TaskAttempt> earlier) {
        int next = earlier.isEmpty() ? 1 : earlier.get(earlier.size() - 1).number + 1;
        List<TaskAttempt> all = new ArrayList<>(earlier);
        all.add(new TaskAttempt(next, node, epoch, startedAt, endedAt, end, error, onNodeLoss, excused, traceId));
        if (all.size() > TaskRecord.MAX_ATTEMPTS_KEPT) {
            // Drops the second attempt, because the first one is always kept.
            all.remove(1);
        }
        return all;
    }
}

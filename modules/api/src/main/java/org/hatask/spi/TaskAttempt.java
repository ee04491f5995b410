package org.hatask.spi;

import java.time.Instant;
import java.util.Objects;
import org.hatask.NodeLoss;
import org.jspecify.annotations.Nullable;

/**
 * One try of a durable task.
 *
 * @param number from 1, over the whole life of the task
 * @param nodeId id of the node
 * @param epoch epoch of the master for a task for the master; 0 for others
 * @param startedAt just before the method was called
 * @param endedAt null while it runs
 * @param end what became of it; null while it runs
 * @param error in words; null where nothing went wrong
 * @param onNodeLoss as declared on the node of this attempt; the node that handles the loss may have another version of the task
 * @param excused whether the loss of this attempt does not count towards the poison limit, because its node was shutting down or
 *     has survived
 */
public record TaskAttempt(
        int number,
        String nodeId,
        long epoch,
        Instant startedAt,
        @Nullable Instant endedAt,
        @Nullable End end,
        @Nullable String error,
        NodeLoss onNodeLoss,
        boolean excused) {

    /** What became of an attempt. */
    public enum End {
        /** The method returned. */
        SUCCEEDED,
        /** The method threw. */
        FAILED,
        /** It took longer than the task's timeout. */
        TIMED_OUT,
        /** The engine stopped the attempt for a shutdown, a hand-over or a lost lease. */
        INTERRUPTED,
        /** The node was lost before it recorded an outcome. */
        LOST,
        /** It was interrupted by a cancellation. */
        CANCELLED
    }

    public TaskAttempt {
        nodeId = Values.oneLine(nodeId);
        error = error == null ? null : Values.oneLine(error);
        Objects.requireNonNull(onNodeLoss);
        startedAt = Values.time(startedAt);
        endedAt = endedAt == null ? null : Values.time(endedAt);
    }

    /** Creates an attempt that has just started. */
    public static TaskAttempt begun(int number, String nodeId, long epoch, Instant now, NodeLoss onNodeLoss) {
        return new TaskAttempt(number, nodeId, epoch, now, null, null, null, onNodeLoss, false);
    }

    /** Returns this attempt with an outcome, and with an error message unless that is null. */
    public TaskAttempt ended(Instant now, End how, @Nullable String message) {
        return new TaskAttempt(number, nodeId, epoch, startedAt, now, how, message, onNodeLoss, excused);
    }

    /** Returns whether the attempt was interrupted or lost, and so has no outcome of its own. */
    public boolean wasCutShort() {
        return end == End.INTERRUPTED || end == End.LOST;
    }
}

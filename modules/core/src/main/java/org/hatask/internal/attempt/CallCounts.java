package org.hatask.internal.attempt;

/**
 * Sums up the direct calls of one task that one node has executed within the window of the failure detection. The node sends these counts
 * in its heartbeats. A call that throws quickly is not counted, and a running call only once it is slow.
 *
 * @param basis what decides whether the slow calls count against the node
 * @param calls the successful and the slow calls
 * @param slowCalls the calls that have exceeded the task's {@code slowAfter}, or have timed out
 * @param totalNanos the sum of the times of the {@code calls}
 * @param maxNanos the longest of these times
 * @param longestUnsuccessfulNanos the age of the longest call that has not succeeded, including its wait. A running call counts however old it is
 */
public record CallCounts(
        String task,
        Basis basis,
        long calls,
        long successes,
        long slowCalls,
        long totalNanos,
        long maxNanos,
        long longestUnsuccessfulNanos) {

    /** The position of a constant is its code on the wire. */
    public enum Basis {
        /** The slow calls never count, because no other node runs the same kind of calls. Also stands for the codes of later versions. */
        NONE,
        /** The slow calls count if the other nodes need much less time. */
        COMPARISON,
        /** The slow calls always count, because the application has set {@code slowAfter}. */
        SLOW_AFTER
    }
}

package org.hatask.internal.execute;

import org.hatask.internal.cluster.Partition;

/**
 * One try of an execution on one node.
 *
 * @param task the task
 * @param taskId id of the execution, the same for all its attempts
 * @param number from 1
 * @param partition whose master executes it; the cluster's where it is for no group
 * @param epoch the epoch under which a task for the master runs; 0 for the others
 * @param deadlineNanos when it must be over, on this process's {@link System#nanoTime()}
 * @param callerNode id of the node whose call it is
 * @param callerContext what its caller's {@link CallerContext} has captured; empty for nothing
 * @param trace to which it belongs
 * @param depth how many tasks enclose the call; see {@link Nesting}
 */
public record Attempt(
        TaskDefinition task,
        String taskId,
        int number,
        Partition partition,
        long epoch,
        long deadlineNanos,
        String callerNode,
        String callerContext,
        Trace trace,
        int depth) {

    /** Creates an attempt that no task has called. */
    public Attempt(
            TaskDefinition task,
            String taskId,
            int number,
            Partition partition,
            long epoch,
            long deadlineNanos,
            String callerNode,
            String callerContext,
            Trace trace) {
        this(task, taskId, number, partition, epoch, deadlineNanos, callerNode, callerContext, trace, 0);
    }

    /** One that is for no group and belongs to no trace. */
    public Attempt(TaskDefinition task, String taskId, int number, long epoch, long deadlineNanos, String callerNode) {
        this(task, taskId, number, Partition.CLUSTER, epoch, deadlineNanos, callerNode, "", Trace.NONE);
    }

    /** The same, as part of a trace. */
    public Attempt withTrace(Trace other) {
        return other == trace
                ? this
                : new Attempt(
                        task, taskId, number, partition, epoch, deadlineNanos, callerNode, callerContext, other, depth);
    }

    /** The attempt in messages. */
    @Override
    public String toString() {
        return task.name() + " " + taskId + "#" + number;
    }
}

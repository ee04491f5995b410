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
 * @param argumentsHash a hash of the arguments of a direct call, set by the executing node; see {@link CallEstimates}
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
        int depth,
        int argumentsHash) {

    /** Creates an attempt without a hash of its arguments. */
    public Attempt(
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
        this(task, taskId, number, partition, epoch, deadlineNanos, callerNode, callerContext, trace, depth, 0);
    }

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

    /** The same for a caller with this context. */
    public Attempt by(String context) {
        return context.equals(callerContext)
                ? this
                : new Attempt(
                        task,
                        taskId,
                        number,
                        partition,
                        epoch,
                        deadlineNanos,
                        callerNode,
                        context,
                        trace,
                        depth,
                        argumentsHash);
    }

    /** The same, as part of a trace. */
    public Attempt in(Trace other) {
        return other == trace
                ? this
                : new Attempt(
                        task,
                        taskId,
                        number,
                        partition,
                        epoch,
                        deadlineNanos,
                        callerNode,
                        callerContext,
                        other,
                        depth,
                        argumentsHash);
    }

    /** Returns a copy with this hash of the arguments. */
    public Attempt withArgumentsHash(int hash) {
        return new Attempt(
                task, taskId, number, partition, epoch, deadlineNanos, callerNode, callerContext, trace, depth, hash);
    }

    /** The attempt in messages. */
    @Override
    public String toString() {
        return task.name() + " " + taskId + "#" + number;
    }
}

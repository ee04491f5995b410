package org.hatask.internal.attempt;

import java.time.Duration;
import java.util.Set;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * One try to execute a call on one node. A call is one invocation of a task, and has several attempts if it is retried.
 *
 * @param task the task to execute
 * @param taskId the id of the call, which is the same for all of its attempts
 * @param number the number of the attempt, starting at 1
 * @param partition the partition whose master executes the attempt; {@link Partition#CLUSTER} if the task has no group
 * @param epoch the epoch (the number of the mastership) under which a {@code MASTER} task runs; 0 for other tasks
 * @param timeout the task's timeout for this kind of attempt, which differs between direct calls and runs
 * @param deadlineNanos the deadline, on this process's {@link System#nanoTime()}
 * @param inheritsDeadline whether the deadline is that of the calling task, which has less time left than the timeout
 * @param callerNode the id of the calling node
 * @param callerContext the result of {@code CallerContext.capture} on the caller's thread; may be empty
 * @param trace the trace to which the attempt belongs
 * @param depth how many tasks enclose the call; see {@code Nesting}
 * @param keys the keys that determine the order of a direct call
 * @param callerTransactions the names of the transaction managers whose writable transactions enclose a direct call
 * @param slotListener receives the reports for a caller that counts the slots of the node; otherwise null
 * @param tasks how many durable tasks the attempt has joined, of which {@code taskId} names the first; otherwise 1
 */
public record Attempt(
        TaskDefinition task,
        String taskId,
        int number,
        Partition partition,
        long epoch,
        Duration timeout,
        long deadlineNanos,
        boolean inheritsDeadline,
        String callerNode,
        String callerContext,
        Trace trace,
        int depth,
        CallKeys keys,
        Set<String> callerTransactions,
        @Nullable SlotListener slotListener,
        int tasks) {

    /** Creates an attempt of a single call. */
    public Attempt(
            TaskDefinition task,
            String taskId,
            int number,
            Partition partition,
            long epoch,
            Duration timeout,
            long deadlineNanos,
            boolean inheritsDeadline,
            String callerNode,
            String callerContext,
            Trace trace,
            int depth,
            CallKeys keys,
            Set<String> callerTransactions,
            @Nullable SlotListener slotListener) {
        this(
                task,
                taskId,
                number,
                partition,
                epoch,
                timeout,
                deadlineNanos,
                inheritsDeadline,
                callerNode,
                callerContext,
                trace,
                depth,
                keys,
                callerTransactions,
                slotListener,
                1);
    }

    /** Creates an attempt of a direct call without a group, a caller context or a trace. */
    public Attempt(TaskDefinition task, String taskId, int number, long epoch, long deadlineNanos, String callerNode) {
        this(
                task,
                taskId,
                number,
                Partition.CLUSTER,
                epoch,
                task.direct().timeout(),
                deadlineNanos,
                /* inheritsDeadline= */ false,
                callerNode,
                "",
                Trace.NONE,
                0,
                CallKeys.NONE,
                Set.of(),
                null);
    }

    /** Creates an attempt of a durable task or a scheduled run, whose timeout starts at {@code nowNanos}. */
    public static Attempt ofRun(
            TaskDefinition task,
            String taskId,
            int number,
            Partition partition,
            long epoch,
            long nowNanos,
            String callerNode,
            String callerContext,
            Trace trace,
            int tasks) {
        Duration timeout = task.stored().timeout();
        long deadline = nowNanos + timeout.toNanos();
        return new Attempt(
                task,
                taskId,
                number,
                partition,
                epoch,
                timeout,
                deadline,
                /* inheritsDeadline= */ false,
                callerNode,
                callerContext,
                trace,
                0,
                CallKeys.NONE,
                Set.of(),
                null,
                tasks);
    }

    /**
     * Returns the outcome that each task of the attempt has. A joined run that has not succeeded only interrupts its tasks, which then
     * run alone. So the run is no evidence against the tasks or the node.
     */
    public Outcome ofEachTask(Outcome outcome) {
        return tasks == 1 || outcome instanceof Outcome.Succeeded
                ? outcome
                : Outcome.Unknown.interrupted("the joined run has not succeeded");
    }

    /** Describes the deadline for messages, as in {@code its timeout of 1m30s}. */
    public String deadlineText() {
        return inheritsDeadline ? "the deadline of the calling task" : "its timeout of " + Durations.format(timeout);
    }

    /** Returns this attempt as it is sent: as part of the given trace, and with the listener for its slot. */
    public Attempt observedBy(Trace newTrace, @Nullable SlotListener listener) {
        return new Attempt(
                task,
                taskId,
                number,
                partition,
                epoch,
                timeout,
                deadlineNanos,
                inheritsDeadline,
                callerNode,
                callerContext,
                newTrace,
                depth,
                keys,
                callerTransactions,
                listener,
                tasks);
    }

    /** Returns the task name, the id and the attempt number, for messages. */
    @Override
    public String toString() {
        return task.name() + " " + taskId + "#" + number;
    }
}

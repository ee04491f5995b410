package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.Set;
import org.hatask.HaTaskRejectedException;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Describes one direct call of a task, which is a call that is not stored as a durable task.
 *
 * @param callerContext the context that was captured from the caller's thread
 * @param localOnly whether only this node may execute the call
 * @param key the argument that selects the node or the partition, as text, or null if the task has no key
 * @param keys the keys that determine the order of the call
 * @param callerTransactions see {@link Attempt#callerTransactions}
 * @param depth how many tasks enclose the call
 * @param callerThread the id of the thread that has made the call
 * @param callerRemaining the remaining time of the calling task when it made the call, or null if the caller is not a task
 * @param memoryWait how long the caller has waited for {@link CallMemory}, which counts towards the timeout
 */
record Call(
        TaskDefinition task,
        String id,
        RetryPolicy retry,
        String callerContext,
        boolean localOnly,
        @Nullable String key,
        CallKeys keys,
        Set<String> callerTransactions,
        int depth,
        long callerThread,
        @Nullable Duration callerRemaining,
        Duration memoryWait) {

    /** Returns whether a task has made the call. */
    boolean isNested() {
        return depth > 0;
    }

    /** Returns the time after which the caller no longer needs a result, if the call has started at this time. */
    long deadline(long startedNanos) {
        // Half the range of nanoTime means no deadline in practice, and is still safe to subtract.
        return startedNanos + (callerRemaining == null ? Long.MAX_VALUE / 2 : callerRemaining.toNanos());
    }

    /** Returns the partition of the call. The result is not cached, because a group's partition count may change. */
    Partition partition(ClusterView view) {
        return view.partition(task.placement().group(), key);
    }

    Attempt attempt(ClusterView view, int number, NodeSearch.Window window) {
        Partition partition = partition(view);
        long epoch = task.placement().role() == Role.MASTER ? view.epoch(partition) : 0;
        return new Attempt(
                task,
                id,
                number,
                partition,
                epoch,
                task.direct().timeout(),
                window.deadline(),
                window.deadline() == deadline(window.calledAt()),
                view.self().id(),
                callerContext,
                Trace.NONE,
                depth,
                keys,
                callerTransactions,
                null);
    }

    /** Returns the start of a message about the call. */
    String label() {
        return "Task " + task + " (" + id + ")";
    }

    Action.Throw rejected(String message) {
        return new Action.Throw(new HaTaskRejectedException(message, task.name(), id));
    }

    Action.Throw noNode(String message) {
        return new Action.Throw(
                task.placement().role() == Role.MASTER
                        ? new NoMasterException(message, task.name(), id)
                        : new NoNodeAvailableException(message, task.name(), id));
    }
}

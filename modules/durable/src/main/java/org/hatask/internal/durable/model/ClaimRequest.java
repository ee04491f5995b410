package org.hatask.internal.durable.model;

import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.cluster.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * Describes the tasks that a worker requests from {@link TaskStore#claim}. {@link TaskStore} defines the terms
 * <em>worker</em> and <em>claim</em>.
 *
 * @param holder the worker and its node
 * @param tasks the task names that the worker may execute now, each with its conditions
 * @param barredIds the ids of the tasks that the worker must not get, because their earlier attempts hold too many of its slots
 * @param atMost the maximum number of tasks, at least 1
 * @param inAdvance whether the worker claims more tasks than it can start at once, so that some may briefly wait for a
 *     slot (the capacity to execute one task). The attempts are then excused, because their methods may never be called. A rerun is
 *     not excused, so that a task that crashes nodes is still parked
 * @param limits the limits in the cluster. A task is claimed only if all limits that list its name allow that
 * @param overdueBefore tasks that were due before this time are claimed first, oldest first and regardless of their priority; null to
 *     claim strictly by priority
 * @param maxNodeDeaths a task with more {@linkplain TaskRecord#nodeDeaths node deaths} is not claimed
 */
public record ClaimRequest(
        Lease holder,
        Map<String, Claimable> tasks,
        Set<String> barredIds,
        int atMost,
        boolean inAdvance,
        List<TaskLimit> limits,
        @Nullable Instant overdueBefore,
        int maxNodeDeaths) {

    /** A claim takes no further task once the stored values of its tasks have about this size. */
    public static final int MAX_BYTES = 2 << 20;

    /** An upper bound, with a margin, for the growth of a text by UTF-8, escapes and encryption. */
    private static final int MAX_BYTES_PER_CHARACTER = 8;

    public ClaimRequest {
        tasks = Map.copyOf(tasks);
        barredIds = Set.copyOf(barredIds);
        limits = List.copyOf(limits);
    }

    /**
     * Describes the tasks of one name that the worker may execute.
     *
     * @param epoch the epoch (the number that increases with every new master) under which the attempt starts, or 0 for
     *     none
     * @param others the ids of the other nodes to which the worker may leave a task that {@linkplain Avoidance avoids} its node
     * @param onNodeLoss what happens to a task if its node is lost, as declared on the worker's node
     * @param keyed whether the task has a {@link org.hatask.TaskKey} on the worker's node, so that its keys take turns
     * @param joins whether one run may handle several tasks of this name. The attempts are then excused like those of a claim
     *     {@linkplain ClaimRequest#inAdvance in advance}, because another task of the run may be the one that crashes the node
     */
    public record Claimable(long epoch, Set<String> others, NodeLoss onNodeLoss, boolean keyed, boolean joins) {

        public Claimable {
            others = Set.copyOf(others);
        }
    }

    /** Returns whether a requested task has a key or a limit, so that its claim depends on other tasks. */
    public boolean isControlled(String task) {
        Claimable wanted = tasks.get(task);
        return wanted != null
                && (wanted.keyed()
                        || limits.stream().anyMatch(limit -> limit.tasks().contains(task)));
    }

    /** Returns the limits that apply to any of these task names. */
    public List<TaskLimit> limitsOf(Set<String> names) {
        return limits.stream()
                .filter(limit -> !Collections.disjoint(limit.tasks(), names))
                .toList();
    }

    /** Returns the request for some of the names, and for at most this many tasks. */
    public ClaimRequest narrowedTo(Set<String> names, int count) {
        Map<String, Claimable> wanted = new HashMap<>(tasks);
        wanted.keySet().retainAll(names);
        return new ClaimRequest(
                holder, wanted, barredIds, count, inAdvance, limitsOf(names), overdueBefore, maxNodeDeaths);
    }

    /** Returns whether a claim of these tasks may have stopped at {@link #atMost} or at {@link #MAX_BYTES}, so that more may be due. */
    public boolean isFilledBy(List<TaskRecord> claimed) {
        return claimed.size() >= atMost || payloadLength(claimed) >= MAX_BYTES / MAX_BYTES_PER_CHARACTER;
    }

    /** Returns the sum of {@link TaskRecord#payloadLength}. */
    public static long payloadLength(List<TaskRecord> tasks) {
        return tasks.stream().mapToLong(TaskRecord::payloadLength).sum();
    }

    public boolean isOverdue(Instant dueAt) {
        return overdueBefore != null && dueAt.isBefore(overdueBefore);
    }

    /** Returns the rank of a due task. A higher rank starts first. */
    public int rank(TaskRecord task) {
        return isOverdue(task.dueAt()) ? Integer.MAX_VALUE : task.flow().priority();
    }

    /** Returns the order in which due tasks are claimed: overdue tasks first, then by priority, then by due time. */
    public Comparator<TaskRecord> order() {
        return Comparator.comparingInt(this::rank)
                .reversed()
                .thenComparing(TaskRecord::dueAt)
                .thenComparing(TaskRecord::id);
    }

    /**
     * Returns the task as claimed by the worker.
     *
     * @param task a task that is due, and whose name is in this request
     */
    public TaskRecord claim(TaskRecord task, Instant now) {
        Claimable wanted = Objects.requireNonNull(tasks.get(task.task()));
        TaskRecord claimed = task.claimedBy(holder, now, wanted.epoch(), wanted.onNodeLoss());
        boolean isRerun = task.state() == TaskState.PENDING && task.attempt() > 0;
        return excuses(wanted) && !isRerun
                ? claimed.edit(draft -> draft.editLastAttempt(TaskAttempt::asExcused))
                : claimed;
    }

    /** Returns whether the new attempts of a name are excused, except those of reruns. */
    public boolean excuses(Claimable wanted) {
        return inAdvance || wanted.joins();
    }

    /** Returns a new attempt of the worker, for a statement that claims tasks without reading them first. */
    public TaskAttempt newAttempt(Claimable wanted, Instant now) {
        return TaskAttempt.started(1, holder.nodeId(), wanted.epoch(), now, wanted.onNodeLoss());
    }
}

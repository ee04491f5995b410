package org.hatask.spi;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.NodeLoss;

/**
 * Describes the tasks that a worker requests from {@link TaskStore#claim}. {@link TaskStore} defines the terms
 * <em>worker</em> and <em>claim</em>.
 *
 * @param holder the worker and its node
 * @param tasks the task names that the worker may execute now, each with its conditions
 * @param leaveToOthers how long a due task whose last attempt ran on this node is reserved for other nodes, if any can
 *     execute the task
 * @param atMost the maximum number of tasks, at least 1
 * @param inAdvance whether the worker claims more tasks than it can start at once, so that some may briefly wait for a
 *     slot (the capacity to execute one task)
 */
public record ClaimRequest(
        Lease holder, Map<String, Claimable> tasks, Duration leaveToOthers, int atMost, boolean inAdvance) {

    public ClaimRequest {
        tasks = Map.copyOf(tasks);
    }

    /**
     * Describes the tasks of one name that the worker may execute.
     *
     * @param signature the signature of the method; a task with another signature is not claimed
     * @param epoch the epoch (the number that increases with every new master) under which the attempt starts, or 0 for
     *     none
     * @param others the ids of the other nodes that may execute the task
     * @param onNodeLoss what happens to a task if its node is lost, as declared on the worker's node
     */
    public record Claimable(String signature, long epoch, Set<String> others, NodeLoss onNodeLoss) {

        public Claimable {
            others = Set.copyOf(others);
        }
    }

    /** Returns whether the worker may claim the task, which must be due. */
    public boolean matches(TaskRecord task, Instant now) {
        Claimable wanted = tasks.get(task.task());
        boolean ranHere = holder.nodeId().equals(task.lastNode());
        return wanted != null
                && task.signature().equals(wanted.signature())
                && !(ranHere
                        && !wanted.others().isEmpty()
                        && task.dueAt().plus(leaveToOthers).isAfter(now));
    }

    /**
     * Returns the task as claimed by the worker, with the same version. The state is RUNNING if {@link #startsWithClaim} is true, and
     * otherwise LEASED.
     *
     * @param task a task that the request {@link #matches}
     * @throws IllegalStateException unless the task is PENDING or in RETRY_WAIT
     */
    public TaskRecord claim(TaskRecord task, Instant now) {
        TaskRecord leased = task.leasedTo(holder);
        Claimable wanted = wanted(task);
        return startsWithClaim(wanted) ? leased.started(now, wanted.epoch(), wanted.onNodeLoss()) : leased;
    }

    /**
     * Returns whether the claim may also record the start. A task that may wait for a slot and has {@link NodeLoss#FAIL} is only leased:
     * otherwise it would fail with its node although its method was never called.
     */
    public boolean startsWithClaim(Claimable wanted) {
        return !inAdvance || wanted.onNodeLoss() == NodeLoss.RERUN;
    }

    private Claimable wanted(TaskRecord task) {
        return Objects.requireNonNull(tasks.get(task.task()));
    }

    /** Returns the attempt that {@link #claim} adds to a new task, for a store that claims tasks without reading them first. */
    public TaskAttempt firstAttempt(Claimable wanted, Instant now) {
        return TaskAttempt.started(1, holder.nodeId(), wanted.epoch(), now, wanted.onNodeLoss());
    }
}

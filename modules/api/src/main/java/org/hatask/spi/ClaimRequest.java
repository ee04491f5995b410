package org.hatask.spi;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.NodeLoss;

/**
 * What a worker wants to begin.
 *
 * @param holder the worker and its node
 * @param tasks by name those that it may execute now
 * @param leaveToOthers for how long tasks that are due and whose last attempt was made on this node are left to others, where there are
 *     any
 * @param atMost how many tasks, at least 1
 * @param inAdvance whether some of them may have to wait for a place, for a moment
 */
public record ClaimRequest(
        Lease holder, Map<String, Claimable> tasks, Duration leaveToOthers, int atMost, boolean inAdvance) {

    public ClaimRequest {
        tasks = Map.copyOf(tasks);
    }

    /**
     * A task of this name.
     *
     * @param signature of its method; a task with another one is left
     * @param epoch under which it is begun; 0 for none
     * @param others ids of the other nodes that may execute it, too
     * @param onNodeLoss as the worker declares it
     */
    public record Claimable(String signature, long epoch, Set<String> others, NodeLoss onNodeLoss) {

        public Claimable {
            others = Set.copyOf(others);
        }
    }

    /** Whether the worker wants the task, which is due. */
    public boolean wants(TaskRecord task, Instant now) {
        Claimable wanted = tasks.get(task.task());
        boolean mine = holder.nodeId().equals(task.lastNode());
        return wanted != null
                && task.signature().equals(wanted.signature())
                && !(mine
                        && !wanted.others().isEmpty()
                        && task.dueAt().plus(leaveToOthers).isAfter(now));
    }

    /**
     * Returns the task as claimed by the worker: in its next attempt, if it {@link #startsWithClaim}.
     *
     * @param task one that it {@link #wants}
     */
    public TaskRecord give(TaskRecord task, Instant now) {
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

    /** The first attempt of a task. */
    public TaskAttempt firstAttempt(Claimable wanted, Instant now) {
        return TaskAttempt.begun(1, holder.nodeId(), wanted.epoch(), now, wanted.onNodeLoss());
    }
}

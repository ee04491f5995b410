package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import org.hatask.internal.dispatch.Rendezvous;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;

/**
 * Staggers the claims of several nodes, for a store in which concurrent claims of one task conflict.
 *
 * <p>Without turns, all nodes would try to claim the same due task at the same moment, and all writes but one would fail.
 */
public final class ClaimTurns {

    /** The delay after which every node may claim a task that is due. */
    public static final Duration MAX_DELAY = Duration.ofMillis(300);

    private ClaimTurns() {}

    /**
     * Returns the time from which the worker may claim the task. A hash of the task id orders the nodes, so each node is first for an equal
     * share of the tasks. The other nodes follow one by one, in case the earlier nodes have no free slot.
     *
     * @param task a task that {@linkplain ClaimRequest#matches matches} the request
     */
    public static Instant earliestClaimTime(ClaimRequest request, TaskRecord task) {
        Set<String> otherNodes =
                Objects.requireNonNull(request.tasks().get(task.task())).others();
        long hash = Rendezvous.hash(task.id());
        long ownScore = Rendezvous.score(hash, request.holder().nodeId());
        long earlierNodes = otherNodes.stream()
                .filter(node -> !node.equals(task.lastNode()) && Rendezvous.score(hash, node) > ownScore)
                .count();
        return task.dueAt().plus(MAX_DELAY.multipliedBy(earlierNodes).dividedBy(Math.max(1, otherNodes.size())));
    }
}

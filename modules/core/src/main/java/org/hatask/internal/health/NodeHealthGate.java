package org.hatask.internal.health;

import java.util.List;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Lets the dispatcher, which chooses the node for each task call, select healthy nodes before an attempt, and record
 * the outcome afterwards.
 *
 * <p>Implementations are thread-safe, fast and non-blocking, because every call uses them, including local calls. The
 * filter methods may return an empty list, and return the given list itself if all nodes pass.
 */
public interface NodeHealthGate {

    /** Returns the nodes that may get the next call. */
    List<Node> admitNodes(List<Node> nodes);

    /** Returns the reachable nodes, or all nodes if none is reachable. */
    List<Node> preferReachable(List<Node> nodes);

    /** Returns whether all slots of the task were taken at the last heartbeat of the node. */
    boolean isFull(Node node, String task);

    /** Records that a call has failed without running, because the node had no room for it in time. */
    void onRejection(Node node, String task, long now);

    /** Returns the health of a node. */
    NodeCondition condition(Node node);

    /** Returns why a node is slow, or null if it is neither slow now nor still reported. */
    @Nullable
    Slowness slowness(Node node);

    /**
     * Requests permission for an attempt on the chosen node, and starts tracking the attempt.
     *
     * @param slotUse null unless the caller counts the slots of the node
     * @param anyway whether the attempt must be allowed because there is no other node
     * @param now the current time in nanoseconds, on the monotonic clock of the attempts' deadlines
     * @return null if the node may not get a call now; never null if {@code anyway} is set
     */
    @Nullable
    AttemptPermit startAttempt(Node node, Attempt attempt, @Nullable SlotUse slotUse, boolean anyway, long now);

    /** Tracks a running attempt. Only the first call of {@link #complete} or {@link #abandon} has an effect. */
    interface AttemptPermit {

        /**
         * Records the outcome of the attempt.
         *
         * @param now the current time, on the same clock as at the start of the attempt
         */
        void complete(Outcome outcome, long now);

        /** Stops tracking the attempt without affecting the health of the node. */
        void abandon();
    }
}

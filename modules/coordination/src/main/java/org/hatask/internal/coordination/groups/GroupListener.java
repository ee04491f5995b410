package org.hatask.internal.coordination.groups;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Partition;

/** Hears of what this node is master of beside the cluster, in order, on the loop, which it must not block. */
public interface GroupListener {

    /**
     * This node became master of these.
     *
     * @param epochs by partition
     */
    void onGained(Map<Partition, Long> epochs);

    /**
     * It is not any more. What still runs for them must be told to stop.
     *
     * @param epochs by partition
     */
    void onLost(Map<Partition, Long> epochs, String cause);

    /**
     * Starts the hand-over of a partition. This node stays its master until the returned future completes.
     *
     * @return completes, with whatever, when no task of this partition runs or can start any more
     */
    CompletableFuture<?> onHandOver(Partition partition, long epoch);

    /** Whether a task of this partition runs that will not end soon, so that a move which can wait does. */
    boolean isBusy(Partition partition);

    /**
     * As {@link #onHandOver}, for a move that only spreads the work: no task is interrupted for it.
     *
     * @return completes soon, with whether no task of this partition runs any more; if one does, this node goes on leading
     */
    CompletableFuture<Boolean> onRebalance(Partition partition, long epoch);
}

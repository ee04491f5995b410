package org.hatask.internal.coordination.groups;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.store.Loop;

/**
 * Receives the changes of the partitions that this node owns, that is, of which this node is master. Called in order on the coordination
 * thread (the {@link Loop}); implementations must not block.
 */
public interface GroupListener {

    /**
     * Called when this node has become master of partitions.
     *
     * @param epochs the epoch of each gained partition
     */
    void onGained(Map<Partition, Long> epochs);

    /**
     * Called when this node has lost partitions. The listener must stop their running tasks.
     *
     * @param epochs the epoch of each lost partition
     */
    void onLost(Map<Partition, Long> epochs, String cause);

    /**
     * Starts the hand-over of a partition. This node stays master of the partition until the returned future completes.
     *
     * @return a future that completes, normally or exceptionally, when no task of the partition is running or can start
     */
    CompletableFuture<?> onHandOver(Partition partition, long epoch);

    /** Returns whether a long task of the partition is running, so that a move for load balancing should be postponed. */
    boolean isBusy(Partition partition);

    /**
     * Starts a hand-over for load balancing. Unlike {@link #onHandOver}, this method never interrupts a task.
     *
     * @return a future that completes soon, with true if no task of the partition is running. After false, this node stays master
     */
    CompletableFuture<Boolean> onRebalance(Partition partition, long epoch);
}

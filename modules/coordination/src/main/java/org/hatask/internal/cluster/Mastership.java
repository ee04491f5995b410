package org.hatask.internal.cluster;

import java.time.Duration;

/**
 * Reports whether this node is master. A mastership is a lease: it expires unless the node keeps renewing it in the coordination store.
 * Each call checks the lease at that moment. An epoch is a number that increases with every new master. Thread-safe and never blocks.
 */
public interface Mastership {

    /** Returns the epoch in which this node is master of the cluster, or 0 if this node is not master. */
    long heldEpoch();

    /** Returns the epoch in which this node is master of the partition, or 0 if this node is not the partition's master. */
    default long heldEpoch(Partition partition) {
        return partition.isCluster() ? heldEpoch() : 0;
    }

    /**
     * Returns whether tasks of the partition may start: the engine was notified of the gain, and the partition's tasks have not yet been
     * drained for a hand-over. Does not check the mastership; use {@link #heldEpoch(Partition)} for that.
     */
    default boolean admitsTasks(Partition partition) {
        return true;
    }

    /** Returns whether this node must execute no task, because its {@link Placements} conflict with those of a living node. */
    default boolean isRejected() {
        return false;
    }

    /** Returns the epochs to which the fences of earlier application versions must be raised before this node writes. */
    default FenceFloors fenceFloors() {
        return FenceFloors.NONE;
    }

    /** Returns whether this node is master of the cluster. */
    default boolean isHeld() {
        return heldEpoch() != 0;
    }

    /** Returns whether this node is master of the partition in the given epoch. */
    default boolean isHeld(Partition partition, long epoch) {
        return epoch != 0 && heldEpoch(partition) == epoch;
    }

    /**
     * Returns how long this node is guaranteed to stay master without another renewal. The result is zero if this node is not master or if
     * the implementation has no lease.
     */
    default Duration leaseRemaining() {
        return Duration.ZERO;
    }
}

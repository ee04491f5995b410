package org.hatask.internal.cluster;

import java.time.Duration;

/**
 * Whether this node is the master, judged by its lease at the moment of the question. Thread-safe, never blocks.
 */
public interface Mastership {

    /** Epoch of the mastership held now; 0 when none is held. */
    long heldEpoch();

    /** Epoch in which this node is master of that partition now; 0 when it is not. */
    default long heldEpoch(Partition partition) {
        return partition.isCluster() ? heldEpoch() : 0;
    }

    /** Returns whether tasks of that partition of a group may start: its gain was announced and it is not given away yet. */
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

    /** Whether this node is master. */
    default boolean isHeld() {
        return heldEpoch() != 0;
    }

    /** Whether this node is master in this epoch. */
    default boolean isHeld(long epoch) {
        return epoch != 0 && heldEpoch() == epoch;
    }

    /** Whether this node is master of that partition in this epoch. */
    default boolean isHeld(Partition partition, long epoch) {
        return epoch != 0 && heldEpoch(partition) == epoch;
    }

    /**
     * How long this node certainly stays master if nothing renews its lease any more; zero when it is not master, or there is
     * no lease.
     */
    default Duration leaseRemaining() {
        return Duration.ZERO;
    }
}

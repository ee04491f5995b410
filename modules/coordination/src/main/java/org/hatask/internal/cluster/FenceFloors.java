package org.hatask.internal.cluster;

import java.util.List;
import java.util.Map;

/**
 * The lowest epoch that may still write, for each partition that an earlier version of the application used. When a task moves to another
 * partition, the task's new master passes a different fence. The old fence must therefore be raised to its floor. Otherwise the old fence
 * would still accept a frozen node of the earlier version. No current or future master of a partition has an epoch below the partition's
 * floor.
 *
 * @param groups the floors of each group by partition number; the empty name stands for the master of the cluster
 */
public record FenceFloors(Map<String, List<Long>> groups) {

    /** No MASTER task has ever been moved or removed. */
    public static final FenceFloors NONE = new FenceFloors(Map.of());

    public FenceFloors {
        groups = Map.copyOf(groups);
    }

    /** Implemented by the context of a running task, through which a fence finds the floors of the task's cluster. */
    public interface FloorProvider {

        /** Returns the floors that were stored when this node was admitted. */
        FenceFloors fenceFloors();
    }
}

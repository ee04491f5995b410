package org.hatask.internal.cluster;

import java.util.List;
import java.util.Map;

/**
 * Holds the floor of each partition that an earlier version of the application used. A fence is a check in the database that rejects writes
 * of an older epoch, and a floor is the lowest epoch that may still write.
 *
 * <p>Each partition has its own fence. When a new version moves a task to another partition, the task's new master only raises the new
 * partition's fence. The old fence would still accept a node of the earlier version that resumes after a long pause, so the old fence must
 * be raised to its floor. This rejects no valid write, because no current or future master of a partition has an epoch below the
 * partition's floor.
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

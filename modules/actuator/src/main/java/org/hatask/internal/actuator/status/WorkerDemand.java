package org.hatask.internal.actuator.status;

import java.util.Map;

/**
 * Describes the work of this node that needs a node which accepts tasks. {@link MissingWorkers} reads the stored tasks that wait from the standstill.
 *
 * @param hasSchedules whether the application declares a schedule that runs once in the cluster
 * @param hasWaitingCalls whether direct calls wait for a task that no member may run
 * @param failedCalls for each task that no member may run, how many direct calls have failed since the start of this node
 */
public record WorkerDemand(boolean hasSchedules, boolean hasWaitingCalls, Map<String, Long> failedCalls) {

    public static final WorkerDemand NONE = new WorkerDemand(false, false, Map.of());
}

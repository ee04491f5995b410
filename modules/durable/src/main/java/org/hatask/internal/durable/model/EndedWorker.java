package org.hatask.internal.durable.model;

import java.time.Duration;

/**
 * Describes a worker that is no longer registered, for the recovery of its tasks.
 *
 * @param wasStopping whether the node had begun to shut down, so that no task has caused its loss
 * @param mayStillRun whether the node may only be cut off, and has not had to stop its tasks yet
 */
public record EndedWorker(String id, boolean wasStopping, boolean mayStillRun) {

    /** How long the store keeps an ended worker for the recovery of its tasks. */
    public static final Duration RETENTION = Duration.ofHours(1);
}

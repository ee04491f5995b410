package org.hatask.internal.durable.model;

import org.hatask.internal.text.OneLine;

/**
 * Identifies the worker that has claimed a task. The lease has no expiry time of its own: it is valid as long as the
 * worker is registered in the {@link TaskStore}.
 *
 * @param worker the id of the worker, see {@link WorkerStore#register}
 * @param nodeId the id of the worker's node
 */
public record Lease(String worker, String nodeId) {

    public Lease {
        worker = OneLine.of(worker);
        nodeId = OneLine.of(nodeId);
    }

    /** Returns the id of a worker. A process registers a new worker each time that it has lost its lease. */
    public static String workerId(String incarnation, long registration) {
        return incarnation + "." + registration;
    }

    /** Returns whether the worker belongs to the process with this incarnation. */
    public boolean belongsTo(String incarnation) {
        return worker.startsWith(incarnation + ".");
    }
}

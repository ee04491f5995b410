package org.hatask.spi;

/**
 * Identifies the worker that has claimed a task.
 *
 * @param worker the id of the worker, see {@link TaskStore#register}
 * @param nodeId the id of the worker's node
 */
public record Lease(String worker, String nodeId) {

    public Lease {
        worker = StoredValues.oneLine(worker);
        nodeId = StoredValues.oneLine(nodeId);
    }
}

package org.hatask.spi;

/**
 * Who has a task in hand.
 *
 * @param worker id of the worker, see {@link TaskStore#register}
 * @param nodeId id of its node
 */
public record Lease(String worker, String nodeId) {

    public Lease {
        worker = Values.oneLine(worker);
        nodeId = Values.oneLine(nodeId);
    }
}

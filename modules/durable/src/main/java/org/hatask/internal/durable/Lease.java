package org.hatask.internal.durable;

import org.hatask.internal.cluster.OneLine;

/**
 * Who has a task in hand.
 *
 * @param worker id of the worker, see {@link TaskStore#register}
 * @param nodeId id of its node
 */
public record Lease(String worker, String nodeId) {

    public Lease {
        worker = OneLine.of(worker);
        nodeId = OneLine.of(nodeId);
    }
}

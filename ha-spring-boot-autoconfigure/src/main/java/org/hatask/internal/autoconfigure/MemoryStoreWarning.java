package org.hatask.internal.autoconfigure;

import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once if a cluster of several nodes uses the memory task store, which the nodes cannot share. Runs on the single
 * thread that publishes cluster events.
 */
final class MemoryStoreWarning implements ClusterListener {

    private static final Logger log = LoggerFactory.getLogger(MemoryStoreWarning.class);

    private final Supplier<TaskRegistry> registry;
    private boolean warned;

    /**
     * Creates the listener.
     *
     * @param registry supplies the tasks of this node, which are available once the node has joined
     */
    MemoryStoreWarning(Supplier<TaskRegistry> registry) {
        this.registry = registry;
    }

    @Override
    public void viewChanged(ClusterView before, ClusterView after) {
        if (!warned
                && after.isJoined()
                && after.members().size() > 1
                && registry.get().all().stream().anyMatch(TaskDefinition::isStored)) {
            warned = true;
            log.warn(
                    "ha.task-store.type is memory, and the cluster has {} members. Each node keeps its own "
                            + "durable tasks, which no other node can take over and which are lost when the node stops."
                            + " Set ha.task-store.type to zookeeper or jdbc",
                    after.members().size());
        }
    }
}

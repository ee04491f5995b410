package org.hatask.internal.node;

import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.masteronly.MasterComponents;
import org.springframework.context.SmartLifecycle;

/**
 * Holds back the stored work and the {@code @MasterOnly} beans while Spring 7 pauses the cached context of a test. The node stays in its
 * cluster, because a node cannot start again. Running tasks continue.
 *
 * <p>In a shutdown, {@link NodeLifecycle} must stop first. This bean then no longer counts as running, so Spring does not stop it.
 */
public record ContextPause(TaskExecutor executor, MasterComponents components, ClusterState cluster)
        implements SmartLifecycle {

    @Override
    public void start() {
        components.resume();
        executor.setPaused(false);
    }

    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    public void stop(Runnable callback) {
        executor.setPaused(true);
        components.pause().thenRun(callback);
    }

    @Override
    public boolean isRunning() {
        return !executor.isPaused() && cluster.view().self().state() != NodeState.DRAINING;
    }
}

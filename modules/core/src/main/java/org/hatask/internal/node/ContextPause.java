package org.hatask.internal.node;

import org.hatask.internal.cluster.NodeState;
import org.springframework.context.SmartLifecycle;

/**
 * Holds back the stored work and the {@code @MasterOnly} beans while Spring 7 pauses the cached context of a test. The node stays in its
 * cluster, because a node cannot start again. Running tasks continue.
 *
 * <p>In a shutdown, {@link NodeLifecycle} must stop first. This bean then no longer counts as running, so Spring does not stop it.
 */
public record ContextPause(Engine engine) implements SmartLifecycle {

    @Override
    public void start() {
        engine.components().resume();
        engine.executor().setPaused(false);
    }

    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    public void stop(Runnable callback) {
        engine.executor().setPaused(true);
        engine.components().pause().thenRun(callback);
    }

    @Override
    public boolean isRunning() {
        return !engine.executor().isPaused()
                && engine.cluster().state().view().self().state() != NodeState.DRAINING;
    }
}

package org.hatask.internal.autoconfigure;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.lifecycle.MasterRole;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.Timeouts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays the startup until a standalone node ({@code ha.enabled=false}) has become master, so that the application
 * never sees a cluster without a master. This bean depends on the node lifecycle and therefore starts after the node.
 */
final class LoneNodeStart implements EngineLifecycle {

    private static final Logger log = LoggerFactory.getLogger(LoneNodeStart.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

    private final ClusterState cluster;
    private final MasterRole role;
    /** The single thread of the coordination store, which also runs the election. */
    private final Loop loop;

    private final CompletableFuture<Void> promoted = new CompletableFuture<>();
    private volatile boolean running;

    LoneNodeStart(ClusterState cluster, MasterRole role, Loop loop) {
        this.cluster = cluster;
        this.role = role;
        this.loop = loop;
    }

    @Override
    public void start() {
        log.info("ha.enabled=false (the default in a @SpringBootTest): this node is a cluster of its own. "
                + "It is the master and runs all schedules, regardless of other instances of the "
                + "application");
        loop.execute(this::checkPromoted);
        Timeouts.completeAfter(promoted, null, TIMEOUT.toNanos()).join();
        running = true;
    }

    private void checkPromoted() {
        if (role.isActive() && cluster.view().masterNode().isPresent()) {
            promoted.complete(null);
        } else if (!promoted.isDone()) {
            loop.schedule(POLL_INTERVAL, this::checkPromoted);
        }
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}

package org.hatask.internal.zookeeper;

import java.time.Duration;
import org.hatask.internal.coordination.store.SingleThreadLoop;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;

/**
 * Hosts a ZooKeeper server in this process, and retries until the server has started or this object is closed. A start
 * can fail for a while, for example because the port is in use. The thread {@code ha-zookeeper-server} owns the state,
 * including that of the subclasses.
 */
public abstract sealed class HostedServer implements AutoCloseable, Supervised permits DevelopmentServer, EnsemblePeer {

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

    private final SingleThreadLoop thread = new SingleThreadLoop("ha-zookeeper-server");
    private final Duration retryDelay;
    private volatile @Nullable EmbeddedZooKeeper server;
    private boolean closed;

    HostedServer(Duration retryDelay) {
        this.retryDelay = retryDelay;
    }

    /** Starts the server, or returns null if that is not possible now. */
    abstract @Nullable EmbeddedZooKeeper tryToStart();

    /** Releases the resources that {@link #tryToStart} has acquired, after a failed start or after the server has stopped. */
    void release() {}

    /** Starts trying to host the server, and returns at once. */
    public void start() {
        thread.execute(this::keepTrying);
    }

    private void keepTrying() {
        if (closed || isHosting()) {
            return;
        }
        server = tryToStart();
        if (!isHosting()) {
            release();
            thread.schedule(retryDelay, this::keepTrying);
        }
    }

    boolean isHosting() {
        return server != null;
    }

    /** Fails if the server has stopped by itself, which ZooKeeper does when one of the server's threads dies. */
    @Override
    public @Nullable String check() {
        EmbeddedZooKeeper current = server;
        return current != null && current.hasStopped() ? "the embedded ZooKeeper server has stopped" : thread.check();
    }

    private void stop() {
        EmbeddedZooKeeper running = server;
        server = null;
        if (running != null) {
            running.close();
        }
        release();
    }

    @Override
    public void close() {
        thread.executeAndWait(
                () -> {
                    closed = true;
                    stop();
                },
                CLOSE_WAIT);
        thread.close();
    }
}

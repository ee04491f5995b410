package org.hatask.internal.node;

import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.supervision.EngineLifecycle;
import org.springframework.context.SmartLifecycle;

/**
 * Closes the link port and the accepted links during a shutdown. The node has already left the cluster at that point, so
 * other nodes do not mistake a refused connection for a crash. The last web request, whose calls may need the links, has
 * finished. Outgoing links stay open until the beans that call tasks are destroyed.
 */
public final class LinkClosing implements EngineLifecycle {

    /**
     * The phase of Spring Boot's graceful shutdown. Higher phases stop first, and the web server stops 1024 phases
     * lower.
     */
    private static final int GRACEFUL_SHUTDOWN = SmartLifecycle.DEFAULT_PHASE - 1024;

    private final LinkTransport transport;
    private volatile boolean running;

    public LinkClosing(LinkTransport transport) {
        this.transport = transport;
    }

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
        transport.closeAccepted();
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return GRACEFUL_SHUTDOWN - 512;
    }
}

package org.hatask.internal.node;

import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.supervision.EngineLifecycle;
import org.springframework.context.SmartLifecycle;

/**
 * Closes incoming links, the WebSocket connections from other nodes, during a shutdown. This must happen before the web
 * server closes its connections, which would cut off responses in transit. The node has already left the cluster at
 * that point. Outgoing links stay open until the beans that call tasks are destroyed.
 */
public final class LinkClosing implements EngineLifecycle {

    /**
     * The phase of Spring Boot's graceful shutdown. Higher phases stop first, and the web server stops 1024 phases
     * lower.
     */
    private static final int GRACEFUL_SHUTDOWN = SmartLifecycle.DEFAULT_PHASE - 1024;

    private final int phase;
    private final LinkTransport transport;
    private volatile boolean running;

    private LinkClosing(int phase, LinkTransport transport) {
        this.phase = phase;
        this.transport = transport;
    }

    /** Closes the links after the last web request has finished, because the calls of a request may need the links. */
    public static LinkClosing afterRequests(LinkTransport transport) {
        return new LinkClosing(GRACEFUL_SHUTDOWN - 512, transport);
    }

    /**
     * Closes the links before the graceful shutdown, for a server that treats a link as a request and would wait for
     * the link to finish.
     */
    public static LinkClosing beforeRequestsEnd(LinkTransport transport) {
        return new LinkClosing(GRACEFUL_SHUTDOWN + 1, transport);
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
        return phase;
    }
}

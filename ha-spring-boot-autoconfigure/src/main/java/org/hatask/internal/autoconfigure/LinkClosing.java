package org.hatask.internal.autoconfigure;

import org.hatask.internal.link.LinkTransport;
import org.springframework.context.SmartLifecycle;

/**
 * Closes the links that other nodes opened, before the web server closes its connections, which would cut answers that are still on
 * their way. The node has left already. Its own links last until the beans that call tasks are destroyed.
 */
final class LinkClosing implements SmartLifecycle {

    /** Of Spring Boot's graceful shutdown of web servers, whose end lies another 1024 below. */
    private static final int GRACEFUL_SHUTDOWN = SmartLifecycle.DEFAULT_PHASE - 1024;

    private final int phase;
    private final LinkTransport transport;
    private volatile boolean running;

    private LinkClosing(int phase, LinkTransport transport) {
        this.phase = phase;
        this.transport = transport;
    }

    /** When the server has let its last request finish, whose calls may need them. */
    static LinkClosing afterRequests(LinkTransport transport) {
        return new LinkClosing(GRACEFUL_SHUTDOWN - 512, transport);
    }

    /** For a server that takes them for requests, and would wait for their end. */
    static LinkClosing beforeRequestsEnd(LinkTransport transport) {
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

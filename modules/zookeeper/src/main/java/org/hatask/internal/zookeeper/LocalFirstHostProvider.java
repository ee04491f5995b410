package org.hatask.internal.zookeeper;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.apache.zookeeper.client.HostProvider;

/**
 * Connects a node to the ZooKeeper server in its own process, and falls back to other servers only after a delay.
 *
 * <p>By default, ZooKeeper's client picks any server, and waits up to a second before trying the next one when that
 * server dies. If the master's process dies, its embedded server dies too. Nodes that were connected to that server
 * could then neither confirm the failure nor take over during that second.
 *
 * <p>The delay is needed because no server responds while the ZooKeeper servers elect their own leader. Without the
 * delay, a node would move to another server during such an election and stay there.
 *
 * <p>Used only by the client's connection thread.
 */
final class LocalFirstHostProvider implements HostProvider {

    /** The fallback starts after a third of the session timeout, which leaves enough time to reach another server. */
    private static final int FALLBACK_DIVISOR = 3;

    private static final Duration PAUSE = Duration.ofMillis(100);

    private final InetSocketAddress localServer;
    private final HostProvider allServers;
    private final Duration fallbackDelay;
    private final LongSupplier nanoTime;
    private boolean connecting;
    private long connectingSinceNanos;

    LocalFirstHostProvider(
            InetSocketAddress localServer, HostProvider all, Duration fallbackDelay, LongSupplier nanoTime) {
        this.localServer = localServer;
        this.allServers = all;
        this.fallbackDelay = fallbackDelay;
        this.nanoTime = nanoTime;
    }

    /**
     * Creates a provider with a fallback delay that fits the session timeout.
     *
     * @param ownServer the {@code host:port} of the server in this process
     */
    static HostProvider of(String ownServer, HostProvider all, int sessionTimeoutMillis) {
        return new LocalFirstHostProvider(
                HostLookup.addresses(ownServer).iterator().next(),
                all,
                Duration.ofMillis(sessionTimeoutMillis).dividedBy(FALLBACK_DIVISOR),
                System::nanoTime);
    }

    @Override
    public int size() {
        return allServers.size();
    }

    @Override
    public InetSocketAddress next(long spinDelay) {
        long now = nanoTime.getAsLong();
        if (!connecting) {
            connecting = true;
            connectingSinceNanos = now;
        } else if (now - connectingSinceNanos >= fallbackDelay.toNanos()) {
            return allServers.next(spinDelay);
        } else {
            // A client that has never been connected does not pause between attempts by itself.
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        return new InetSocketAddress(localServer.getHostString(), localServer.getPort());
    }

    @Override
    public void onConnected() {
        connecting = false;
        allServers.onConnected();
    }

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress current) {
        return allServers.updateServerList(servers, current);
    }
}

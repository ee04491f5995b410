package org.hatask.internal.zookeeper;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.apache.zookeeper.client.HostProvider;

/**
 * Has a node that hosts a server itself connect to that one, and to another only when it has had no answer there for a while.
 * ZooKeeper's client takes any server, and when that dies waits for up to a second before it takes the next: with the process
 * of a master goes its server, and nodes that were connected there could neither bear witness nor take over meanwhile. When
 * the quorum elects a leader no server answers, hence the patience: who went elsewhere then would stay there.
 *
 * <p>Used by one thread, that of the client's connection.
 */
final class LocalFirstHostProvider implements HostProvider {

    /** Of the session timeout: enough of it is left to go elsewhere. */
    private static final int FALLBACK_DIVISOR = 3;

    private static final Duration PAUSE = Duration.ofMillis(100);

    private final InetSocketAddress localServer;
    private final HostProvider all;
    private final Duration fallbackDelay;
    private final LongSupplier nanoTime;
    private boolean connecting;
    private long connectingSince;

    LocalFirstHostProvider(InetSocketAddress own, HostProvider all, Duration patience, LongSupplier nanoTime) {
        this.localServer = own;
        this.all = all;
        this.fallbackDelay = patience;
        this.nanoTime = nanoTime;
    }

    /** @param ownServer {@code host:port} */
    static HostProvider of(String ownServer, HostProvider all, int sessionTimeoutMillis) {
        return new LocalFirstHostProvider(
                HostLookup.addresses(ownServer).iterator().next(),
                all,
                Duration.ofMillis(sessionTimeoutMillis).dividedBy(FALLBACK_DIVISOR),
                System::nanoTime);
    }

    @Override
    public int size() {
        return all.size();
    }

    @Override
    public InetSocketAddress next(long spinDelay) {
        long now = nanoTime.getAsLong();
        if (!connecting) {
            connecting = true;
            connectingSince = now;
        } else if (now - connectingSince >= fallbackDelay.toNanos()) {
            return all.next(spinDelay);
        } else {
            // Who has never been connected would not wait between two tries.
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        return new InetSocketAddress(localServer.getHostString(), localServer.getPort());
    }

    @Override
    public void onConnected() {
        connecting = false;
        all.onConnected();
    }

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress current) {
        return all.updateServerList(servers, current);
    }
}

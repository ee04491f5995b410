package org.hatask.internal.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.curator.utils.ZookeeperFactory;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.ZooKeeper.States;
import org.apache.zookeeper.client.HostProvider;
import org.hatask.internal.supervision.HeapGuard;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects and repairs a ZooKeeper client whose threads were damaged by an {@code OutOfMemoryError}. The engine's own
 * threads pause while the heap is exhausted (see {@link HeapGuard}), but ZooKeeper's and Curator's threads do not.
 *
 * <p>To find those threads, this class creates the handles of one Curator client. A <em>handle</em> is one
 * {@link ZooKeeper} object, with one session, a send thread and an event thread. The engine's supervisor calls
 * {@link #check} once a second:
 *
 * <ul>
 *   <li>If a thread of the handle has died, this class expires the session, and Curator opens a new one.
 *   <li>If the threads survived an exhausted heap, they may have dropped an event. The handle reconnects within its session, which makes
 *       every cache reload its data.
 *   <li>If Curator does not replace a closed handle or report a connection, Curator's thread has died or hangs. That cannot be repaired.
 * </ul>
 *
 * <p>The supervisor's thread owns the fields that are not volatile.
 */
final class ClientSupervisor implements ZookeeperFactory, ConnectionStateListener, Supervised {

    private static final Logger log = LoggerFactory.getLogger(ClientSupervisor.class);

    private final BiFunction<String, Integer, HostProvider> hostProviderFactory;
    private final @Nullable ServerLogin login;

    private volatile @Nullable Handle handle;
    /** Whether the handle has lost a connection and Curator has not reported a new one since. */
    private volatile boolean awaitsCuratorReconnect;

    private final RepairTimer repairTimer = new RepairTimer();
    private @Nullable Handle lastCheckedHandle;
    private int overdueChecks;

    /**
     * Creates a supervisor for one Curator client.
     *
     * @param hostProviderFactory chooses the servers for a connect string and a session timeout in milliseconds
     * @param login the credentials for embedded servers, or null
     */
    ClientSupervisor(BiFunction<String, Integer, HostProvider> hostProviderFactory, @Nullable ServerLogin login) {
        this.login = login;
        this.hostProviderFactory = hostProviderFactory;
    }

    @Override
    public ZooKeeper newZooKeeper(
            String connectString, int sessionTimeout, Watcher curatorWatcher, boolean canBeReadOnly)
            throws IOException {
        Handle created = new Handle(curatorWatcher, hostProviderFactory.apply(connectString, sessionTimeout));
        ZooKeeper zooKeeper = login == null
                ? new ZooKeeper(connectString, sessionTimeout, created, canBeReadOnly, created)
                : new ZooKeeper(
                        connectString, sessionTimeout, created, 0, login.nodePassword(), canBeReadOnly, created);
        created.zooKeeper = zooKeeper;
        handle = created;
        return zooKeeper;
    }

    @Override
    public void stateChanged(CuratorFramework client, ConnectionState state) {
        if (state.isConnected()) {
            awaitsCuratorReconnect = false;
        }
    }

    @Override
    public @Nullable String check() {
        Handle current = handle;
        ZooKeeper zooKeeper = current == null ? null : current.zooKeeper;
        if (current == null || zooKeeper == null) {
            return null;
        }
        if (hasDied(current.sendThread) || hasDied(current.eventThread)) {
            expire(current, zooKeeper);
        } else if (repairTimer.isDue()) {
            reconnect(zooKeeper);
        }
        // A working Curator replaces a closed handle and reports a new connection at once, without a server.
        // If either step stays undone for many checks, Curator's thread has died or hangs.
        boolean overdue = zooKeeper.getState() == States.CLOSED || awaitsCuratorReconnect && current.connected;
        overdueChecks = overdue && current == lastCheckedHandle ? overdueChecks + 1 : 0;
        lastCheckedHandle = current;
        return overdueChecks >= STALL_CHECKS ? "Curator no longer follows the ZooKeeper connection" : null;
    }

    private static boolean hasDied(@Nullable Thread thread) {
        return thread != null && !thread.isAlive();
    }

    /**
     * Expires the session on this side only, as Curator does after a long outage. The server ends the session after its timeout, so no
     * other node becomes master while a lease of this node is still valid.
     */
    private static void expire(Handle dead, ZooKeeper zooKeeper) {
        if (dead.finalEventDelivered) {
            return; // Both threads also end when a handle ends regularly.
        }
        if (zooKeeper.getState().isAlive()) {
            log.error(
                    "A thread of the ZooKeeper client has died. This node abandons the session and opens a new one by itself."
                            + " It loses any mastership and rejoins the cluster");
        }
        zooKeeper.getTestable().injectSessionExpiration();
        if (hasDied(dead.eventThread)) {
            dead.deliver(new WatchedEvent(EventType.None, KeeperState.Expired, null));
        }
    }

    private static void reconnect(ZooKeeper zooKeeper) {
        try {
            zooKeeper.getTestable().closeSocket();
            // The client detects the closed socket only when sending a request.
            zooKeeper.exists("/", false, (code, path, context, stat) -> {}, null);
        } catch (IOException e) {
            log.debug("The connection to ZooKeeper was already closed", e);
        }
    }

    /** Finds the two threads of a handle through the callbacks that they run. */
    private final class Handle implements Watcher, HostProvider {

        private final Watcher curatorWatcher;
        private final HostProvider servers;

        private volatile @Nullable ZooKeeper zooKeeper;
        private volatile @Nullable Thread sendThread;
        private volatile @Nullable Thread eventThread;
        private volatile boolean finalEventDelivered;
        /** Tracked from the events, because the handle's own state stays CONNECTED during the lookup of the next server. */
        private volatile boolean connected;

        Handle(Watcher curatorWatcher, HostProvider servers) {
            this.curatorWatcher = curatorWatcher;
            this.servers = servers;
        }

        @Override
        public void process(WatchedEvent event) {
            eventThread = Thread.currentThread();
            HeapGuard.awaitAvailable();
            deliver(event);
        }

        void deliver(WatchedEvent event) {
            KeeperState state = event.getState();
            if (state == KeeperState.Expired) {
                if (finalEventDelivered) {
                    return; // Curator would close the next handle.
                }
                awaitClosed();
            }
            if (state == KeeperState.SyncConnected) {
                connected = true;
            } else if (state == KeeperState.Disconnected || state == KeeperState.Expired) {
                connected = false;
                if (this == handle) {
                    awaitsCuratorReconnect = true;
                }
            }
            curatorWatcher.process(event);
            if (state == KeeperState.Expired || state == KeeperState.Closed || state == KeeperState.AuthFailed) {
                finalEventDelivered = true;
            }
        }

        /**
         * Waits until the handle is marked closed, which happens after an injected expiration is queued. If Curator closed the handle
         * in between, Curator would wait forever for a send thread that has died.
         */
        private void awaitClosed() {
            ZooKeeper current = zooKeeper;
            while (current != null && current.getState().isAlive() && hasDied(sendThread)) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
            }
        }

        @Override
        public InetSocketAddress next(long spinDelay) {
            sendThread = Thread.currentThread();
            return servers.next(spinDelay);
        }

        @Override
        public int size() {
            return servers.size();
        }

        @Override
        public void onConnected() {
            servers.onConnected();
        }

        @Override
        public boolean updateServerList(Collection<InetSocketAddress> all, InetSocketAddress current) {
            return servers.updateServerList(all, current);
        }
    }
}

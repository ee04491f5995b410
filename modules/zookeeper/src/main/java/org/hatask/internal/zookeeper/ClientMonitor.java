package org.hatask.internal.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.UnresolvedAddressException;
import java.util.Collection;
import java.util.function.Function;
import javax.security.auth.login.Configuration;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.curator.utils.ZookeeperFactory;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.ZooKeeper.States;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;

/**
 * Detects a ZooKeeper client that cannot continue, because one of its threads has died or Curator's thread hangs. Such a
 * client would otherwise look like an unreachable server forever.
 *
 * <p>To find the threads, this class creates the handles of one Curator client. A <em>handle</em> is one
 * {@link ZooKeeper} object, with one session, a send thread and an event thread.
 *
 * <p>The supervisor's thread owns the fields that are not volatile.
 */
final class ClientMonitor implements ZookeeperFactory, ConnectionStateListener, Supervised {

    private final Function<String, HostProvider> hostProviderFactory;
    private final @Nullable ServerLogin login;

    private volatile @Nullable Handle handle;
    /** Whether the handle has lost a connection and Curator has not reported a new one since. */
    private volatile boolean awaitsCuratorReconnect;

    private @Nullable Handle lastCheckedHandle;
    private int overdueChecks;

    /**
     * Creates a monitor for one Curator client.
     *
     * @param hostProviderFactory chooses the servers for a connect string
     * @param login the credentials for the development server, or null
     */
    ClientMonitor(Function<String, HostProvider> hostProviderFactory, @Nullable ServerLogin login) {
        this.login = login;
        this.hostProviderFactory = hostProviderFactory;
    }

    @Override
    public ZooKeeper newZooKeeper(
            String connectString, int sessionTimeout, Watcher curatorWatcher, boolean canBeReadOnly)
            throws IOException {
        Handle created = new Handle(curatorWatcher, hostProviderFactory.apply(connectString));
        ZKClientConfig config = newConfig();
        ZooKeeper zooKeeper = login == null
                ? new ZooKeeper(connectString, sessionTimeout, created, canBeReadOnly, created, config)
                : new ZooKeeper(
                        connectString,
                        sessionTimeout,
                        created,
                        0,
                        login.nodePassword(),
                        canBeReadOnly,
                        created,
                        config);
        created.zooKeeper = zooKeeper;
        handle = created;
        return zooKeeper;
    }

    /**
     * Turns SASL off unless the JAAS configuration has a section for the client. SASL looks up the server's name before each
     * connection, so a silent name server would cost the session.
     */
    private static ZKClientConfig newConfig() {
        ZKClientConfig config = new ZKClientConfig();
        String section = config.getProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, "Client");
        try {
            if (Configuration.getConfiguration().getAppConfigurationEntry(section) == null) {
                config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "false");
            }
        } catch (SecurityException | IllegalArgumentException unreadable) {
            // ZooKeeper's client reports the JAAS configuration that it cannot read.
        }
        return config;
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
        if (current == null || current.zooKeeper == null) {
            return null;
        }
        // Both threads also end with their session. A working Curator then replaces the handle at once, without a
        // server, and it reports a new connection at once. So only a lasting condition is a failure.
        boolean ended = hasDied(current.sendThread) || hasDied(current.eventThread);
        boolean overdue = ended || (awaitsCuratorReconnect && current.connected);
        overdueChecks = overdue && !isLoginRefused() && current == lastCheckedHandle ? overdueChecks + 1 : 0;
        lastCheckedHandle = current;
        if (overdueChecks < STALL_CHECKS) {
            return null;
        }
        return ended
                ? "a thread of the ZooKeeper client has died"
                : "Curator no longer follows the ZooKeeper connection";
    }

    /** Returns whether a server has refused the login. The handle has then ended, and Curator does not replace it. Thread-safe. */
    boolean isLoginRefused() {
        Handle current = handle;
        ZooKeeper zooKeeper = current == null ? null : current.zooKeeper;
        return zooKeeper != null && zooKeeper.getState() == States.AUTH_FAILED;
    }

    private static boolean hasDied(@Nullable Thread thread) {
        return thread != null && !thread.isAlive();
    }

    /** Finds the two threads of a handle through the callbacks that they run. */
    private final class Handle implements Watcher, HostProvider {

        private final Watcher curatorWatcher;
        private final HostProvider servers;

        private volatile @Nullable ZooKeeper zooKeeper;
        private volatile @Nullable Thread sendThread;
        private volatile @Nullable Thread eventThread;
        /** Tracked from the callbacks, because the handle's own state stays CONNECTED during the lookup of the next server. */
        private volatile boolean connected;

        Handle(Watcher curatorWatcher, HostProvider servers) {
            this.curatorWatcher = curatorWatcher;
            this.servers = servers;
        }

        @Override
        public void process(WatchedEvent event) {
            eventThread = Thread.currentThread();
            KeeperState state = event.getState();
            if (state == KeeperState.SyncConnected) {
                connected = true;
            } else if (state == KeeperState.Disconnected || state == KeeperState.Expired) {
                connected = false;
                if (this == handle) {
                    awaitsCuratorReconnect = true;
                }
            }
            curatorWatcher.process(event);
        }

        @Override
        public InetSocketAddress next(long spinDelay) {
            sendThread = Thread.currentThread();
            InetSocketAddress server = servers.next(spinDelay);
            if (server.isUnresolved()) {
                // The client then tries the next server. Its socket would log an error at every attempt.
                throw new UnresolvedAddressException();
            }
            return server;
        }

        @Override
        public int size() {
            return servers.size();
        }

        @Override
        public void onConnected() {
            connected = true; // The event thread may be blocked, because Curator logs on it.
            servers.onConnected();
        }

        @Override
        public boolean updateServerList(Collection<InetSocketAddress> all, InetSocketAddress current) {
            return servers.updateServerList(all, current);
        }
    }
}

package org.hatask.internal.zookeeper;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.hatask.internal.cluster.Coordination.Connectivity;
import org.hatask.internal.coordination.Store;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the connection state and the current session of the Curator client of {@link ZooKeeperStore}. A session
 * survives a short interruption of the connection. Only Curator's connection thread writes the state. That thread also
 * calls the listeners, so they must not block.
 */
final class ZooKeeperConnection {

    private static final Logger log = LoggerFactory.getLogger(ZooKeeperConnection.class);

    private final CuratorFramework client;
    private final Duration tickTime;
    private final Function<String, List<ACL>> acl;
    private final List<Store.SessionListener> listeners = new CopyOnWriteArrayList<>();
    /**
     * Counts the interruptions. Starts at 1, so that a new session, which starts at 0, is not
     * {@linkplain ZooKeeperSession#isConfirmed confirmed} yet.
     */
    private final AtomicInteger interruptions = new AtomicInteger(1);

    private final PendingRequests requests = new PendingRequests();

    private volatile Connectivity state = Connectivity.CONNECTING;

    /** The latest session, even while disconnected. Owned by the connection thread. */
    private @Nullable ZooKeeperSession lastSession;

    private volatile @Nullable ZooKeeperSession session;

    ZooKeeperConnection(CuratorFramework client, Duration tickTime, Function<String, List<ACL>> acl) {
        this.client = client;
        this.tickTime = tickTime;
        this.acl = acl;
        client.getConnectionStateListenable().addListener((ignored, newState) -> stateChanged(newState));
    }

    void addListener(Store.SessionListener listener) {
        listeners.add(listener);
    }

    CuratorFramework client() {
        return client;
    }

    PendingRequests requests() {
        return requests;
    }

    Connectivity state() {
        return state;
    }

    /** Returns the session, or null while disconnected. */
    @Nullable
    ZooKeeperSession session() {
        return session;
    }

    private void stateChanged(ConnectionState newState) {
        switch (newState) {
            case CONNECTED, RECONNECTED -> connected();
            case SUSPENDED -> {
                interrupted(Connectivity.SUSPENDED);
                listeners.forEach(Store.SessionListener::onInterrupted);
            }
            case LOST -> {
                interrupted(Connectivity.LOST);
                lastSession = null;
                listeners.forEach(Store.SessionListener::onInterrupted);
                listeners.forEach(Store.SessionListener::onSessionLost);
            }
            case READ_ONLY -> log.trace("Ignoring the state READ_ONLY, because read-only connections are not enabled");
        }
    }

    private void interrupted(Connectivity newState) {
        interruptions.incrementAndGet();
        session = null;
        state = newState;
    }

    private void connected() {
        ZooKeeperSession current;
        try {
            ZooKeeper zooKeeper = client.getZookeeperClient().getZooKeeper();
            current = lastSession != null && lastSession.id() == zooKeeper.getSessionId()
                    ? lastSession
                    : new ZooKeeperSession(zooKeeper, tickTime, acl, interruptions, requests);
        } catch (Exception e) {
            // The connection is already lost again. Curator reports the next state shortly.
            log.debug("The connection to ZooKeeper was lost immediately after connecting", e);
            return;
        }
        lastSession = current;
        session = current;
        state = Connectivity.CONNECTED;
        listeners.forEach(listener -> listener.onConnected(current));
    }
}

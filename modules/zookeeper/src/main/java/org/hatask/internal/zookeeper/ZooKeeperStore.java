package org.hatask.internal.zookeeper;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.store.AbstractCoordinationStore;
import org.hatask.internal.coordination.store.CandidateQueue;
import org.hatask.internal.coordination.store.CoordinationProblems;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.SingleThreadLoop;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the coordination {@link CoordinationStore}, in which nodes register as members and elect a master, on ZooKeeper. One
 * client holds the session of this node. {@link #start()} never waits for ZooKeeper, and connection attempts
 * are repeated without limit.
 *
 * <p>Add all listeners before {@link #start()}, and close them before {@link #close()}. Curator's connection thread
 * writes the status without a lock, because that thread also logs, and an appender may block.
 */
public final class ZooKeeperStore extends AbstractCoordinationStore implements Coordination, Supervised {

    private static final Logger log = LoggerFactory.getLogger(ZooKeeperStore.class);
    private static final String LOGIN_PROBLEM = "login";
    private static final Duration OUTAGE_REMINDER_INTERVAL = Duration.ofSeconds(60);

    private static final List<ACL> SHARED_ACL = List.of(
            new ACL(ZooDefs.Perms.ALL, ZooDefs.Ids.AUTH_IDS),
            new ACL(ZooDefs.Perms.CREATE | ZooDefs.Perms.READ, ZooDefs.Ids.ANYONE_ID_UNSAFE));

    private final ZooKeeperSettings settings;
    private final List<ACL> acl;
    private final SingleThreadLoop loop = new SingleThreadLoop("ha-coordination");
    private final SingleThreadLoop callbacks = new SingleThreadLoop("ha-zookeeper-callback");
    private final ClientMonitor clientMonitor;
    private final CuratorFramework client;
    private final PendingRequests requests = new PendingRequests();

    /** Starts at 1, so that a new session, which starts at 0, is not {@linkplain ZooKeeperSession#isConfirmed confirmed} yet. */
    private final AtomicInteger interruptions = new AtomicInteger(1);

    /** The latest session, even while disconnected. Owned by Curator's connection thread. */
    private @Nullable ZooKeeperSession lastSession;

    private volatile @Nullable ZooKeeperSession session;

    /** The timeout of the latest session, or the requested timeout before the first session. */
    private volatile Duration grantedTimeout;

    private volatile Connectivity state = Connectivity.CONNECTING;
    private volatile Instant stateSince;
    private volatile boolean closed;

    public ZooKeeperStore(ZooKeeperSettings settings) {
        super(new StorePaths(settings.cluster()), new CoordinationProblems(settings.cluster(), System::nanoTime));
        warnIfOldCurator(LeaderLatch.class.getPackage());
        this.settings = settings;
        this.grantedTimeout = settings.sessionTimeout();
        this.stateSince = loop.now();
        this.acl = settings.auth() == null ? ZooDefs.Ids.OPEN_ACL_UNSAFE : ZooDefs.Ids.CREATOR_ALL_ACL;
        this.clientMonitor = new ClientMonitor(new HostLookup(problems)::servers, settings.login());
        this.client = newClient();
        client.getConnectionStateListenable().addListener(clientMonitor);
        client.getConnectionStateListenable().addListener((ignored, newState) -> onConnectionState(newState));
    }

    /** Checks the title too, because a merged jar gives each package the version of the application. */
    static void warnIfOldCurator(Package recipes) {
        String version = String.valueOf(recipes.getImplementationVersion());
        if ("Curator Recipes".equals(recipes.getImplementationTitle()) && version.matches("([0-4]|5\\.[0-7])\\..*")) {
            log.warn(
                    "The application has Curator {}, whose election can have two leaders. Use Curator 5.8 or newer:"
                            + " import org.hatask:ha-bom in your dependency management, before other BOMs",
                    version);
        }
    }

    private CuratorFramework newClient() {
        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                .connectString(settings.connectString())
                .sessionTimeoutMs(Math.toIntExact(settings.sessionTimeout().toMillis()))
                .connectionTimeoutMs(
                        Math.toIntExact(settings.connectionTimeout().toMillis()))
                .retryPolicy(new BoundedExponentialBackoffRetry(100, 2_000, 29))
                // The ensemble's own server list may contain unusable addresses, such as 0.0.0.0.
                .ensembleTracker(false)
                .zookeeperFactory(clientMonitor)
                // Curator 5.9.0 does not stop its own callback thread on close.
                .runSafeService(callbacks)
                // A short interruption must not make the latch delete its znode.
                .connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy())
                .aclProvider(new ACLProvider() {
                    @Override
                    public List<ACL> getDefaultAcl() {
                        return acl;
                    }

                    @Override
                    public List<ACL> getAclForPath(String path) {
                        return acl(path);
                    }
                });

        String auth = settings.auth();
        if (auth != null) {
            builder.authorization("digest", auth.getBytes(StandardCharsets.UTF_8));
        }
        return builder.build();
    }

    /**
     * Checks the threads of the client, and completes overdue requests. The supervisor checks the {@link #loop()}
     * separately.
     */
    @Override
    public @Nullable String check() {
        requests.expire();
        String failure = clientMonitor.check();
        return failure != null ? failure : callbacks.check();
    }

    /** Starts connecting in the background, whether or not ZooKeeper can be reached. */
    @Override
    public void start() {
        client.start();
        scheduleOutageReminder(sessionTimeout().multipliedBy(2));
        loop.schedule(sessionTimeout(), this::checkLogin);
    }

    // Store

    @Override
    public String name() {
        return "ZooKeeper";
    }

    @Override
    public boolean isDevelopmentServer() {
        return settings.login() != null;
    }

    @Override
    public Loop loop() {
        return loop;
    }

    @Override
    public Duration sessionTimeout() {
        return settings.sessionTimeout();
    }

    /** Returns slightly more than one tick; {@link SessionLease} explains why. */
    @Override
    public Duration confirmationDelay() {
        return settings.tickTime().plusMillis(1);
    }

    @Override
    public @Nullable ZooKeeperSession session() {
        return session;
    }

    @Override
    public LocalCopy localCopy(String path, boolean recursive, Runnable onLoaded, Runnable changed) {
        return new CuratorLocalCopy(client, path, recursive, loop, onLoaded, changed);
    }

    @Override
    public CandidateQueue queue(ClusterState cluster, Runnable changed) {
        return new LatchQueue(this, cluster, changed);
    }

    // ZooKeeper-specific access

    CuratorFramework client() {
        return client;
    }

    /** Returns the ACL for a new znode at this path. The root that all clusters share allows other clusters to create children. */
    List<ACL> acl(String path) {
        return settings.auth() != null && path.equals(StorePaths.SHARED) ? SHARED_ACL : acl;
    }

    // Connection

    private void onConnectionState(ConnectionState newState) {
        switch (newState) {
            case CONNECTED, RECONNECTED -> connected();
            case SUSPENDED -> interrupted(Connectivity.SUSPENDED);
            case LOST -> {
                lastSession = null;
                interrupted(Connectivity.LOST);
                listeners.forEach(SessionListener::onSessionLost);
            }
            case READ_ONLY -> {} // Read-only connections are not enabled.
        }
    }

    private void interrupted(Connectivity newState) {
        interruptions.incrementAndGet();
        session = null;
        stateChanged(newState);
        listeners.forEach(SessionListener::onInterrupted);
    }

    private void connected() {
        ZooKeeperSession current;
        try {
            ZooKeeper zooKeeper = client.getZookeeperClient().getZooKeeper();
            current = lastSession != null && lastSession.isContinuedBy(zooKeeper)
                    ? lastSession
                    : new ZooKeeperSession(zooKeeper, settings.tickTime(), this::acl, interruptions, requests);
        } catch (Exception e) {
            // The connection is already lost again. Curator reports the next state shortly.
            log.debug("The connection to ZooKeeper was lost immediately after connecting", e);
            return;
        }
        lastSession = current;
        session = current;
        grantedTimeout = current.timeout();
        checkTimeout(current);
        stateChanged(Connectivity.CONNECTED);
        listeners.forEach(listener -> listener.onConnected(current));
        // Must follow the first request that the listeners send. A server before 3.6 refuses that request before it
        // answers earlier ones, and the client then drops the connection without reporting the refusal.
        if (settings.auth() != null) {
            loop.execute(() -> new OpenAclDetector(this).check(current));
        }
    }

    // Status

    @Override
    public CoordinationStatus status() {
        return new CoordinationStatus(state, stateSince, settings.connectString(), grantedTimeout, problems.summary());
    }

    private void checkTimeout(StoreSession session) {
        Duration requested = settings.sessionTimeout();
        if (session.timeout().equals(requested)) {
            problems.clear("session");
            return;
        }
        String text = "ZooKeeper granted a session timeout of " + Durations.format(session.timeout()) + " instead of "
                + Durations.format(requested);
        if (session.timeout().compareTo(settings.tickTime().multipliedBy(ZooKeeperSettings.MIN_TICKS)) < 0) {
            text += ", which is less than three ticks of "
                    + Durations.format(settings.tickTime())
                    + ". No node can hold the mastership safely. Raise maxSessionTimeout of the servers or correct"
                    + " ha.zookeeper.tick-time";
            problems.show("session", text);
        } else {
            text += ". The granted timeout applies. Set ha.coordination.session-timeout to a value between"
                    + " minSessionTimeout and maxSessionTimeout of the servers";
        }
        log.warn("[{}] {}", settings.cluster(), text);
    }

    private void stateChanged(Connectivity now) {
        if (now == state || closed) {
            return;
        }
        Connectivity before = state;
        Duration lasted = Duration.between(stateSince, loop.now());
        stateSince = loop.now();
        state = now;
        switch (now) {
            case CONNECTED ->
                log.info(
                        "[{}] Connected to ZooKeeper at {}{}",
                        settings.cluster(),
                        settings.connectString(),
                        before == Connectivity.CONNECTING ? "" : " after " + Durations.format(lasted));
            case SUSPENDED ->
                log.warn(
                        "[{}] Lost the connection to ZooKeeper at {}; reconnecting. This node's leases expire unless it reconnects in time,"
                                + " and it then loses any mastership",
                        settings.cluster(),
                        settings.connectString());
            case LOST ->
                log.warn(
                        "[{}] The ZooKeeper session has expired. This node has lost its membership and any mastership."
                                + " It rejoins the cluster when it has a new session",
                        settings.cluster());
            case CONNECTING -> log.trace("Unexpected change from {} to CONNECTING", before);
        }
    }

    /** Reports a refused login and tries again with a new session, because the cause may be on the server. */
    private synchronized void checkLogin() {
        loop.schedule(sessionTimeout(), this::checkLogin);
        if (closed || !clientMonitor.isLoginRefused()) {
            problems.clear(LOGIN_PROBLEM);
            return;
        }
        problems.warn(
                LOGIN_PROBLEM,
                "ZooKeeper at " + settings.connectString()
                        + " refuses the login of this node. Check ha.zookeeper.auth and the JAAS configuration of this JVM."
                        + " This node keeps retrying");
        try {
            client.getZookeeperClient().reset();
        } catch (Exception e) {
            log.debug("Could not create a new ZooKeeper client; the next check tries again", e);
        }
    }

    private void scheduleOutageReminder(Duration delay) {
        loop.schedule(delay, () -> {
            CoordinationStatus status = status();
            if (status.state() != Connectivity.CONNECTED) {
                log.warn(
                        "[{}] No connection to ZooKeeper at {} since {}; still retrying. Check the servers and ha.zookeeper.connect-string."
                                + " A running server also refuses connections from an address that has reached its maxClientCnxns",
                        settings.cluster(),
                        settings.connectString(),
                        status.since());
            }
            scheduleOutageReminder(OUTAGE_REMINDER_INTERVAL);
        });
    }

    /** Closes the session, which deletes the remaining ephemeral znodes of this node. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        loop.close();
        client.close();
        callbacks.close();
    }
}

package org.hatask.internal.zookeeper;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.coordination.CandidateQueue;
import org.hatask.internal.coordination.CoordinationProblems;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.coordination.SingleThreadLoop;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StorePaths;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the coordination {@link Store}, in which nodes register as members and elect a master, on ZooKeeper. One
 * client holds the session of this node. {@link #start()} never waits for ZooKeeper, and connection attempts
 * are repeated without limit.
 *
 * <p>Add all listeners before {@link #start()}, and close them before {@link #close()}. This object's monitor guards
 * the status, which Curator's connection thread writes.
 */
public final class ZooKeeperStore implements Store, Coordination, Supervised {

    private static final Logger log = LoggerFactory.getLogger(ZooKeeperStore.class);
    private static final Duration OUTAGE_REMINDER_INTERVAL = Duration.ofSeconds(60);

    private static final List<ACL> SHARED_ACL = List.of(
            new ACL(ZooDefs.Perms.ALL, ZooDefs.Ids.AUTH_IDS),
            new ACL(ZooDefs.Perms.CREATE | ZooDefs.Perms.READ, ZooDefs.Ids.ANYONE_ID_UNSAFE));

    private final ZooKeeperSettings settings;
    private final StorePaths paths;
    private final List<ACL> acl;
    private final SingleThreadLoop loop = new SingleThreadLoop("ha-coordination");
    private final SingleThreadLoop callbacks = new SingleThreadLoop("ha-zookeeper-callback");
    private final CoordinationProblems problems;
    private final List<Supervised> clientMonitors = new CopyOnWriteArrayList<>();
    private final ZooKeeperConnection connection;

    private Connectivity state = Connectivity.CONNECTING;
    private Instant stateSince;
    private boolean closed;

    public ZooKeeperStore(ZooKeeperSettings settings) {
        this.settings = settings;
        this.stateSince = loop.now();
        this.paths = new StorePaths(settings.cluster());
        this.acl = settings.auth() == null ? ZooDefs.Ids.OPEN_ACL_UNSAFE : ZooDefs.Ids.CREATOR_ALL_ACL;
        this.problems = new CoordinationProblems(settings.cluster(), System::nanoTime);
        this.connection = new ZooKeeperConnection(newClient(), settings.tickTime(), this::acl);
        connection.addListener(new Store.SessionListener() {
            @Override
            public void onConnected(StoreSession session) {
                checkTimeout(session);
                stateChanged();
            }

            @Override
            public void onInterrupted() {
                stateChanged();
            }
        });
        OpenAclDetector openAclDetector = new OpenAclDetector(this);
        connection.addListener(openAclDetector);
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
        String ownServer = settings.ownServer();
        HostLookup lookup = new HostLookup(settings.cluster(), problems);
        ClientMonitor clientMonitor = new ClientMonitor(
                (servers, sessionTimeout) -> ownServer == null
                        ? lookup.servers(servers)
                        : LocalFirstHostProvider.of(ownServer, lookup.servers(servers), sessionTimeout),
                settings.login());
        builder.zookeeperFactory(clientMonitor);
        String auth = settings.auth();
        if (auth != null) {
            builder.authorization("digest", auth.getBytes(StandardCharsets.UTF_8));
        }
        CuratorFramework client = builder.build();
        client.getConnectionStateListenable().addListener(clientMonitor);
        clientMonitors.add(clientMonitor);
        return client;
    }

    /**
     * Checks the threads of the clients, and completes overdue requests. The supervisor checks the {@link #loop()}
     * separately.
     */
    @Override
    public @Nullable String check() {
        connection.requests().expire();
        for (Supervised client : clientMonitors) {
            String failure = client.check();
            if (failure != null) {
                return failure;
            }
        }
        return callbacks.check();
    }

    /** Starts connecting in the background, whether or not ZooKeeper can be reached. */
    public void start() {
        connection.client().start();
        scheduleOutageReminder();
    }

    ZooKeeperSettings settings() {
        return settings;
    }

    // Store

    @Override
    public String name() {
        return "ZooKeeper";
    }

    @Override
    public String cluster() {
        return settings.cluster();
    }

    @Override
    public StorePaths paths() {
        return paths;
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
        return connection.session();
    }

    @Override
    public void addListener(Store.SessionListener listener) {
        connection.addListener(listener);
    }

    @Override
    public LocalCopy localCopy(String path, boolean recursive, Runnable onLoaded, Runnable changed) {
        return new CuratorLocalCopy(connection.client(), path, recursive, loop, onLoaded, changed);
    }

    @Override
    public CandidateQueue queue(ClusterState cluster, Runnable changed) {
        return new LatchQueue(this, cluster, changed);
    }

    @Override
    public CoordinationProblems problems() {
        return problems;
    }

    // ZooKeeper-specific access

    CuratorFramework client() {
        return connection.client();
    }

    /** Returns the ACL for a new znode at this path. The root that all clusters share allows other clusters to create children. */
    List<ACL> acl(String path) {
        return settings.auth() != null && path.equals(StorePaths.SHARED) ? SHARED_ACL : acl;
    }

    // Status

    @Override
    public synchronized CoordinationStatus status() {
        ZooKeeperSession session = connection.session();
        Duration timeout = session == null ? settings.sessionTimeout() : session.timeout();
        return new CoordinationStatus(state, stateSince, settings.connectString(), timeout, problems.summary());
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
            text += ". The granted timeout applies. Set ha.zookeeper.session-timeout to a value between"
                    + " minSessionTimeout and maxSessionTimeout of the servers";
        }
        log.warn("[{}] {}", settings.cluster(), text);
    }

    private synchronized void stateChanged() {
        Connectivity now = connection.state();
        if (now == state || closed) {
            return;
        }
        Connectivity before = state;
        Duration lasted = Duration.between(stateSince, loop.now());
        state = now;
        stateSince = loop.now();
        switch (now) {
            case CONNECTED ->
                log.info(
                        "[{}] Connected to ZooKeeper at {} after {}",
                        settings.cluster(),
                        settings.connectString(),
                        Durations.format(lasted));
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

    private void scheduleOutageReminder() {
        loop.schedule(OUTAGE_REMINDER_INTERVAL, () -> {
            CoordinationStatus status = status();
            if (status.state() != Connectivity.CONNECTED) {
                log.warn(
                        "[{}] No connection to ZooKeeper at {} since {}; still retrying. Check the servers and ha.zookeeper.connect-string",
                        settings.cluster(),
                        settings.connectString(),
                        status.since());
            }
            scheduleOutageReminder();
        });
    }

    /** Closes the session, which deletes the remaining ephemeral znodes of this node. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        loop.close();
        connection.client().close();
        callbacks.close();
    }
}

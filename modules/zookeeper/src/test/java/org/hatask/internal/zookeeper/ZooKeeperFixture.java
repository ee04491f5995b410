package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.support.zookeeper.ZooKeeperProxy;

/**
 * Runs a test cluster below its own chroot. Each node reaches the server through its own proxy, and a background thread checks that
 * there are never two masters. The state of the cluster is read from ZooKeeper directly, because the nodes' views may be stale.
 */
final class ZooKeeperFixture implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final Duration PAUSE = Duration.ofMillis(25);
    private static final long SAMPLE_NANOS = 5_000_000;

    /** Long enough that the fixture's own client never loses its session. */
    private static final int INSPECTOR_SESSION_MILLIS = 60_000;

    private final String serverAddress;
    private final int port;
    private final String chroot;
    private final TestNode.ElectionFactory strategy;
    private final boolean operated;
    private final StorePaths paths = new StorePaths("test");
    private final Map<String, TestNode> nodes = new LinkedHashMap<>();
    private final Map<String, ZooKeeperProxy> proxies = new LinkedHashMap<>();
    private final List<Thread> stops = new ArrayList<>();
    private final ZooKeeper inspector;
    private final Thread observer = new Thread(this::observe, "observer");
    private final AtomicReference<String> violation = new AtomicReference<>();
    private final Map<Long, String> owners = new ConcurrentHashMap<>();
    private volatile List<TestNode> observed = List.of();
    private CompletableFuture<OperatorAction> command = new CompletableFuture<>();
    private volatile boolean overlapAllowed;
    private volatile boolean closed;

    /**
     * Creates a cluster without nodes.
     *
     * @param port the port of the server on this machine
     * @param chroot a path that no other test uses
     */
    ZooKeeperFixture(int port, String chroot, TestNode.ElectionFactory strategy, boolean operated) throws Exception {
        this.serverAddress = "127.0.0.1:" + port;
        this.port = port;
        this.chroot = chroot;
        this.strategy = strategy;
        this.operated = operated;
        this.inspector = new ZooKeeper(serverAddress + chroot, INSPECTOR_SESSION_MILLIS, event -> {});
        await().atMost(TIMEOUT).until(() -> inspector.getState().isConnected());
        try (ZooKeeper root = new ZooKeeper(serverAddress, 10_000, event -> {})) {
            root.create(chroot, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        observer.setDaemon(true);
        observer.start();
    }

    StorePaths paths() {
        return paths;
    }

    /** Returns a client that does not belong to any node. */
    ZooKeeper externalClient() {
        return inspector;
    }

    TestNode node(String id) {
        return nodes.get(id);
    }

    /** Returns the proxy between the node and the server. The node does not have to be started yet. */
    ZooKeeperProxy proxy(String id) {
        return proxies.computeIfAbsent(id, any -> new ZooKeeperProxy(port, chroot));
    }

    void start(String id) {
        // List the address twice, because a client that has tried all its servers pauses for a second.
        String address = "127.0.0.1:" + proxy(id).port();
        TestNode node = new TestNode(
                TestNode.node(id, 8000 + nodes.size(), true),
                address + "," + address + chroot,
                null,
                TestNode.SESSION,
                strategy,
                operated);
        nodes.put(id, node);
        observed = List.copyOf(nodes.values());
        node.state.addObserver(this::checkSingleMaster); // Also check at the moment of each promotion.
        node.start();
    }

    /** Starts the nodes one after the other, so that the first one is the master. */
    void startInOrder(String... ids) {
        List<String> started = new ArrayList<>();
        for (String id : ids) {
            start(id);
            started.add(id);
            awaitStable(started.toArray(String[]::new));
        }
    }

    /** Stops a node gracefully on another thread, because the stop waits for ZooKeeper. */
    void stop(String id) {
        TestNode leaving = nodes.remove(id);
        Thread stop = new Thread(leaving::close, "stop of " + id);
        stops.add(stop);
        stop.start();
    }

    /** Submits an operator command on one node, without waiting for its result. */
    void command(String via, CommandKind kind, String id) {
        command = node(via).submitAsync(kind, id, null);
    }

    /** Returns whether the node is running and still has this session. */
    boolean hasSession(String id, long session) {
        TestNode node = nodes.get(id);
        ZooKeeperSession current = node == null ? null : node.store.session();
        return current != null && current.id() == session;
    }

    /** Waits for the result of the last operator command. */
    OperatorAction commandResult() throws Exception {
        return command.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Allows two masters at the same instant, which is expected when a live master is deposed. */
    void allowOverlap() {
        overlapAllowed = true;
    }

    /** Ends a session from outside, by connecting with its id and password and closing the connection. */
    void endSession(ZooKeeperProxy.SessionCredentials session) throws Exception {
        ZooKeeper twin = new ZooKeeper(serverAddress, 10_000, event -> {}, session.id(), session.password());
        try {
            // The session may have expired in the meantime.
            await().atMost(TIMEOUT).until(twin::getState, state -> state.isConnected() || !state.isAlive());
        } finally {
            twin.close();
        }
    }

    /** Waits until there is one master and all of these nodes, and no others, are members. */
    Master awaitStable(String... ids) {
        return awaitStable(Set.of(ids), Set.of(ids));
    }

    /**
     * Waits until the cluster has one master and exactly these members and candidates.
     *
     * @param candidates the expected election candidates; ignored if an operator appoints the master
     * @return the master at that moment; a node with a smaller id may be about to take over
     */
    Master awaitStable(Set<String> members, Set<String> candidates) {
        AtomicReference<String> lacks = new AtomicReference<>("not checked yet");
        AtomicReference<Master> found = new AtomicReference<>();
        try {
            await().pollInterval(PAUSE).atMost(TIMEOUT).until(() -> {
                lacks.set(findMismatch(members, candidates, found));
                return lacks.get().isEmpty();
            });
        } catch (org.awaitility.core.ConditionTimeoutException e) {
            throw new AssertionError("The cluster did not become stable: " + lacks.get() + "; " + events(), e);
        }
        return found.get();
    }

    /** Deletes the master record, and waits until a node is master in a new epoch. */
    void changeMaster(Set<String> members, Set<String> candidates) throws Exception {
        long epoch = awaitStable(members, candidates).epoch();
        try {
            inspector.delete(paths.master(), -1);
        } catch (KeeperException.NoNodeException e) {
            // A hand-over to a node with a smaller id is in progress, which also starts a new epoch.
        }
        await().atMost(TIMEOUT)
                .until(() -> inspector.exists(paths.epoch(), false).getVersion() > epoch);
        assertThat(awaitStable(members, candidates).epoch()).isGreaterThan(epoch);
    }

    /** Describes how the cluster differs from the expected state, or returns an empty string. */
    private String findMismatch(Set<String> members, Set<String> candidates, AtomicReference<Master> found)
            throws Exception {
        try {
            String mismatch = findMemberMismatch(members);
            if (mismatch.isEmpty()) {
                mismatch = findMasterMismatch(members, found);
            }
            return mismatch.isEmpty() && !operated ? findCandidateMismatch(candidates) : mismatch;
        } catch (KeeperException.NoNodeException e) {
            return "there is no " + e.getPath();
        } catch (KeeperException.ConnectionLossException e) {
            return "the observer itself has lost its connection";
        }
    }

    private String findMemberMismatch(Set<String> members) throws Exception {
        Set<String> stored = new TreeSet<>(inspector.getChildren(paths.members(), false));
        if (!stored.equals(members)) {
            return "members in ZooKeeper are " + stored;
        }
        for (String id : members) {
            Stat stat = new Stat();
            Node record = RecordCodec.readNode(inspector.getData(paths.member(id), false, stat))
                    .orElseThrow();
            ZooKeeperSession session = node(id).store.session();
            if (session == null || session.id() != stat.getEphemeralOwner()) {
                return "the record of " + id + " is of a former session";
            }
            Node self = node(id).state.view().self();
            if (!record.equals(self.undrained())) {
                return "the record of " + id + " is " + record + " and not " + self;
            }
            for (String other : members) {
                Set<String> seen = new TreeSet<>(node(other).memberIds());
                if (!seen.equals(members)) {
                    return other + " sees the members " + seen;
                }
                Node view = node(other).state.view().member(id).orElseThrow();
                if (!view.undrained().equals(record)) {
                    return other + " sees " + view + " and not " + record;
                }
            }
        }
        return "";
    }

    private String findMasterMismatch(Set<String> members, AtomicReference<Master> found) throws Exception {
        List<TestNode> masters =
                nodes.values().stream().filter(TestNode::isMaster).toList();
        if (masters.size() != 1) {
            return "masters are " + masters.stream().map(each -> each.node.id()).toList();
        }
        TestNode master = masters.get(0);
        Stat stat = new Stat();
        Master record = RecordCodec.readMaster(inspector.getData(paths.master(), false, stat))
                .orElseThrow();
        found.set(record);
        long epoch = inspector.exists(paths.epoch(), false).getVersion();
        ZooKeeperSession session = master.store.session();
        if (!record.is(master.node) || session == null || session.id() != stat.getEphemeralOwner()) {
            return "the record of the master is " + record;
        }
        if (record.epoch() != epoch || master.epoch() != epoch) {
            return "the epoch is " + epoch + ", that of the record " + record.epoch();
        }
        List<MasterChange> history = RecordCodec.readHistory(inspector.getData(paths.history(), false, null));
        for (int i = 1; i < history.size(); i++) {
            if (history.get(i).epoch() <= history.get(i - 1).epoch()) {
                violation.compareAndSet(null, "history " + history);
            }
        }
        if (history.isEmpty() || history.get(history.size() - 1).epoch() != epoch) {
            return "the history is " + history;
        }
        for (String id : members) {
            if (!record.equals(node(id).state.view().master())) {
                return id + " sees the master " + node(id).state.view().master();
            }
        }
        return "";
    }

    private String findCandidateMismatch(Set<String> candidates) throws Exception {
        Map<Long, String> sessions = new LinkedHashMap<>();
        for (String id : candidates) {
            ZooKeeperSession session = node(id).store.session();
            if (session != null) {
                sessions.put(session.id(), id);
            }
        }
        List<String> found = new ArrayList<>();
        for (String child : inspector.getChildren(paths.election(), false)) {
            Stat stat = inspector.exists(paths.election() + "/" + child, false);
            found.add(stat == null ? "gone" : sessions.getOrDefault(stat.getEphemeralOwner(), "a stranger's " + child));
        }
        return found.stream()
                        .sorted()
                        .toList()
                        .equals(candidates.stream().sorted().toList())
                ? ""
                : "candidates are " + found;
    }

    /** Fails if two nodes were master at the same instant or in the same epoch, or if an epoch decreased. */
    void assertNoViolation() {
        assertThat(violation.get()).as(events()).isNull();
        Map<Long, String> masterByEpoch = new LinkedHashMap<>();
        for (TestNode node : observed) {
            long last = 0;
            for (String event : node.events) {
                long epoch = Long.parseLong(event.split("[ :]", 3)[1]);
                assertThat(epoch).as(events()).isGreaterThanOrEqualTo(last);
                last = epoch;
                assertThat(masterByEpoch.computeIfAbsent(epoch, any -> node.node.id()))
                        .as(events())
                        .isEqualTo(node.node.id());
            }
        }
    }

    String events() {
        return observed.stream().map(node -> node.node.id() + " " + node.events).collect(Collectors.joining(", "));
    }

    private void observe() {
        while (!closed) {
            checkSingleMaster();
            LockSupport.parkNanos(SAMPLE_NANOS);
        }
    }

    private void checkSingleMaster() {
        List<TestNode> all = observed;
        for (int i = 0; i < all.size(); i++) {
            TestNode one = all.get(i);
            long epoch = one.epoch();
            if (epoch == 0) {
                continue;
            }
            String owner = owners.putIfAbsent(epoch, one.node.id());
            if (owner != null && !owner.equals(one.node.id())) {
                violation.compareAndSet(null, "epoch " + epoch + " had two masters");
            }
            for (int k = 0; k < all.size(); k++) {
                long other = k == i ? 0 : all.get(k).epoch();
                // The first epoch is read again, which proves that both nodes were master at one instant.
                if (other != 0 && one.epoch() == epoch && !overlapAllowed) {
                    violation.compareAndSet(
                            null,
                            one.node.id() + " in epoch " + epoch + " and "
                                    + all.get(k).node.id() + " in " + other);
                }
            }
        }
    }

    @Override
    public void close() throws Exception {
        closed = true;
        // Close the proxies last, because the nodes need them to end their sessions.
        for (Thread stop : stops) {
            stop.join();
        }
        nodes.values().forEach(TestNode::close);
        proxies.values().forEach(ZooKeeperProxy::close);
        inspector.close();
        observer.join();
    }
}

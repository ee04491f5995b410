package org.hatask.internal.zookeeper;

import java.time.Duration;
import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.ElectionNode;

/** Runs the coordination of one node against a ZooKeeper server. */
final class TestNode extends ElectionNode {

    static final Duration TICK = Duration.ofMillis(100);

    /** Longer than the pauses of a busy machine, and than the two seconds that a client may need to reconnect. */
    static final Duration SESSION = Duration.ofSeconds(5);

    final ZooKeeperStore store;

    TestNode(String id, int port, String connectString, ElectionFactory strategy) {
        this(node(id, port, true), connectString, null, strategy);
    }

    TestNode(Node node, String connectString, String auth, ElectionFactory strategy) {
        this(node, connectString, auth, SESSION, strategy);
    }

    TestNode(Node node, String connectString, String auth, Duration session, ElectionFactory strategy) {
        this(node, connectString, auth, session, strategy, false);
    }

    /**
     * Creates a node.
     *
     * @param operated whether only an operator appoints the master
     */
    TestNode(
            Node node,
            String connectString,
            String auth,
            Duration session,
            ElectionFactory strategy,
            boolean operated) {
        this(
                node,
                new ZooKeeperStore(
                        new ZooKeeperSettings("test", connectString, session, TICK, Duration.ofSeconds(1), auth, null)),
                strategy,
                operated);
    }

    /** A node that logs in to the development server. */
    TestNode(Node node, String connectString, String auth, ServerLogin login, Duration session) {
        this(
                node,
                new ZooKeeperStore(new ZooKeeperSettings(
                        "test", connectString, session, TICK, Duration.ofSeconds(1), auth, login)),
                OLDEST,
                false);
    }

    private TestNode(Node node, ZooKeeperStore store, ElectionFactory strategy, boolean operated) {
        super(node, store, strategy, operated);
        this.store = store;
    }

    @Override
    public TestNode start() {
        super.start();
        return this;
    }

    ZooKeeper handle() throws Exception {
        return store.client().getZookeeperClient().getZooKeeper();
    }

    /** Writes through this node's session and waits for the result. */
    Code write(Op... operations) {
        ZooKeeperSession session = store.session();
        return session == null
                ? Code.CONNECTIONLOSS
                : session.multi(List.of(operations)).join().code();
    }
}

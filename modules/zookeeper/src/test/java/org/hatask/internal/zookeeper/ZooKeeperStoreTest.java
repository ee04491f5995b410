package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import org.apache.curator.test.TestingServer;
import org.hatask.internal.coordination.StoreConformanceTest;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.support.TestZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
class ZooKeeperStoreTest extends StoreConformanceTest {

    private TestingServer server;

    @BeforeEach
    void startServer() throws Exception {
        server = TestZooKeeper.start(100);
    }

    @AfterEach
    void stopServer() throws Exception {
        closeAll(); // Without the server, each operation would block.
        server.close();
    }

    @Override
    protected CoordinationStore newStore(String nodeId) {
        ZooKeeperStore store = new ZooKeeperStore(new ZooKeeperSettings(
                "test", server.getConnectString(), sessionTimeout, TestNode.TICK, Duration.ofSeconds(1), null, null));
        store.start();
        return store;
    }

    @Override
    protected void close(CoordinationStore store) {
        ((ZooKeeperStore) store).close();
    }

    @Override
    protected void endSession(CoordinationStore store) throws Exception {
        TestZooKeeper.endSession(
                ((ZooKeeperStore) store).client().getZookeeperClient().getZooKeeper(), server.getConnectString());
    }

    /** The client's pings keep the connection open, as they do with a server that has lost its quorum. */
    @Test
    void aLeaseThatIsNotRenewedExpiresWithinTheSessionTimeout() throws Exception {
        sessionTimeout = Duration.ofSeconds(2);
        CoordinationStore store = connect("a");
        List<StoreWrite> renewal = List.of(StoreWrite.exists(store.paths().root()));
        StoreSession session = await().until(
                        store::session,
                        current ->
                                current != null && current.write(renewal).join().isDone() && current.hasValidLease());
        long renewed = System.nanoTime();

        await().until(() -> System.nanoTime() - renewed >= session.timeout().toNanos());

        assertThat(session.leaseRemaining()).isZero();
        assertThat(session.hasValidLease()).isFalse();
    }
}

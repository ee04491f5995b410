package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.RequestProcessor.RequestProcessorException;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.UnimplementedRequestProcessor;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Coordination.Connectivity;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.coordination.groups.DeclarationGate;
import org.hatask.support.Extended;
import org.hatask.support.TestZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.util.FileSystemUtils;

/** Tests that a node names a fault of ZooKeeper, and recovers without a restart when the fault has ended. */
@Timeout(120)
@Execution(ExecutionMode.CONCURRENT)
@Extended
class ZooKeeperRecoveryTest {

    private static final byte[] EMPTY = {};

    private TestingServer server;

    @BeforeEach
    void start() throws Exception {
        server = TestZooKeeper.start((int) TestNode.TICK.toMillis());
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    private ZooKeeper connect() throws Exception {
        ZooKeeper client = new ZooKeeper(server.getConnectString(), 60_000, event -> {});
        await().until(() -> client.getState().isConnected());
        return client;
    }

    @Test
    void aMasterIsElectedAfterARestoreThatTheSessionsSurvive(@TempDir Path backup) throws Exception {
        try (ZooKeeperFixture fixture = new ZooKeeperFixture(server.getPort(), "/restored", TestNode.OLDEST, false)) {
            fixture.startInOrder("n1", "n2");
            TestNode n1 = fixture.node("n1");
            TestNode n2 = fixture.node("n2");
            // The nodes would refill a record of commands that has become empty.
            n1.submit(CommandKind.DRAIN, "n2");
            n1.submit(CommandKind.RESUME, "n2");
            fixture.awaitStable("n1", "n2");
            Path data = server.getTempDirectory().toPath();
            FileSystemUtils.copyRecursively(data, backup);
            assertThat(n1.submit(CommandKind.PROMOTE, "n2").result()).isEqualTo(CommandResult.DONE);
            long lostEpoch = fixture.awaitStable("n1", "n2").epoch();

            server.stop();
            FileSystemUtils.deleteRecursively(data);
            FileSystemUtils.copyRecursively(backup, data);
            server.restart();
            // A server refuses a session that has seen more writes.
            // In an ensemble, the next election has the effect of these writes.
            try (ZooKeeper other = connect()) {
                for (int i = 0; i < 1000; i++) {
                    other.setData("/", EMPTY, -1, (code, path, context, stat) -> {}, null);
                }
                other.setData("/", EMPTY, -1);
            }

            await().atMost(Duration.ofMinutes(1)).until(() -> Math.max(n1.epoch(), n2.epoch()) > lostEpoch);
        }
    }

    @Test
    void aServerThatGrantsAShorterTimeoutShortensTheLease(@TempDir Path data) throws Exception {
        ZooKeeperServer capped = new ZooKeeperServer(data.toFile(), data.toFile(), (int) TestNode.TICK.toMillis());
        capped.setMaxSessionTimeout(60_000);
        ServerCnxnFactory connections = TestZooKeeper.start(capped, false);
        String address = "127.0.0.1:" + connections.getLocalPort();
        try (TestNode node = new TestNode(
                TestNode.node("n1", 1, true), address, null, Duration.ofSeconds(60), TestNode.ASSIGNED, true)) {
            await().until(node.start()::isMaster);

            capped.setMaxSessionTimeout((int) TestNode.SESSION.toMillis());
            connections.closeAll(ServerCnxn.DisconnectReason.CLOSE_ALL_CONNECTIONS_FORCED);

            await().until(() -> node.epoch() > 1);
            assertThat(node.election().mastership().leaseRemaining()).isLessThan(TestNode.SESSION);
            connections.shutdown();
            await().until(() -> node.status().state() != Connectivity.CONNECTED);
            assertThat(node.status().sessionTimeout()).isEqualTo(TestNode.SESSION);
        } finally {
            connections.shutdown();
        }
    }

    @Test
    void aMissingChrootIsReportedUntilItExists() throws Exception {
        try (ZooKeeper operator = connect();
                ZooKeeperStore store = new ZooKeeperStore(new ZooKeeperSettings(
                        "test",
                        server.getConnectString() + "/shop",
                        TestNode.SESSION,
                        TestNode.TICK,
                        Duration.ofSeconds(1),
                        null,
                        null))) {
            ClusterState state = new ClusterState(TestNode.node("n1", 1, true), Runnable::run);
            DeclarationGate gate =
                    new DeclarationGate(store, state, () -> new Placements(Map.of(), Map.of()), Duration.ZERO);
            store.start();
            gate.start();
            await().untilAsserted(() ->
                    assertThat(store.status().problem()).contains("chroot", "ha.zookeeper.connect-string"));

            operator.create("/shop", EMPTY, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);

            await().until(gate::session, Objects::nonNull);
            assertThat(store.status().problem()).isNull();
        }
    }

    /** ZooKeeper 3.4 and 3.5 pass the request {@code multiRead}, which is unknown to them, to the same processor as this server. */
    @Test
    void aServerBefore36IsReportedUntilItIsUpgraded(@TempDir Path data) throws Exception {
        AtomicBoolean upgraded = new AtomicBoolean();
        List<Integer> requests = new CopyOnWriteArrayList<>();
        ZooKeeperServer old = new ZooKeeperServer(data.toFile(), data.toFile(), (int) TestNode.TICK.toMillis()) {
            @Override
            public void submitRequestNow(Request request) {
                requests.add(request.type);
                if (upgraded.get() || request.type != ZooDefs.OpCode.multiRead) {
                    super.submitRequestNow(request);
                    return;
                }
                try {
                    new UnimplementedRequestProcessor().processRequest(request);
                } catch (RequestProcessorException e) {
                    throw new IllegalStateException(e);
                }
            }
        };
        ServerCnxnFactory connections = TestZooKeeper.start(old, false);
        String address = "127.0.0.1:" + connections.getLocalPort();
        try (ZooKeeperStore store = new ZooKeeperStore(new ZooKeeperSettings(
                "test", address, TestNode.SESSION, TestNode.TICK, Duration.ofSeconds(1), "ha:secret", null))) {
            old.setMaxSessionTimeout((int) TestNode.SESSION.toMillis());
            ClusterState state = new ClusterState(TestNode.node("n1", 1, true), Runnable::run);
            DeclarationGate gate =
                    new DeclarationGate(store, state, () -> new Placements(Map.of(), Map.of()), Duration.ZERO);
            gate.start();
            store.start();
            await().until(() -> store.status().problem(), Objects::nonNull);
            assertThat(requests)
                    .as("the refusal would overtake the response to an earlier request, and the client would drop it")
                    .startsWith(ZooDefs.OpCode.createSession, ZooDefs.OpCode.multiRead);
            assertThat(store.status().problem())
                    .contains("needs ZooKeeper 3.6 or newer")
                    .doesNotContain("ha.zookeeper.auth");

            upgraded.set(true);

            await().until(gate::session, Objects::nonNull);
            assertThat(store.status().problem()).isNull();
        } finally {
            connections.shutdown();
        }
    }

    @Test
    void aNodeJoinsWhenItGetsThePermissionsThatItLacked() throws Exception {
        try (ZooKeeper operator = connect();
                TestNode node = new TestNode("n1", 1, server.getConnectString(), null)) {
            ACL allButCreating = new ACL(ZooDefs.Perms.ALL & ~ZooDefs.Perms.CREATE, ZooDefs.Ids.ANYONE_ID_UNSAFE);
            operator.setACL("/", Collections.singletonList(allButCreating), -1);
            node.start();
            await().untilAsserted(() -> assertThat(node.status().problem()).contains("NOAUTH"));

            operator.setACL("/", ZooDefs.Ids.OPEN_ACL_UNSAFE, -1);

            await().until(() -> node.state.view().isJoined());
        }
    }

    @Test
    void aRefusedLoginIsReportedAndTriedAgain() throws Exception {
        try (TestNode node = new TestNode("n1", 1, server.getConnectString(), TestNode.OLDEST).start()) {
            await().until(node::isMaster);

            node.handle().addAuthInfo("unknown-scheme", EMPTY);

            await().untilAsserted(() -> assertThat(node.status().problem()).contains("refuses the login"));
            await().until(() -> node.epoch() > 1 && node.status().problem() == null);
        }
    }
}

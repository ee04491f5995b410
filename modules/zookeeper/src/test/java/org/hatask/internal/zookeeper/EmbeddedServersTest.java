package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.SyncRequestProcessor;
import org.hatask.internal.cluster.Coordination;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class EmbeddedServersTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final ServerLogin LOGIN = new ServerLogin(List.of(new byte[32]), null);

    private final List<AutoCloseable> opened = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void closeAll() throws Exception {
        Collections.reverse(opened);
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void theDevelopmentServerIsHostedByOneAndTakenOverByAnotherWithItsDataAndSessions() throws Exception {
        int port = FreePorts.one();
        DevelopmentServer first = open(new DevelopmentServer(port, directory, TestNode.TICK, LOGIN));
        DevelopmentServer second = open(new DevelopmentServer(port, directory, TestNode.TICK, LOGIN));
        first.start();
        await().atMost(LONG).until(first::isHosting);
        second.start();
        // ZooKeeper's client waits up to a second between its attempts.
        TestNode n1 = open(new TestNode(
                        TestNode.node("n1", 1, true),
                        second.connectString(),
                        null,
                        null,
                        LOGIN,
                        Duration.ofSeconds(20)))
                .start();
        await().atMost(LONG).until(n1::isMaster);
        assertThat(second.isHosting()).isFalse();
        long session = n1.handle().getSessionId();

        first.close();
        await().atMost(LONG).until(second::isHosting);
        await().atMost(LONG).until(() -> n1.write(Op.check(n1.store.paths().root(), -1)) == Code.OK);
        await().atMost(LONG).until(n1::isMaster);
        await().atMost(LONG).until(() -> n1.state.view().isJoined());
        assertThat(n1.handle().getSessionId()).isEqualTo(session);
        assertThat(n1.epoch()).isEqualTo(1);
    }

    @Test
    void aPortTakenByAnotherProgramMakesThisNodeAClient() throws Exception {
        DevelopmentServer server;
        try (ServerSocket other = new ServerSocket(FreePorts.one(), 1, InetAddress.getByName("127.0.0.1"))) {
            server = open(new DevelopmentServer(other.getLocalPort(), directory, TestNode.TICK, LOGIN));
            server.start();
            await().during(Duration.ofSeconds(1)).atMost(LONG).until(() -> !server.isHosting());
        }
        await().atMost(LONG).until(server::isHosting);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void otherUsersOfTheMachineCannotReadTheServersFiles() throws Exception {
        Path home = directory.resolve("home");
        int port = FreePorts.one();
        DevelopmentServer server = open(new DevelopmentServer(port, home, TestNode.TICK, LOGIN));
        server.start();
        await().atMost(LONG).until(server::isHosting);

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(home.resolve("data"))))
                .isEqualTo("rwx------");
    }

    @Test
    void portZeroIsRefused() {
        assertThatThrownBy(() -> new DevelopmentServer(0, directory, TestNode.TICK, LOGIN))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("between 1 and 65535");
    }

    @Test
    void threePeersGoOnWithoutOneAndKeepTheirDataOverARestart() throws Exception {
        EnsembleSettings ensemble = ensemble();
        EnsemblePeer p1 = startPeer(ensemble, "n1");
        EnsemblePeer p2 = startPeer(ensemble, "n2");
        EnsemblePeer p3 = startPeer(ensemble, "n3");
        TestNode n1 = open(new TestNode(
                        TestNode.node("n1", 1, true),
                        ensemble.connectString("n1"),
                        null,
                        null,
                        LOGIN,
                        TestNode.SESSION))
                .start();
        TestNode n2 = open(new TestNode(
                        TestNode.node("n2", 2, true),
                        ensemble.connectString("n2"),
                        null,
                        null,
                        LOGIN,
                        TestNode.SESSION))
                .start();
        long epoch = awaitEpoch(n1, n2);
        byte[] data = {1};
        Op create = Op.create("/kept", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0);
        await().atMost(LONG).until(() -> n1.write(create), code -> code == Code.OK || code == Code.NODEEXISTS);

        p1.close();
        await().atMost(LONG).until(() -> n1.write(Op.check("/kept", -1)) == Code.OK);
        assertThat(awaitEpoch(n1, n2)).isGreaterThanOrEqualTo(epoch);

        p2.close();
        p3.close();
        await().atMost(LONG).until(() -> n1.store.status().state() != Coordination.Connectivity.CONNECTED);
        startPeer(ensemble, "n1");
        startPeer(ensemble, "n2");
        await().atMost(LONG).until(() -> n1.write(Op.check("/kept", -1)) == Code.OK);
        assertThat(awaitEpoch(n1, n2)).isGreaterThanOrEqualTo(epoch);
    }

    @Test
    void aNodeThatIsNotListedHostsNothing() {
        EnsemblePeer peer = open(new EnsemblePeer(
                EnsembleSettings.parse(List.of("n1@127.0.0.1"), false),
                "n9",
                directory.resolve("n9"),
                TestNode.TICK,
                LOGIN));
        peer.start();
        assertThat(directory.resolve("n9")).doesNotExist();
    }

    @Test
    void dataOfAnotherPeerIsRefusedWithTheCure() throws Exception {
        Path myid = directory.resolve("data").resolve("myid");
        Files.createDirectories(myid.getParent());
        Files.writeString(myid, "7\n");
        EnsemblePeer peer = open(new EnsemblePeer(
                EnsembleSettings.parse(List.of("n1@127.0.0.1"), false), "n1", directory, TestNode.TICK, LOGIN));
        assertThatThrownBy(peer::start)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("belongs to peer 7")
                .hasMessageContaining("order of the list");
    }

    private static long awaitEpoch(TestNode n1, TestNode n2) {
        return await().atMost(LONG).until(() -> Math.max(n1.epoch(), n2.epoch()), epoch -> epoch != 0);
    }

    private EnsembleSettings ensemble() throws IOException {
        List<Integer> ports = FreePorts.several(9);
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            texts.add("n" + (i + 1) + "@127.0.0.1:" + ports.get(3 * i) + ":" + ports.get(3 * i + 1) + ":"
                    + ports.get(3 * i + 2));
        }
        return EnsembleSettings.parse(texts, false);
    }

    private EnsemblePeer startPeer(EnsembleSettings ensemble, String nodeId) {
        EnsemblePeer peer = open(new EnsemblePeer(ensemble, nodeId, directory.resolve(nodeId), TestNode.TICK, LOGIN));
        peer.start();
        return peer;
    }

    private <T extends AutoCloseable> T open(T each) {
        opened.add(each);
        return each;
    }

    @Test
    void aServerWhoseThreadHasDiedIsAFailure() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        DevelopmentServer server = open(new DevelopmentServer(FreePorts.one(), directory, TestNode.TICK, LOGIN));
        server.start();
        await().atMost(LONG).until(server::isHosting);
        assertThat(server.check()).isNull();

        Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread instanceof SyncRequestProcessor && !before.contains(thread))
                .forEach(Thread::interrupt);

        await().atMost(LONG).untilAsserted(() -> assertThat(server.check()).contains("has stopped"));
    }
}

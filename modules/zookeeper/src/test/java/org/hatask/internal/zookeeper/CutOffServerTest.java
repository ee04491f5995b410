package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.support.Proof;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.process.FreePorts;
import org.hatask.support.zookeeper.ZooKeeperProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a master whose ZooKeeper server is cut off from the ensemble. There are three real servers, of which the second is the leader,
 * and two nodes on different servers. The isolated server keeps serving reads for {@code syncLimit} ticks.
 */
@Timeout(180)
@Proof
class CutOffServerTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int SERVERS = 3;
    private static final int LEADER = 1;

    /** How long an isolated server keeps serving: until well after the failover, so that the test can read its stale data. */
    private static final Duration SYNC_LIMIT = TestNode.SESSION.multipliedBy(2);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<Integer> clientPorts = new ArrayList<>();

    /** The proxy from each server to the leader; null for the leader itself. */
    private final List<TcpProxy> waysToLeader = new ArrayList<>();

    /** The proxies for the election traffic between the leader and the other servers. */
    private final List<TcpProxy> electionWays = new ArrayList<>();

    @TempDir
    Path directory;

    @BeforeEach
    void startServers() throws Exception {
        List<Integer> ports = FreePorts.several(SERVERS * 3 + 1);
        for (int i = 0; i < SERVERS; i++) {
            clientPorts.add(ports.get(3 * i));
            waysToLeader.add(i == LEADER ? null : open(new TcpProxy(ports.get(3 * LEADER + 1))));
        }
        // The first two servers elect the one with the larger id, and the third joins as a follower.
        for (int i = 0; i < SERVERS; i++) {
            String name = "s" + i;
            ZooKeeperProcess server = open(new ZooKeeperProcess(
                    name, directory, clientPorts.get(i), TestNode.TICK, settings(i, ports), jvm -> jvm));
            Files.writeString(directory.resolve(name).resolve("myid"), Integer.toString(i + 1));
            server.process().start();
            if (i >= LEADER) {
                awaitServing(i);
            }
        }
    }

    private List<String> settings(int self, List<Integer> ports) {
        List<String> settings = new ArrayList<>(List.of(
                "initLimit=" + SYNC_LIMIT.dividedBy(TestNode.TICK),
                "syncLimit=" + SYNC_LIMIT.dividedBy(TestNode.TICK),
                "maxSessionTimeout=" + LONG.toMillis()));
        for (int i = 0; i < SERVERS; i++) {
            // Each server connects to the leader through its own proxy.
            boolean throughProxy = i == LEADER && self != LEADER;
            int quorumPort = throughProxy ? waysToLeader.get(self).port() : ports.get(3 * i + 1);
            settings.add("server." + (i + 1) + "=127.0.0.1:" + quorumPort + ":" + electionPort(self, i, ports));
        }
        return settings;
    }

    /**
     * Returns the election port of a peer. Only the server with the larger id may connect: otherwise ZooKeeper would call back on an
     * address that bypasses the proxy. The other server therefore gets an unused port.
     */
    private int electionPort(int self, int other, List<Integer> ports) {
        int real = ports.get(3 * other + 2);
        if (self == other || self != LEADER && other != LEADER) {
            return real;
        }
        if (self < other) {
            return ports.get(ports.size() - 1);
        }
        TcpProxy way = open(new TcpProxy(real));
        electionWays.add(way);
        return way.port();
    }

    private void awaitServing(int server) {
        String mode = server == LEADER ? "leader" : "follower";
        await().atMost(LONG).until(() -> ZooKeeperProcess.mode(clientPorts.get(server)), mode::equals);
    }

    private String address(int server) {
        return "127.0.0.1:" + clientPorts.get(server);
    }

    @AfterEach
    void closeAll() throws Exception {
        Collections.reverse(opened);
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void aCutOffMasterElectedByLatchStopsBeforeItsSuccessorStarts() throws Exception {
        cutOffTheMastersServer(TestNode.OLDEST, 3, false);
    }

    @Test
    void aCutOffMasterElectedByLowestIdStopsBeforeItsSuccessorStarts() throws Exception {
        cutOffTheMastersServer(TestNode.LOWEST, 2, true);
    }

    /** Isolates a server. The other two detect that after a timeout, and elect a leader between themselves. */
    @Test
    void aMasterOnACutOffZooKeeperLeaderStopsBeforeItsSuccessorStarts() throws Exception {
        TestNode master = start("n1", LEADER, TestNode.OLDEST);
        await().atMost(LONG).until(master::isMaster);
        TestNode next = start("n2", 2, TestNode.OLDEST);
        awaitSettled(master, next, false);

        ZooKeeper reader = reader(LEADER);
        List.of(proxyToLeader(0), proxyToLeader(2)).forEach(TcpProxy::freeze);
        electionWays.forEach(TcpProxy::freeze);

        stopsBeforeTheNextOneStarts(master, next, reader, "the leader");
    }

    /**
     * @param firstReturns whether the first takes over from the second as soon as it is back
     */
    private void cutOffTheMastersServer(TestNode.ElectionFactory strategy, int rounds, boolean firstReturns)
            throws Exception {
        TestNode first = start("n1", 0, strategy);
        await().atMost(LONG).until(first::isMaster);
        TestNode second = start("n2", 2, strategy);
        for (int round = 1; round <= rounds; round++) {
            awaitSettled(first, second, firstReturns);
            TestNode master = first.isMaster() ? first : second;
            TestNode next = master == first ? second : first;
            int server = master == first ? 0 : 2;
            TcpProxy way = proxyToLeader(server);
            ZooKeeper reader = reader(server);

            way.freeze();
            long nextEpoch = stopsBeforeTheNextOneStarts(master, next, reader, "a follower, round " + round);
            // So far, the isolated server has not detected anything.
            assertThat(epochOf(reader)).isLessThan(nextEpoch);

            way.resume();
            way.cut();
        }
        awaitSettled(first, second, firstReturns);
    }

    private TcpProxy proxyToLeader(int server) {
        return Objects.requireNonNull(waysToLeader.get(server));
    }

    /** Opens a separate client, because the master's own connection blocks behind its pending write. */
    private ZooKeeper reader(int server) throws Exception {
        ZooKeeper reader = open(new ZooKeeper(address(server), (int) LONG.toMillis(), event -> {}));
        await().atMost(LONG).until(() -> reader.getState().isConnected());
        return reader;
    }

    private TestNode start(String id, int server, TestNode.ElectionFactory strategy) throws Exception {
        TestNode node = open(new TestNode(id, 1 + server, address(server), strategy));
        return node.start();
    }

    /** Returns the epoch of the next master. */
    private static long stopsBeforeTheNextOneStarts(TestNode master, TestNode next, ZooKeeper reader, String server)
            throws Exception {
        long epoch = master.state.view().lastEpoch(); // The master's lease may already have expired.
        long cut = System.nanoTime();
        long held = 0;
        long stopped = 0;
        long taken = 0;
        long answered = 0;
        long nextEpoch = 0;
        while (taken == 0 && System.nanoTime() - cut < LONG.toNanos()) {
            // The order matters: if the old master still holds its lease here,
            // it also held the lease when the successor was checked.
            long before = System.nanoTime();
            if (master.epoch() != 0) {
                held = before;
                stopped = 0;
            } else if (stopped == 0) {
                stopped = System.nanoTime();
                answered = epochOf(reader);
            }
            nextEpoch = next.epoch();
            if (nextEpoch != 0) {
                assertThat(master.epoch()).as("held by both").isZero();
                // Otherwise this thread was delayed after checking the old master, and the next round detects the loss.
                taken = stopped == 0 ? 0 : System.nanoTime();
            }
            LockSupport.parkNanos(500_000);
        }

        assertThat(taken).as("the next one took over").isNotZero();
        assertThat(stopped).as("the master stopped first").isNotZero().isLessThan(taken);
        assertThat(nextEpoch).isGreaterThan(epoch);
        assertThat(answered).as("the epoch that the cut-off server reported").isEqualTo(epoch);
        System.out.printf(
                "FIGURE master's server cut off, %s: held for %d ms more, the next one %d ms after it had stopped; its server"
                        + " still answered with epoch %d%n",
                server, (held - cut) / 1_000_000, (taken - stopped) / 1_000_000, epoch);
        return nextEpoch;
    }

    /** Checks that the isolated server has seen neither the end of the session nor the new master. */
    private static long epochOf(ZooKeeper reader) throws Exception {
        byte[] read = reader.getData(new StorePaths("test").master(), false, null);
        return RecordCodec.readMaster(read).orElseThrow().epoch();
    }

    /** Waits until both nodes are members, one is the master, and the other is ready to take over. */
    private static void awaitSettled(TestNode first, TestNode second, boolean firstReturns) {
        await().atMost(LONG)
                .until(() -> first.isMaster() != second.isMaster()
                        && (first.isMaster() || !firstReturns)
                        && isReady(first)
                        && isReady(second)
                        && first.write(Op.check(new StorePaths("test").member("n2"), -1)) == Code.OK
                        && second.write(Op.check(new StorePaths("test").member("n1"), -1)) == Code.OK
                        && second.handle()
                                        .getChildren(new StorePaths("test").election(), false)
                                        .size()
                                == 2);
    }

    private static boolean isReady(TestNode node) {
        return node.memberIds().size() == 2 && node.hasValidLease();
    }

    private <T extends AutoCloseable> T open(T each) {
        opened.add(each);
        return each;
    }
}

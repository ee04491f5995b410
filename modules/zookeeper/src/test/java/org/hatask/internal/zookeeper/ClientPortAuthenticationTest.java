package org.hatask.internal.zookeeper;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.KeeperException.NoAuthException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooKeeper;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.support.Proof;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Attacks on the client port of the development server by a process on the same machine that has no key. */
@Timeout(180)
class ClientPortAuthenticationTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final String AUTH = "cluster:secret";
    private static final byte[] KEY = "the key of the cluster".getBytes(US_ASCII);
    private static final byte[] NEXT_KEY = "the next key of the cluster".getBytes(US_ASCII);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final int port = FreePorts.one();
    private final String address = "127.0.0.1:" + port;

    @TempDir
    Path directory;

    ClientPortAuthenticationTest() throws IOException {}

    @AfterEach
    void closeAll() throws Exception {
        Collections.reverse(opened);
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void everyRequestFailsFromTheFirstStartOn() throws Exception {
        start(new ServerLogin(List.of(KEY), null));
        ZooKeeper stranger = client();
        stranger.addAuthInfo("digest", "cluster:guess".getBytes(US_ASCII));

        for (String path : List.of("/junk", "/ha", "/zookeeper/junk", "/zookeeper/quota/junk")) {
            for (CreateMode mode : List.of(CreateMode.PERSISTENT, CreateMode.EPHEMERAL, CreateMode.CONTAINER)) {
                assertThatThrownBy(() -> stranger.create(path, new byte[1_000_000], OPEN_ACL_UNSAFE, mode))
                        .isInstanceOf(NoAuthException.class);
            }
        }
        assertThatThrownBy(() -> stranger.multi(List.of(Op.setData("/", new byte[1], -1))))
                .isInstanceOf(NoAuthException.class);
        assertThatThrownBy(() -> stranger.setACL("/", OPEN_ACL_UNSAFE, -1)).isInstanceOf(NoAuthException.class);
        assertThatThrownBy(() -> stranger.getChildren("/", false)).isInstanceOf(NoAuthException.class);
        assertThatThrownBy(() -> stranger.exists("/absent", true)).isInstanceOf(NoAuthException.class);
        assertThatThrownBy(() -> stranger.addWatch("/", AddWatchMode.PERSISTENT_RECURSIVE))
                .isInstanceOf(NoAuthException.class);
    }

    @Test
    void aComputedSessionPasswordNeitherEndsNorDisconnectsTheMaster() throws Exception {
        ServerLogin login = new ServerLogin(List.of(KEY), null);
        start(login);
        TestNode master = master(login, null);
        AtomicInteger interruptions = countInterruptions(master);
        long session = master.handle().getSessionId();
        byte[] computed = new byte[16];
        new Random(session ^ 0xB3415C00L).nextBytes(computed);
        assertThat(master.handle().getSessionPasswd()).startsWith(computed);
        byte[] withGuestProof = client().getSessionPasswd().clone();
        byte[] withOtherKey = new ServerLogin(List.of(NEXT_KEY), null).nodePassword();
        System.arraycopy(computed, 0, withGuestProof, 0, 16);
        System.arraycopy(computed, 0, withOtherKey, 0, 16);

        for (byte[] password : List.of(computed, withGuestProof, withOtherKey, new byte[16], new byte[0])) {
            assertThat(isAnswered(connect(session, password))).isFalse();
        }

        assertThat(master.write(Op.check("/ha", -1))).isEqualTo(Code.OK);
        assertThat(master.handle().getSessionId()).isEqualTo(session);
        assertThat(interruptions).hasValue(0);
        // The same packet works with the real password, so the attack is a valid one.
        assertThat(isAnswered(connect(session, master.handle().getSessionPasswd())))
                .isTrue();
    }

    @Test
    void fourLetterCommandsAndMalformedPacketsGetNoAnswer() throws Exception {
        ServerLogin login = new ServerLogin(List.of(KEY), null);
        start(login);
        master(login, null);

        for (String command : List.of("srvr", "ruok", "conf", "cons", "dump", "envi", "mntr", "stat", "\0\0\0\0")) {
            assertThat(isAnswered(send(command.getBytes(US_ASCII)))).as(command).isFalse();
        }
        for (int length : new int[] {-1, 5, Integer.MAX_VALUE}) {
            assertThat(isAnswered(send(ByteBuffer.allocate(32)
                            .putInt(28)
                            .putInt(28, length)
                            .array())))
                    .isFalse();
        }
    }

    @Proof
    @Test
    void idleConnectionsAreLimitedAndDoNotLockOutANode() throws Exception {
        ServerLogin login = new ServerLogin(List.of(KEY), null);
        start(login);
        TestNode master = master(login, null);
        AtomicInteger interruptions = countInterruptions(master);

        List<Socket> idle = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            idle.add(send(ByteBuffer.allocate(4).putInt(1_000_000).array()));
        }

        // ZooKeeper itself closes a connection without a session
        // after ten seconds at the earliest, and then all of them.
        await().atMost(LONG)
                .until(() -> idle.stream()
                                .filter(ClientPortAuthenticationTest::isOpen)
                                .count()
                        == ClientPort.MAX_UNAUTHENTICATED_CONNECTIONS);
        assertThat(isAnswered(connect(0, login.nodePassword()))).isTrue();
        assertThat(interruptions).hasValue(0);
    }

    @Proof
    @Test
    void sessionsAndRequestsOfGuestsAreLimited() throws Exception {
        start(new ServerLogin(List.of(KEY), null));
        Socket guest =
                await().atMost(LONG).until(() -> connect(0, new byte[16]), ClientPortAuthenticationTest::isAnswered);
        byte[] ping =
                ByteBuffer.allocate(12).putInt(8).putInt(-2).putInt(OpCode.ping).array();
        int answers = 0;
        do {
            guest.getOutputStream().write(ping);
        } while (isAnswered(guest) && ++answers < 1_000);
        assertThat(answers).isEqualTo(ClientPort.MAX_GUEST_REQUESTS);

        long start = System.nanoTime();
        int sessions = 0;
        for (int i = 0; i < 200; i++) {
            sessions += isAnswered(connect(0, new byte[16])) ? 1 : 0;
        }
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start) + 2;
        assertThat(sessions).isLessThanOrEqualTo((int) seconds * ClientPort.GUEST_SESSIONS_PER_SECOND);
    }

    @Proof
    @Test
    void anOperatorWithTheCredentialsIsAdmitted() throws Exception {
        ServerLogin login = new ServerLogin(List.of(KEY), AUTH);
        start(login);
        master(login, AUTH);
        ZooKeeper operator = client();
        operator.addAuthInfo("digest", AUTH.getBytes(US_ASCII));

        assertThat(operator.getChildren("/ha/test", false)).isNotEmpty();
        assertThat(isAnswered(connect(operator.getSessionId(), operator.getSessionPasswd())))
                .isTrue();
    }

    @Proof
    @Test
    void aSessionSurvivesARestartOfTheServerWithTheNextKey() throws Exception {
        AutoCloseable before = start(new ServerLogin(List.of(KEY, NEXT_KEY), null));
        TestNode master = master(new ServerLogin(List.of(KEY, NEXT_KEY), null), null);
        long session = master.handle().getSessionId();

        before.close();
        start(new ServerLogin(List.of(NEXT_KEY), null));

        await().atMost(LONG).until(() -> master.write(Op.check("/ha", -1)) == Code.OK);
        assertThat(master.handle().getSessionId()).isEqualTo(session);
        byte[] ofRetiredKey = new ServerLogin(List.of(KEY), null).nodePassword();
        assertThat(isAnswered(connect(session, ofRetiredKey))).isFalse();
        assertThatThrownBy(() -> client().exists("/ha", false)).isInstanceOf(NoAuthException.class);
    }

    private AutoCloseable start(ServerLogin login) {
        DevelopmentServer server = open(new DevelopmentServer(port, directory, TestNode.TICK, login));
        server.start();
        await().atMost(LONG).until(server::isHosting);
        return server;
    }

    private TestNode master(ServerLogin login, String auth) {
        TestNode node = open(new TestNode(TestNode.node("n1", 1, true), address, auth, login, LONG))
                .start();
        await().atMost(LONG).until(node::isMaster);
        return node;
    }

    private static AtomicInteger countInterruptions(TestNode node) {
        AtomicInteger count = new AtomicInteger();
        node.store.addListener(new CoordinationStore.SessionListener() {
            @Override
            public void onConnected(StoreSession session) {}

            @Override
            public void onInterrupted() {
                count.incrementAndGet();
            }
        });
        return count;
    }

    private ZooKeeper client() throws IOException {
        ZooKeeper client = open(new ZooKeeper(address, (int) LONG.toMillis(), event -> {}));
        await().atMost(LONG).until(() -> client.getState().isConnected());
        return client;
    }

    /** Sends ZooKeeper's connect request. */
    private Socket connect(long session, byte[] password) throws IOException {
        ByteBuffer packet = ByteBuffer.allocate(33 + password.length);
        packet.putInt(packet.capacity() - 4).putInt(0).putLong(0).putInt(60_000).putLong(session);
        return send(packet.putInt(password.length).put(password).array());
    }

    private Socket send(byte[] bytes) throws IOException {
        Socket socket = open(new Socket("127.0.0.1", port));
        socket.getOutputStream().write(bytes);
        return socket;
    }

    /** Reads one response. Returns false if the server closes the connection without sending a byte. */
    private static boolean isAnswered(Socket socket) {
        try {
            byte[] length = socket.getInputStream().readNBytes(4);
            socket.getInputStream()
                    .readNBytes(ByteBuffer.wrap(Arrays.copyOf(length, 4)).getInt());
            return length.length > 0;
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean isOpen(Socket socket) {
        try {
            socket.setSoTimeout(1);
            return socket.getInputStream().read() >= 0;
        } catch (IOException e) {
            return e instanceof SocketTimeoutException;
        }
    }

    private <T extends AutoCloseable> T open(T each) {
        opened.add(each);
        return each;
    }
}

package org.hatask.support.zookeeper;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.jute.BinaryInputArchive;
import org.apache.zookeeper.MultiOperationRecord;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.ConnectResponse;
import org.apache.zookeeper.proto.RequestHeader;
import org.hatask.support.Polling;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.net.TcpProxy.Connection;
import org.hatask.support.net.TcpProxy.Direction;
import org.jspecify.annotations.Nullable;

/**
 * A {@link TcpProxy} between one node and a ZooKeeper server that decodes the requests. The proxy can drop the connection at a chosen
 * request, either before the server receives the request or before the client receives the response.
 */
public final class ZooKeeperProxy implements AutoCloseable {

    /** The message that is dropped together with the connection. */
    public enum Lost {
        REQUEST,
        ANSWER
    }

    /** The credentials of a client's session, with which a test can expire the session. */
    public record SessionCredentials(long id, byte[] password) {}

    private record Fault(
            Predicate<List<String>> matches,
            Lost lost,
            boolean thenBlock,
            CompletableFuture<SessionCredentials> injected) {}

    /** A fault whose request was forwarded, and the id of the response to drop. */
    private record PendingFault(Fault fault, int xid) {}

    private static final String READ_BELOW = "read below ";
    private static final int LENGTH_BYTES = Integer.BYTES;
    private static final int PING_XID = -2;
    private static final Duration PING_INTERVAL = Duration.ofMillis(100);

    private final int chrootLength;
    private final List<ClientConnection> accepted = new CopyOnWriteArrayList<>();
    private final Map<String, AtomicInteger> counters = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable Fault> nextFault = new AtomicReference<>();
    private final TcpProxy proxy;
    private volatile CountDownLatch unblocked = new CountDownLatch(0);

    /**
     * @param serverPort on the loopback interface
     * @param chroot the clients' root path; the paths in this class are relative to this root
     */
    public ZooKeeperProxy(int serverPort, String chroot) {
        this.chrootLength = chroot.length();
        this.proxy = new TcpProxy(serverPort, connection -> {
            ClientConnection client = new ClientConnection(connection);
            accepted.add(client);
            return client;
        });
    }

    public int port() {
        return proxy.port();
    }

    /**
     * Drops the connection at the next matching request.
     *
     * @param matches tests the operations of a request, such as {@code create /a} or {@code set /a}; a transaction has several
     * @param thenBlock whether new connections then wait for {@link #unblock()}
     * @return completes when the connection is closed
     */
    public CompletableFuture<SessionCredentials> lose(Lost lost, Predicate<List<String>> matches, boolean thenBlock) {
        Fault fault = new Fault(matches, lost, thenBlock, new CompletableFuture<>());
        nextFault.set(fault);
        return fault.injected();
    }

    /** Closes all connections, and makes new ones wait for {@link #unblock()}. */
    public void cutAndBlock() {
        unblocked = new CountDownLatch(1);
        cut();
    }

    public void unblock() {
        unblocked.countDown();
    }

    /** Closes all connections. New connections are still accepted. */
    public void cut() {
        proxy.connections().forEach(Connection::close);
    }

    /** Returns the sessions of the open connections. */
    public List<SessionCredentials> sessions() {
        return accepted.stream()
                .filter(client -> client.connection.isOpen())
                .map(client -> client.session)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the number of connections that were accepted so far. */
    public int connections() {
        return accepted.size();
    }

    /** Replaces all responses on the open connections with ping responses, so that requests hang until {@link #cut()}. */
    public void answerOnlyPings() {
        accepted.forEach(ClientConnection::answerOnlyPings);
    }

    /** Counts the future requests for the children of a path. */
    public AtomicInteger countReadsBelow(String path) {
        AtomicInteger count = new AtomicInteger();
        counters.put(READ_BELOW + path, count);
        return count;
    }

    @Override
    public void close() {
        proxy.close();
        unblocked.countDown();
    }

    private List<String> operations(int type, BinaryInputArchive body) throws IOException {
        List<String> operations = new ArrayList<>();
        if (type == OpCode.multi) {
            MultiOperationRecord transaction = new MultiOperationRecord();
            transaction.deserialize(body, "request");
            transaction.forEach(each -> operations.add(verb(each.getType()) + withoutChroot(each.getPath())));
        } else if (!verb(type).isEmpty()) {
            operations.add(verb(type) + withoutChroot(body.readString("path")));
        }
        return operations;
    }

    private static String verb(int type) {
        return switch (type) {
            case OpCode.create, OpCode.create2, OpCode.createContainer, OpCode.createTTL -> "create ";
            case OpCode.delete, OpCode.deleteContainer -> "delete ";
            case OpCode.setData -> "set ";
            case OpCode.check -> "check ";
            case OpCode.getChildren, OpCode.getChildren2 -> READ_BELOW;
            default -> "";
        };
    }

    private String withoutChroot(String path) {
        return path.substring(Math.min(chrootLength, path.length()));
    }

    private final class ClientConnection implements TcpProxy.Interceptor {

        private final Connection connection;

        /** Used only by the thread that forwards requests. */
        private boolean sessionRequested;

        private volatile @Nullable SessionCredentials session;
        private volatile @Nullable PendingFault pending;
        private volatile boolean onlyPings;

        ClientConnection(Connection connection) {
            this.connection = connection;
        }

        @Override
        public void beforeConnect() throws InterruptedException {
            unblocked.await();
        }

        /** Reads one packet, including its length prefix. */
        @Override
        public byte[] read(InputStream in, byte[] buffer) throws IOException {
            DataInputStream data = new DataInputStream(in);
            int length = data.readInt();
            byte[] packet =
                    ByteBuffer.allocate(LENGTH_BYTES + length).putInt(length).array();
            data.readFully(packet, LENGTH_BYTES, length);
            return packet;
        }

        @Override
        public boolean intercept(Direction direction, byte[] packet) throws IOException {
            BinaryInputArchive body = BinaryInputArchive.getArchive(
                    new ByteArrayInputStream(packet, LENGTH_BYTES, packet.length - LENGTH_BYTES));
            return direction == Direction.TO_SERVER ? interceptRequest(body) : interceptResponse(body);
        }

        private boolean interceptRequest(BinaryInputArchive request) throws IOException {
            if (!sessionRequested) {
                sessionRequested = true;
                return true;
            }
            Fault fault = nextFault.get();
            if (fault == null && counters.isEmpty()) {
                return true;
            }
            RequestHeader header = new RequestHeader();
            header.deserialize(request, "header");
            List<String> operations = operations(header.getType(), request);
            operations.stream().map(counters::get).filter(Objects::nonNull).forEach(AtomicInteger::incrementAndGet);
            if (fault != null
                    && !operations.isEmpty()
                    && fault.matches().test(operations)
                    && nextFault.compareAndSet(fault, null)) {
                if (fault.lost() == Lost.REQUEST) {
                    inject(fault);
                    return false;
                }
                pending = new PendingFault(fault, header.getXid());
            }
            return true;
        }

        private boolean interceptResponse(BinaryInputArchive response) throws IOException {
            if (session == null) {
                ConnectResponse connected = new ConnectResponse();
                connected.deserialize(response, "connect");
                session = new SessionCredentials(connected.getSessionId(), connected.getPasswd());
                return true;
            }
            PendingFault awaited = pending;
            if (awaited != null && response.readInt("xid") == awaited.xid()) {
                inject(awaited.fault());
                return false;
            }
            return !onlyPings;
        }

        private void inject(Fault fault) {
            if (fault.thenBlock()) {
                unblocked = new CountDownLatch(1);
            }
            connection.close();
            fault.injected().complete(session);
        }

        void answerOnlyPings() {
            onlyPings = true;
            Thread thread = new Thread(this::sendPingResponses, "zookeeper-proxy-pings");
            thread.setDaemon(true);
            thread.start();
        }

        private void sendPingResponses() {
            // A reply header has 16 bytes: the xid, then the zxid and the error code, which stay zero.
            byte[] response = ByteBuffer.allocate(LENGTH_BYTES + 16)
                    .putInt(16)
                    .putInt(PING_XID)
                    .array();
            try {
                while (true) {
                    Polling.pause(PING_INTERVAL);
                    connection.send(Direction.TO_CLIENT, response);
                }
            } catch (IOException e) {
                connection.close();
            }
        }
    }
}

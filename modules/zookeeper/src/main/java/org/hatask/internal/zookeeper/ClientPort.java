package org.hatask.internal.zookeeper;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.jute.BinaryInputArchive;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.AuthPacket;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.RequestHeader;
import org.apache.zookeeper.server.ByteBufferInputStream;
import org.apache.zookeeper.server.NIOServerCnxn;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxn.DisconnectReason;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the client port of a ZooKeeper server that is embedded in this process, and authenticates every connection
 * before ZooKeeper processes its packets. ACLs are not enough: ZooKeeper computes a session's password from the
 * session's id, and disconnects a session's owner even if another client tries to resume the session with a wrong
 * password. Any client could otherwise disconnect the master.
 *
 * <p>A session password can have any length, and clients return the password unchanged when they reconnect. This class
 * appends a <em>proof</em> to the password, a value that {@link ServerLogin} derives from the cluster's secret key:
 *
 * <ul>
 *   <li>A node sends {@link ServerLogin#nodePassword()} in its first packet and is admitted at once.
 *   <li>Any other client, such as {@code zkCli.sh}, is a guest. A guest can resume only its own session, and each of its requests
 *       fails with {@code NoAuth} until the guest sends {@code ha.zookeeper.auth}.
 *   <li>Any other input, including an admin command such as {@code ruok}, closes the connection.
 * </ul>
 */
final class ClientPort extends NIOServerCnxnFactory {

    /** Each connection can make ZooKeeper allocate 1 MB. */
    static final int MAX_UNAUTHENTICATED_CONNECTIONS = 16;

    /** Each new session is written to the disk. */
    static final int GUEST_SESSIONS_PER_SECOND = 10;

    /** Bounds the responses that are buffered for a guest that does not read them. */
    static final int MAX_GUEST_REQUESTS = 100;

    // Offsets in ZooKeeper's connect request, and in its connect response with the length prefix.
    private static final int REQUEST_SESSION_ID = 16;
    private static final int RESPONSE_SESSION_ID = 12;

    private final ServerLogin serverLogin;
    private volatile boolean stopped;

    // Guarded by this.
    private final Set<CheckedConnection> unauthenticatedConnections = new LinkedHashSet<>();
    private long currentSecond;
    private int guestSessions;

    ClientPort(ServerLogin serverLogin) {
        this.serverLogin = serverLogin;
    }

    /** Stops listening. ZooKeeper also calls this method when a thread of this port dies. */
    @Override
    public void stop() {
        stopped = true;
        super.stop();
    }

    boolean isStopped() {
        return stopped;
    }

    /** Closes the oldest connection at the limit. Refusing the newest one would let idle connections lock out the nodes. */
    @Override
    protected NIOServerCnxn createConnection(SocketChannel socket, SelectionKey key, SelectorThread selector)
            throws IOException {
        CheckedConnection created = new CheckedConnection(zkServer, socket, key, selector);
        CheckedConnection evicted = register(created);
        if (evicted != null) {
            evicted.close(DisconnectReason.CLIENT_CNX_LIMIT);
        }
        return created;
    }

    private synchronized @Nullable CheckedConnection register(CheckedConnection created) {
        unauthenticatedConnections.add(created);
        if (unauthenticatedConnections.size() <= MAX_UNAUTHENTICATED_CONNECTIONS) {
            return null;
        }
        CheckedConnection oldest = unauthenticatedConnections.iterator().next();
        unauthenticatedConnections.remove(oldest);
        return oldest;
    }

    private synchronized void markAuthenticated(CheckedConnection connection) {
        unauthenticatedConnections.remove(connection);
        connection.authenticated = true;
    }

    private synchronized boolean tryCountGuestSession() {
        long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
        guestSessions = second == currentSecond ? guestSessions + 1 : 1;
        currentSecond = second;
        return guestSessions <= GUEST_SESSIONS_PER_SECOND;
    }

    /** Returns the password, which follows the session id in both connect packets. */
    private static byte[] password(ByteBuffer packet, int sessionIdOffset) {
        int start = sessionIdOffset + Long.BYTES + Integer.BYTES;
        int length = packet.getInt(start - Integer.BYTES);
        if (length < 0 || length > packet.limit() - start) {
            throw new IllegalArgumentException("The connect packet is malformed");
        }
        byte[] password = new byte[length];
        packet.get(start, password);
        return password;
    }

    /** Returns a copy of a connect packet whose password is ZooKeeper's own part, followed by the proof. */
    private static ByteBuffer withProof(ByteBuffer packet, int sessionIdOffset, byte[] proof) {
        byte[] password = password(packet, sessionIdOffset);
        int head = sessionIdOffset + Long.BYTES;
        int tail = head + Integer.BYTES + password.length;
        int length = ServerLogin.SESSION_PASSWORD_BYTES + proof.length;
        return ByteBuffer.allocate(packet.limit() - password.length + length)
                .put(packet.slice(0, head))
                .putInt(length)
                .put(Arrays.copyOf(password, ServerLogin.SESSION_PASSWORD_BYTES))
                .put(proof)
                .put(packet.slice(tail, packet.limit() - tail))
                .flip();
    }

    /** ZooKeeper reads a connection on one thread at a time, and sends the connect response from another thread. */
    private final class CheckedConnection extends NIOServerCnxn {

        private volatile boolean authenticated;
        private volatile boolean connectResponseSent;
        private boolean connectChecked;
        private int guestRequests;

        CheckedConnection(ZooKeeperServer server, SocketChannel socket, SelectionKey key, SelectorThread selector)
                throws IOException {
            super(server, socket, key, ClientPort.this, selector);
        }

        /** Runs before ZooKeeper parses a packet or executes a four-letter command. An exception closes the connection. */
        @Override
        protected void packetReceived(long bytes) {
            if (!connectChecked) {
                checkConnectRequest();
                connectChecked = true;
            }
            super.packetReceived(bytes);
        }

        private void checkConnectRequest() {
            byte[] password = password(incomingBuffer, REQUEST_SESSION_ID);
            long sessionId = incomingBuffer.getLong(REQUEST_SESSION_ID);
            // Session id 0 requests a new session; any other id resumes one.
            if (serverLogin.isNodePassword(password)) {
                markAuthenticated(this);
            } else if (sessionId == 0 ? !tryCountGuestSession() : !serverLogin.isGuestPassword(password, sessionId)) {
                throw new IllegalArgumentException("Refused a client that has no proof of the cluster's key");
            }
            // Remove the proof, because ZooKeeper accepts only its own part of the password.
            incomingBuffer = withProof(incomingBuffer, REQUEST_SESSION_ID, new byte[0]);
        }

        /** Adds the proof to the first response, which is the connect response. */
        @Override
        public void sendBuffer(ByteBuffer... buffers) {
            if (connectResponseSent || !buffers[0].hasRemaining()) {
                super.sendBuffer(buffers);
                return;
            }
            connectResponseSent = true;
            byte[] proof = authenticated
                    ? serverLogin.nodeProof()
                    : serverLogin.guestProof(buffers[0].getLong(RESPONSE_SESSION_ID));
            ByteBuffer response = withProof(buffers[0], RESPONSE_SESSION_ID, proof);
            super.sendBuffer(response.putInt(0, response.limit() - Integer.BYTES));
        }

        @Override
        protected void readRequest() throws IOException {
            if (authenticated) {
                super.readRequest();
                return;
            }
            // The client would mistake any earlier response for the connect response.
            if (!connectResponseSent || ++guestRequests > MAX_GUEST_REQUESTS) {
                throw new IOException("Too many requests from a client that has not logged in");
            }
            BinaryInputArchive request =
                    BinaryInputArchive.getArchive(new ByteBufferInputStream(incomingBuffer.duplicate()));
            RequestHeader header = new RequestHeader();
            header.deserialize(request, "header");
            switch (header.getType()) {
                case OpCode.ping, OpCode.closeSession -> super.readRequest();
                case OpCode.auth -> {
                    AuthPacket packet = new AuthPacket();
                    packet.deserialize(request, "auth");
                    if ("digest".equals(packet.getScheme()) && serverLogin.isAuth(packet.getAuth())) {
                        markAuthenticated(this);
                        super.readRequest();
                    }
                }
                default -> sendResponse(new ReplyHeader(header.getXid(), 0, Code.NOAUTH.intValue()), null, "response");
            }
        }
    }
}

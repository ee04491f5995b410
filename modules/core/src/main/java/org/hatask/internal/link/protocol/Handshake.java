package org.hatask.internal.link.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.noise.CipherState;
import org.hatask.internal.link.noise.HandshakeState;
import org.hatask.internal.link.noise.SymmetricState;
import org.hatask.internal.link.noise.X25519;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates two nodes to each other with the cluster key, a shared secret, and derives the session keys that
 * encrypt their connection. This class only creates and verifies messages; it does no I/O. The <em>dialler</em> is the
 * node that opens the connection, and the <em>acceptor</em> is the other node. The cryptography follows the
 * Noise Protocol Framework; see {@link HandshakeState}. The <em>prologue</em> is unencrypted but authenticated, and
 * names the offered versions, the cluster, both nodes and the dialled address.
 *
 * <pre>
 * dialler                                                              acceptor
 *   greeting: prologue, Noise message 1                                  →
 *   ←  answer: Noise message 2, with the chosen version
 *   confirmation: an empty message, encrypted with the session key       →
 * </pre>
 *
 * <p>The dialler authenticates first, so an unauthenticated client receives nothing that is derived from the key. The
 * confirmation proves that the greeting was not a replay. Each side is one object, which one thread at a time may use.
 */
public final class Handshake {

    /** The supported versions of the frame protocol, preferred version first. A change to the handshake needs a new label. */
    @SuppressWarnings("MutablePublicArray") // Internal, and never modified.
    public static final byte[] VERSIONS = {1};

    /** The maximum size of an answer or a confirmation, in bytes. */
    public static final int MAX_MESSAGE = 64;

    /** The maximum size of a greeting, in bytes. */
    public static final int MAX_GREETING = 4096;

    private static final int MAX_ID = 255;
    private static final int MAX_ADDRESS = 1024;
    private static final byte[] LABEL = "ha.v1".getBytes(StandardCharsets.US_ASCII);

    private Handshake() {}

    /** Returns the answer to every kind of invalid greeting. The answer is empty, so it reveals nothing to an attacker. */
    public static ByteBuffer refusal() {
        return ByteBuffer.allocate(0);
    }

    /** Identifies one incarnation of a node, which is one run from its start to its stop. */
    public record PeerId(String nodeId, String incarnation) {

        public static PeerId of(Node node) {
            return new PeerId(node.id(), node.incarnation());
        }

        /** Returns the nodes by their ids, in the given order. */
        public static Map<PeerId, Node> index(Collection<Node> nodes) {
            Map<PeerId, Node> byId = new LinkedHashMap<>();
            nodes.forEach(node -> byId.putIfAbsent(of(node), node));
            return byId;
        }
    }

    /** The cluster name, node and keys with which this node takes part in handshakes. */
    public record LocalIdentity(String cluster, Supplier<Node> self, ClusterKeys keys) {

        public Dialler dial(Node target) {
            return new Dialler(keys.primary(), cluster, self.get(), target);
        }

        public Acceptor accept(ByteBuffer greeting) throws FailedException {
            return Acceptor.verifyGreeting(greeting, keys.all(), cluster, self.get());
        }
    }

    /**
     * The result of a successful handshake.
     *
     * @param peer the authenticated peer
     * @param version the version of the frame protocol
     * @param send encrypts outgoing messages
     * @param receive decrypts incoming messages
     */
    public record Agreement(PeerId peer, byte version, CipherState send, CipherState receive) {}

    /** Signals a failed handshake. The message is for the local log and contains no input from the peer. */
    public static class FailedException extends Exception {

        public FailedException(String message) {
            super(message);
        }
    }

    /** Signals data that cannot be a handshake message, because of its size. */
    public static final class OtherProtocolException extends FailedException {
        public OtherProtocolException() {
            super("the peer does not use the protocol of links");
        }
    }

    /** Signals that the acceptor has answered with the {@link #refusal()}. */
    public static final class GreetingRefusedException extends FailedException {
        GreetingRefusedException() {
            super("the peer refused the handshake; see the peer's log for the reason");
        }
    }

    /** Signals a greeting for another process. This is normal while the record of a killed process still has this address. */
    public static final class OtherTargetException extends FailedException {
        OtherTargetException() {
            super("the peer expected another node or incarnation at this address");
        }
    }

    /** Signals a greeting that is addressed to this node but was made with another key. */
    public static final class WrongKeyException extends FailedException {

        private final transient PeerId sender;

        WrongKeyException(PeerId sender) {
            super("the peer does not have this cluster's key; check ha.security.key on both nodes");
            this.sender = sender;
        }

        /** Returns the sender that the greeting names, which is not authenticated. */
        public PeerId sender() {
            return sender;
        }
    }

    /** The side that opens the connection. */
    public static final class Dialler {

        private final byte[] versions;
        private final Node target;
        private final HandshakeState noise;
        private final KeyPair ephemeralKeys;
        private final byte[] greeting;

        /** Starts a handshake in which this node authenticates with {@code key}. */
        public Dialler(byte[] key, String cluster, Node self, Node target) {
            this(VERSIONS, key, cluster, self, target);
        }

        /** Starts a handshake that offers the given protocol versions, preferred version first. */
        public Dialler(byte[] versions, byte[] key, String cluster, Node self, Node target) {
            this(versions, key, cluster, self, target, X25519.generate());
        }

        Dialler(byte[] versions, byte[] key, String cluster, Node self, Node target, KeyPair ephemeralKeys) {
            this.ephemeralKeys = ephemeralKeys;
            this.versions = versions.clone();
            this.target = target;
            String address = target.linkAddress().toString();
            byte[] prologue = prologue(versions, cluster, PeerId.of(self), PeerId.of(target), address);
            this.noise = new HandshakeState(HandshakeState.concat(LABEL, prologue), psk(key));
            this.greeting = HandshakeState.concat(prologue, noise.writeFirst(ephemeralKeys, new byte[0]));
        }

        /** Returns the first message. */
        public byte[] greeting() {
            return greeting.clone();
        }

        /** Verifies the acceptor's answer and derives the session keys. */
        public VerifiedAnswer verifyAnswer(ByteBuffer message) throws FailedException {
            if (!message.hasRemaining()) {
                throw new GreetingRefusedException();
            }
            byte[] chosen;
            try {
                // The payload is one byte: the chosen version.
                chosen = noise.readSecond(ephemeralKeys, FrameCodec.readRemaining(message));
            } catch (GeneralSecurityException e) {
                throw new FailedException(
                        "the peer does not have this cluster's key; check ha.security.key on both nodes");
            }
            if (chosen.length != 1 || !contains(versions, chosen[0])) {
                throw new FailedException("the nodes have no protocol version in common");
            }
            // Index 0 is the cipher for messages from the dialler, and index 1 for messages from the acceptor.
            CipherState[] ciphers = noise.split();
            byte[] confirmation = ciphers[0].encryptWithAd(new byte[0], new byte[0]);
            return new VerifiedAnswer(
                    confirmation, new Agreement(PeerId.of(target), chosen[0], ciphers[0], ciphers[1]));
        }

        /**
         * The result of {@link #verifyAnswer}.
         *
         * @param confirmation the message that must be sent first
         * @param agreement usable immediately
         */
        public record VerifiedAnswer(byte[] confirmation, Agreement agreement) {}
    }

    /** The side that accepts the connection. Until the confirmation is verified, the client may be replaying a recorded greeting. */
    public static final class Acceptor {

        private final HandshakeState noise;
        private final PeerId peer;
        private final byte version;
        private final ByteBuffer id;
        /**
         * The ciphers for the dialler's and for the acceptor's messages, in that order. Null until
         * {@link #createAnswer()}.
         */
        private CipherState @Nullable [] ciphers;

        private Acceptor(HandshakeState noise, PeerId peer, byte version, ByteBuffer id) {
            this.noise = noise;
            this.peer = peer;
            this.version = version;
            this.id = id;
        }

        /**
         * Verifies a greeting and returns the accepting side of the handshake.
         *
         * @param keys the keys with which the peer may authenticate
         * @param self this node, with its advertised address
         */
        static Acceptor verifyGreeting(ByteBuffer greeting, List<byte[]> keys, String cluster, Node self)
                throws FailedException {
            if (greeting.remaining() < HandshakeState.OVERHEAD) {
                throw new OtherProtocolException();
            }
            byte[] firstMessage = new byte[HandshakeState.OVERHEAD];
            byte[] prologue = new byte[greeting.remaining() - firstMessage.length];
            greeting.get(prologue).get(firstMessage);
            byte version;
            PeerId sender;
            try {
                ByteBuffer in = ByteBuffer.wrap(prologue);
                version = chooseVersion(in);
                String peerCluster = FrameCodec.readString(in, MAX_ID);
                sender = new PeerId(readName(in), readName(in));
                PeerId target = new PeerId(readName(in), readName(in));
                String address = FrameCodec.readString(in, MAX_ADDRESS);
                if (in.hasRemaining()) {
                    throw new FailedException("the peer sent a malformed greeting");
                }
                checkIdentities(peerCluster, sender, target, address, cluster, self);
            } catch (MalformedFrameException | BufferUnderflowException e) {
                throw new FailedException("the peer sent a malformed greeting");
            }
            HandshakeState noise = readWithAnyKey(firstMessage, HandshakeState.concat(LABEL, prologue), keys, sender);
            return new Acceptor(noise, sender, version, ByteBuffer.wrap(firstMessage, 0, X25519.LENGTH));
        }

        private static void checkIdentities(
                String peerCluster, PeerId sender, PeerId target, String address, String cluster, Node self)
                throws FailedException {
            if (!peerCluster.equals(cluster)) {
                throw new FailedException("the peer belongs to another cluster");
            }
            if (sender.equals(PeerId.of(self))) {
                throw new FailedException("this node connected to itself when it dialled " + self.linkAddress()
                        + " to reach another node. Both nodes advertise addresses that lead to this node. Set ha.node.host and "
                        + "ha.link.announced-port on each node to an address that leads only to that node");
            }
            if (!target.equals(PeerId.of(self))) {
                throw new OtherTargetException();
            }
            if (!address.equals(self.linkAddress().toString())) {
                throw new FailedException("the peer dialled an address other than " + self.linkAddress()
                        + ", and the connection was forwarded to this node. Check whether this node's member record in "
                        + "the coordination store was tampered with");
            }
        }

        /** Tries each key in turn. There are only a few keys, so the greeting does not need a key id. */
        private static HandshakeState readWithAnyKey(
                byte[] firstMessage, byte[] prologue, List<byte[]> keys, PeerId sender) throws FailedException {
            for (byte[] key : keys) {
                HandshakeState noise = new HandshakeState(prologue, psk(key));
                try {
                    noise.readFirst(firstMessage);
                    return noise;
                } catch (GeneralSecurityException e) {
                    // Try the next key.
                }
            }
            throw new WrongKeyException(sender);
        }

        /** Returns the unique id of the greeting, which is the dialler's ephemeral public key. */
        public ByteBuffer id() {
            return id;
        }

        public byte[] createAnswer() throws FailedException {
            return createAnswer(X25519.generate());
        }

        byte[] createAnswer(KeyPair ephemeralKeys) throws FailedException {
            try {
                byte[] answer = noise.writeSecond(ephemeralKeys, new byte[] {version});
                ciphers = noise.split();
                return answer;
            } catch (GeneralSecurityException e) {
                throw new FailedException("the peer sent an invalid public key");
            }
        }

        /** Verifies the dialler's confirmation, which completes the authentication. */
        public Agreement verifyConfirmation(ByteBuffer message) throws FailedException {
            CipherState[] current = ciphers;
            if (current == null) {
                throw new FailedException("the peer sent a message before the handshake answer");
            }
            try {
                if (current[0].decrypt(message).hasRemaining()) {
                    throw new FailedException("the peer sent a malformed confirmation");
                }
            } catch (GeneralSecurityException e) {
                throw new FailedException(
                        "the peer replayed another node's greeting and does not have the cluster key");
            }
            return new Agreement(peer, version, current[1], current[0]);
        }
    }

    /** Encodes the Noise prologue. The handshake succeeds only if both sides use the same prologue. */
    public static byte[] prologue(byte[] versions, String cluster, PeerId self, PeerId target, String address) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(versions.length);
        out.writeBytes(versions);
        writeString(out, cluster, MAX_ID);
        writeString(out, self.nodeId(), MAX_ID);
        writeString(out, self.incarnation(), MAX_ID);
        writeString(out, target.nodeId(), MAX_ID);
        writeString(out, target.incarnation(), MAX_ID);
        writeString(out, address, MAX_ADDRESS);
        return out.toByteArray();
    }

    /** Derives the pre-shared key. Noise requires exactly 32 bytes, and a cluster key may be longer. */
    private static byte[] psk(byte[] key) {
        return SymmetricState.hmac(key, LABEL);
    }

    /** Returns this node's most preferred version among the offered versions. */
    private static byte chooseVersion(ByteBuffer in) throws FailedException {
        byte[] offered = new byte[Byte.toUnsignedInt(in.get())];
        in.get(offered);
        for (byte supported : VERSIONS) {
            if (contains(offered, supported)) {
                return supported;
            }
        }
        throw new FailedException("the nodes have no protocol version in common");
    }

    private static boolean contains(byte[] versions, byte version) {
        for (byte each : versions) {
            if (each == version) {
                return true;
            }
        }
        return false;
    }

    /** Reads a node id or an incarnation. Allows only visible ASCII characters, because the value appears in logs. */
    private static String readName(ByteBuffer in) throws MalformedFrameException {
        String name = FrameCodec.readString(in, MAX_ID);
        if (name.isEmpty() || !name.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            throw new MalformedFrameException("an invalid node id or incarnation");
        }
        return name;
    }

    private static void writeString(ByteArrayOutputStream out, String value, int max) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > max) {
            throw new IllegalArgumentException("Cluster names and node ids are limited to " + MAX_ID
                    + " bytes and addresses to " + MAX_ADDRESS + " bytes, but a value has " + bytes.length
                    + "; change ha.cluster, ha.node.id or ha.node.host");
        }
        out.write(bytes.length >> 8);
        out.write(bytes.length);
        out.writeBytes(bytes);
    }
}

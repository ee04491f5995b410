package org.hatask.internal.link.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.text.Hmac;

/**
 * Authenticates two nodes to each other with the cluster key, a shared secret, inside their TLS connection. This class
 * only creates and verifies messages; it does no I/O. The <em>dialler</em> is the node that opens the connection, and
 * the <em>acceptor</em> is the other node.
 *
 * <pre>
 * acceptor:  challenge = nonce
 * dialler:   greeting  = prologue, HMAC(key, "dial", nonce, binding, prologue)
 * acceptor:  answer    = version,  HMAC(key, "accept", nonce, binding, prologue, version)
 * </pre>
 *
 * <p>Each HMAC is a <em>proof</em> of the key. The <em>prologue</em> names the offered versions, the cluster, both nodes
 * and the dialled address. The nonce prevents the replay of a recorded proof. The labels prevent a peer from sending a
 * node's own proof back. The {@link #binding} prevents a relay from forwarding a proof. The dialler proves first, so a
 * stranger who connects receives nothing that is derived from the key. Thread-safe.
 */
public final class Handshake {

    /** The supported versions of the frame protocol, preferred version first. A change to the handshake needs new labels. */
    @SuppressWarnings("MutablePublicArray") // Internal, and never modified.
    public static final byte[] VERSIONS = {1};

    /** The size of a challenge, of a binding and of a proof, in bytes. */
    public static final int LENGTH = 32;

    /** The size of an answer, in bytes. */
    public static final int ANSWER_LENGTH = 1 + LENGTH;

    /** The maximum size of a greeting, in bytes. */
    public static final int MAX_GREETING = 4096;

    private static final int MAX_ID = 255;
    private static final int MAX_ADDRESS = 1024;
    private static final String DIALLER_LABEL = "ha.v1 dial";
    private static final String ACCEPTOR_LABEL = "ha.v1 accept";
    private static final String WRONG_KEY =
            "the peer does not have this cluster's key; check ha.security.key on both nodes";
    private static final SecureRandom RANDOM = new SecureRandom();

    private Handshake() {}

    /**
     * Returns the value that ties a proof to one pair of TLS endpoints, as {@code tls-server-end-point} of RFC 5929 does.
     *
     * @param certificates the acceptor's certificate, and the dialler's if there is one
     */
    public static byte[] binding(Certificate... certificates) throws CertificateEncodingException {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (Certificate certificate : certificates) {
                digest.update(certificate.getEncoded());
            }
            return digest.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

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

        public Dialler dial(Node target, byte[] binding, ByteBuffer challenge) throws FailedException {
            byte[] prologue = prologue(
                    VERSIONS,
                    cluster,
                    PeerId.of(self.get()),
                    PeerId.of(target),
                    target.linkAddress().toString());
            return new Dialler(keys.primary(), prologue, binding, challenge);
        }

        public Acceptor accept(byte[] binding) {
            byte[] nonce = new byte[LENGTH];
            RANDOM.nextBytes(nonce);
            return new Acceptor(this, binding, nonce);
        }
    }

    /** Signals a failed handshake. The message is for the local log and contains no input from the peer. */
    public static class FailedException extends Exception {

        public FailedException(String message) {
            super(message);
        }
    }

    /** Signals data that is not TLS, that has the wrong size, or that arrives before the TLS handshake has ended. */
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

    /** Signals a greeting for another process. With a bundle, this is normal while the record of a killed process still has this address. */
    public static final class OtherTargetException extends FailedException {
        OtherTargetException() {
            super("the peer expected another node or incarnation at this address");
        }
    }

    /** Signals a greeting that is addressed to this node but was made with another key. */
    public static final class WrongKeyException extends FailedException {

        private final transient PeerId sender;

        WrongKeyException(PeerId sender) {
            super(WRONG_KEY);
            this.sender = sender;
        }

        /** Returns the sender that the greeting names, which is not authenticated. */
        public PeerId sender() {
            return sender;
        }
    }

    /** The values that both proofs of one connection cover. Only the prologue has a variable length. */
    private record Transcript(byte[] nonce, byte[] binding, byte[] prologue) {

        byte[] diallerProof(byte[] key) {
            return Hmac.of(key, DIALLER_LABEL, nonce, binding, prologue);
        }

        byte[] acceptorProof(byte[] key, byte version) {
            return Hmac.of(key, ACCEPTOR_LABEL, nonce, binding, prologue, new byte[] {version});
        }
    }

    /** The side that opens the connection, from the arrival of the challenge on. */
    public static final class Dialler {

        private final byte[] key;
        private final Transcript transcript;

        public Dialler(byte[] key, byte[] prologue, byte[] binding, ByteBuffer challenge) throws FailedException {
            if (challenge.remaining() != LENGTH) {
                throw new OtherProtocolException();
            }
            this.key = key;
            this.transcript = new Transcript(FrameCodec.readRemaining(challenge), binding, prologue);
        }

        public ByteBuffer greeting() {
            return ByteBuffer.allocate(transcript.prologue().length + LENGTH)
                    .put(transcript.prologue())
                    .put(transcript.diallerProof(key))
                    .flip();
        }

        /** Verifies the acceptor's answer, which completes the authentication. */
        public void verifyAnswer(ByteBuffer answer) throws FailedException {
            if (!answer.hasRemaining()) {
                throw new GreetingRefusedException();
            }
            byte version = answer.get();
            if (!MessageDigest.isEqual(transcript.acceptorProof(key, version), FrameCodec.readRemaining(answer))) {
                throw new FailedException(WRONG_KEY);
            }
            if (!contains(VERSIONS, version)) {
                throw new FailedException("the nodes have no protocol version in common");
            }
        }
    }

    /**
     * A greeting that has proved the key.
     *
     * @param peer the authenticated dialler
     * @param answer the message that must be sent before any frame
     */
    public record VerifiedGreeting(PeerId peer, ByteBuffer answer) {}

    /** The side that accepts the connection. */
    public static final class Acceptor {

        private final LocalIdentity identity;
        private final byte[] binding;
        private final byte[] nonce;

        Acceptor(LocalIdentity identity, byte[] binding, byte[] nonce) {
            this.identity = identity;
            this.binding = binding;
            this.nonce = nonce;
        }

        public ByteBuffer challenge() {
            return ByteBuffer.wrap(nonce.clone());
        }

        /** Tries each key in turn. There are only a few keys, so the greeting does not need a key id. */
        public VerifiedGreeting verifyGreeting(ByteBuffer greeting) throws FailedException {
            if (greeting.remaining() < LENGTH) {
                throw new OtherProtocolException();
            }
            byte[] prologue = new byte[greeting.remaining() - LENGTH];
            byte[] proof = FrameCodec.readRemaining(greeting.get(prologue));
            ByteBuffer in = ByteBuffer.wrap(prologue);
            byte[] offered;
            PeerId sender;
            try {
                offered = new byte[Byte.toUnsignedInt(in.get())];
                in.get(offered);
                sender = readSender(in);
            } catch (MalformedFrameException | BufferUnderflowException e) {
                throw new FailedException("the peer sent a malformed greeting");
            }
            byte version = chooseVersion(offered);
            Transcript transcript = new Transcript(nonce, binding, prologue);
            for (byte[] key : identity.keys().all()) {
                if (MessageDigest.isEqual(transcript.diallerProof(key), proof)) {
                    ByteBuffer answer = ByteBuffer.allocate(ANSWER_LENGTH).put(version);
                    return new VerifiedGreeting(
                            sender,
                            answer.put(transcript.acceptorProof(key, version)).flip());
                }
            }
            throw new WrongKeyException(sender);
        }

        /** Reads the rest of the prologue, and checks that the greeting is meant for this node. */
        private PeerId readSender(ByteBuffer in) throws MalformedFrameException, FailedException {
            String peerCluster = FrameCodec.readString(in, MAX_ID);
            PeerId sender = new PeerId(readName(in), readName(in));
            PeerId target = new PeerId(readName(in), readName(in));
            String address = FrameCodec.readString(in, MAX_ADDRESS);
            if (in.hasRemaining()) {
                throw new MalformedFrameException("bytes after the prologue");
            }
            checkIdentities(
                    peerCluster,
                    sender,
                    target,
                    address,
                    identity.cluster(),
                    identity.self().get());
            return sender;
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
    }

    /** Encodes the first part of a greeting. */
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

    /** Returns this node's most preferred version among the offered versions. */
    private static byte chooseVersion(byte[] offered) throws FailedException {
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

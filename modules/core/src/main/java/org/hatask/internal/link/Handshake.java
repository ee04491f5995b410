package org.hatask.internal.link;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * How two nodes prove to each other that they hold the cluster's key, and get keys that nobody else has. Messages only, no I/O.
 *
 * <pre>
 * dialler                                                                  acceptor
 *   greeting, a header of the request to upgrade: prologue | Noise's first message  →
 *                              ←  answer: Noise's second message, with what was chosen
 *   confirmation: the first message with the new keys, which is empty               →
 * </pre>
 *
 * The dialler proves itself first, so that a stranger gets nothing that was made with the key. The confirmation shows that
 * the greeting was not a recorded one. Each side is one object, used by one thread at a time.
 */
final class Handshake {

    /** The header that holds the greeting. */
    static final String HEADER = "Ha-Link-Handshake";

    /** Versions of what follows the handshake that this code speaks, best first. A change of the handshake is another subprotocol. */
    static final byte[] VERSIONS = {1};

    /** Bytes that an answer or a confirmation may have. */
    static final int MAX_MESSAGE = 64;

    private static final int MAX_GREETING = 4096;
    private static final int MAX_ID = 255;
    private static final int MAX_ADDRESS = 1024;
    private static final byte[] LABEL = LinkServer.SUBPROTOCOL.getBytes(StandardCharsets.US_ASCII);

    private Handshake() {}

    /** A process that proved to belong to the cluster. */
    record PeerId(String nodeId, String incarnation) {

        static PeerId of(Node node) {
            return new PeerId(node.id(), node.incarnation());
        }
    }

    /** What this node proves and checks in a handshake. */
    record LocalIdentity(String cluster, Supplier<Node> self, ClusterKeys keys) {

        Dialler dial(Node target) {
            return new Dialler(keys.primary(), cluster, self.get(), target);
        }

        Acceptor accept(@Nullable String greeting, boolean secured) throws FailedException {
            return Acceptor.verifyGreeting(greeting, keys.all(), cluster, self.get(), secured);
        }
    }

    /**
     * What both sides know after it.
     *
     * @param peer the other process
     * @param version version of what follows
     * @param send encrypts what this side sends
     * @param receive decrypts what it receives
     */
    record Agreement(PeerId peer, byte version, CipherState send, CipherState receive) {}

    /** It failed; the message is for this side's log and echoes nothing that the other side sent. */
    static final class FailedException extends Exception {

        FailedException(String message) {
            super(message);
        }
    }

    /** The side that opens the connection. */
    static final class Dialler {

        private final byte[] versions;
        private final Node target;
        private final HandshakeState noise;
        private final KeyPair ephemeralKeys = X25519.generate();
        private final String greeting;

        /** @param key with which this node proves itself */
        Dialler(byte[] key, String cluster, Node self, Node target) {
            this(VERSIONS, key, cluster, self, target);
        }

        /** @param versions what to speak, best first */
        Dialler(byte[] versions, byte[] key, String cluster, Node self, Node target) {
            this.versions = versions.clone();
            this.target = target;
            byte[] prologue = prologue(
                    versions,
                    cluster,
                    PeerId.of(self),
                    PeerId.of(target),
                    target.uri().toString());
            this.noise = new HandshakeState(concat(LABEL, prologue), psk(key));
            this.greeting = encodeGreeting(prologue, noise.writeFirst(ephemeralKeys, new byte[0]));
        }

        /** For the request to upgrade. */
        String greeting() {
            return greeting;
        }

        /** Judges the acceptor's answer. */
        VerifiedAnswer verifyAnswer(ByteBuffer message) throws FailedException {
            byte[] chosen;
            try {
                chosen = noise.readSecond(ephemeralKeys, FrameCodec.readRemaining(message));
            } catch (GeneralSecurityException e) {
                throw new FailedException("it does not hold this cluster's key");
            }
            if (chosen.length != 2 || !contains(versions, chosen[0])) {
                throw new FailedException("no common version of the protocol");
            }
            boolean encrypted = chosen[1] != 0;
            if (!encrypted && !isSecured(target)) {
                throw new FailedException("it wants to go on in clear over a connection without TLS");
            }
            CipherState[] ciphers = noise.split();
            byte[] confirmation = ciphers[0].encryptWithAd(new byte[0], new byte[0]);
            return new VerifiedAnswer(
                    confirmation, agreement(PeerId.of(target), chosen[0], ciphers[0], ciphers[1], encrypted));
        }

        /**
         * @param confirmation what to send before anything else
         * @param agreement valid at once
         */
        record VerifiedAnswer(byte[] confirmation, Agreement agreement) {}
    }

    /** The side that is called, by a holder of the key or somebody who repeats what one has said. */
    static final class Acceptor {

        private final HandshakeState noise;
        private final PeerId peer;
        private final byte version;
        private final boolean encrypted;
        private final ByteBuffer id;
        private CipherState @Nullable [] ciphers;

        private Acceptor(HandshakeState noise, PeerId peer, byte version, boolean encrypted, ByteBuffer id) {
            this.noise = noise;
            this.peer = peer;
            this.version = version;
            this.encrypted = encrypted;
            this.id = id;
        }

        /**
         * Judges a greeting.
         *
         * @param greeting the header's value
         * @param keys each is good enough as the other's proof
         * @param self this node, at the address that it gives to others
         * @param secured whether the connection is under TLS that ends in this process
         */
        static Acceptor verifyGreeting(
                @Nullable String greeting, List<byte[]> keys, String cluster, Node self, boolean secured)
                throws FailedException {
            ByteBuffer said = decodeGreeting(greeting);
            byte[] first = new byte[HandshakeState.OVERHEAD];
            byte[] prologue = new byte[said.remaining() - first.length];
            said.get(prologue).get(first);
            byte version;
            PeerId from;
            try {
                ByteBuffer in = ByteBuffer.wrap(prologue);
                version = chooseVersion(in);
                String theirCluster = FrameCodec.readString(in, MAX_ID);
                from = new PeerId(readName(in), readName(in));
                PeerId target = new PeerId(readName(in), readName(in));
                String address = FrameCodec.readString(in, MAX_ADDRESS);
                if (in.hasRemaining()) {
                    throw new FailedException("it sent no proper greeting");
                }
                checkIdentities(theirCluster, from, target, address, cluster, self);
            } catch (MalformedFrameException | BufferUnderflowException e) {
                throw new FailedException("it sent no proper greeting");
            }
            HandshakeState noise = readWithAnyKey(first, concat(LABEL, prologue), keys);
            return new Acceptor(
                    noise, from, version, !secured || !isSecured(self), ByteBuffer.wrap(first, 0, X25519.LENGTH));
        }

        private static void checkIdentities(
                String theirCluster, PeerId from, PeerId target, String address, String cluster, Node self)
                throws FailedException {
            if (!theirCluster.equals(cluster)) {
                throw new FailedException("it belongs to another cluster");
            }
            if (from.equals(PeerId.of(self))) {
                throw new FailedException("it comes from this node itself, which has dialled " + self.uri()
                        + " to reach another: both announce that address, or what leads to it. Set ha.node.host on the other to"
                        + " an address that no other machine has");
            }
            if (!target.equals(PeerId.of(self))) {
                throw new FailedException("it looks for another process at this address");
            }
            if (!address.equals(self.uri().toString())) {
                throw new FailedException("it dialled another address than " + self.uri()
                        + ", and something there leads to this node: if that is a proxy of yours, make it this node's"
                        + " address by ha.node.host; if not, somebody changed this node's record in ZooKeeper");
            }
        }

        /** With a few keys one looks which it was, so no message has to name it. */
        private static HandshakeState readWithAnyKey(byte[] first, byte[] prologue, List<byte[]> keys)
                throws FailedException {
            for (byte[] key : keys) {
                HandshakeState noise = new HandshakeState(prologue, psk(key));
                try {
                    noise.readFirst(first);
                    return noise;
                } catch (GeneralSecurityException e) {
                    // Another key, or none.
                }
            }
            throw new FailedException("it does not hold this cluster's key");
        }

        /** Tells this greeting from all others. */
        ByteBuffer id() {
            return id;
        }

        byte[] createAnswer() throws FailedException {
            try {
                byte[] answer = noise.writeSecond(X25519.generate(), new byte[] {version, (byte) (encrypted ? 1 : 0)});
                ciphers = noise.split();
                return answer;
            } catch (GeneralSecurityException e) {
                throw new FailedException("it sent a public key that is none");
            }
        }

        /** Judges the dialler's confirmation; from then on the link is trusted. */
        Agreement verifyConfirmation(ByteBuffer message) throws FailedException {
            CipherState[] current = ciphers;
            if (current == null) {
                throw new FailedException("it spoke before it was answered");
            }
            try {
                if (current[0].decrypt(message).hasRemaining()) {
                    throw new FailedException("it sent no proper confirmation");
                }
            } catch (GeneralSecurityException e) {
                throw new FailedException("it repeats what another node has said, and does not hold the key");
            }
            return agreement(peer, version, current[1], current[0], encrypted);
        }
    }

    private static Agreement agreement(
            PeerId peer, byte version, CipherState send, CipherState receive, boolean encrypted) {
        if (!encrypted) {
            send.disableEncryption();
            receive.disableEncryption();
        }
        return new Agreement(peer, version, send, receive);
    }

    private static boolean isSecured(Node node) {
        return "https".equals(node.uri().getScheme());
    }

    /** What both sides must agree about. */
    static byte[] prologue(byte[] versions, String cluster, PeerId self, PeerId target, String address) {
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

    static String encodeGreeting(byte[] prologue, byte[] first) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(concat(prologue, first));
    }

    private static ByteBuffer decodeGreeting(@Nullable String greeting) throws FailedException {
        if (greeting == null || greeting.length() > MAX_GREETING) {
            throw new FailedException("it sent no greeting");
        }
        try {
            byte[] said = Base64.getUrlDecoder().decode(greeting);
            if (said.length >= HandshakeState.OVERHEAD) {
                return ByteBuffer.wrap(said);
            }
        } catch (IllegalArgumentException e) {
            // Not Base64.
        }
        throw new FailedException("it sent no proper greeting");
    }

    /** Noise wants 32 bytes, and a key may have more. */
    private static byte[] psk(byte[] key) {
        return SymmetricState.hmac(key, LABEL);
    }

    /** The acceptor's best version among those offered. */
    private static byte chooseVersion(ByteBuffer in) throws FailedException {
        byte[] offered = new byte[Byte.toUnsignedInt(in.get())];
        in.get(offered);
        for (byte own : VERSIONS) {
            if (contains(offered, own)) {
                return own;
            }
        }
        throw new FailedException("no common version of the protocol");
    }

    private static boolean contains(byte[] versions, byte version) {
        for (byte each : versions) {
            if (each == version) {
                return true;
            }
        }
        return false;
    }

    /** A node's names are logged wherever the node is, so they are to be names. */
    private static String readName(ByteBuffer in) throws MalformedFrameException {
        String name = FrameCodec.readString(in, MAX_ID);
        if (name.isEmpty() || !name.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            throw new MalformedFrameException("name of a node");
        }
        return name;
    }

    private static void writeString(ByteArrayOutputStream out, String value, int max) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > max) {
            throw new IllegalArgumentException("Names of clusters and nodes may have " + MAX_ID
                    + " bytes, and addresses " + MAX_ADDRESS + ", not " + bytes.length
                    + "; change ha.cluster, ha.node.id or ha.node.host");
        }
        out.write(bytes.length >> 8);
        out.write(bytes.length);
        out.writeBytes(bytes);
    }

    private static byte[] concat(byte[] a, byte[] b) {
        byte[] both = Arrays.copyOf(a, a.length + b.length);
        System.arraycopy(b, 0, both, a.length, b.length);
        return both;
    }
}

package org.hatask.internal.zookeeper;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import org.hatask.internal.text.Hmac;
import org.jspecify.annotations.Nullable;

/**
 * Provides the credentials that the development server requires. The credentials are derived from the cluster's
 * secret keys and do not reveal the keys. Immutable.
 *
 * <p>A client logs in at the {@link ClientPort} with a <em>proof</em>: an HMAC of a fixed label, appended to the session
 * password. A <em>guest</em> is a client without a key, such as {@code zkCli.sh}; the server gives a guest a proof for its own
 * session only.
 */
public final class ServerLogin {

    /** The length of the password that ZooKeeper itself gives a session. */
    static final int SESSION_PASSWORD_BYTES = 16;

    private static final int PROOF_BYTES = 32;
    private static final String NODE_LABEL = "ha-task node login";
    private static final String GUEST_LABEL = "ha-task guest session ";

    private final List<byte[]> keys;
    private final byte @Nullable [] auth;

    /**
     * Creates the credentials.
     *
     * @param keys the cluster's keys; not empty. A client is accepted with any of the keys
     * @param auth {@code user:password} that admits a client without a key, or null
     */
    public ServerLogin(List<byte[]> keys, @Nullable String auth) {
        this.keys = List.copyOf(keys);
        this.auth = auth == null ? null : auth.getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns the password with which a node opens a new session: zeros in place of ZooKeeper's own password, followed
     * by the proof.
     */
    byte[] nodePassword() {
        byte[] proof = nodeProof();
        return ByteBuffer.allocate(SESSION_PASSWORD_BYTES + proof.length)
                .put(SESSION_PASSWORD_BYTES, proof)
                .array();
    }

    byte[] nodeProof() {
        return proof(NODE_LABEL);
    }

    byte[] guestProof(long sessionId) {
        return proof(GUEST_LABEL + sessionId);
    }

    boolean isNodePassword(byte[] password) {
        return hasProof(password, NODE_LABEL);
    }

    boolean isGuestPassword(byte[] password, long sessionId) {
        return hasProof(password, GUEST_LABEL + sessionId);
    }

    boolean isAuth(byte[] presented) {
        return auth != null && MessageDigest.isEqual(presented, auth);
    }

    /** Returns one part per key, so that one common key is enough during a key rotation. */
    private byte[] proof(String label) {
        ByteBuffer proof = ByteBuffer.allocate(keys.size() * PROOF_BYTES);
        keys.forEach(key -> proof.put(Hmac.of(key, label)));
        return proof.array();
    }

    private boolean hasProof(byte[] password, String label) {
        for (byte[] key : keys) {
            byte[] expected = Hmac.of(key, label);
            for (int i = SESSION_PASSWORD_BYTES; i + PROOF_BYTES <= password.length; i += PROOF_BYTES) {
                if (MessageDigest.isEqual(expected, Arrays.copyOfRange(password, i, i + PROOF_BYTES))) {
                    return true;
                }
            }
        }
        return false;
    }
}

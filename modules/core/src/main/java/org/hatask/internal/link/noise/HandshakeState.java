package org.hatask.internal.link.noise;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.Arrays;

/**
 * Performs the cryptography of the {@code Handshake}. Implements the HandshakeState of the Noise Protocol Framework
 * (section 5.3 of its specification) for the only pattern that links use. The initiator proves that it has the
 * pre-shared key before the responder sends anything. In the pattern, {@code psk} is the pre-shared key, {@code e} a
 * public key that is generated for this handshake, and {@code ee} the Diffie-Hellman secret of both such keys. Not
 * thread-safe.
 *
 * <pre>
 * NNpsk0:
 *   → psk, e
 *   ← e, ee
 * </pre>
 */
public final class HandshakeState {

    static final String PROTOCOL = "Noise_NNpsk0_25519_AESGCM_SHA256";

    /** The size of each handshake message without its payload, in bytes. */
    public static final int OVERHEAD = X25519.LENGTH + CipherState.TAG_LENGTH;

    private final SymmetricState symmetric = new SymmetricState(PROTOCOL);
    private byte[] remotePublicKey = {};

    /**
     * Starts a handshake.
     *
     * @param prologue data that must be identical on both sides
     * @param psk the pre-shared key, 32 bytes
     */
    public HandshakeState(byte[] prologue, byte[] psk) {
        symmetric.mixHash(prologue);
        symmetric.mixKeyAndHash(psk);
    }

    /** Creates the initiator's message. */
    public byte[] writeFirst(KeyPair ephemeralKeys, byte[] payload) {
        return write(mix(ephemeralKeys), payload);
    }

    /** Verifies the initiator's message and returns the payload. */
    public byte[] readFirst(byte[] message) throws GeneralSecurityException {
        mixRemoteKey(message);
        return read(message);
    }

    /** Creates the responder's message. */
    public byte[] writeSecond(KeyPair ephemeralKeys, byte[] payload) throws GeneralSecurityException {
        byte[] ownPublicKey = mix(ephemeralKeys);
        symmetric.mixKey(X25519.agree(ephemeralKeys.getPrivate(), remotePublicKey));
        return write(ownPublicKey, payload);
    }

    /** Verifies the responder's message and returns the payload. */
    public byte[] readSecond(KeyPair ephemeralKeys, byte[] message) throws GeneralSecurityException {
        mixRemoteKey(message);
        symmetric.mixKey(X25519.agree(ephemeralKeys.getPrivate(), remotePublicKey));
        return read(message);
    }

    /** Returns the initiator's and the responder's sending cipher, in that order. Valid after both messages. */
    public CipherState[] split() {
        return symmetric.split();
    }

    byte[] handshakeHash() {
        return symmetric.handshakeHash();
    }

    private byte[] mix(KeyPair ephemeralKeys) {
        byte[] ownPublicKey = X25519.bytes(ephemeralKeys.getPublic());
        mix(ownPublicKey);
        return ownPublicKey;
    }

    private void mixRemoteKey(byte[] message) throws GeneralSecurityException {
        if (message.length < OVERHEAD) {
            throw new GeneralSecurityException("The handshake message is too short");
        }
        remotePublicKey = Arrays.copyOf(message, X25519.LENGTH);
        mix(remotePublicKey);
    }

    /** Mixes a public key into the hash and also into the keys, as patterns with a pre-shared key require (section 9.2). */
    private void mix(byte[] publicKey) {
        symmetric.mixHash(publicKey);
        symmetric.mixKey(publicKey);
    }

    private byte[] write(byte[] ownPublicKey, byte[] payload) {
        return concat(ownPublicKey, symmetric.encryptAndHash(payload));
    }

    private byte[] read(byte[] message) throws GeneralSecurityException {
        return symmetric.decryptAndHash(Arrays.copyOfRange(message, X25519.LENGTH, message.length));
    }

    public static byte[] concat(byte[] a, byte[] b) {
        byte[] both = Arrays.copyOf(a, a.length + b.length);
        System.arraycopy(b, 0, both, a.length, b.length);
        return both;
    }
}

package org.hatask.internal.link;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.Arrays;

/**
 * The HandshakeState of the Noise specification (5.3) for the one pattern that links use. Who begins shows that it holds the
 * pre-shared key before anything is answered; the keys of both sides are new each time and forgotten afterwards.
 *
 * <pre>
 * NNpsk0:
 *   → psk, e
 *   ← e, ee
 * </pre>
 */
final class HandshakeState {

    static final String PROTOCOL = "Noise_NNpsk0_25519_AESGCM_SHA256";

    /** Bytes that either message has beside its payload. */
    static final int OVERHEAD = X25519.LENGTH + CipherState.TAG_LENGTH;

    private final SymmetricState symmetric = new SymmetricState(PROTOCOL);
    private byte[] remotePublicKey = {};

    /**
     * @param prologue what both sides must agree about
     * @param psk 32 bytes
     */
    HandshakeState(byte[] prologue, byte[] psk) {
        symmetric.mixHash(prologue);
        symmetric.mixKeyAndHash(psk);
    }

    /**
     * The initiator's message.
     *
     * @param own its key pair for this handshake alone
     */
    byte[] writeFirst(KeyPair own, byte[] payload) {
        return write(mix(own), payload);
    }

    /** The responder reads it. */
    byte[] readFirst(byte[] message) throws GeneralSecurityException {
        mixRemoteKey(message);
        return read(message);
    }

    /**
     * The responder's message.
     *
     * @param own its key pair for this handshake alone
     */
    byte[] writeSecond(KeyPair own, byte[] payload) throws GeneralSecurityException {
        byte[] key = mix(own);
        symmetric.mixKey(X25519.agree(own.getPrivate(), remotePublicKey));
        return write(key, payload);
    }

    /** The initiator reads it. */
    byte[] readSecond(KeyPair own, byte[] message) throws GeneralSecurityException {
        mixRemoteKey(message);
        symmetric.mixKey(X25519.agree(own.getPrivate(), remotePublicKey));
        return read(message);
    }

    /** After both messages: the ciphers of what the initiator and the responder send. */
    CipherState[] split() {
        return symmetric.split();
    }

    byte[] handshakeHash() {
        return symmetric.handshakeHash();
    }

    private byte[] mix(KeyPair own) {
        byte[] key = X25519.bytes(own.getPublic());
        mix(key);
        return key;
    }

    private void mixRemoteKey(byte[] message) throws GeneralSecurityException {
        if (message.length < OVERHEAD) {
            throw new GeneralSecurityException("too short");
        }
        remotePublicKey = Arrays.copyOf(message, X25519.LENGTH);
        mix(remotePublicKey);
    }

    /** With a pre-shared key a public one is mixed into the keys, too (9.2). */
    private void mix(byte[] publicKey) {
        symmetric.mixHash(publicKey);
        symmetric.mixKey(publicKey);
    }

    private byte[] write(byte[] key, byte[] payload) {
        byte[] encrypted = symmetric.encryptAndHash(payload);
        byte[] message = Arrays.copyOf(key, key.length + encrypted.length);
        System.arraycopy(encrypted, 0, message, key.length, encrypted.length);
        return message;
    }

    private byte[] read(byte[] message) throws GeneralSecurityException {
        return symmetric.decryptAndHash(Arrays.copyOfRange(message, X25519.LENGTH, message.length));
    }
}

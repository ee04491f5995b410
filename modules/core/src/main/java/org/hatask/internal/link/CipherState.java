package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The CipherState of the Noise specification (5.1) with AES-GCM: encrypts or decrypts one direction. The nonce counts messages and
 * never travels, so one that is lost, repeated, reordered or of another direction does not decrypt. Not thread-safe, but may
 * move between threads.
 */
final class CipherState {

    /** Bytes that a message grows by. */
    static final int TAG_LENGTH = 16;

    /** Messages until the next key: 2^28 blocks at most, where TLS 1.3 allows 2^34 for AES-GCM (RFC 8446, 5.5). */
    static final int MESSAGES_PER_KEY = 1 << 16;

    private static final byte[] EMPTY = {};

    /** The nonce that the specification keeps for a new key (4.2). */
    private static final long REKEY_NONCE = -1;

    private final Cipher cipher;
    private @Nullable SecretKeySpec key;
    private long nonce;

    CipherState(byte[] key) {
        this.key = new SecretKeySpec(key, "AES");
        try {
            this.cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is part of every Java platform", e);
        }
    }

    /** From now on what is encrypted stays as it is, as the specification has it without a key: for a connection under TLS. */
    void disableEncryption() {
        key = null;
    }

    /** Bytes that the next message grows by. */
    int overhead() {
        return key == null ? 0 : TAG_LENGTH;
    }

    /**
     * Encrypts a message in its place.
     *
     * @param message the plaintext, and behind it {@link #overhead()} bytes of room
     */
    void encrypt(byte[] message) {
        encrypt(EMPTY, message);
    }

    byte[] encryptWithAd(byte[] ad, byte[] plaintext) {
        byte[] message = Arrays.copyOf(plaintext, plaintext.length + overhead());
        encrypt(ad, message);
        return message;
    }

    private void encrypt(byte[] ad, byte[] message) {
        SecretKeySpec current = key;
        if (current == null) {
            return;
        }
        try {
            init(Cipher.ENCRYPT_MODE, current, nonce, ad);
            cipher.doFinal(message, 0, message.length - TAG_LENGTH, message, 0);
            incrementNonce(current);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM does not encrypt", e);
        }
    }

    /**
     * The plaintext of a message.
     *
     * @throws GeneralSecurityException when it is not what the other side encrypted next
     */
    ByteBuffer decrypt(ByteBuffer message) throws GeneralSecurityException {
        return decryptWithAd(EMPTY, message);
    }

    ByteBuffer decryptWithAd(byte[] ad, ByteBuffer message) throws GeneralSecurityException {
        SecretKeySpec current = key;
        if (current == null) {
            return message;
        }
        init(Cipher.DECRYPT_MODE, current, nonce, ad);
        ByteBuffer plaintext = ByteBuffer.allocate(Math.max(0, message.remaining() - TAG_LENGTH));
        cipher.doFinal(message, plaintext);
        incrementNonce(current);
        return plaintext.flip();
    }

    private void incrementNonce(SecretKeySpec current) throws GeneralSecurityException {
        nonce++;
        if (nonce % MESSAGES_PER_KEY == 0) {
            init(Cipher.ENCRYPT_MODE, current, REKEY_NONCE, EMPTY);
            key = new SecretKeySpec(cipher.doFinal(new byte[32]), 0, 32, "AES");
        }
    }

    private void init(int mode, SecretKeySpec current, long number, byte[] ad) throws GeneralSecurityException {
        byte[] iv = ByteBuffer.allocate(12).putLong(4, number).array();
        cipher.init(mode, current, new GCMParameterSpec(8 * TAG_LENGTH, iv));
        if (ad.length > 0) {
            cipher.updateAAD(ad);
        }
    }
}

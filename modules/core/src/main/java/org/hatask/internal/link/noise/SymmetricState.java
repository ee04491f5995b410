package org.hatask.internal.link.noise;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Holds the hash of the handshake so far and the keys derived during the handshake. This is the SymmetricState of the
 * Noise Protocol Framework (section 5.2 of its specification) with SHA-256, and uses the names of that specification.
 * Not thread-safe.
 */
public final class SymmetricState {

    private static final int LENGTH = 32;

    private byte[] chainingKey;
    private byte[] hash;
    private CipherState cipher;

    SymmetricState(String protocol) {
        byte[] name = protocol.getBytes(StandardCharsets.US_ASCII);
        hash = name.length <= LENGTH ? Arrays.copyOf(name, LENGTH) : sha256(name);
        chainingKey = hash;
        // A placeholder. The pre-shared key is mixed in before anything is encrypted.
        cipher = new CipherState(hash);
    }

    void mixKey(byte[] material) {
        byte[][] keys = derive(material, 2);
        chainingKey = keys[0];
        cipher = new CipherState(keys[1]);
    }

    void mixHash(byte[] data) {
        hash = sha256(hash, data);
    }

    void mixKeyAndHash(byte[] material) {
        byte[][] keys = derive(material, 3);
        chainingKey = keys[0];
        mixHash(keys[1]);
        cipher = new CipherState(keys[2]);
    }

    byte[] encryptAndHash(byte[] plaintext) {
        byte[] ciphertext = cipher.encryptWithAd(hash, plaintext);
        mixHash(ciphertext);
        return ciphertext;
    }

    byte[] decryptAndHash(byte[] ciphertext) throws GeneralSecurityException {
        byte[] plaintext =
                cipher.decryptWithAd(hash, ByteBuffer.wrap(ciphertext)).array();
        mixHash(ciphertext);
        return plaintext;
    }

    /** Returns the initiator's and the responder's cipher for the messages after the handshake, in that order. */
    CipherState[] split() {
        byte[][] keys = derive(new byte[0], 2);
        return new CipherState[] {new CipherState(keys[0]), new CipherState(keys[1])};
    }

    byte[] handshakeHash() {
        return hash.clone();
    }

    /** Implements the HKDF function of the specification (section 4.3). */
    private byte[][] derive(byte[] material, int outputs) {
        byte[] temporary = hmac(chainingKey, material);
        byte[][] keys = new byte[outputs][];
        byte[] last = {};
        for (int i = 0; i < outputs; i++) {
            byte[] input = Arrays.copyOf(last, last.length + 1);
            input[last.length] = (byte) (i + 1);
            last = hmac(temporary, input);
            keys[i] = last;
        }
        return keys;
    }

    public static byte[] hmac(byte[] key, byte[] data) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key, "HmacSHA256"));
            return mac.doFinal(data);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "HmacSHA256 is not available in this JVM; check the installed security providers", e);
        }
    }

    private static byte[] sha256(byte[]... parts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (byte[] part : parts) {
                digest.update(part);
            }
            return digest.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "SHA-256 is not available in this JVM; check the installed security providers", e);
        }
    }
}

package org.hatask.internal.link;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.XECPublicKey;
import java.security.spec.NamedParameterSpec;
import java.security.spec.XECPublicKeySpec;
import java.util.Arrays;
import javax.crypto.KeyAgreement;

/** Wraps the JDK's X25519 key agreement, with public keys in their 32-byte wire format (RFC 7748, section 5). */
final class X25519 {

    static final int LENGTH = 32;

    private X25519() {}

    static KeyPair generate() {
        try {
            return KeyPairGenerator.getInstance("X25519").generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "X25519 is not available in this JVM; check the installed security providers", e);
        }
    }

    /**
     * Computes the shared secret.
     *
     * @throws GeneralSecurityException if the public key has a small order, which would make the secret predictable
     */
    static byte[] agree(PrivateKey privateKey, byte[] remoteKey) throws GeneralSecurityException {
        KeyAgreement agreement = KeyAgreement.getInstance("X25519");
        agreement.init(privateKey);
        agreement.doPhase(publicKey(remoteKey), true);
        return agreement.generateSecret();
    }

    static byte[] bytes(PublicKey key) {
        byte[] number = ((XECPublicKey) key).getU().toByteArray();
        int length = Math.min(number.length, LENGTH);
        byte[] bytes = Arrays.copyOfRange(number, number.length - length, number.length);
        return Arrays.copyOf(reversed(bytes), LENGTH);
    }

    static PublicKey publicKey(byte[] bytes) throws GeneralSecurityException {
        byte[] number = reversed(bytes);
        number[0] &= 0x7f; // The RFC requires masking the most significant bit.
        return KeyFactory.getInstance("X25519")
                .generatePublic(new XECPublicKeySpec(NamedParameterSpec.X25519, new BigInteger(1, number)));
    }

    private static byte[] reversed(byte[] bytes) {
        byte[] reversed = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            reversed[i] = bytes[bytes.length - 1 - i];
        }
        return reversed;
    }
}

package org.hatask.internal.durable.model;

import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.hatask.internal.text.Hmac;

/**
 * Encrypts and authenticates stored values with the keys of the cluster. Thread-safe.
 *
 * <p>The task store uses this class so that a person with access to the store can neither read nor forge the encrypted values.
 *
 * <p>A sealed value consists of a random nonce of 12 bytes, the AES-256-GCM ciphertext and a tag of 16 bytes. The AES key is derived
 * with HMAC-SHA256 from the cluster's key, the scope and the storage location of the value. A value that is copied to another location
 * therefore cannot be decrypted, and no AES key comes near the limit of 2^32 random nonces (NIST SP 800-38D, 8.3).
 */
public final class Sealer {

    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;

    private final SecureRandom random = new SecureRandom();
    private final Map<String, byte[]> derivedKeysById = new LinkedHashMap<>();
    private final List<String> keyIds;

    /**
     * Derives the encryption keys.
     *
     * @param clusterKeys the first key encrypts; all keys can decrypt
     * @param scope identifies the cluster, because another cluster may have the same key
     */
    public Sealer(List<byte[]> clusterKeys, String scope) {
        for (byte[] clusterKey : clusterKeys) {
            byte[] key = hmac(clusterKey, "ha-task durable tasks " + scope);
            derivedKeysById.put(HexFormat.of().formatHex(hmac(key, "key id"), 0, 8), key);
        }
        keyIds = List.copyOf(derivedKeysById.keySet());
    }

    /** Returns an id of 16 hexadecimal digits for each key, starting with the key that encrypts. An id does not reveal its key. */
    public List<String> keyIds() {
        return keyIds;
    }

    /** Encrypts a value with the first key. */
    public byte[] seal(String location, byte[] value) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        byte[] sealed = Arrays.copyOf(nonce, NONCE_BYTES + value.length + TAG_BYTES);
        try {
            cipher(Cipher.ENCRYPT_MODE, keyIds.get(0), location, nonce)
                    .doFinal(value, 0, value.length, sealed, NONCE_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is not available", e);
        }
        return sealed;
    }

    /** Decrypts a value. Returns empty if the value was modified, or was encrypted with another key or for another location. */
    public Optional<byte[]> open(String keyId, String location, byte[] sealed) {
        if (sealed.length < NONCE_BYTES + TAG_BYTES) {
            return Optional.empty();
        }
        try {
            return Optional.of(cipher(Cipher.DECRYPT_MODE, keyId, location, sealed)
                    .doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES));
        } catch (AEADBadTagException e) {
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is not available", e);
        }
    }

    private Cipher cipher(int mode, String keyId, String location, byte[] nonce) throws GeneralSecurityException {
        byte[] key = derivedKeysById.get(keyId);
        if (key == null) {
            throw new IllegalStateException("The key id is not one of " + keyIds);
        }
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(hmac(key, "value " + location), "AES"),
                new GCMParameterSpec(8 * TAG_BYTES, nonce, 0, NONCE_BYTES));
        return cipher;
    }

    /** Returns the HMAC-SHA256 of a text. */
    public static byte[] hmac(byte[] key, String text) {
        return Hmac.of(key, text);
    }
}

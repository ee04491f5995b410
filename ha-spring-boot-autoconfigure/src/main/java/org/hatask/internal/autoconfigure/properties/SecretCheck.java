package org.hatask.internal.autoconfigure.properties;

import java.util.Base64;
import java.util.Optional;

/** Checks the encoding and the length of the cluster key ({@code ha.security.key}). */
public final class SecretCheck {

    private static final int MIN_BYTES = 32;

    private SecretCheck() {}

    /**
     * Returns why the key is rejected, such as "is blank", or empty if the key is acceptable. The caller puts the
     * property name in front. The result never contains the key.
     */
    public static Optional<String> problem(String key) {
        if (key.isBlank()) {
            return Optional.of("is blank");
        }
        try {
            int length = bytes(key).length;
            return length < MIN_BYTES ? Optional.of("has " + length + " bytes, which is too short") : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of("is not Base64");
        }
    }

    /**
     * Decodes the key.
     *
     * @throws IllegalArgumentException if the key is not Base64
     */
    public static byte[] bytes(String key) {
        return Base64.getDecoder().decode(key.strip());
    }
}

package org.hatask.internal.durable.model;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Shortens a name to an id of fixed length. The hash has no secret, so it does not hide the name. */
public final class KeyHash {

    private static final int BYTES = 16;

    private KeyHash() {}

    /** Returns the first 128 bits of the text's SHA-256 as 32 hexadecimal digits. */
    public static String of(String key) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest, 0, BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "SHA-256 is not available in this JVM; check the installed security providers", e);
        }
    }
}

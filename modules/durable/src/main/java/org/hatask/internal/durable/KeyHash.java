package org.hatask.internal.durable;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Computes the short form of a task key. Indexes use only this form, because a key may be long or confidential. */
public final class KeyHash {

    private static final int BYTES = 16;

    private KeyHash() {}

    /** Returns the first 128 bits of the key's SHA-256 as 32 hexadecimal digits; null for no key. */
    public static @Nullable String of(@Nullable String key) {
        if (key == null) {
            return null;
        }
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest, 0, BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every Java platform has SHA-256", e);
        }
    }
}

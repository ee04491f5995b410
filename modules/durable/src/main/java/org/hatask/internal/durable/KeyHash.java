package org.hatask.internal.durable;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Objects;
import org.hatask.internal.durable.model.TaskFlow;
import org.jspecify.annotations.Nullable;

/** Computes the short form of a task key. Indexes use only this form, because a key may be long or confidential. */
public final class KeyHash {

    private static final int BYTES = 16;

    private KeyHash() {}

    /** Returns the hash of the task's key; null for no key. Ordered tasks without a key share the empty key. */
    public static @Nullable String of(TaskFlow flow) {
        return Lane.hasKey(flow) ? of(Objects.requireNonNullElse(flow.key(), "")) : null;
    }

    /** Returns the first 128 bits of the text's SHA-256 as 32 hexadecimal digits. */
    public static String of(String key) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest, 0, BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every Java platform has SHA-256", e);
        }
    }
}

package org.hatask.internal.durable.model;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.hatask.internal.link.noise.SymmetricState;

/** Shortens a name to an id of fixed length. The hash has no secret, so it does not hide the name. */
public final class KeyHash {

    private static final int BYTES = 16;

    private KeyHash() {}

    /** Returns the first 128 bits of the text's SHA-256 as 32 hexadecimal digits. */
    public static String of(String key) {
        byte[] digest = SymmetricState.sha256(key.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(digest, 0, BYTES);
    }
}

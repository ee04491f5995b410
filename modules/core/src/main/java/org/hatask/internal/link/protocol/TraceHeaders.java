package org.hatask.internal.link.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the headers of a task call, which are the tracing headers and the engine's own headers
 * ({@code PendingCall}), as a sequence of {@code byte length | name | short length | value}. Headers must never make a
 * call fail, so invalid headers are dropped in both directions. Stateless.
 */
final class TraceHeaders {

    /** About twice the total size of the W3C trace headers with their longest values. */
    static final int MAX_BYTES = 16 * 1024;

    static final int MAX_HEADERS = 16;
    static final int MAX_NAME = 255;
    static final int MAX_VALUE = 8192;

    private TraceHeaders() {}

    static byte[] encode(Map<String, String> headers) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(128);
        int count = 0;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            String name = header.getKey();
            String value = header.getValue();
            if (count < MAX_HEADERS
                    && isValidHeader(name, value)
                    && out.size() + 1 + name.length() + 2 + value.length() <= MAX_BYTES) {
                count++;
                out.write(name.length());
                out.writeBytes(name.getBytes(StandardCharsets.US_ASCII));
                out.write(value.length() >> 8);
                out.write(value.length());
                out.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
            }
        }
        return out.toByteArray();
    }

    /** Decodes the whole buffer. Returns an empty map if the data is malformed. */
    static Map<String, String> decode(ByteBuffer in) {
        if (in.remaining() > MAX_BYTES) {
            return Map.of();
        }
        Map<String, String> headers = new LinkedHashMap<>();
        while (in.hasRemaining() && headers.size() < MAX_HEADERS) {
            String name = readString(in, Byte.toUnsignedInt(in.get()));
            String value = in.remaining() < 2 ? null : readString(in, Short.toUnsignedInt(in.getShort()));
            if (name == null || value == null) {
                return Map.of();
            }
            if (isValidHeader(name, value)) {
                headers.put(name, value);
            }
        }
        return headers;
    }

    private static @Nullable String readString(ByteBuffer in, int length) {
        if (length > in.remaining()) {
            return null;
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Allows only printable ASCII, because trace values can appear in logs. */
    private static boolean isValidHeader(String name, String value) {
        return !name.isEmpty()
                && name.length() <= MAX_NAME
                && value.length() <= MAX_VALUE
                && name.chars().allMatch(c -> c > ' ' && c < 0x7f)
                && value.chars().allMatch(c -> c >= ' ' && c < 0x7f);
    }
}

package org.hatask.internal.link.protocol;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The last field of a call's frame. If the call has a caller context, the first line is {@code #} followed by the
 * context. The context is not a header, because a user can be larger than a header and must never be dropped.
 *
 * @param context the propagated context of the caller as one line; empty if there is none
 * @param arguments the serialized arguments, which never start with {@code #}
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record CallBody(String context, byte[] arguments) {

    public static CallBody decode(byte[] body) {
        for (int end = 1; end < body.length && body[0] == '#'; end++) {
            if (body[end] == '\n') {
                return new CallBody(
                        new String(body, 1, end - 1, StandardCharsets.UTF_8),
                        Arrays.copyOfRange(body, end + 1, body.length));
            }
        }
        return new CallBody("", body);
    }

    public byte[] encode() {
        if (context.isEmpty()) {
            return arguments;
        }
        byte[] line = ("#" + context + "\n").getBytes(StandardCharsets.UTF_8);
        byte[] body = Arrays.copyOf(line, line.length + arguments.length);
        System.arraycopy(arguments, 0, body, line.length, arguments.length);
        return body;
    }
}

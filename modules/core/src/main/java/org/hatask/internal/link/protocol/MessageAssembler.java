package org.hatask.internal.link.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Joins the parts in which a WebSocket library delivers one message. Owned by the thread that reads the connection.
 *
 * <p>If the servlet container joined the parts, it would allocate the maximum message size for every connection. This
 * class allocates only for data that has arrived.
 */
public final class MessageAssembler {

    private final ByteArrayOutputStream parts = new ByteArrayOutputStream();

    /**
     * Adds a part of a message.
     *
     * @param limit the maximum size of the message in bytes
     * @return the message, valid until the next call, or null if the message is incomplete
     */
    public @Nullable ByteBuffer add(ByteBuffer part, boolean last, int limit) throws TooLargeException {
        if ((long) parts.size() + part.remaining() > limit) {
            throw new TooLargeException();
        }
        if (last && parts.size() == 0) {
            return part;
        }
        parts.writeBytes(FrameCodec.readRemaining(part));
        if (!last) {
            return null;
        }
        ByteBuffer message = ByteBuffer.wrap(parts.toByteArray());
        parts.reset();
        return message;
    }

    /** Signals that a message exceeds the size limit. */
    public static final class TooLargeException extends Exception {

        TooLargeException() {
            super("a message that exceeds the protocol's size limit");
        }
    }
}

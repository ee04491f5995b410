package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Joins the parts in which a WebSocket library delivers one message. Owned by the thread that reads the connection.
 *
 * <p>If the servlet container joined the parts, it would allocate the maximum message size for every connection. This
 * class allocates only for data that has arrived. The data is kept in chunks, because repeatedly copying a growing
 * buffer would burden the garbage collector.
 */
final class MessageAssembler {

    /** The minimum size of a chunk in bytes. Small parts share a chunk, so many tiny parts cannot waste memory. */
    private static final int CHUNK_SIZE = 4096;

    private List<ByteBuffer> chunks = new ArrayList<>();
    private int length;

    /**
     * Adds a part of a message.
     *
     * @param limit the maximum size of the message in bytes
     * @return the message, valid until the next call, or null if the message is incomplete
     */
    @Nullable
    ByteBuffer add(ByteBuffer part, boolean last, int limit) throws TooLargeException {
        if ((long) length + part.remaining() > limit) {
            throw new TooLargeException();
        }
        if (last && length == 0) {
            return part;
        }
        length += part.remaining();
        if (!last) {
            append(part);
            return null;
        }
        ByteBuffer message = ByteBuffer.allocate(length);
        chunks.forEach(chunk -> message.put(chunk.flip()));
        message.put(part);
        chunks = new ArrayList<>();
        length = 0;
        return message.flip();
    }

    private void append(ByteBuffer part) {
        while (part.hasRemaining()) {
            ByteBuffer chunk = chunks.isEmpty() ? null : chunks.get(chunks.size() - 1);
            if (chunk == null || !chunk.hasRemaining()) {
                chunk = ByteBuffer.allocate(Math.max(CHUNK_SIZE, part.remaining()));
                chunks.add(chunk);
            }
            int fitting = Math.min(chunk.remaining(), part.remaining());
            chunk.put(part.slice(part.position(), fitting));
            part.position(part.position() + fitting);
        }
    }

    /** Signals that a message exceeds the size limit. */
    static final class TooLargeException extends Exception {

        TooLargeException() {
            super("a message that exceeds the protocol's size limit");
        }
    }
}

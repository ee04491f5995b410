package org.hatask.internal.link.protocol;

import java.nio.ByteBuffer;

/**
 * Builds one encoded {@link Frame} for {@link FrameCodec}, by writing big-endian fields into a growing buffer. Not
 * thread-safe.
 */
final class FieldWriter {

    private ByteBuffer buffer = ByteBuffer.allocate(128);

    FieldWriter putByte(int value) {
        reserve(1).put((byte) value);
        return this;
    }

    FieldWriter putShort(int value) {
        reserve(2).putShort((short) value);
        return this;
    }

    FieldWriter putInt(int value) {
        reserve(4).putInt(value);
        return this;
    }

    FieldWriter putLong(long value) {
        reserve(8).putLong(value);
        return this;
    }

    /** Writes a two-byte length and the bytes. */
    FieldWriter putBlock(byte[] bytes) {
        reserve(2 + bytes.length).putShort((short) bytes.length).put(bytes);
        return this;
    }

    /** Returns the number of bytes written so far. */
    int size() {
        return buffer.position();
    }

    /** Returns a frame of this type with the fields and then the payload. The payload may be large, and is copied only once. */
    byte[] toFrame(byte type, byte... payload) {
        int length = 1 + buffer.position() + payload.length;
        return ByteBuffer.allocate(4 + length)
                .putInt(length)
                .put(type)
                .put(buffer.flip())
                .put(payload)
                .array();
    }

    private ByteBuffer reserve(int bytes) {
        if (buffer.remaining() < bytes) {
            buffer = ByteBuffer.allocate(2 * buffer.capacity() + bytes).put(buffer.flip());
        }
        return buffer;
    }
}

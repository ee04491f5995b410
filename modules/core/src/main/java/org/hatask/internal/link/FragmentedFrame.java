package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A frame that comes in parts. Its length comes first, so room for all of it is taken when it begins, and what finds none is read
 * and forgotten. Owned by the thread that reads the connection.
 */
final class FragmentedFrame {

    /** Null when there was no room. */
    private final @Nullable ByteBuffer bytes;

    private final int length;
    private int receivedBytes;

    private FragmentedFrame(int length, boolean kept) {
        this.length = length;
        this.bytes = kept ? ByteBuffer.allocate(length) : null;
    }

    /** Whether there is room for a frame. */
    interface MemoryReserver {

        /**
         * @param correlationId 0 for a frame that has none
         * @param length of all of its bytes
         */
        boolean tryReserve(boolean isCall, long correlationId, int length);
    }

    /**
     * @param first part of its bytes
     * @param largest length that a frame may have
     */
    static FragmentedFrame start(byte[] first, int largest, MemoryReserver room) throws MalformedFrameException {
        if (first.length < FrameCodec.HEADER_LENGTH) {
            throw new MalformedFrameException("a truncated part of a frame");
        }
        ByteBuffer head = ByteBuffer.wrap(first);
        long length = 4L + head.getInt();
        if (length < first.length || length > largest) {
            throw new MalformedFrameException(
                    length > largest
                            ? "a frame larger than ha.link.max-message-size of this node"
                            : "length of a frame");
        }
        boolean isCall = FrameCodec.isCall(head.get());
        return new FragmentedFrame((int) length, room.tryReserve(isCall, head.getLong(), (int) length));
    }

    /** @return the frame when this was its last part and there was room for it */
    @Nullable
    Frame add(Frame.Fragment part) throws MalformedFrameException {
        receivedBytes += part.bytes().length;
        if (receivedBytes > length || part.last() != (receivedBytes == length)) {
            throw new MalformedFrameException("parts that are not one frame");
        }
        if (bytes == null) {
            return null;
        }
        bytes.put(part.bytes());
        if (!part.last()) {
            return null;
        }
        List<Frame> frames = FrameCodec.decodeAll(bytes.flip());
        if (frames.get(0) instanceof Frame.Fragment) {
            throw new MalformedFrameException("parts of parts");
        }
        return frames.get(0);
    }
}

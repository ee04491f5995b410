package org.hatask.internal.link.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles a large {@link Frame}, which the sender has split into fragments so that it does not delay small frames.
 * The first fragment contains the total length, so the memory for the whole frame is reserved at the start. If the
 * reservation fails, the fragments are read and discarded. Owned by the thread that reads the connection.
 */
public final class FragmentedFrame {

    /** Null if the memory could not be reserved. */
    private final @Nullable ByteBuffer bytes;

    private final int length;
    private int receivedBytes;

    private FragmentedFrame(int length, boolean reserved) {
        this.length = length;
        this.bytes = reserved ? ByteBuffer.allocate(length) : null;
    }

    /** Reserves the memory for a frame. */
    public interface MemoryReserver {

        /**
         * Returns whether the memory was reserved.
         *
         * @param correlationId the first eight bytes after the frame type; meaningful only for calls and responses
         * @param length the size of the whole frame in bytes
         */
        boolean tryReserve(boolean isCall, long correlationId, int length);
    }

    /**
     * Starts a frame. The caller must also pass the first fragment to {@link #add}.
     *
     * @param first the bytes of the first fragment
     * @param maxLength the largest allowed frame size
     */
    public static FragmentedFrame start(byte[] first, int maxLength, MemoryReserver reserver)
            throws MalformedFrameException {
        if (first.length < FrameCodec.HEADER_LENGTH) {
            throw new MalformedFrameException("a truncated frame fragment");
        }
        ByteBuffer head = ByteBuffer.wrap(first);
        // The length field does not count its own four bytes.
        long length = 4L + head.getInt();
        if (length < first.length || length > maxLength) {
            throw new MalformedFrameException(
                    length > maxLength
                            ? "a frame larger than ha.link.max-message-size of this node"
                            : "an invalid frame length");
        }
        boolean isCall = FrameCodec.isCall(head.get());
        return new FragmentedFrame((int) length, reserver.tryReserve(isCall, head.getLong(), (int) length));
    }

    /** Adds a fragment. Returns the frame after its last fragment, or null if the frame is incomplete or discarded. */
    public @Nullable Frame add(Frame.Fragment fragment) throws MalformedFrameException {
        receivedBytes += fragment.bytes().length;
        if (receivedBytes > length || fragment.last() != (receivedBytes == length)) {
            throw new MalformedFrameException("fragments that do not add up to one frame");
        }
        if (bytes == null) {
            return null;
        }
        bytes.put(fragment.bytes());
        if (!fragment.last()) {
            return null;
        }
        List<Frame> frames = FrameCodec.decodeAll(bytes.flip());
        if (frames.get(0) instanceof Frame.Fragment) {
            throw new MalformedFrameException("nested frame fragments");
        }
        return frames.get(0);
    }
}

package org.hatask.internal.link.protocol;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Checks that malformed input is rejected, and that every decoded frame survives another round of encoding and decoding. */
@Tag("fuzz")
class FrameFuzz {

    @FuzzTest(maxDuration = "20s")
    void framesAreUnderstoodOrRefused(byte[] input) {
        List<Frame> frames;
        try {
            frames = FrameCodec.decodeAll(ByteBuffer.wrap(input));
        } catch (MalformedFrameException e) {
            return;
        }
        for (Frame frame : frames) {
            byte[] written = FrameCodec.encode(frame);
            byte[] again;
            try {
                again = FrameCodec.encode(
                        FrameCodec.decodeAll(ByteBuffer.wrap(written)).get(0));
            } catch (MalformedFrameException e) {
                throw new AssertionError("what this code writes it cannot read: " + frame, e);
            }
            if (!java.util.Arrays.equals(written, again)) {
                throw new AssertionError("read otherwise than it was written: " + frame);
            }
        }
    }
}

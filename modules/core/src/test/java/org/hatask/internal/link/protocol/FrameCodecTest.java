package org.hatask.internal.link.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.attempt.CallCounts;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.link.protocol.NodeReport.RunningTask;
import org.hatask.support.Fixtures;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FrameCodecTest {

    private static final byte[] JSON = {'[', '1', ']'};

    /** Returns the frames of the fixtures. Add frames, but change none. */
    private static List<Frame> samples() {
        List<Frame> frames = new ArrayList<>(List.of(
                new Frame.Call(Long.MAX_VALUE, "täsk", "String(int)", "id-1", 3, 0, 99, -5, Map.of(), JSON),
                new Frame.Call(0, "", "", "", 1, 0, 0, 0, Map.of(), new byte[0]),
                new Frame.Call(8, "a", "b", "c", 1, 0, 0, 0, Map.of("traceparent", "00-1-2-01", "b", ""), JSON),
                new Frame.Result(1, JSON),
                new Frame.Error(2, JSON),
                new Frame.Unknown(4, Outcome.Unknown.Cause.TIMED_OUT, "late"),
                new Frame.Unknown(4, Outcome.Unknown.Cause.LOST, ""),
                new Frame.Unknown(4, Outcome.Unknown.Cause.INTERRUPTED, "stopped"),
                new Frame.Cancelled(5),
                new Frame.Cancel(-1),
                new Frame.Heartbeat(
                        new NodeReport(1, -1.5, 2, 3, 4, List.of(), List.of(), List.of(), -1, List.of()),
                        new Frame.RoundTripTimestamps(0, 0, 0)),
                new Frame.Heartbeat(
                        new NodeReport(
                                1,
                                0.5,
                                2,
                                3,
                                4,
                                List.of(new RunningTask("a", "b", 5), new RunningTask("ü", "", 0)),
                                List.of("a", "ü"),
                                List.of("ü"),
                                7,
                                List.of()),
                        new Frame.RoundTripTimestamps(1, 2, 3)),
                new Frame.GoAway(),
                new Frame.GoAwayAck(),
                new Frame.Poll(),
                new Frame.Statistics(new byte[] {'{', '}'}),
                new Frame.Ask(7),
                new Frame.Waiting(9),
                new Frame.Recall(10),
                new Frame.Returned(11),
                new Frame.Notice(new Signal(Signal.Kind.TASKS_DUE, "täsk", 255)),
                new Frame.Notice(new Signal(Signal.Kind.TASK_FINISHED, "", 0)),
                new Frame.Fragment(false, new byte[] {1, 2}),
                new Frame.Fragment(true, new byte[0])));
        for (Refusal refusal : Refusal.values()) {
            frames.add(new Frame.Refused(3, refusal, 1234, "because"));
        }
        frames.addAll(List.of(new Frame.Ping(), new Frame.Pong()));
        frames.add(heartbeatWith(
                new CallCounts("ü", CallCounts.Basis.COMPARISON, 9, 8, 7, 6, 5, 4),
                new CallCounts("a", CallCounts.Basis.SLOW_AFTER, 1, 0, 1, 2, 0, 3),
                new CallCounts("b", CallCounts.Basis.NONE, 0, 0, 0, 0, 0, 1)));
        return frames;
    }

    private static Frame.Heartbeat heartbeatWith(CallCounts... counts) {
        return new Frame.Heartbeat(
                new NodeReport(1, 0.5, 2, 3, 4, List.of(), List.of(), List.of(), 8, List.of(counts)),
                new Frame.RoundTripTimestamps(5, 6, 7));
    }

    @Test
    void impossibleCountsInAHeartbeatAreMalformed() {
        Stream.of(
                        new CallCounts("a", CallCounts.Basis.NONE, -1, 0, 0, 0, 0, 0),
                        new CallCounts("a", CallCounts.Basis.NONE, Long.MAX_VALUE, 0, 0, 0, 0, 0),
                        new CallCounts("a", CallCounts.Basis.NONE, 1, 2, 0, 0, 0, 0),
                        new CallCounts("a", CallCounts.Basis.NONE, 1, 0, 2, 0, 0, 0),
                        new CallCounts("a", CallCounts.Basis.NONE, 1, 0, 0, -1, 0, 0),
                        new CallCounts("a", CallCounts.Basis.NONE, 1, 0, 0, 0, 0, -1))
                .forEach(counts -> assertMalformed(FrameCodec.encode(heartbeatWith(counts))));
    }

    @Test
    @Tag(Fixtures.TAG)
    void theFramesOfEachVersionAreReadAndEveryKindHasAFixture() throws Exception {
        String current = samples().stream()
                .map(frame -> HexFormat.of().formatHex(FrameCodec.encode(frame)) + "\n")
                .collect(Collectors.joining());
        List<Frame> recorded = new ArrayList<>();
        for (byte[] file : Fixtures.ofEachVersion("wire/frames.hex", current.getBytes(StandardCharsets.UTF_8))) {
            String hex = new String(file, StandardCharsets.UTF_8).replaceAll("\\s", "");
            List<Frame> frames =
                    FrameCodec.decodeAll(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
            // The order shows if two kinds have swapped their codes.
            assertThat(samples()).usingRecursiveFieldByFieldElementComparator().containsSubsequence(frames);
            recorded.addAll(frames);
        }

        assertThat(recorded).usingRecursiveFieldByFieldElementComparator().containsAll(samples());
        assertThat(kindsOf(Frame.class)).allMatch(kind -> recorded.stream().anyMatch(kind::isInstance));
    }

    private static Stream<Class<?>> kindsOf(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(FrameCodecTest::kindsOf)
                : Stream.of(type);
    }

    @Test
    void everyFrameComesBackAsItWas() throws Exception {
        for (Frame frame : samples()) {
            assertThat(FrameCodec.decodeAll(ByteBuffer.wrap(FrameCodec.encode(frame))))
                    .usingRecursiveFieldByFieldElementComparator()
                    .containsExactly(frame);
        }
    }

    @Test
    void severalFramesTravelInOneMessage() throws Exception {
        assertThat(FrameCodec.decodeAll(ByteBuffer.wrap(all(samples()))))
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactlyElementsOf(samples());
    }

    @Test
    void longTextsAreCutAndLongNamesRefused() throws Exception {
        Frame cut = FrameCodec.decodeAll(
                        ByteBuffer.wrap(FrameCodec.encode(new Frame.Refused(1, Refusal.BUSY, 0, "😀".repeat(3000)))))
                .get(0);
        assertThat(((Frame.Refused) cut).message()).matches("(😀)+");
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        FrameCodec.encode(new Frame.Call(1, "x".repeat(1025), "", "", 1, 0, 0, 0, Map.of(), JSON)))
                .withMessageContaining("task name");
    }

    @Test
    void truncatedMessagesAreMalformed() {
        for (Frame frame : samples()) {
            byte[] bytes = FrameCodec.encode(frame);
            for (int length = 0; length < bytes.length; length++) {
                assertMalformed(Arrays.copyOf(bytes, length));
            }
        }
    }

    @Test
    void aCallWithMalformedHeadersIsReadWithoutHeaders() throws Exception {
        byte[] bytes = FrameCodec.encode(new Frame.Call(1, "", "", "", 1, 0, 0, 0, Map.of("a", "b"), JSON));
        for (byte odd : new byte[] {0, 2, -1, '\n'}) {
            byte[] changed = bytes.clone();
            // Before the five bytes of the header and the arguments there is their length.
            Arrays.fill(changed, bytes.length - 8, bytes.length - 3, odd);
            assertThat(FrameCodec.decodeAll(ByteBuffer.wrap(changed)))
                    .usingRecursiveFieldByFieldElementComparator()
                    .containsExactly(new Frame.Call(1, "", "", "", 1, 0, 0, 0, Map.of(), JSON));
        }
    }

    @Test
    void bytesAfterAFrameUnknownTypesAndFalseLengthsAreMalformed() {
        assertMalformed(new byte[] {0, 0, 0, 2, 9, 0});
        assertMalformed(new byte[] {0, 0, 0, 1, 77});
        assertMalformed(new byte[] {0, 0, 0, 0, 9});
        assertMalformed(new byte[] {-1, -1, -1, -1, 9});
        assertMalformed(new byte[] {127, -1, -1, -1, 2, 0, 0, 0, 0, 0, 0, 0, 0});
    }

    @Test
    void extraBytesAtTheEndOfAHeartbeatAreIgnored() throws Exception {
        Frame.Heartbeat beat = heartbeatWith();
        byte[] bytes = FrameCodec.encode(beat);

        assertThat(FrameCodec.decodeAll(ByteBuffer.wrap(withLength(Arrays.copyOf(bytes, bytes.length + 7)))))
                .containsExactly(beat);
    }

    @Test
    void aSignalOfALaterVersionIsAccepted() throws Exception {
        byte[] bytes = FrameCodec.encode(new Frame.Notice(new Signal(Signal.Kind.TASKS_DUE, "a", 1)));
        bytes[5] = (byte) 200; // The kind follows the length and the type.

        assertThat(FrameCodec.decodeAll(ByteBuffer.wrap(withLength(Arrays.copyOf(bytes, bytes.length + 7)))))
                .containsExactly(new Frame.Notice(new Signal(Signal.Kind.UNKNOWN, "a", 1)));
    }

    private static byte[] withLength(byte[] frame) {
        ByteBuffer.wrap(frame).putInt(frame.length - 4);
        return frame;
    }

    @Test
    void textThatIsNotUtf8IsMalformed() {
        byte[] bytes = FrameCodec.encode(new Frame.Refused(1, Refusal.BUSY, 0, "ab"));
        bytes[bytes.length - 1] = (byte) 0xff;
        assertMalformed(bytes);
    }

    /** Runs a small sample of the inputs that {@link FrameFuzz} tries. */
    @Test
    void randomBytesAreDecodedOrThrowMalformedFrameException() {
        Random random = new Random(4711);
        byte[] valid = all(samples());
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes;
            if (i % 2 == 0) {
                bytes = valid.clone();
                for (int j = random.nextInt(4); j >= 0; j--) {
                    bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
                }
            } else {
                bytes = new byte[5 + random.nextInt(60)];
                random.nextBytes(bytes);
                ByteBuffer.wrap(bytes).putInt(bytes.length - 4).put((byte) random.nextInt(16));
            }
            try {
                FrameCodec.decodeAll(ByteBuffer.wrap(bytes));
            } catch (MalformedFrameException e) {
                assertThat(e).hasMessageMatching("[a-zA-Z0-9' -]+");
            }
        }
    }

    private static byte[] all(List<Frame> frames) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        frames.forEach(frame -> out.writeBytes(FrameCodec.encode(frame)));
        return out.toByteArray();
    }

    private static void assertMalformed(byte[] bytes) {
        assertThatExceptionOfType(MalformedFrameException.class)
                .isThrownBy(() -> FrameCodec.decodeAll(ByteBuffer.wrap(bytes)));
    }
}

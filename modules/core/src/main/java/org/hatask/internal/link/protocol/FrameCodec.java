package org.hatask.internal.link.protocol;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.hatask.internal.attempt.CallCounts;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.text.OneLine;

/**
 * Encodes and decodes the {@link Frame}s that nodes exchange: {@code int length | byte type | fields}, big-endian.
 * Decoding checks every length against the remaining input before allocating, so the memory used is proportional to the
 * input. Stateless.
 */
public final class FrameCodec {

    static final int MAX_NAME = 1024;
    static final int MAX_TEXT = 4096;
    static final int MAX_NODE_ID = 255;
    static final int MAX_SIGNATURE = 0xffff;

    /** More calls than a node can count in a window, and so few that no sum of them overflows. */
    private static final long MAX_CALLS = 1L << 44;

    private static final byte CALL = 1;
    private static final byte RESULT = 2;
    private static final byte ERROR = 3;
    private static final byte REFUSED = 4;
    private static final byte UNKNOWN = 5;
    private static final byte CANCELLED = 6;
    private static final byte CANCEL = 7;
    private static final byte HEARTBEAT = 8;
    private static final byte GO_AWAY = 9;
    private static final byte ASK = 10;
    private static final byte PART = 11;
    private static final byte POLL = 12;
    private static final byte STATISTICS = 13;
    private static final byte GO_AWAY_ACK = 14;
    private static final byte SIGNAL = 15;
    private static final byte WAITING = 16;
    private static final byte RECALL = 17;
    private static final byte RETURNED = 18;
    private static final byte PING = 19;
    private static final byte PONG = 20;

    /** The bytes of the length, the type and the correlation id. */
    static final int HEADER_LENGTH = 4 + 1 + 8;

    /** The bytes that precede the content of a fragment. */
    public static final int FRAGMENT_HEADER_LENGTH = 4 + 1 + 1;

    private static final int TIMESTAMPS_LENGTH = 8 + 8 + 8;

    private FrameCodec() {}

    /**
     * Encodes one frame.
     *
     * @throws IllegalArgumentException if a name is longer than the protocol allows
     */
    @SuppressWarnings("EnumOrdinal") // The order of the constants is part of the wire protocol.
    public static byte[] encode(Frame frame) {
        FieldWriter out = new FieldWriter();
        return switch (frame) {
            case Frame.Call call ->
                out.putLong(call.correlationId())
                        .putBlock(encodeName(call.task(), MAX_NAME, "task name"))
                        .putBlock(encodeName(call.signature(), MAX_SIGNATURE, "task signature"))
                        .putBlock(encodeName(call.taskId(), MAX_NAME, "task id"))
                        .putInt(call.attempt())
                        .putInt(call.partition())
                        .putLong(call.epoch())
                        .putLong(call.remainingMillis())
                        .putBlock(TraceHeaders.encode(call.headers()))
                        .toFrame(CALL, call.arguments());
            case Frame.Result(long id, var json) -> out.putLong(id).toFrame(RESULT, json);
            case Frame.Error(long id, var json) -> out.putLong(id).toFrame(ERROR, json);
            case Frame.Refused refused ->
                out.putLong(refused.correlationId())
                        .putByte(refused.refusal().ordinal() + 1)
                        .putInt(refused.retryAfterMillis())
                        .putBlock(encodeText(refused.message()))
                        .toFrame(REFUSED);
            case Frame.Unknown(long id, var cause, var message) ->
                out.putLong(id)
                        .putByte(cause.ordinal())
                        .putBlock(encodeText(message))
                        .toFrame(UNKNOWN);
            case Frame.Cancelled(long id) -> out.putLong(id).toFrame(CANCELLED);
            case Frame.Cancel(long id) -> out.putLong(id).toFrame(CANCEL);
            case Frame.Ask(long id) -> out.putLong(id).toFrame(ASK);
            case Frame.Waiting(long id) -> out.putLong(id).toFrame(WAITING);
            case Frame.Recall(long id) -> out.putLong(id).toFrame(RECALL);
            case Frame.Returned(long id) -> out.putLong(id).toFrame(RETURNED);
            case Frame.Heartbeat(var report, var timestamps) -> withTimestamps(encodeHeartbeat(report), timestamps);
            case Frame.Fragment(boolean last, var bytes) ->
                out.putByte(last ? 1 : 0).toFrame(PART, bytes);
            case Frame.Statistics(var json) -> out.toFrame(STATISTICS, json);
            case Frame.Notice(var signal) ->
                out.putByte(signal.kind().ordinal())
                        .putByte(signal.hops())
                        .putBlock(encodeName(signal.subject(), MAX_NAME, "subject"))
                        .toFrame(SIGNAL);
            case Frame.Poll _ -> out.toFrame(POLL);
            case Frame.Ping _ -> out.toFrame(PING);
            case Frame.Pong _ -> out.toFrame(PONG);
            case Frame.GoAway _ -> out.toFrame(GO_AWAY);
            case Frame.GoAwayAck _ -> out.toFrame(GO_AWAY_ACK);
        };
    }

    static boolean isCall(byte type) {
        return type == CALL;
    }

    /**
     * Encodes the part of a heartbeat that all links share. Each link adds its own {@linkplain #withTimestamps timestamps}. They belong
     * before the counts, so the length at the start of the result excludes the counts.
     */
    @SuppressWarnings("EnumOrdinal") // The order of the constants is part of the wire protocol.
    public static byte[] encodeHeartbeat(NodeReport report) {
        FieldWriter out = new FieldWriter()
                .putLong(report.uptimeMillis())
                .putLong(Double.doubleToRawLongBits(report.load()))
                .putLong(report.heapUsed())
                .putLong(report.heapMax())
                .putInt(report.inFlight())
                .putShort(report.running().size());
        for (NodeReport.RunningTask task : report.running()) {
            out.putBlock(encodeName(task.task(), MAX_NAME, "task name"))
                    .putBlock(encodeName(task.taskId(), MAX_NAME, "task id"))
                    .putLong(task.runningMillis());
        }
        for (List<String> tasks : List.of(report.overloaded(), report.full())) {
            out.putShort(tasks.size());
            tasks.forEach(task -> out.putBlock(encodeName(task, MAX_NAME, "task name")));
        }
        int lengthBeforeCounts = 1 + out.putLong(report.epoch()).size();
        out.putShort(report.calls().size());
        for (CallCounts counts : report.calls()) {
            out.putBlock(encodeName(counts.task(), MAX_NAME, "task name"))
                    .putByte(counts.basis().ordinal())
                    .putLong(counts.calls())
                    .putLong(counts.successes())
                    .putLong(counts.slowCalls())
                    .putLong(counts.totalNanos())
                    .putLong(counts.maxNanos())
                    .putLong(counts.longestUnsuccessfulNanos());
        }
        return ByteBuffer.wrap(out.toFrame(HEARTBEAT))
                .putInt(lengthBeforeCounts)
                .array();
    }

    /** Returns the header of a {@link Frame.Fragment}, so that the content need not be copied. */
    public static ByteBuffer fragmentHeader(int length, boolean last) {
        return ByteBuffer.allocate(FRAGMENT_HEADER_LENGTH)
                .putInt(FRAGMENT_HEADER_LENGTH - 4 + length)
                .put(PART)
                .put((byte) (last ? 1 : 0))
                .flip();
    }

    /** Inserts one link's timestamps into the shared heartbeat. */
    public static byte[] withTimestamps(byte[] heartbeat, Frame.RoundTripTimestamps timestamps) {
        int size = heartbeat.length + TIMESTAMPS_LENGTH;
        int countsStart = 4 + ByteBuffer.wrap(heartbeat).getInt();
        return ByteBuffer.allocate(size)
                .put(heartbeat, 0, countsStart)
                .putInt(0, size - 4)
                .putLong(timestamps.sent())
                .putLong(timestamps.echo())
                .putLong(timestamps.held())
                .put(heartbeat, countsStart, heartbeat.length - countsStart)
                .array();
    }

    private static byte[] encodeName(String value, int max, String field) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > max) {
            throw new IllegalArgumentException("The " + field + " has " + bytes.length + " bytes; the limit is " + max);
        }
        return bytes;
    }

    /** Encodes a message, and truncates a message that is too long. */
    private static byte[] encodeText(String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= MAX_TEXT) {
            return bytes;
        }
        // A character takes at most four bytes in UTF-8, so this many characters always fit.
        int end = MAX_TEXT / 4;
        if (Character.isHighSurrogate(value.charAt(end - 1))) {
            end--;
        }
        return value.substring(0, end).getBytes(StandardCharsets.UTF_8);
    }

    /** Decodes all frames of a message, from the buffer's position to its limit. */
    public static List<Frame> decodeAll(ByteBuffer in) throws MalformedFrameException {
        List<Frame> frames = new ArrayList<>(2);
        try {
            do {
                frames.add(decode(slice(in, in.getInt(), "frame length")));
            } while (in.hasRemaining());
        } catch (BufferUnderflowException e) {
            throw new MalformedFrameException("a truncated frame");
        }
        return frames;
    }

    private static Frame decode(ByteBuffer in) throws MalformedFrameException {
        Frame frame = switch (in.get()) {
            case CALL -> decodeCall(in);
            case RESULT -> new Frame.Result(in.getLong(), readRemaining(in));
            case ERROR -> new Frame.Error(in.getLong(), readRemaining(in));
            case REFUSED ->
                new Frame.Refused(
                        in.getLong(),
                        decodeRefusal(in.get()),
                        inRange(in.getInt(), 0, Integer.MAX_VALUE, "retry delay"),
                        readString(in, MAX_TEXT));
            case UNKNOWN -> new Frame.Unknown(in.getLong(), decodeCause(in.get()), readString(in, MAX_TEXT));
            case CANCELLED -> new Frame.Cancelled(in.getLong());
            case CANCEL -> new Frame.Cancel(in.getLong());
            case HEARTBEAT -> decodeHeartbeat(in);
            case GO_AWAY -> new Frame.GoAway();
            case GO_AWAY_ACK -> new Frame.GoAwayAck();
            case SIGNAL -> new Frame.Notice(decodeSignal(in));
            case POLL -> new Frame.Poll();
            case PING -> new Frame.Ping();
            case PONG -> new Frame.Pong();
            case STATISTICS -> new Frame.Statistics(readRemaining(in));
            case ASK -> new Frame.Ask(in.getLong());
            case WAITING -> new Frame.Waiting(in.getLong());
            case RECALL -> new Frame.Recall(in.getLong());
            case RETURNED -> new Frame.Returned(in.getLong());
            case PART -> new Frame.Fragment(readBoolean(in), readRemaining(in));
            default -> throw new MalformedFrameException("an unknown frame type");
        };
        if (in.hasRemaining()) {
            throw new MalformedFrameException("extra bytes after the end of a frame");
        }
        return frame;
    }

    /** Returns the headers in the first fragment of a call, or none if that fragment ends too early. */
    public static Map<String, String> peekHeaders(byte[] fragment) {
        try {
            return decodeCall(ByteBuffer.wrap(fragment).position(HEADER_LENGTH - Long.BYTES))
                    .headers();
        } catch (MalformedFrameException | BufferUnderflowException e) {
            return Map.of();
        }
    }

    private static Frame.Call decodeCall(ByteBuffer in) throws MalformedFrameException {
        return new Frame.Call(
                in.getLong(), // correlation id
                readString(in, MAX_NAME), // task name
                readString(in, MAX_SIGNATURE),
                readString(in, MAX_NAME), // task id
                inRange(in.getInt(), 1, Integer.MAX_VALUE, "attempt number"),
                inRange(in.getInt(), 0, Partition.MAX_COUNT - 1, "partition number"),
                in.getLong(), // epoch
                in.getLong(), // remaining milliseconds
                TraceHeaders.decode(slice(in, Short.toUnsignedInt(in.getShort()), "header length")),
                readRemaining(in));
    }

    private static Frame decodeHeartbeat(ByteBuffer in) throws MalformedFrameException {
        long uptime = in.getLong();
        double load = in.getDouble();
        long heapUsed = in.getLong();
        long heapMax = in.getLong();
        int inFlight = in.getInt();
        List<NodeReport.RunningTask> running = new ArrayList<>();
        int runningCount = inRange(in.getShort(), 0, NodeReport.MAX_RUNNING, "number of running tasks");
        while (running.size() < runningCount) {
            running.add(new NodeReport.RunningTask(readString(in, MAX_NAME), readString(in, MAX_NAME), in.getLong()));
        }
        List<String> overloaded = readTaskNames(in, "number of overloaded tasks");
        List<String> full = readTaskNames(in, "number of full tasks");
        long epoch = in.getLong();
        Frame.RoundTripTimestamps timestamps = new Frame.RoundTripTimestamps(in.getLong(), in.getLong(), in.getLong());
        List<CallCounts> calls = readCallCounts(in);
        // Skip the fields that a later version may append.
        in.position(in.limit());
        return new Frame.Heartbeat(
                new NodeReport(uptime, load, heapUsed, heapMax, inFlight, running, overloaded, full, epoch, calls),
                timestamps);
    }

    private static List<CallCounts> readCallCounts(ByteBuffer in) throws MalformedFrameException {
        CallCounts.Basis[] bases = CallCounts.Basis.values();
        List<CallCounts> all = new ArrayList<>();
        int count = inRange(in.getShort(), 0, NodeReport.MAX_RUNNING, "number of counted tasks");
        while (all.size() < count) {
            String task = readString(in, MAX_NAME);
            int basis = Byte.toUnsignedInt(in.get());
            long calls = inRange(in.getLong(), MAX_CALLS, "number of calls");
            all.add(new CallCounts(
                    task,
                    basis < bases.length ? bases[basis] : CallCounts.Basis.NONE,
                    calls,
                    inRange(in.getLong(), calls, "number of successes"),
                    inRange(in.getLong(), calls, "number of slow calls"),
                    inRange(in.getLong(), Long.MAX_VALUE, "time of calls"),
                    inRange(in.getLong(), Long.MAX_VALUE, "time of the longest call"),
                    inRange(in.getLong(), Long.MAX_VALUE, "time of the longest unsuccessful call")));
        }
        return all;
    }

    private static List<String> readTaskNames(ByteBuffer in, String countName) throws MalformedFrameException {
        List<String> tasks = new ArrayList<>();
        int count = inRange(in.getShort(), 0, NodeReport.MAX_RUNNING, countName);
        while (tasks.size() < count) {
            tasks.add(readString(in, MAX_NAME));
        }
        return tasks;
    }

    private static Signal decodeSignal(ByteBuffer in) throws MalformedFrameException {
        Signal.Kind[] kinds = Signal.Kind.values();
        int kind = Byte.toUnsignedInt(in.get());
        int hops = Byte.toUnsignedInt(in.get());
        String subject = readString(in, MAX_NAME);
        // A later version may add kinds and append fields.
        in.position(in.limit());
        return new Signal(kind < kinds.length ? kinds[kind] : Signal.Kind.UNKNOWN, subject, hops);
    }

    private static Outcome.Unknown.Cause decodeCause(byte code) throws MalformedFrameException {
        Outcome.Unknown.Cause[] causes = Outcome.Unknown.Cause.values();
        return causes[inRange(code, 0, causes.length - 1, "cause")];
    }

    private static boolean readBoolean(ByteBuffer in) throws MalformedFrameException {
        return inRange(in.get(), 0, 1, "flag") == 1;
    }

    /** Returns the value if it is between the inclusive bounds. */
    private static int inRange(int value, int min, int max, String field) throws MalformedFrameException {
        if (value < min || value > max) {
            throw new MalformedFrameException("an invalid " + field);
        }
        return value;
    }

    /** Returns the value if it is between 0 and the inclusive bound. */
    private static long inRange(long value, long max, String field) throws MalformedFrameException {
        if (value < 0 || value > max) {
            throw new MalformedFrameException("an invalid " + field);
        }
        return value;
    }

    /** Consumes {@code length} bytes and returns a view of them. */
    private static ByteBuffer slice(ByteBuffer in, int length, String field) throws MalformedFrameException {
        ByteBuffer slice = in.slice(in.position(), inRange(length, 0, in.remaining(), field));
        in.position(in.position() + length);
        return slice;
    }

    static byte[] readRemaining(ByteBuffer in) {
        byte[] bytes = new byte[in.remaining()];
        in.get(bytes);
        return bytes;
    }

    /**
     * Reads a two-byte length and that many bytes of UTF-8. Replaces control characters, because the text may be logged.
     *
     * @throws BufferUnderflowException if the input ends within the length
     */
    static String readString(ByteBuffer in, int max) throws MalformedFrameException {
        int length = Short.toUnsignedInt(in.getShort());
        byte[] bytes = new byte[inRange(length, 0, Math.min(max, in.remaining()), "text length")];
        in.get(bytes);
        String text = new String(bytes, StandardCharsets.UTF_8);
        // Invalid UTF-8 decodes to the replacement character.
        // A replacement character that the peer really sent encodes to the same bytes again.
        if (text.indexOf('\uFFFD') >= 0 && !Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8))) {
            throw new MalformedFrameException("text that is not UTF-8");
        }
        return OneLine.of(text);
    }

    private static Refusal decodeRefusal(byte code) throws MalformedFrameException {
        Refusal[] refusals = Refusal.values();
        return refusals[inRange(code, 1, refusals.length, "refusal code") - 1];
    }
}

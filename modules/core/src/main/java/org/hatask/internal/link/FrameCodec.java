package org.hatask.internal.link;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.hatask.internal.cluster.OneLine;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;
import org.hatask.internal.failure.Overdue;

/**
 * Frames as bytes and back: {@code int length | byte type | fields}, big-endian. Reading checks every length against what
 * is there before it allocates, so that no input costs more memory than it has bytes. Stateless.
 */
final class FrameCodec {

    static final int MAX_NAME = 1024;
    static final int MAX_TEXT = 4096;
    static final int MAX_NODE_ID = 255;
    static final int MAX_SIGNATURE = 0xffff;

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

    /** Length, type and correlation id. */
    static final int HEAD = 4 + 1 + 8;

    /** Before the bytes of a part. */
    static final int PART_HEAD = 4 + 1 + 1;

    private static final int PULSE = 8 + 8 + 8;
    private static final int EPOCH = 8;

    private FrameCodec() {}

    /**
     * @throws IllegalArgumentException when a name is longer than the protocol allows
     */
    static byte[] encode(Frame frame) {
        if (frame instanceof Frame.Call call) {
            return encode(call);
        } else if (frame instanceof Frame.Result result) {
            return withJson(RESULT, result.correlationId(), result.json());
        } else if (frame instanceof Frame.Error error) {
            return withJson(ERROR, error.correlationId(), error.json());
        } else if (frame instanceof Frame.Refused refused) {
            byte[] text = text(refused.message());
            return start(REFUSED, refused.correlationId(), 1 + 4 + 2 + text.length)
                    .put(code(refused.refusal()))
                    .putInt(refused.comeBackMillis())
                    .putShort((short) text.length)
                    .put(text)
                    .array();
        } else if (frame instanceof Frame.Unknown unknown) {
            byte[] text = text(unknown.message());
            return start(UNKNOWN, unknown.correlationId(), 1 + 2 + text.length)
                    .put((byte) unknown.cause().ordinal())
                    .putShort((short) text.length)
                    .put(text)
                    .array();
        } else if (frame instanceof Frame.Cancelled cancelled) {
            return start(CANCELLED, cancelled.correlationId(), 0).array();
        } else if (frame instanceof Frame.Cancel cancel) {
            return start(CANCEL, cancel.correlationId(), 0).array();
        } else if (frame instanceof Frame.Ask ask) {
            return start(ASK, ask.correlationId(), 0).array();
        } else if (frame instanceof Frame.Heartbeat heartbeat) {
            return withPulse(beat(heartbeat.report()), heartbeat.pulse());
        } else if (frame instanceof Frame.Part part) {
            return ByteBuffer.allocate(PART_HEAD + part.bytes().length)
                    .put(partHead(part.bytes().length, part.last()))
                    .put(part.bytes())
                    .array();
        } else if (frame instanceof Frame.Statistics statistics) {
            return withoutId(STATISTICS, statistics.json());
        } else if (frame instanceof Frame.Poll) {
            return withoutId(POLL, new byte[0]);
        }
        return withoutId(frame instanceof Frame.GoAway ? GO_AWAY : GO_AWAY_ACK, new byte[0]);
    }

    private static byte[] withoutId(byte type, byte[] rest) {
        return ByteBuffer.allocate(5 + rest.length)
                .putInt(1 + rest.length)
                .put(type)
                .put(rest)
                .array();
    }

    static boolean isCall(byte type) {
        return type == CALL;
    }

    private static byte[] encode(Frame.Call call) {
        byte[] task = name(call.task(), MAX_NAME, "name of the task");
        byte[] signature = name(call.signature(), MAX_SIGNATURE, "signature of the task");
        byte[] taskId = name(call.taskId(), MAX_NAME, "task id");
        byte[] headers = TraceHeaders.encode(call.headers());
        return start(
                        CALL,
                        call.correlationId(),
                        6
                                + task.length
                                + signature.length
                                + taskId.length
                                + 4
                                + 4
                                + 8
                                + 8
                                + 2
                                + headers.length
                                + call.arguments().length)
                .putShort((short) task.length)
                .put(task)
                .putShort((short) signature.length)
                .put(signature)
                .putShort((short) taskId.length)
                .put(taskId)
                .putInt(call.attempt())
                .putInt(call.partition())
                .putLong(call.epoch())
                .putLong(call.remainingMillis())
                .putShort((short) headers.length)
                .put(headers)
                .put(call.arguments())
                .array();
    }

    /** A heartbeat that all links share; each adds its own {@linkplain #withPulse pulse}. */
    static byte[] beat(NodeReport report) {
        List<byte[]> names = new ArrayList<>();
        int size = 1 + 8 + 8 + 8 + 8 + 4 + 2;
        for (NodeReport.RunningTask task : report.running()) {
            byte[] name = name(task.task(), MAX_NAME, "name of the task");
            byte[] taskId = name(task.taskId(), MAX_NAME, "task id");
            names.add(name);
            names.add(taskId);
            size += 2 + name.length + 2 + taskId.length + 8;
        }
        byte[] fitness = fitness(report);
        size += fitness.length + EPOCH;
        ByteBuffer out = ByteBuffer.allocate(4 + size)
                .putInt(size)
                .put(HEARTBEAT)
                .putLong(report.uptimeMillis())
                .putDouble(report.load())
                .putLong(report.heapUsed())
                .putLong(report.heapMax())
                .putInt(report.inFlight())
                .putShort((short) report.running().size());
        for (int i = 0; i < report.running().size(); i++) {
            byte[] name = names.get(2 * i);
            byte[] taskId = names.get(2 * i + 1);
            out.putShort((short) name.length)
                    .put(name)
                    .putShort((short) taskId.length)
                    .put(taskId)
                    .putLong(report.running().get(i).runningMillis());
        }
        return out.put(fitness).putLong(report.epoch()).array();
    }

    /** What stands before some bytes of an encoded frame, so that they travel by themselves. */
    static ByteBuffer partHead(int length, boolean last) {
        return ByteBuffer.allocate(PART_HEAD)
                .putInt(PART_HEAD - 4 + length)
                .put(PART)
                .put((byte) (last ? 1 : 0))
                .flip();
    }

    /** The heartbeat that all links share, with the pulse of one before its epoch, which came later. */
    static byte[] withPulse(byte[] heartbeat, Frame.Pulse pulse) {
        int size = heartbeat.length + PULSE;
        return ByteBuffer.allocate(size)
                .put(heartbeat, 0, heartbeat.length - EPOCH)
                .putInt(0, size - 4)
                .putLong(pulse.sent())
                .putLong(pulse.echo())
                .putLong(pulse.held())
                .put(heartbeat, heartbeat.length - EPOCH, EPOCH)
                .array();
    }

    /** Whether the node is suspect and what is overdue: the second part of a heartbeat. */
    private static byte[] fitness(NodeReport report) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        String suspect = report.suspect();
        bytes.write(suspect == null ? 0 : 1);
        putText(bytes, text(suspect == null ? "" : suspect));
        bytes.write(report.overdue().size() >> 8);
        bytes.write(report.overdue().size());
        for (Overdue entry : report.overdue()) {
            putText(bytes, name(entry.task(), MAX_NAME, "name of the task"));
            putText(bytes, name(entry.taskId(), MAX_NAME, "task id"));
            putText(bytes, name(entry.nodeId(), MAX_NODE_ID, "node id"));
            bytes.writeBytes(
                    ByteBuffer.allocate(8).putLong(entry.runningMillis()).array());
        }
        return bytes.toByteArray();
    }

    private static void putText(ByteArrayOutputStream bytes, byte[] text) {
        bytes.write(text.length >> 8);
        bytes.write(text.length);
        bytes.writeBytes(text);
    }

    private static byte[] withJson(byte type, long correlationId, byte[] json) {
        return start(type, correlationId, json.length).put(json).array();
    }

    private static ByteBuffer start(byte type, long correlationId, int rest) {
        return ByteBuffer.allocate(HEAD + rest)
                .putInt(HEAD - 4 + rest)
                .put(type)
                .putLong(correlationId);
    }

    private static byte[] name(String value, int max, String what) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > max) {
            throw new IllegalArgumentException(
                    "The " + what + " has " + bytes.length + " bytes; " + max + " can travel");
        }
        return bytes;
    }

    /** Messages for people are cut rather than refused. */
    private static byte[] text(String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= MAX_TEXT) {
            return bytes;
        }
        int end = MAX_TEXT / 4;
        if (Character.isHighSurrogate(value.charAt(end - 1))) {
            end--;
        }
        return value.substring(0, end).getBytes(StandardCharsets.UTF_8);
    }

    /** Reads all frames of a message, from the buffer's position to its limit. */
    static List<Frame> decodeAll(ByteBuffer in) throws MalformedFrameException {
        List<Frame> frames = new ArrayList<>(2);
        do {
            need(in, 5, "frame");
            int length = in.getInt();
            if (length < 1 || length > in.remaining()) {
                throw new MalformedFrameException("length of a frame");
            }
            frames.add(decode(in.slice(in.position(), length)));
            in.position(in.position() + length);
        } while (in.hasRemaining());
        return frames;
    }

    private static Frame decode(ByteBuffer in) throws MalformedFrameException {
        byte type = in.get();
        Frame frame =
                switch (type) {
                    case CALL -> call(in);
                    case RESULT -> new Frame.Result(correlationId(in), rest(in));
                    case ERROR -> new Frame.Error(correlationId(in), rest(in));
                    case REFUSED -> refused(in);
                    case UNKNOWN -> new Frame.Unknown(correlationId(in), cause(in), string(in, MAX_TEXT));
                    case CANCELLED -> new Frame.Cancelled(correlationId(in));
                    case CANCEL -> new Frame.Cancel(correlationId(in));
                    case HEARTBEAT -> heartbeat(in);
                    case GO_AWAY -> new Frame.GoAway();
                    case GO_AWAY_ACK -> new Frame.GoAwayAck();
                    case POLL -> new Frame.Poll();
                    case STATISTICS -> new Frame.Statistics(rest(in));
                    case ASK -> new Frame.Ask(correlationId(in));
                    case PART -> new Frame.Part(bool(in), rest(in));
                    default -> throw new MalformedFrameException("unknown type of frame");
                };
        if (in.hasRemaining()) {
            throw new MalformedFrameException("bytes after a frame's end");
        }
        return frame;
    }

    private static Frame call(ByteBuffer in) throws MalformedFrameException {
        long correlationId = correlationId(in);
        String task = string(in, MAX_NAME);
        String signature = string(in, MAX_SIGNATURE);
        String taskId = string(in, MAX_NAME);
        need(in, 4 + 4 + 8 + 8, "call");
        int attempt = in.getInt();
        if (attempt < 1) {
            throw new MalformedFrameException("number of an attempt");
        }
        int partition = in.getInt();
        if (partition < 0 || partition >= Partition.MOST) {
            throw new MalformedFrameException("number of a partition");
        }
        long epoch = in.getLong();
        long remainingMillis = in.getLong();
        Map<String, String> headers = headers(in);
        return new Frame.Call(
                correlationId, task, signature, taskId, attempt, partition, epoch, remainingMillis, headers, rest(in));
    }

    private static Map<String, String> headers(ByteBuffer in) throws MalformedFrameException {
        need(in, 2, "call");
        int length = Short.toUnsignedInt(in.getShort());
        need(in, length, "call");
        ByteBuffer headers = in.slice(in.position(), length);
        in.position(in.position() + length);
        return TraceHeaders.decode(headers);
    }

    private static Frame.Refused refused(ByteBuffer in) throws MalformedFrameException {
        long correlationId = correlationId(in);
        Refusal refusal = refusal(in);
        need(in, 4, "refusal");
        int comeBackMillis = in.getInt();
        if (comeBackMillis < 0) {
            throw new MalformedFrameException("time to come back");
        }
        return new Frame.Refused(correlationId, refusal, comeBackMillis, string(in, MAX_TEXT));
    }

    private static Frame heartbeat(ByteBuffer in) throws MalformedFrameException {
        NodeReport report = report(in);
        need(in, PULSE, "heartbeat");
        Frame.Pulse pulse = new Frame.Pulse(in.getLong(), in.getLong(), in.getLong());
        long epoch = in.remaining() < EPOCH ? NodeReport.UNKNOWN_EPOCH : in.getLong();
        // What a later version adds is not understood here, and does no harm.
        in.position(in.limit());
        return new Frame.Heartbeat(report.withEpoch(epoch), pulse);
    }

    private static NodeReport report(ByteBuffer in) throws MalformedFrameException {
        need(in, 8 + 8 + 8 + 8 + 4 + 2, "heartbeat");
        long uptime = in.getLong();
        double load = in.getDouble();
        long heapUsed = in.getLong();
        long heapMax = in.getLong();
        int inFlight = in.getInt();
        int count = Short.toUnsignedInt(in.getShort());
        if (count > NodeReport.MAX_RUNNING) {
            throw new MalformedFrameException("number of running tasks");
        }
        List<NodeReport.RunningTask> running = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String task = string(in, MAX_NAME);
            String taskId = string(in, MAX_NAME);
            need(in, 8, "running task");
            running.add(new NodeReport.RunningTask(task, taskId, in.getLong()));
        }
        boolean suspected = bool(in);
        String reason = string(in, MAX_TEXT);
        List<Overdue> overdue = overdue(in);
        return new NodeReport(
                uptime,
                load,
                heapUsed,
                heapMax,
                inFlight,
                running,
                suspected ? reason : null,
                overdue,
                NodeReport.UNKNOWN_EPOCH);
    }

    private static List<Overdue> overdue(ByteBuffer in) throws MalformedFrameException {
        need(in, 2, "heartbeat");
        int count = Short.toUnsignedInt(in.getShort());
        if (count > NodeReport.MAX_RUNNING) {
            throw new MalformedFrameException("number of overdue tasks");
        }
        List<Overdue> overdue = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String task = string(in, MAX_NAME);
            String taskId = string(in, MAX_NAME);
            String nodeId = string(in, MAX_NODE_ID);
            need(in, 8, "overdue task");
            overdue.add(new Overdue(task, taskId, nodeId, in.getLong()));
        }
        return overdue;
    }

    private static long correlationId(ByteBuffer in) throws MalformedFrameException {
        need(in, 8, "correlation id");
        return in.getLong();
    }

    private static Outcome.Unknown.Cause cause(ByteBuffer in) throws MalformedFrameException {
        need(in, 1, "cause");
        int code = Byte.toUnsignedInt(in.get());
        if (code >= Outcome.Unknown.Cause.values().length) {
            throw new MalformedFrameException("cause");
        }
        return Outcome.Unknown.Cause.values()[code];
    }

    private static boolean bool(ByteBuffer in) throws MalformedFrameException {
        need(in, 1, "flag");
        return switch (in.get()) {
            case 0 -> false;
            case 1 -> true;
            default -> throw new MalformedFrameException("flag");
        };
    }

    static byte[] rest(ByteBuffer in) {
        byte[] bytes = new byte[in.remaining()];
        in.get(bytes);
        return bytes;
    }

    /** Reads a length of two bytes and that many bytes of UTF-8. Replaces control characters, because the text may be logged. */
    static String string(ByteBuffer in, int max) throws MalformedFrameException {
        need(in, 2, "text");
        int length = Short.toUnsignedInt(in.getShort());
        if (length > max || length > in.remaining()) {
            throw new MalformedFrameException("length of a text");
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        String text = new String(bytes, StandardCharsets.UTF_8);
        // What is not UTF-8 has been replaced; a replacement that was sent is written as the very same bytes again.
        if (text.indexOf('\uFFFD') >= 0 && !Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8))) {
            throw new MalformedFrameException("text that is not UTF-8");
        }
        return OneLine.of(text);
    }

    static void need(ByteBuffer in, int bytes, String what) throws MalformedFrameException {
        if (in.remaining() < bytes) {
            throw new MalformedFrameException("truncated " + what);
        }
    }

    /** Codes of the wire, which stay as they are when the enum grows or is reordered. */
    private static byte code(Refusal refusal) {
        return switch (refusal) {
            case BUSY -> 1;
            case DRAINING -> 2;
            case NOT_MASTER -> 3;
            case STALE_EPOCH -> 4;
            case NOT_ACCEPTING -> 5;
            case UNKNOWN_TASK -> 6;
            case BAD_ARGUMENTS -> 7;
            case TOO_LATE -> 8;
            case SUSPECT -> 9;
            case NOT_RECEIVED -> 10;
        };
    }

    private static Refusal refusal(ByteBuffer in) throws MalformedFrameException {
        need(in, 1, "refusal");
        return switch (in.get()) {
            case 1 -> Refusal.BUSY;
            case 2 -> Refusal.DRAINING;
            case 3 -> Refusal.NOT_MASTER;
            case 4 -> Refusal.STALE_EPOCH;
            case 5 -> Refusal.NOT_ACCEPTING;
            case 6 -> Refusal.UNKNOWN_TASK;
            case 7 -> Refusal.BAD_ARGUMENTS;
            case 8 -> Refusal.TOO_LATE;
            case 9 -> Refusal.SUSPECT;
            case 10 -> Refusal.NOT_RECEIVED;
            default -> throw new MalformedFrameException("code of a refusal");
        };
    }
}

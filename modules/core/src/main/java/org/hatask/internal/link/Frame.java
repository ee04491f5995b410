package org.hatask.internal.link;

import java.util.Map;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;

/** The units that travel over an established link; {@code docs/wire-protocol.md} has their bytes. */
sealed interface Frame {

    /** A frame that belongs to one call; ids are chosen by the calling process, which uses each once. */
    sealed interface CallResponse extends Frame {
        long correlationId();
    }

    /**
     * @param partition its number in the group of the task, for whose master the call is; 0 for tasks without a group
     * @param remainingMillis time left for the attempt: a duration, as the clocks of two machines differ
     * @param headers of the trace it belongs to
     * @param arguments a JSON array
     */
    record Call(
            long correlationId,
            String task,
            String signature,
            String taskId,
            int attempt,
            int partition,
            long epoch,
            long remainingMillis,
            Map<String, String> headers,
            byte[] arguments)
            implements Frame {}

    /** The method returned. */
    record Result(long correlationId, byte[] json) implements CallResponse {}

    /** The method threw. */
    record Error(long correlationId, byte[] json) implements CallResponse {}

    /**
     * The attempt was not started.
     *
     * @param retryAfterMillis how long the caller should stay away, zero where it makes no difference
     */
    record Refused(long correlationId, Refusal refusal, int retryAfterMillis, String message) implements CallResponse {}

    /** The attempt was started and nobody knows how far it came, such as when it was interrupted at its deadline. */
    record Unknown(long correlationId, Outcome.Unknown.Cause cause, String message) implements CallResponse {}

    /** The attempt ended because it was cancelled. */
    record Cancelled(long correlationId) implements CallResponse {}

    /** What became of a call that was sent over another link? Answered like the call itself, as soon as it is known. */
    record Ask(long correlationId) implements Frame {}

    /** The caller gave up. */
    record Cancel(long correlationId) implements Frame {}

    /** A sign of life. */
    record Heartbeat(NodeReport report, RoundTripTimestamps timestamps) implements Frame {}

    /**
     * What two ends of a link tell each other to measure the way there and back. Every end counts nanoseconds on a clock of its
     * own, which means nothing to the other: that sends the last figure back, with how long it had it.
     *
     * @param sent when this heartbeat was made, more than 0
     * @param echo {@code sent} of the last heartbeat of the other end, 0 before the first
     * @param held how long ago that had come
     */
    record RoundTripTimestamps(long sent, long echo, long held) {}

    /**
     * A part of another frame's bytes, which are too many for one message. The parts of one frame come one after the other, with
     * other frames between them.
     *
     * @param last whether the frame ends with it
     */
    record Fragment(boolean last, byte[] bytes) implements Frame {}

    /** Asks for a heartbeat and {@link Statistics}, as somebody looks at the cluster. */
    record Poll() implements Frame {}

    /** What the sender has counted. */
    record Statistics(byte[] json) implements Frame {}

    /** The sender takes no calls any more; it still answers those it has. */
    record GoAway() implements Frame {}

    /** The answer to {@link GoAway}: no call of the sender follows. */
    record GoAwayAck() implements Frame {}
}

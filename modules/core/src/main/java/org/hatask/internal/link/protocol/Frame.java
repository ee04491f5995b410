package org.hatask.internal.link.protocol;

import java.util.Map;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.SlotListener;

/**
 * A unit of the protocol that two nodes speak on an established connection ({@code Link}). One message
 * carries one or more frames. {@code FrameCodec} defines the encoding.
 */
public sealed interface Frame {

    /**
     * The response to one call. The correlation id matches the response to its call. The calling process chooses the id
     * and uses each id once.
     */
    sealed interface CallResponse extends Frame {
        long correlationId();
    }

    /**
     * Requests one attempt of a task.
     *
     * @param partition the number of the target partition in the task's group, or 0 for a task without a group
     * @param remainingMillis the time left for the attempt; a duration and not a deadline, because the clocks of two machines differ
     * @param headers the trace headers and the headers defined in {@code PendingCall}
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

    /** The task returned a value. */
    record Result(long correlationId, byte[] json) implements CallResponse {}

    /** The task threw an exception. */
    @SuppressWarnings("JavaLangClash") // Always written as Frame.Error.
    record Error(long correlationId, byte[] json) implements CallResponse {}

    /**
     * The attempt was not started.
     *
     * @param retryAfterMillis how long the caller should avoid this node, or 0 for no delay
     */
    record Refused(long correlationId, Refusal refusal, int retryAfterMillis, String message) implements CallResponse {}

    /** The attempt may have run, but its outcome is unknown, for example because the attempt was interrupted at its deadline. */
    record Unknown(long correlationId, Outcome.Unknown.Cause cause, String message) implements CallResponse {}

    /** The attempt was cancelled. */
    record Cancelled(long correlationId) implements CallResponse {}

    /**
     * Queries the outcome of a call that was sent over another link, which has since broken. The receiver replies with
     * the {@link CallResponse} of that call.
     */
    record Ask(long correlationId) implements Frame {}

    /** Requests that a call be cancelled, because the caller no longer waits for the response. */
    record Cancel(long correlationId) implements Frame {}

    /** Reports that a call waits for a slot; see {@link SlotListener#onWaiting}. */
    record Waiting(long correlationId) implements Frame {}

    /** Requests that a call be refused if it still waits for a slot. Otherwise the request has no effect. */
    record Recall(long correlationId) implements Frame {}

    /** Reports that the method of a call has returned a pending future; see {@link SlotListener#onReturned}. */
    record Returned(long correlationId) implements Frame {}

    /** Shows that the sender is alive, and carries the sender's report. */
    record Heartbeat(NodeReport report, RoundTripTimestamps timestamps) implements Frame {}

    /**
     * The timestamps with which both ends of a link measure the round-trip time. Each end uses its own nanosecond clock, and returns
     * the other end's last timestamp together with the time since that timestamp arrived.
     *
     * @param sent the creation time of this heartbeat; positive
     * @param echo the {@code sent} value of the last received heartbeat, or 0 if none was received
     * @param held the time since that heartbeat was received
     */
    record RoundTripTimestamps(long sent, long echo, long held) {}

    /**
     * A piece of a large encoded frame, called PART in the protocol. The fragments of one frame arrive in order, and small frames may
     * arrive between them.
     *
     * @param last whether this fragment completes the frame
     */
    record Fragment(boolean last, byte[] bytes) implements Frame {}

    /** Requests a {@link Pong} at once. Follows a call on a quiet link, because the call's own response may take any time. */
    record Ping() implements Frame {}

    /** Responds to a {@link Ping}. Only its arrival matters. */
    record Pong() implements Frame {}

    /** Requests a heartbeat and {@link Statistics}. Sent while an operator reads the cluster status. */
    record Poll() implements Frame {}

    /** The sender's task statistics, in response to a {@link Poll}. */
    record Statistics(byte[] json) implements Frame {}

    /** Carries a {@link Signal}, and is called SIGNAL in the protocol. */
    record Notice(Signal signal) implements Frame {}

    /** The sender is stopping. It accepts no new calls, but still responds to the running calls. */
    record GoAway() implements Frame {}

    /** Acknowledges {@link GoAway}. The sender of this frame sends no further calls. */
    record GoAwayAck() implements Frame {}
}

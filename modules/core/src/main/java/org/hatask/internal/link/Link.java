package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One authenticated connection to one process, used in both directions. It begins after the handshake and ends once, by
 * {@link #close}: own calls that wait for an answer are then judged, calls of the peer go on and their answers are kept for a
 * while in {@link ServedCalls}, for the peer to ask.
 *
 * <p>Incoming messages are handled on the thread that reads the connection, which nothing here blocks; everything else may come from
 * any thread.
 */
final class Link {

    private static final Logger log = LoggerFactory.getLogger(Link.class);

    /**
     * How much longer silence is tolerated on an accepted link: it is read on the container's request threads, so that
     * silence there may mean that this node is busy. It still ends, as two busy nodes could wait for each other for ever.
     */
    private static final int ACCEPTED_TIMEOUT_FACTOR = 4;

    /** How long a peer stays away whose bytes there is no room for: to send many again costs both sides a lot. */
    private static final int BUSY_RETRY_AFTER_MILLIS = 100;

    private final Handshake.PeerId peer;
    private final boolean dialled;
    private final Wire wire;
    private final Outbox outbox;
    private final CipherState cipher;
    private final LinkMemoryBudget.PeerAccount memory;
    private final LinkSettings settings;
    private final ArgumentCodec codec;
    private final TaskReceiver receiver;
    private final ServedCalls served;
    private final LinkListener listener;
    private final LongSupplier nanoTime;
    private final Instant since = Instant.now();
    private final long createdNanos;

    private final Map<Long, PendingCall> pending = new ConcurrentHashMap<>();
    private final Map<Long, Frame.Call> serving = new ConcurrentHashMap<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final AtomicBoolean pollPending = new AtomicBoolean();

    /** Calls that are not served any more, and whose answer is not in the outbox yet. */
    private final AtomicInteger responsesInProgress = new AtomicInteger();

    /** The large frame that is coming; belongs to the thread that reads. */
    private @Nullable FragmentedFrame incomingFrame;

    /** Bytes for which room was taken for it: they are given back by whoever sets this to 0. */
    private final AtomicInteger reservedForIncomingFrame = new AtomicInteger();

    private volatile long lastReceivedNanos;
    private volatile long lastUsedNanos;
    private volatile boolean goAwayReceived;
    private volatile boolean goAwayAcknowledged;
    private volatile @Nullable NodeReport report;
    private volatile @Nullable ReceivedHeartbeat lastHeartbeat;

    /** The peer's last pulse: its own time, and when it came by that of this end. */
    private record ReceivedHeartbeat(long sent, long atNanos) {}

    /** Hears of a link; called on whatever thread finds out, must not block. */
    interface LinkListener {

        /**
         * The link cannot be used any more. Called before its pending calls are judged.
         *
         * @param silent whether the peer gave no sign of life, rather than the connection having ended
         */
        void onClosed(Link link, boolean silent);

        /** The peer takes no calls any more. */
        void onGoAway(Link link);

        /** The peer reported on itself. */
        void onReport(Link link, NodeReport report);

        /** How long it took to the peer and back. */
        void onRoundTrip(Link link, Duration roundTrip);

        /** The peer waits for {@link #sendStatistics}; not told again before that. */
        default void onPoll(Link link) {}

        /** The peer has answered a poll. */
        default void onStatistics(Link link, byte[] statistics) {}
    }

    Link(
            Handshake.Agreement agreement,
            boolean dialled,
            Wire wire,
            LinkMemoryBudget.PeerAccount backlog,
            Executor writer,
            LinkSettings settings,
            ArgumentCodec codec,
            TaskReceiver receiver,
            ServedCalls served,
            LinkListener listener,
            LongSupplier nanoTime) {
        this.peer = agreement.peer();
        this.dialled = dialled;
        this.wire = wire;
        this.cipher = agreement.receive();
        this.memory = backlog;
        this.settings = settings;
        this.codec = codec;
        this.receiver = receiver;
        this.served = served;
        this.listener = listener;
        this.nanoTime = nanoTime;
        this.outbox = new Outbox(wire, agreement.send(), backlog, writer, problem -> {
            log.debug("Sending to {}: {}", peer.nodeId(), problem.toString());
            close(CloseCode.GOING_AWAY, "the connection to " + peer.nodeId() + " broke");
        });
        this.createdNanos = nanoTime.getAsLong();
        this.lastReceivedNanos = createdNanos;
        this.lastUsedNanos = lastReceivedNanos;
    }

    Handshake.PeerId peer() {
        return peer;
    }

    /** Whether this node opened it. */
    boolean isDialled() {
        return dialled;
    }

    boolean isOpen() {
        return !closed.get();
    }

    boolean isLeaving() {
        return goAwayReceived;
    }

    // --- own calls

    /** Sends a call and completes its outcome, sooner or later. */
    void call(PendingCall call) {
        long id = call.id();
        byte[] frame;
        try {
            frame = FrameCodec.encode(call.frame(true));
            if (isTooLarge(frame)) {
                frame = FrameCodec.encode(call.frame(false)); // Better untraced than not at all.
            }
        } catch (IllegalArgumentException e) {
            call.outcome()
                    .completeExceptionally(new TaskArgumentException(
                            e.getMessage() + ".", call.attempt().task().name(), e));
            return;
        }
        if (isTooLarge(frame)) {
            call.outcome()
                    .completeExceptionally(new TaskArgumentException(
                            tooLargeMessage(
                                    "The arguments of " + call.attempt().task().name(), frame.length),
                            call.attempt().task().name(),
                            null));
            return;
        }
        lastUsedNanos = nanoTime.getAsLong();
        pending.put(id, call);
        boolean isLarge = Outbox.isLarge(frame);
        // A container's side breaks the connection when its thread is interrupted, as a caller's may be at any time.
        Outbox.OfferResult offer = outbox.offer(frame, call, settings.sendQueueSize(), dialled);
        if (offer != Outbox.OfferResult.ACCEPTED) {
            if (pending.remove(id) != null) {
                call.completeNotSent(
                        offer == Outbox.OfferResult.FULL
                                ? "link to " + peer.nodeId() + " is congested: " + settings.sendQueueSize()
                                        + " bytes wait to be sent"
                                : "the connection to " + peer.nodeId() + " is closed");
            }
            return;
        }
        // Whoever completes the outcome from outside, by cancelling it or by a time-out, does not want the answer any
        // more.
        call.outcome().whenComplete((outcome, error) -> {
            if (pending.remove(id) != null) {
                byte[] cancel = FrameCodec.encode(new Frame.Cancel(id));
                if (isLarge) {
                    outbox.offerBehindLarge(cancel, responseQueueLimit());
                } else {
                    send(cancel);
                }
            }
        });
    }

    private void onResponse(Frame.CallResponse answer) {
        PendingCall call = pending.remove(answer.correlationId());
        lastUsedNanos = nanoTime.getAsLong();
        if (call == null) {
            log.debug("An answer of {} that nobody waits for", peer.nodeId());
            return;
        }
        call.outcome().complete(toOutcome(call.attempt().task(), answer));
    }

    private Outcome toOutcome(TaskDefinition task, Frame.CallResponse answer) {
        if (answer instanceof Frame.Result result) {
            return new Outcome.Undecoded(Outcome.OutcomeKind.SUCCEEDED, () -> readResult(task, result.json()));
        } else if (answer instanceof Frame.Error error) {
            return new Outcome.Undecoded(Outcome.OutcomeKind.FAILED, () -> readError(task, error.json()));
        } else if (answer instanceof Frame.Refused refused) {
            return new Outcome.Refused(
                    refused.refusal(), refused.message(), Duration.ofMillis(refused.retryAfterMillis()));
        } else if (answer instanceof Frame.Unknown unknown) {
            return new Outcome.Unknown(unknown.message(), unknown.cause(), 0);
        }
        return new Outcome.Cancelled();
    }

    private Outcome readResult(TaskDefinition task, byte[] json) {
        try {
            return new Outcome.Succeeded(codec.readResult(task, json));
        } catch (TaskResultException e) {
            return new Outcome.Succeeded(null, e);
        } catch (RuntimeException | Error e) {
            return new Outcome.Succeeded(
                    null,
                    new TaskResultException(
                            "Task " + task + " was executed, but reading what it returned fails",
                            task.name(),
                            null,
                            null,
                            e));
        }
    }

    private Outcome readError(TaskDefinition task, byte[] json) {
        try {
            return codec.readError(task, json, peer.nodeId());
        } catch (RuntimeException | Error e) {
            return Outcome.Failed.of(e);
        }
    }

    // --- what comes in, on the reading thread

    /** Something came, if only a part of a message: the peer lives. */
    void recordActivity() {
        lastReceivedNanos = nanoTime.getAsLong();
    }

    /** Handles a whole message. The buffer is the caller's again afterwards. */
    void onMessage(ByteBuffer message) {
        recordActivity();
        if (closed.get()) {
            return;
        }
        try {
            onMessage(FrameCodec.decodeAll(cipher.decrypt(message)));
        } catch (GeneralSecurityException e) {
            closeMalformed(new MalformedFrameException("a message that is not the next one of its own"));
        } catch (MalformedFrameException e) {
            closeMalformed(e);
        }
    }

    /** Handles frames of a message that has been opened. */
    void onMessage(List<Frame> frames) {
        try {
            for (Frame frame : frames) {
                handle(frame);
            }
        } catch (MalformedFrameException e) {
            closeMalformed(e);
        }
    }

    private void closeMalformed(MalformedFrameException e) {
        log.warn("Closing the link to {}: it sent {}", peer.nodeId(), e.getMessage());
        close(CloseCode.PROTOCOL_ERROR, "the link to " + peer.nodeId() + " was closed: protocol error");
    }

    private void handle(Frame frame) throws MalformedFrameException {
        if (frame instanceof Frame.Call call) {
            int length = call.arguments().length;
            if (memory.tryReserve(length)) {
                serve(call, length);
            } else {
                refuseOverBudget(call.correlationId());
            }
        } else if (frame instanceof Frame.Ask ask) {
            lastUsedNanos = nanoTime.getAsLong();
            byte[] known = served.queryOutcome(peer, ask.correlationId(), this, nanoTime.getAsLong());
            if (known != null) {
                send(known);
            }
        } else if (frame instanceof Frame.CallResponse answer) {
            onResponse(answer);
        } else if (frame instanceof Frame.Cancel cancel) {
            Frame.Call call = serving.get(cancel.correlationId());
            if (call != null) {
                receiver.cancel(call, peer.nodeId());
            }
        } else if (frame instanceof Frame.Heartbeat heartbeat) {
            report = heartbeat.report();
            listener.onReport(this, heartbeat.report());
            measureRoundTrip(heartbeat.timestamps());
        } else if (frame instanceof Frame.Poll) {
            if (pollPending.compareAndSet(false, true)) {
                listener.onPoll(this);
            }
        } else if (frame instanceof Frame.Statistics statistics) {
            listener.onStatistics(this, statistics.json());
        } else if (frame instanceof Frame.Fragment part) {
            onFragment(part);
        } else if (frame instanceof Frame.GoAway) {
            goAwayReceived = true;
            listener.onGoAway(this);
            outbox.offerAfterLastCall(FrameCodec.encode(new Frame.GoAwayAck()), responseQueueLimit());
        } else if (frame instanceof Frame.GoAwayAck) {
            goAwayAcknowledged = true;
        } else {
            throw new MalformedFrameException("a frame out of place");
        }
    }

    private void onFragment(Frame.Fragment part) throws MalformedFrameException {
        FragmentedFrame current = incomingFrame;
        if (current == null) {
            current = FragmentedFrame.start(part.bytes(), settings.maxMessageSize(), this::reserveMemory);
        }
        incomingFrame = part.last() ? null : current;
        Frame whole = current.add(part);
        int kept = part.last() ? reservedForIncomingFrame.getAndSet(0) : 0;
        if (kept == 0) {
            return; // There is more to come, there was no room, or the link was closed in between.
        }
        if (whole instanceof Frame.Call call) {
            serve(call, kept);
            return;
        }
        try {
            handle(Objects.requireNonNull(whole));
        } finally {
            memory.release(kept);
        }
    }

    private boolean reserveMemory(boolean isCall, long correlationId, int length) {
        if (!isCall && pending.containsKey(correlationId)) {
            memory.forceReserve(length); // It is waited for, and comes once.
        } else if (!memory.tryReserve(length)) {
            if (isCall) {
                refuseOverBudget(correlationId);
            }
            return false;
        }
        reservedForIncomingFrame.set(length);
        if (closed.get()) {
            releaseIncomingFrame();
        }
        return true;
    }

    private void releaseIncomingFrame() {
        int kept = reservedForIncomingFrame.getAndSet(0);
        if (kept > 0) {
            memory.release(kept);
        }
    }

    private void refuseOverBudget(long id) {
        String reason = "what waits there takes all the memory it may (ha.link.max-waiting)";
        send(FrameCodec.encode(new Frame.Refused(id, Refusal.BUSY, BUSY_RETRY_AFTER_MILLIS, reason)));
    }

    /** @param kept bytes for which room was taken, until it is answered */
    private void serve(Frame.Call call, int kept) throws MalformedFrameException {
        boolean begun = false;
        try {
            begun = register(call);
        } finally {
            if (!begun) {
                memory.release(kept);
            }
        }
        if (begun) {
            long id = call.correlationId();
            receiver.receive(call, peer.nodeId(), answer -> {
                byte[] frame = encode(answer);
                Link waiting = served.complete(peer, id, frame, nanoTime.getAsLong());
                memory.release(kept);
                waiting.sendResponse(id, frame);
            });
        }
    }

    /** Whether it is to be executed; else it is answered. */
    private boolean register(Frame.Call call) throws MalformedFrameException {
        long id = call.correlationId();
        if (serving.putIfAbsent(id, call) != null) {
            throw new MalformedFrameException("a correlation id that is in use");
        }
        lastUsedNanos = nanoTime.getAsLong();
        if (serving.size() > settings.maxServed()) {
            String reason = "more than " + settings.maxServed() + " calls of this node are under way over one link";
            sendResponse(id, FrameCodec.encode(new Frame.Refused(id, Refusal.BUSY, 0, reason)));
            return false;
        }
        ServedCalls.RegistrationResult arrival = served.register(peer, call, this);
        if (arrival == ServedCalls.RegistrationResult.DUPLICATE) {
            throw new MalformedFrameException("a correlation id that was used before");
        }
        if (arrival == ServedCalls.RegistrationResult.DENIED) {
            sendResponse(id, ServedCalls.notReceived(id));
        }
        return arrival == ServedCalls.RegistrationResult.NEW;
    }

    /** A call that came over another link is answered over this one; called under the lock of {@link ServedCalls}. */
    void attachCall(Frame.Call call) {
        serving.put(call.correlationId(), call);
    }

    /** The call is answered over another link; called under the lock of {@link ServedCalls}. */
    void detachCall(Frame.Call call) {
        serving.remove(call.correlationId());
    }

    private byte[] encode(Frame.CallResponse answer) {
        byte[] frame = FrameCodec.encode(answer);
        if (!isTooLarge(frame)) {
            return frame;
        }
        return FrameCodec.encode(new Frame.Result(
                answer.correlationId(),
                codec.writeLostResult(tooLargeMessage("What the task returned", frame.length))));
    }

    /** Sends the answer of a call of the peer; comes from the executor's threads. */
    private void sendResponse(long id, byte[] frame) {
        responsesInProgress.incrementAndGet();
        try {
            serving.remove(id);
            lastUsedNanos = nanoTime.getAsLong();
            if (send(frame, true) == Outbox.OfferResult.CLOSED) {
                log.debug("The answer to {} is dropped: its link is closed", peer.nodeId());
            }
        } finally {
            responsesInProgress.decrementAndGet();
        }
    }

    private boolean isTooLarge(byte[] frame) {
        return frame.length > settings.maxMessageSize();
    }

    private String tooLargeMessage(String what, int length) {
        return what + " would be " + length + " bytes on the link to " + peer.nodeId()
                + "; raise ha.link.max-message-size (" + settings.maxMessageSize()
                + ") on all nodes or pass less data.";
    }

    // --- signs of life and end

    void send(Frame frame) {
        send(FrameCodec.encode(frame));
    }

    void send(byte[] frame) {
        send(frame, false);
    }

    private long responseQueueLimit() {
        return 4L * settings.sendQueueSize();
    }

    /** Answers and signals are not refused for a full box, as nobody could retry them; a box far over its limit is hopeless. */
    private Outbox.OfferResult send(byte[] frame, boolean directly) {
        Outbox.OfferResult offer = outbox.offer(frame, null, responseQueueLimit(), directly);
        if (offer == Outbox.OfferResult.FULL) {
            log.warn("Closing the link to {}: it does not take its answers", peer.nodeId());
            close(CloseCode.GOING_AWAY, "the link to " + peer.nodeId() + " is congested");
        }
        return offer;
    }

    /**
     * Gives a sign of life.
     *
     * @param heartbeat what {@link FrameCodec#encodeHeartbeat} made
     */
    void sendHeartbeat(byte[] heartbeat) {
        long now = ageNanos();
        ReceivedHeartbeat last = lastHeartbeat;
        send(FrameCodec.withTimestamps(
                heartbeat,
                last == null
                        ? new Frame.RoundTripTimestamps(now, 0, 0)
                        : new Frame.RoundTripTimestamps(now, last.sent(), now - last.atNanos())));
    }

    /** What is too large is left out: the peer would close the link for it. */
    void sendStatistics(Supplier<byte[]> statistics) {
        try {
            byte[] frame = FrameCodec.encode(new Frame.Statistics(statistics.get()));
            if (!isTooLarge(frame)) {
                send(frame);
            }
        } finally {
            pollPending.set(false);
        }
    }

    /** Since it was established, in nanoseconds, and more than 0. */
    private long ageNanos() {
        return nanoTime.getAsLong() - createdNanos + 1;
    }

    /** On the reading thread. The figures are the peer's: what cannot be is not believed. */
    private void measureRoundTrip(Frame.RoundTripTimestamps pulse) {
        long now = ageNanos();
        lastHeartbeat = new ReceivedHeartbeat(pulse.sent(), now);
        boolean isOurs = pulse.echo() > 0 && pulse.echo() <= now;
        long atMost = now - pulse.echo();
        if (isOurs && pulse.held() >= 0 && pulse.held() <= atMost) {
            listener.onRoundTrip(this, Duration.ofNanos(atMost - pulse.held()));
        }
    }

    /** Begins a new period of grace: this process was paused itself and could hear nothing. */
    void resetHeartbeatTimeout(long now) {
        lastReceivedNanos = now;
    }

    /** Closes the link if the peer has been silent for too long. */
    void closeIfTimedOut(long now) {
        Duration limit = dialled
                ? settings.heartbeatTimeout()
                : settings.heartbeatTimeout().multipliedBy(ACCEPTED_TIMEOUT_FACTOR);
        if (now - lastReceivedNanos > limit.toNanos() && end(dialled)) {
            log.info("No sign of life from {} for {}: its link is closed", peer.nodeId(), text(limit));
            end(CloseCode.GOING_AWAY, "no sign of life from " + peer.nodeId() + " for " + text(limit));
        }
    }

    /** Another link to this process is silent, so this one is not only slow to be read: closes it unless it has just spoken. */
    void closeIfAlsoTimedOut(long now) {
        Duration limit = settings.heartbeatTimeout().minus(settings.heartbeatInterval());
        if (now - lastReceivedNanos > limit.toNanos()) {
            close(CloseCode.GOING_AWAY, "no sign of life from " + peer.nodeId());
        }
    }

    /** Whether nothing has been called in either direction for so long, and nothing is under way. */
    boolean isIdle(long now, Duration howLong) {
        return pending.isEmpty() && serving.isEmpty() && now - lastUsedNanos > howLong.toNanos();
    }

    /** Whether the peer has said that no call follows, and all before are answered. */
    boolean isDrained() {
        return goAwayAcknowledged && serving.isEmpty() && responsesInProgress.get() == 0;
    }

    /** Completes when nothing waits to be sent. */
    CompletableFuture<Void> flushed() {
        return outbox.flushed();
    }

    void close(CloseCode code, String reason) {
        if (end(false)) {
            end(code, reason);
        }
    }

    private boolean end(boolean silent) {
        if (!closed.compareAndSet(false, true)) {
            return false;
        }
        listener.onClosed(this, silent);
        return true;
    }

    private void end(CloseCode code, String reason) {
        outbox.close();
        releaseIncomingFrame();
        for (Long id : pending.keySet()) {
            PendingCall call = pending.remove(id);
            if (call != null) {
                call.outcome()
                        .complete(
                                call.isWritten()
                                        ? new Outcome.Unknown(reason, false, id)
                                        : new Outcome.NotSent(reason));
            }
        }
        // Who waits goes on sooner: nothing goes out or comes in any more either way.
        wire.close(code);
    }

    private static String text(Duration duration) {
        return duration.toMillis() % 1000 == 0 ? duration.toSeconds() + " s" : duration.toMillis() + " ms";
    }

    LinkInfo info() {
        long silentNanos = nanoTime.getAsLong() - lastReceivedNanos;
        return new LinkInfo(
                peer.nodeId(),
                peer.incarnation(),
                dialled,
                since,
                pending.size(),
                serving.size(),
                Instant.now().minusNanos(silentNanos),
                goAwayReceived,
                report);
    }

    @Override
    public String toString() {
        return (dialled ? "link to " : "link from ") + peer.nodeId();
    }
}

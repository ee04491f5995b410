package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.link.LinkMemoryBudget.Reservation;
import org.hatask.internal.link.protocol.FragmentedFrame;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.FrameCodec;
import org.hatask.internal.link.protocol.Handshake;
import org.hatask.internal.link.protocol.MalformedFrameException;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.protocol.Signal;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An authenticated connection to another node, the <em>peer</em>, which carries task calls in both
 * directions. The link is <em>dialled</em> if this node opened it, and <em>accepted</em> if the peer did.
 *
 * <p>Each message on the connection contains one or more {@link Frame}s. A <em>pending</em> call is a call of this node
 * that awaits its response, and an <em>incoming</em> call is a call of the peer that this node has not answered yet.
 *
 * <p>A link is created after the {@link Handshake} and is never reopened. Closing completes each pending call with
 * {@link Outcome.NotSent}, or with {@link Outcome.Unknown} if the call may have reached the peer. The incoming calls
 * keep running, and {@link ServedCalls} caches their responses so that the peer can query them over another link.
 *
 * <p>The thread that reads the connection handles all incoming messages and never blocks. All other methods may run on
 * any thread.
 */
final class Link {

    private static final Logger log = LoggerFactory.getLogger(Link.class);

    /** The retry delay for a call that exceeds the send queue or the memory budget. Resending a large call is expensive. */
    private static final int BUSY_RETRY_AFTER_MILLIS = 100;

    /** How long a peer may read nothing from a congested outbox before the link is closed. */
    static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

    /** A call is followed by a ping if the link has received nothing for this time. So a busy or idle link sends no pings. */
    static final Duration PING_AFTER = Duration.ofMillis(50);

    /** How much later than expected a heartbeat or the response to a ping may arrive. Outlasts a usual garbage collection. */
    static final Duration TOLERANCE = Duration.ofMillis(150);

    /** The peer is late while a round trip takes longer. The time that it counts for its calls does not show a slow link. */
    static final Duration SLOW_ROUND_TRIP = Duration.ofSeconds(1);

    private final Handshake.PeerId peer;
    private final boolean dialled;
    private final Wire wire;
    private final Outbox outbox;
    private final LinkMemoryBudget.PeerAccount memory;
    private final LinkContext context;
    private final LinkSettings settings;
    private final LongSupplier nanoTime;
    private final Instant establishedAt = Instant.now();
    private final long createdNanos;

    private final Map<Long, PendingCall> pendingCalls = new ConcurrentHashMap<>();
    private final Map<Long, Frame.Call> incomingCalls = new ConcurrentHashMap<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final AtomicBoolean statisticsRequested = new AtomicBoolean();

    /** The number of calls that were removed from {@code incomingCalls} but whose response is not yet in the outbox. */
    private final AtomicInteger responsesInProgress = new AtomicInteger();

    /** The partly received frame. Owned by the reading thread. */
    private @Nullable FragmentedFrame incomingFrame;

    /** The memory of {@code incomingFrame}. The thread that removes the reservation must release it. */
    private final AtomicReference<@Nullable Reservation> reservedForIncomingFrame = new AtomicReference<>();

    private volatile long lastReceivedNanos;
    private volatile long lastPingNanos;
    private volatile long roundTripNanos;
    private volatile long lastUnstalledNanos;
    private volatile long lastUsedNanos;
    private volatile boolean goAwayAcknowledged;
    private volatile @Nullable NodeReport lastPeerReport;
    private volatile @Nullable ReceivedHeartbeat lastHeartbeat;

    /**
     * The peer's timestamp in its last heartbeat, and the arrival time of that heartbeat as a value of
     * {@link Link#ageNanos}.
     */
    private record ReceivedHeartbeat(long peerTimestamp, long arrivalAgeNanos) {}

    /** Receives the events of a link on any thread. Must not block. */
    interface LinkListener {

        /**
         * Reports that the link is closed. Called before the pending calls of the link are completed.
         *
         * @param timedOut true only if a dialled link has reached its heartbeat timeout, which shows that the peer is
         *     unreachable
         */
        void onClosed(Link link, boolean timedOut);

        /** Reports that the peer accepts no new calls. */
        void onGoAway(Link link);

        /** Delivers the report from a heartbeat of the peer. */
        void onReport(Link link, NodeReport report);

        /** Delivers a measured round-trip time. */
        void onRoundTrip(Link link, Duration roundTrip);

        /** Reports that the peer requests statistics. Not called again until {@link Link#sendStatistics} has run. */
        default void onPoll(Link link) {}

        /** Delivers the peer's response to a poll. */
        default void onStatistics(Link link, byte[] statistics) {}

        /** Delivers a signal of the peer. */
        default void onSignal(Signal signal) {}
    }

    Link(
            Handshake.PeerId peer,
            boolean dialled,
            Wire wire,
            LinkMemoryBudget.PeerAccount memory,
            LinkContext context,
            LongSupplier nanoTime) {
        this.peer = peer;
        this.dialled = dialled;
        this.wire = wire;
        this.memory = memory;
        this.context = context;
        this.settings = context.settings();
        this.nanoTime = nanoTime;
        this.outbox = new Outbox(wire, memory, settings.sendQueueSize(), problem -> {
            log.debug("Failed to send to node {}; closing the link: {}", peer.nodeId(), problem.toString());
            close("the connection to " + peer.nodeId() + " broke");
        });
        this.createdNanos = nanoTime.getAsLong();
        this.lastReceivedNanos = createdNanos;
        this.lastPingNanos = createdNanos;
        this.lastUnstalledNanos = createdNanos;
        this.lastUsedNanos = lastReceivedNanos;
    }

    Handshake.PeerId peer() {
        return peer;
    }

    /** Returns whether this node opened the link. */
    boolean isDialled() {
        return dialled;
    }

    boolean isOpen() {
        return !closed.get();
    }

    // --- outgoing calls

    /** Sends a call without blocking. The call's outcome completes when the response arrives, sending fails or the link closes. */
    void call(PendingCall call) {
        if (call.recall().isDone()) {
            call.completeNotSent("the caller gave up while the link was being opened");
            return;
        }
        long id = call.id();
        String task = call.attempt().task().name();
        byte[] frame;
        try {
            frame = FrameCodec.encode(call.frame(/* traced= */ true));
            if (isTooLarge(frame)) {
                frame = FrameCodec.encode(call.frame(false)); // Drop the trace headers rather than the call.
            }
        } catch (IllegalArgumentException e) {
            call.outcome().completeExceptionally(new TaskArgumentException(e.getMessage() + ".", task, e));
            return;
        }
        if (isTooLarge(frame)) {
            String message = tooLargeMessage("The arguments of " + task, frame.length);
            call.outcome().completeExceptionally(new TaskArgumentException(message, task, null));
            return;
        }
        lastUsedNanos = nanoTime.getAsLong();
        pendingCalls.put(id, call);
        boolean isLarge = Outbox.isLarge(frame);
        Outbox.OfferResult offer = outbox.offer(frame, call);
        if (offer != Outbox.OfferResult.ACCEPTED) {
            if (pendingCalls.remove(id) != null) {
                call.outcome().complete(notQueued(offer));
            }
            return;
        }
        pingIfQuiet();
        // A response, or closing the link, removes the call before completing it. If the call is still pending in this
        // callback, the caller has therefore cancelled it or timed out, and the peer must be notified.
        call.outcome().whenComplete((outcome, error) -> {
            if (pendingCalls.remove(id) != null) {
                sendBehindCall(new Frame.Cancel(id), isLarge);
            }
        });
        call.recall().thenRun(() -> {
            if (pendingCalls.containsKey(id)) {
                sendBehindCall(new Frame.Recall(id), isLarge);
            }
        });
    }

    /** A large call is sent in fragments, which small frames overtake. A frame about that call must not arrive before the call. */
    private void sendBehindCall(Frame frame, boolean isLargeCall) {
        if (isLargeCall) {
            outbox.offerBehindLarge(FrameCodec.encode(frame));
        } else {
            send(frame);
        }
    }

    private void pingIfQuiet() {
        long now = nanoTime.getAsLong();
        if (now - lastReceivedNanos > PING_AFTER.toNanos() && !isPingUnanswered()) {
            lastPingNanos = now;
            send(new Frame.Ping());
        }
    }

    /** Any data answers a ping, because the pong may wait behind a large result. */
    private boolean isPingUnanswered() {
        return lastPingNanos - lastReceivedNanos > 0;
    }

    /** Returns whether the link is slow, or a heartbeat or the response to a ping is overdue. Unread data counts as received. */
    boolean isLate() {
        long now = nanoTime.getAsLong();
        boolean isOverdue =
                now - lastReceivedNanos > settings.heartbeatInterval().toNanos() + TOLERANCE.toNanos()
                        || (isPingUnanswered() && now - lastPingNanos > roundTripNanos + TOLERANCE.toNanos());
        return roundTripNanos > SLOW_ROUND_TRIP.toNanos() || (isOverdue && !wire.hasUnreadData());
    }

    private Outcome notQueued(Outbox.OfferResult offer) {
        if (offer == Outbox.OfferResult.CLOSED) {
            return new Outcome.NotSent("the connection to " + peer.nodeId() + " is closed");
        }
        String reason = "the send queue of the link to " + peer.nodeId() + " is full";
        return new Outcome.Refused(Refusal.BUSY, reason, Duration.ofMillis(BUSY_RETRY_AFTER_MILLIS));
    }

    private void onResponse(Frame.CallResponse response) {
        PendingCall call = pendingCalls.remove(response.correlationId());
        lastUsedNanos = nanoTime.getAsLong();
        if (call == null) {
            log.debug("Ignoring a response from node {}, because the call is no longer pending", peer.nodeId());
            return;
        }
        call.outcome().complete(toOutcome(call.attempt().task(), response));
    }

    private Optional<SlotListener> slotListener(long id) {
        return Optional.ofNullable(pendingCalls.get(id))
                .map(call -> call.attempt().slotListener());
    }

    private Outcome toOutcome(TaskDefinition task, Frame.CallResponse response) {
        return switch (response) {
            case Frame.Result(long _, var json) ->
                new Outcome.Undecoded(Outcome.OutcomeKind.SUCCEEDED, () -> readResult(task, json));
            case Frame.Error(long _, var json) ->
                new Outcome.Undecoded(Outcome.OutcomeKind.FAILED, () -> readError(task, json));
            case Frame.Refused(long _, var refusal, int retryAfterMillis, var message) ->
                new Outcome.Refused(refusal, message, Duration.ofMillis(retryAfterMillis));
            case Frame.Unknown(long _, var cause, var message) -> new Outcome.Unknown(message, cause, /* callId= */ 0);
            case Frame.Cancelled _ -> new Outcome.Cancelled();
        };
    }

    /**
     * Deserializes a result. If that fails, the task has still succeeded, so the outcome is a success that carries the
     * error instead of a value.
     */
    private Outcome readResult(TaskDefinition task, byte[] json) {
        try {
            return new Outcome.Succeeded(context.codec().readResult(task, json));
        } catch (TaskResultException e) {
            return new Outcome.Succeeded(null, e);
        } catch (RuntimeException | Error e) {
            String message = "Task " + task + " was executed, but its result could not be deserialized";
            return new Outcome.Succeeded(null, new TaskResultException(message, task.name(), null, null, e));
        }
    }

    private Outcome readError(TaskDefinition task, byte[] json) {
        try {
            return context.codec().readError(task, json, peer.nodeId());
        } catch (RuntimeException | Error e) {
            return Outcome.Failed.of(e);
        }
    }

    // --- incoming messages, on the reading thread

    /** Records that data has arrived. Even an incomplete message shows that the peer is alive. */
    void recordActivity() {
        lastReceivedNanos = nanoTime.getAsLong();
    }

    /** Handles a complete message. The caller may reuse the buffer afterwards. */
    void onMessage(ByteBuffer message) {
        recordActivity();
        if (closed.get()) {
            return;
        }
        try {
            onMessage(FrameCodec.decodeAll(message));
        } catch (MalformedFrameException e) {
            closeMalformed(e);
        }
    }

    /** Handles the frames of a message. */
    void onMessage(List<Frame> frames) {
        try {
            for (Frame frame : frames) {
                handle(frame);
            }
        } catch (MalformedFrameException e) {
            closeMalformed(e);
        }
    }

    void closeMalformed(MalformedFrameException e) {
        if (closed.get()) {
            return;
        }
        log.warn(
                "Closing the link to {} after a protocol error: the peer sent {}"
                        + ". A new link is opened when needed. If this repeats, compare the HA Task versions and ha.link settings of both nodes",
                peer.nodeId(),
                e.getMessage());
        close("the link to " + peer.nodeId() + " was closed: protocol error");
    }

    private void handle(Frame frame) throws MalformedFrameException {
        switch (frame) {
            case Frame.Call call -> {
                Reservation reserved = reserveOrRefuse(call.correlationId(), call.arguments().length, call.headers());
                if (reserved != null) {
                    serve(call, reserved);
                }
            }
            case Frame.Ask(long id) -> {
                lastUsedNanos = nanoTime.getAsLong();
                byte[] cachedResponse = context.served().queryOutcome(peer, id, this, nanoTime.getAsLong());
                if (cachedResponse != null) {
                    send(cachedResponse);
                }
            }
            case Frame.CallResponse response -> onResponse(response);
            case Frame.Cancel(long id) -> {
                Frame.Call call = incomingCalls.get(id);
                if (call != null) {
                    context.receiver().cancel(call, peer.nodeId());
                }
            }
            case Frame.Waiting(long id) -> {
                if (slotListener(id).filter(SlotListener::onWaiting).isPresent()) {
                    send(new Frame.Recall(id));
                }
            }
            case Frame.Recall(long id) ->
                Optional.ofNullable(incomingCalls.get(id)).ifPresent(context.receiver()::handBack);
            case Frame.Returned(long id) -> slotListener(id).ifPresent(SlotListener::onReturned);
            case Frame.Heartbeat(var report, var timestamps) -> {
                lastPeerReport = report;
                context.listener().onReport(this, report);
                measureRoundTrip(timestamps);
            }
            case Frame.Ping _ -> send(new Frame.Pong());
            case Frame.Pong _ -> {} // The arrival is already recorded.
            case Frame.Poll _ -> {
                if (statisticsRequested.compareAndSet(false, true)) {
                    context.listener().onPoll(this);
                }
            }
            case Frame.Statistics(var json) -> context.listener().onStatistics(this, json);
            case Frame.Notice(var signal) -> context.listener().onSignal(signal);
            case Frame.Fragment fragment -> onFragment(fragment);
            case Frame.GoAway _ -> {
                context.listener().onGoAway(this);
                // The acknowledgement promises that no call follows, so it must be sent after all queued calls.
                outbox.offerAfterLastCall(FrameCodec.encode(new Frame.GoAwayAck()));
            }
            case Frame.GoAwayAck _ -> goAwayAcknowledged = true;
        }
    }

    private void onFragment(Frame.Fragment fragment) throws MalformedFrameException {
        FragmentedFrame current = incomingFrame;
        if (current == null) {
            current = FragmentedFrame.start(
                    fragment.bytes(),
                    settings.maxMessageSize(),
                    (isCall, id, length) -> reserveMemory(fragment, isCall, id, length));
        }
        incomingFrame = fragment.last() ? null : current;
        Frame whole = current.add(fragment);
        Reservation reserved = fragment.last() ? reservedForIncomingFrame.getAndSet(null) : null;
        if (reserved == null) {
            return; // The frame is incomplete or discarded, or the link has been closed.
        }
        if (whole instanceof Frame.Call call) {
            serve(call, reserved);
            return;
        }
        try {
            handle(Objects.requireNonNull(whole));
        } finally {
            reserved.release();
        }
    }

    /** Reserves the memory for a frame that arrives in fragments. Returns false if the frame must be discarded. */
    private boolean reserveMemory(Frame.Fragment first, boolean isCall, long correlationId, int length) {
        Reservation reserved;
        if (isCall) {
            reserved = reserveOrRefuse(correlationId, length, FrameCodec.peekHeaders(first.bytes()));
        } else if (pendingCalls.containsKey(correlationId)) {
            // An awaited response is never refused, because it is sent only once.
            reserved = memory.forceReserve(length);
        } else {
            reserved = memory.tryReserve(length, /* depth= */ 0);
        }
        reservedForIncomingFrame.set(reserved);
        if (closed.get()) {
            releaseIncomingFrame();
        }
        return reserved != null;
    }

    private void releaseIncomingFrame() {
        Reservation reserved = reservedForIncomingFrame.getAndSet(null);
        if (reserved != null) {
            reserved.release();
        }
    }

    /** Reserves the memory for an incoming call, or refuses the call as busy and returns null. */
    private @Nullable Reservation reserveOrRefuse(long id, int length, Map<String, String> headers) {
        Reservation reserved = outbox.isCongested() ? null : memory.tryReserve(length, TaskReceiver.depth(headers));
        if (reserved == null) {
            String reason = "the node's memory limit for pending calls and unsent results is reached";
            send(new Frame.Refused(id, Refusal.BUSY, BUSY_RETRY_AFTER_MILLIS, reason));
        }
        return reserved;
    }

    /** Executes a call of the peer, and releases its memory when the call has finished or is refused. */
    private void serve(Frame.Call call, Reservation reserved) throws MalformedFrameException {
        boolean registered = false;
        try {
            registered = register(call);
        } finally {
            if (!registered) {
                reserved.release();
            }
        }
        if (registered) {
            long id = call.correlationId();
            context.receiver().receive(call, peer, new SlotReports(id), response -> {
                byte[] frame = encode(response);
                Link responseLink = context.served().complete(peer, id, frame, nanoTime.getAsLong());
                reserved.release();
                responseLink.sendResponse(id, frame);
            });
        }
    }

    /** Sends the reports about one incoming call to the peer. */
    private final class SlotReports implements SlotListener {

        private final long id;

        SlotReports(long id) {
            this.id = id;
        }

        /** Returns false, because the peer answers later, with a {@link Frame.Recall}. */
        @Override
        public boolean onWaiting() {
            send(new Frame.Waiting(id));
            return false;
        }

        @Override
        public void onReturned() {
            send(new Frame.Returned(id));
        }
    }

    /** Registers a call of the peer. Returns false if the call was refused and must not be executed. */
    private boolean register(Frame.Call call) throws MalformedFrameException {
        long id = call.correlationId();
        if (incomingCalls.putIfAbsent(id, call) != null) {
            // The log puts "the peer sent" before this text.
            throw new MalformedFrameException("the correlation id of a running call");
        }
        lastUsedNanos = nanoTime.getAsLong();
        ServedCalls.RegistrationResult registration = context.served().register(peer, call, this);
        if (registration == ServedCalls.RegistrationResult.DUPLICATE) {
            throw new MalformedFrameException("a correlation id that was used before");
        }
        if (registration == ServedCalls.RegistrationResult.DENIED) {
            // The caller's outcome query overtook this call and was answered with "not received". The caller may have
            // retried elsewhere, so the call must not run.
            sendResponse(id, ServedCalls.notReceived(id));
        }
        return registration == ServedCalls.RegistrationResult.NEW;
    }

    /** Takes over the response to a call that arrived over another link. Called under the lock of {@link ServedCalls}. */
    void attachCall(Frame.Call call) {
        incomingCalls.put(call.correlationId(), call);
    }

    /** Gives up a call whose response now goes over another link. Called under the lock of {@link ServedCalls}. */
    void detachCall(Frame.Call call) {
        incomingCalls.remove(call.correlationId());
    }

    /**
     * Encodes a response. A response above the size limit is replaced by a result that only reports the excess size.
     */
    private byte[] encode(Frame.CallResponse response) {
        byte[] frame = FrameCodec.encode(response);
        if (!isTooLarge(frame)) {
            return frame;
        }
        return FrameCodec.encode(new Frame.Result(
                response.correlationId(),
                context.codec().writeLostResult(tooLargeMessage("The result of the task", frame.length))));
    }

    /** Sends the response to a call of the peer. Usually runs on an executor thread. */
    private void sendResponse(long id, byte[] frame) {
        responsesInProgress.incrementAndGet();
        try {
            incomingCalls.remove(id);
            lastUsedNanos = nanoTime.getAsLong();
            if (outbox.offer(frame, null) == Outbox.OfferResult.CLOSED) {
                log.debug("Could not send a response to node {}, because the link is closed", peer.nodeId());
            }
        } finally {
            responsesInProgress.decrementAndGet();
        }
    }

    private boolean isTooLarge(byte[] frame) {
        return frame.length > settings.maxMessageSize();
    }

    private String tooLargeMessage(String subject, int length) {
        return subject + " would take " + length + " bytes on the link to " + peer.nodeId()
                + "; raise ha.link.max-message-size (" + settings.maxMessageSize()
                + ") on all nodes or pass less data.";
    }

    // --- control frames, heartbeats and closing

    void send(Frame frame) {
        send(FrameCodec.encode(frame));
    }

    void send(byte[] frame) {
        outbox.offer(frame, null);
    }

    /** Adds this link's timestamps to the result of {@link FrameCodec#encodeHeartbeat} and sends the heartbeat. */
    void sendHeartbeat(byte[] heartbeat) {
        long now = ageNanos();
        ReceivedHeartbeat last = lastHeartbeat;
        send(FrameCodec.withTimestamps(
                heartbeat,
                last == null
                        ? new Frame.RoundTripTimestamps(now, 0, 0)
                        : new Frame.RoundTripTimestamps(now, last.peerTimestamp(), now - last.arrivalAgeNanos())));
    }

    /** Responds to a poll. Skips statistics that exceed the size limit, because the peer would close the link. */
    void sendStatistics(Supplier<byte[]> statistics) {
        try {
            byte[] frame = FrameCodec.encode(new Frame.Statistics(statistics.get()));
            if (!isTooLarge(frame)) {
                send(frame);
            }
        } finally {
            statisticsRequested.set(false);
        }
    }

    /** Returns the nanoseconds since the link was established. The result is always positive. */
    private long ageNanos() {
        return nanoTime.getAsLong() - createdNanos + 1;
    }

    /**
     * Computes the round-trip time on the reading thread: the age of this node's timestamp that the peer has returned
     * ({@code echo}), minus the time for which the peer kept it ({@code held}). The timestamps come from the peer, so
     * impossible values are ignored.
     */
    private void measureRoundTrip(Frame.RoundTripTimestamps timestamps) {
        long now = ageNanos();
        lastHeartbeat = new ReceivedHeartbeat(timestamps.sent(), now);
        boolean isValidEcho = timestamps.echo() > 0 && timestamps.echo() <= now;
        long elapsed = now - timestamps.echo();
        if (isValidEcho && timestamps.held() >= 0 && timestamps.held() <= elapsed) {
            roundTripNanos = elapsed - timestamps.held();
            context.listener().onRoundTrip(this, Duration.ofNanos(roundTripNanos));
        }
    }

    /** Restarts the timeouts after a pause of this process, during which nothing could be sent or received. */
    void resetTimeouts(long now) {
        lastReceivedNanos = now;
        lastUnstalledNanos = now;
    }

    /** Closes the link if the peer has stopped reading, which frees the memory of the queued responses. */
    void closeIfStalled(long now) {
        if (!outbox.checkStalled()) {
            lastUnstalledNanos = now;
        } else if (now - lastUnstalledNanos > STALL_TIMEOUT.toNanos()) {
            log.warn(
                    "Closing the link to {}: the send queue is full, and the peer has read nothing for {}"
                            + ". A new link is opened when needed. Check whether that node is overloaded or paused",
                    peer.nodeId(),
                    Durations.format(STALL_TIMEOUT));
            close("the link to " + peer.nodeId() + " is congested");
        }
    }

    /** Closes the link if no data has arrived within the heartbeat timeout. */
    void closeIfTimedOut(long now) {
        Duration limit = settings.heartbeatTimeout();
        if (isSilent(now, limit) && markClosed(/* timedOut= */ dialled)) {
            log.info(
                    "No heartbeat from node {} for {}; closing the link. A new link is opened when the node responds again",
                    peer.nodeId(),
                    Durations.format(limit));
            releaseResources("no heartbeat from " + peer.nodeId() + " for " + Durations.format(limit));
        }
    }

    /**
     * Applies a shorter timeout after another link to the same peer has timed out. The limit is one interval below the
     * normal timeout, because the last heartbeats on the two links may have arrived up to one interval apart.
     */
    void closeIfAlsoTimedOut(long now) {
        Duration limit = settings.heartbeatTimeout().minus(settings.heartbeatInterval());
        if (isSilent(now, limit)) {
            close("no heartbeat from " + peer.nodeId());
        }
    }

    /** Unread data counts as received, because a reading thread that is busy with sending says nothing about the peer. */
    private boolean isSilent(long now, Duration limit) {
        return !wire.hasUnreadData() && now - lastReceivedNanos > limit.toNanos();
    }

    /** Returns whether no call is in progress, and no call was made in either direction during the given time. */
    boolean isIdle(long now, Duration idleTime) {
        return pendingCalls.isEmpty() && incomingCalls.isEmpty() && now - lastUsedNanos > idleTime.toNanos();
    }

    /** Returns whether the peer has acknowledged {@link Frame.GoAway} and all of the peer's calls have a response. */
    boolean isDrained() {
        return goAwayAcknowledged && incomingCalls.isEmpty() && responsesInProgress.get() == 0;
    }

    /** Returns a future that completes when the outbox is empty or closed. */
    CompletableFuture<Void> flushed() {
        return outbox.flushed();
    }

    void close(String reason) {
        if (markClosed(false)) {
            releaseResources(reason);
        }
    }

    /** Marks the link as closed and notifies the listener. Returns false if the link was already closed. */
    private boolean markClosed(boolean timedOut) {
        if (!closed.compareAndSet(false, true)) {
            return false;
        }
        context.listener().onClosed(this, timedOut);
        return true;
    }

    @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // The map is concurrent.
    private void releaseResources(String reason) {
        outbox.close();
        releaseIncomingFrame();
        for (Long id : pendingCalls.keySet()) {
            PendingCall call = pendingCalls.remove(id);
            if (call != null) {
                Outcome outcome = call.isWritten()
                        ? new Outcome.Unknown(reason, /* timedOut= */ false, id)
                        : new Outcome.NotSent(reason);
                call.outcome().complete(outcome);
            }
        }
        // Close the socket last, so that the waiting callers continue sooner.
        wire.close();
    }

    LinkInfo info() {
        long silentNanos = nanoTime.getAsLong() - lastReceivedNanos;
        return new LinkInfo(
                peer.nodeId(),
                peer.incarnation(),
                dialled,
                establishedAt,
                pendingCalls.size(),
                incomingCalls.size(),
                Instant.now().minusNanos(silentNanos),
                lastPeerReport);
    }

    @Override
    public String toString() {
        return (dialled ? "link to " : "link from ") + peer.nodeId();
    }
}

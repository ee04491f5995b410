package org.hatask.internal.link;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.LinkTransport.PeerWatcher;
import org.hatask.internal.link.PeerLinks.DialFailure;
import org.hatask.internal.link.protocol.Handshake;
import org.hatask.internal.link.protocol.Handshake.PeerId;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens links to other nodes, which is called dialling. Also keeps a link to each <em>watched</em> node, which is a
 * node whose crash must be detected quickly; see {@link LinkTransport#watch}. After a failed dial, the next dial waits
 * for a delay, the <em>backoff</em>. The list of watched nodes is an immutable snapshot.
 *
 * <p>Thread-safe. {@link PeerLinks} allows one dial per peer at a time. A dial connects on one of the
 * {@code ha-link-dial} threads, which this class owns, completes its handshake on the reading thread of the connection,
 * and times out on the link timer.
 */
final class LinkDialler {

    private static final Logger log = LoggerFactory.getLogger(LinkDialler.class);

    /** The maximum number of concurrent dials. High, because each unreachable machine blocks a thread for the connect timeout. */
    private static final int MAX_DIALS = 64;

    private record WatchList(
            Map<PeerId, Node> targets, @Nullable PeerWatcher watcher) {}

    private final Handshake.LocalIdentity identity;
    private final Connector connector;
    private final long timeoutMillis;
    private final LinkRegistry registry;
    private final ScheduledExecutorService timer;

    private final ExecutorService threads = EngineThreads.newElasticPool(MAX_DIALS, "ha-link-dial-");
    private final LogThrottle<PeerId> warningThrottle = new LogThrottle<>(Duration.ofMinutes(10));
    private volatile WatchList watchList = new WatchList(Map.of(), null);

    LinkDialler(
            Handshake.LocalIdentity identity,
            Connector connector,
            Duration timeout,
            LinkRegistry registry,
            ScheduledExecutorService timer) {
        this.identity = identity;
        this.connector = connector;
        this.timeoutMillis = timeout.toMillis();
        this.registry = registry;
        this.timer = timer;
    }

    ExecutorService threads() {
        return threads;
    }

    /** Returns whether this node opens links and the target accepts links. */
    boolean canDial(Node target) {
        return identity.self().get().canDial(target);
    }

    /** Dials the node if that is possible, unless this node already has, or is opening, an outgoing link to it. */
    void ensureLink(Node target, boolean ignoreBackoff) {
        if (!canDial(target)) {
            return;
        }
        PeerLinks peer = registry.peer(PeerId.of(target));
        if (!registry.isClosed() && peer.tryStartDial(ignoreBackoff, System.nanoTime())) {
            dial(target, peer);
        }
    }

    /**
     * Starts a dial. The caller must have obtained the right to dial from {@code peer}, which allows one dial at a
     * time. Does not block.
     */
    void dial(Node target, PeerLinks peer) {
        Dial dial = new Dial(target, peer);
        Runnable timeout = () -> dial.fail(
                "no response within " + Durations.format(Duration.ofMillis(timeoutMillis)), DialCause.NO_RESPONSE);
        try {
            timer.schedule(timeout, timeoutMillis, TimeUnit.MILLISECONDS);
            threads.execute(dial::connect);
        } catch (RejectedExecutionException e) {
            dial.fail(LinkRegistry.STOPPING, DialCause.OTHER);
        }
    }

    /** Replaces the watched nodes; see {@link LinkTransport#watch}. */
    void watch(Collection<Node> targets, PeerWatcher watcher) {
        Map<PeerId, Node> before = watchList.targets();
        Map<PeerId, Node> current = PeerId.index(targets);
        watchList = new WatchList(current, watcher);
        if (!List.copyOf(current.values()).equals(List.copyOf(before.values()))) {
            current.values().forEach(target -> ensureLink(target, true));
        }
    }

    void redialIfWatched(PeerId id, boolean ignoreBackoff) {
        Node target = watchList.targets().get(id);
        if (target != null) {
            ensureLink(target, ignoreBackoff);
        }
    }

    private void notifyWatcher(Node target, BiConsumer<PeerWatcher, Node> event) {
        WatchList current = watchList;
        if (current.watcher() != null && current.targets().containsKey(PeerId.of(target))) {
            event.accept(current.watcher(), target);
        }
    }

    void redialWatched() {
        watchList.targets().values().forEach(target -> ensureLink(target, false));
    }

    /**
     * Schedules the next dial without waiting for the next tick of the link timer, so that the death of a process that
     * is just exiting is detected quickly.
     */
    private void scheduleRedial(PeerId id, Duration backoff) {
        try {
            timer.schedule(() -> redialIfWatched(id, false), backoff.toNanos(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // This node is stopping.
        }
    }

    /** One attempt to open a link. Finishes with a link, an error or the timeout, whichever comes first. */
    private final class Dial extends LinkEndpoint {

        private final Node target;
        private final PeerLinks peer;
        private final AtomicBoolean finished = new AtomicBoolean();

        /** Null until the connection is encrypted. Owned by the thread of the wire. */
        private byte @Nullable [] binding;

        /** Null until the challenge has arrived. Owned by the thread of the wire. */
        private Handshake.@Nullable Dialler handshake;

        Dial(Node target, PeerLinks peer) {
            this.target = target;
            this.peer = peer;
        }

        void connect() {
            try {
                if (!finished.get()) {
                    connector.connect(target, this);
                }
            } catch (IOException | RuntimeException e) {
                fail(DialError.ofConnect(e, target));
            }
        }

        @Override
        void startHandshake(Wire wire, byte[] connectionBinding) {
            binding = connectionBinding;
        }

        @Override
        int maxHandshakeMessage() {
            return Handshake.ANSWER_LENGTH;
        }

        @Override
        @Nullable
        Link continueHandshake(Wire wire, ByteBuffer message) throws Handshake.FailedException {
            if (handshake == null) {
                handshake = identity.dial(target, Objects.requireNonNull(binding), message);
                wire.send(handshake.greeting(), problem -> {});
                return null;
            }
            handshake.verifyAnswer(message);
            if (!finished.compareAndSet(false, true)) {
                return null; // The timeout came first, and closes the connection.
            }
            warningThrottle.reset(PeerId.of(target));
            Link link = registry.establish(PeerId.of(target), true, wire);
            // Finish the dial only after the link is registered. Otherwise a call in between would start a second dial.
            peer.dialSucceeded();
            // If the registry has dropped this PeerLinks in the meantime, nothing else would send its waiting calls.
            peer.removeWaiting().stream()
                    .filter(call -> !call.outcome().isDone())
                    .forEach(link::call);
            notifyWatcher(target, PeerWatcher::onConnected);
            return link;
        }

        @Override
        void onHandshakeFailed(Wire wire, Handshake.FailedException failure) {
            fail(DialError.ofAnswer(failure));
        }

        @Override
        void onHandshakeInterrupted(Throwable cause) {
            fail(DialError.ofConnection(cause, target));
        }

        private String describeTarget() {
            return target.id() + " at " + target.linkAddress();
        }

        private void warn(String reason) {
            if (!peer.isLeaving() && warningThrottle.allows(PeerId.of(target), reason, System.nanoTime())) {
                log.warn(
                        "Cannot open a link to {}: {}. This node tries again when it needs the link",
                        describeTarget(),
                        reason);
            }
        }

        void fail(String reason, DialCause cause) {
            fail(new DialError(reason, cause, DialFailure.OTHER, true));
        }

        private void fail(DialError error) {
            if (!finished.compareAndSet(false, true)) {
                return;
            }
            if (peer.tryRepeatDial(error)) {
                dial(target, peer);
                abandon();
                return;
            }
            String reason = error.reason();
            if (!error.expected()) {
                warn(reason);
            }
            log.debug("Cannot open a link to {}: {}", describeTarget(), reason);
            boolean refused = error.failure() == DialFailure.REFUSED;
            List<PendingCall> waitingCalls = peer.dialFailed(error, System.nanoTime());
            if (refused) {
                // The watcher ignores a refusal while a link is open. The dial has ended, so a link that closes from
                // now on starts the next dial. The waiting calls follow, so that they retry after the report.
                notifyWatcher(target, PeerWatcher::onConnectionRefused);
            }
            scheduleRedial(PeerId.of(target), peer.remainingBackoff(System.nanoTime()));
            // The peer may be able to reach this node although this node cannot reach the peer.
            Link acceptedLink = peer.firstOpen();
            if (acceptedLink != null) {
                waitingCalls.forEach(acceptedLink::call);
            } else {
                waitingCalls.forEach(
                        call -> call.completeNotSent("no connection to " + describeTarget() + ": " + reason, refused));
            }
            // Last, so that an error while closing cannot leave the dial unfinished for ever.
            abandon();
        }
    }
}

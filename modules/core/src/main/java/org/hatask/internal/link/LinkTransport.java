package org.hatask.internal.link;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.FrameCodec;
import org.hatask.internal.link.protocol.Handshake.LocalIdentity;
import org.hatask.internal.link.protocol.Handshake.PeerId;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.protocol.Signal;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.IdleSleep;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries task calls between nodes over <em>links</em>: authenticated connections that are opened on demand
 * and used in both directions. The node at the other end is the <em>peer</em>, and opening a link is called
 * <em>dialling</em>.
 *
 * <p>This class routes calls, and connects and stops the parts that do the rest: {@link LinkRegistry} holds the links,
 * {@link LinkDialler} and {@link LinkAcceptor} open them, and {@link PeerMonitor} detects dead peers. This class owns
 * the link timer, {@code ha-link-timer}, which the parts share.
 *
 * <p>Thread-safe. The returned futures complete on the reading thread of a connection, so dependent stages must not
 * block.
 */
public final class LinkTransport implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LinkTransport.class);

    /** Receives the results of dials to watched nodes. Called on link threads, and must not block. */
    public interface PeerWatcher {

        /** Reports that a new connection was refused. Called for every such dial, even while another link is open. */
        void onConnectionRefused(Node target);

        /** Reports that a link to the node was opened. */
        void onConnected(Node target);
    }

    private final Supplier<NodeReport> report;
    private final Duration closeTimeout;
    private final Connector connector;
    private final LinkRegistry registry;
    private final LinkDialler dialler;
    private final LinkAcceptor acceptor;
    private final PeerMonitor monitor;
    private final ScheduledExecutorService timer = new GuardedScheduler(1, EngineThreads.numbered("ha-link-timer-"));
    private final ExecutorService statisticsThread = EngineThreads.newSerialExecutor("ha-link-statistics-");
    private final ServedCalls servedCalls = new ServedCalls();
    private final AtomicLong callIds = new AtomicLong();
    private final List<ReportListener> reportListeners = new CopyOnWriteArrayList<>();
    private final IdleSleep idleSleep;
    private volatile Supplier<byte[]> statisticsSupplier = () -> new byte[0];
    private volatile Consumer<Signal> signalListener = signal -> {};

    /**
     * Creates a transport. To accept links, the caller must then pass the {@link #acceptor()} to the connector.
     *
     * @param cluster name of the cluster
     * @param self returns this node
     * @param keys the cluster's keys
     * @param codec serializes arguments, results and errors
     * @param receiver executes the calls of other nodes
     * @param report returns this node's report for each heartbeat; called on any thread, and must not block
     * @param settings timeouts and limits
     * @param connector opens the connections, and is closed with this transport
     * @param reportListener receives the heartbeats of other nodes
     * @param idleSleep is woken when a link closes, and repeatedly while a peer is unreachable
     */
    public LinkTransport(
            String cluster,
            Supplier<Node> self,
            ClusterKeys keys,
            TaskCodec codec,
            TaskReceiver receiver,
            Supplier<NodeReport> report,
            LinkSettings settings,
            Connector connector,
            ReportListener reportListener,
            IdleSleep idleSleep) {
        this.idleSleep = idleSleep;
        reportListeners.add(reportListener);
        this.report = report;
        this.closeTimeout = settings.closeTimeout();
        this.connector = connector;
        LocalIdentity identity = new LocalIdentity(cluster, self, keys);
        LinkContext context = new LinkContext(settings, codec, receiver, servedCalls, new LinkEventRouter());
        this.registry = new LinkRegistry(context);
        this.dialler = new LinkDialler(identity, connector, settings.connectTimeout(), registry, timer);
        this.acceptor = new LinkAcceptor(identity, settings, registry);
        this.monitor = new PeerMonitor(context, registry, dialler, report);
        long period = monitor.tickPeriodNanos();
        timer.scheduleWithFixedDelay(() -> tick(System.nanoTime()), period, period, TimeUnit.NANOSECONDS);
    }

    /** Runs on the link timer, several times per heartbeat interval. */
    void tick(long now) {
        monitor.tick(now);
        acceptor.expireHandshakes(now);
        servedCalls.expire(now);
        if (registry.peers().values().stream().anyMatch(peer -> !peer.isReachable())) {
            idleSleep.wake();
        }
    }

    public LinkAcceptor acceptor() {
        return acceptor;
    }

    // --- calls

    /**
     * Sends an attempt to another node and returns a future of the outcome.
     *
     * <ul>
     *   <li>{@link Outcome.NotSent} means that the node has certainly not received the complete call.
     *   <li>{@link Outcome.Refused} means that the authenticated node has refused the call, or that the send queue is full.
     *   <li>{@link Outcome.Unknown} is reported as soon as no response can arrive.
     *   <li>The future fails, with {@link org.hatask.TaskArgumentException}, only if the call exceeds a size limit of the transport.
     * </ul>
     *
     * <p>The caller must enforce the deadline of the attempt. The future may complete on a thread that reads connections, so dependent
     * stages must neither block nor call {@link Outcome#decode()}. Cancelling the future requests the node to stop the
     * attempt, and does not wait.
     *
     * @param arguments the result of {@link org.hatask.internal.attempt.TaskCodec#writeArguments}
     * @param recall makes the node refuse the attempt if that still waits for a slot when this future completes
     */
    public CompletableFuture<Outcome> send(
            Node target, Attempt attempt, byte[] arguments, CompletableFuture<Void> recall) {
        return route(target, PendingCall.of(callIds.incrementAndGet(), attempt, arguments, recall));
    }

    /**
     * Queries a node for the outcome of an attempt that was reported as {@link Outcome.Unknown} with a {@code callId}.
     * The transport assigns that id when it sends the attempt. The future
     * behaves like the future of {@link #send}, and completes with one of these outcomes:
     *
     * <ul>
     *   <li>the outcome of the attempt, once the attempt has finished on the node;
     *   <li>{@link Outcome.Refused} if the attempt was not started and never will be;
     * <li>{@link Outcome.NotSent} if the query could not be sent now; the attempt itself may still have run;
     *   <li>{@link Outcome.Unknown} if the node has no record of the call or has exited. If this outcome has a {@code callId}, the
     *       query can be repeated.
     * </ul>
     */
    public CompletableFuture<Outcome> queryOutcome(Node target, Attempt attempt, long callId) {
        return route(target, PendingCall.outcomeQuery(callId, attempt));
    }

    private CompletableFuture<Outcome> route(Node target, PendingCall call) {
        PeerLinks peer = registry.peer(PeerId.of(target));
        PeerLinks.CallRoute route = registry.isClosed()
                ? new PeerLinks.Unavailable(LinkRegistry.STOPPING, false)
                : peer.route(call, target.id(), System.nanoTime());
        boolean mustDial = switch (route) {
            case PeerLinks.UseLink(var link, boolean dial) -> {
                link.call(call);
                yield dial;
            }
            case PeerLinks.Unavailable(var reason, boolean gone) -> {
                call.completeNotSent(reason, gone);
                yield false;
            }
            case PeerLinks.AwaitDial(boolean dial) -> dial;
        };
        if (mustDial) {
            dialler.dial(target, peer);
        }
        return call.outcome();
    }

    /**
     * Returns false from a failed attempt to reach the node until a link opens. The {@link PeerMonitor} keeps dialling such a member, so
     * no call has to test the connection.
     */
    public boolean isReachable(Node target) {
        PeerLinks peer = registry.peers().get(PeerId.of(target));
        return peer == null || peer.isReachable();
    }

    /** Returns whether the node is <em>late</em>, because the link for calls to it is slow, or has an overdue ping or heartbeat. */
    public boolean isLate(Node target) {
        PeerLinks peer = registry.peers().get(PeerId.of(target));
        Link link = peer == null ? null : peer.firstOpen();
        return link != null && link.isLate();
    }

    /** Returns whether waiting for the node is pointless, because no process listens at its address or the node is stopping. */
    public boolean isGone(Node target) {
        PeerLinks peer = registry.peers().get(PeerId.of(target));
        return peer != null && peer.isGone();
    }

    /** Returns whether the process of the node has ended without announcing its shutdown. */
    public boolean hasCrashed(Node target) {
        PeerLinks peer = registry.peers().get(PeerId.of(target));
        return peer != null && peer.hasCrashed();
    }

    /** Returns whether the node has announced that it stops and accepts no more calls. */
    public boolean isLeaving(Node target) {
        PeerLinks peer = registry.peers().get(PeerId.of(target));
        return peer != null && peer.isLeaving();
    }

    // --- signals

    /** Returns whether a link to the node is open, in either direction. */
    public boolean hasLink(Node target) {
        PeerLinks peer = registry.peers().get(PeerId.of(target));
        return peer != null && peer.firstOpen() != null;
    }

    /** Returns whether a signal would probably arrive at the node. */
    public boolean canSignal(Node target) {
        return isReachable(target) && (dialler.canDial(target) || hasLink(target));
    }

    /** Sends a signal, and opens a link if there is none. Drops a signal that cannot be sent. Does not block. */
    public void signal(Node target, Signal signal) {
        byte[] frame;
        try {
            frame = FrameCodec.encode(new Frame.Notice(signal));
        } catch (IllegalArgumentException e) {
            log.debug("Dropped a signal to {}: {}", target, e.getMessage());
            return;
        }
        Link open = registry.peer(PeerId.of(target)).routeSignal(frame);
        if (open != null) {
            open.send(frame);
        } else {
            dialler.ensureLink(target, false);
        }
    }

    /**
     * Sets the receiver of the signals of other nodes. The listener is called on the thread that reads a link, and must not
     * block. A cycle prevents a constructor parameter: the receiver, in the durable module, also sends signals.
     */
    public void setSignalListener(Consumer<Signal> listener) {
        signalListener = listener;
    }

    // --- peers

    /**
     * Replaces the set of watched nodes. The transport keeps a link to each of them and dials again as soon as a link breaks, which
     * detects a crashed process quickly. Does not block.
     *
     * @param targets most important first; when the list changes, missing links are dialled without backoff
     */
    public void watch(Collection<Node> targets, PeerWatcher watcher) {
        dialler.watch(targets, watcher);
    }

    /**
     * Sets the current members. Broken links to members are reopened. Links to other nodes are closed once they are idle, and the
     * running calls of those nodes are cancelled once they have no link. Does not block.
     */
    public void setMembers(Collection<Node> members) {
        monitor.setMembers(members);
    }

    /** Returns why the last dial to the node failed, or null if no dial has failed since the last success. */
    @Nullable
    FailedDial failedDial(Node target) {
        PeerLinks peer = registry.peers().get(PeerId.of(target));
        return peer == null ? null : peer.failedDial(target.incarnation());
    }

    /** Dials the node unless an outgoing link exists or the backoff has not passed. Does not block. */
    void redial(Node target) {
        dialler.ensureLink(target, false);
    }

    /** Returns when the next heartbeat of the node was or is due, or empty if this node has had no link to it recently. */
    public Optional<Instant> silentSince(Node target) {
        return monitor.silentSince(PeerId.of(target));
    }

    /** Returns a snapshot of all links. */
    public List<LinkInfo> links() {
        return registry.links().stream().map(Link::info).toList();
    }

    /** Returns the report that this node would send with a heartbeat now. */
    public NodeReport report() {
        return report.get();
    }

    /**
     * Adds a listener for the reports and round-trip times of all future heartbeats. A cycle keeps the meters out of the
     * constructor: they also read the {@link #links()}.
     */
    public void addReportListener(ReportListener listener) {
        reportListeners.add(listener);
    }

    /**
     * Requests the statistics of a node, and opens a link if there is none. Does not block.
     *
     * @return a future that never completes if the node does not answer; until it completes, further requests return the same future.
     *     The result is empty at once if no link to the node is possible
     */
    public CompletableFuture<byte[]> poll(Node target) {
        PeerLinks peer = registry.peer(PeerId.of(target));
        Link open = peer.firstOpen();
        if (open == null && !dialler.canDial(target)) {
            return CompletableFuture.completedFuture(new byte[0]);
        }
        CompletableFuture<byte[]> response = peer.requestStatistics();
        // Read again, because a link that was established before the request has not sent the poll.
        open = peer.firstOpen();
        if (open != null) {
            open.send(new Frame.Poll());
        } else {
            dialler.ensureLink(target, false);
        }
        return response;
    }

    /**
     * Sets the source of this node's answers to {@link #poll}. The supplier is called on the thread {@code ha-link-statistics}.
     * A cycle prevents a constructor parameter: the source, in the actuator module, also polls other nodes.
     */
    public void setStatisticsSupplier(Supplier<byte[]> ownStatistics) {
        statisticsSupplier = ownStatistics;
    }

    // --- shutdown

    /**
     * Notifies all peers, now and when they connect, to send no more calls. A stopping node calls this after its
     * running tasks have drained. The executor refuses calls that still arrive.
     */
    public void goAway() {
        registry.goAway();
    }

    /**
     * Closes the port, and closes the accepted links after sending their queued frames. This node's calls continue over the links
     * that it opened. Blocks for at most the close timeout plus the flush timeout.
     */
    public void closeAccepted() {
        connector.stopListening();
        awaitLastCalls();
        registry.flushAndClose(
                registry.links().stream().filter(link -> !link.isDialled()).toList());
    }

    /**
     * Waits for the calls that peers sent before they received {@link #goAway()}, so that these calls get a refusal. If
     * the link closed first, the callers could not be sure that the calls did not run.
     */
    private void awaitLastCalls() {
        long deadline = System.nanoTime() + closeTimeout.toNanos();
        while (registry.isLeaving()
                && deadline - System.nanoTime() > 0
                && !(acceptor.pendingHandshakes() == 0
                        && registry.links().stream().allMatch(Link::isDrained))) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    @Override
    public void close() {
        goAway();
        connector.stopListening();
        if (!registry.close()) {
            return;
        }
        acceptor.abandonHandshakes();
        timer.shutdownNow();
        statisticsThread.shutdownNow();
        dialler.threads().shutdownNow();
        connector.close();
    }

    /** Passes the events of links to the part that handles them. */
    private final class LinkEventRouter implements Link.LinkListener {

        @Override
        public void onClosed(Link link, boolean timedOut) {
            monitor.onLinkClosed(link, timedOut);
            idleSleep.wake();
            log.debug("Closed {}", link);
        }

        @Override
        public void onGoAway(Link link) {
            registry.peer(link.peer()).leaving();
        }

        @Override
        public void onReport(Link link, NodeReport received) {
            reportListeners.forEach(listener ->
                    listener.onReport(link.peer().nodeId(), link.peer().incarnation(), received));
        }

        @Override
        public void onRoundTrip(Link link, Duration roundTrip) {
            reportListeners.forEach(listener ->
                    listener.onRoundTrip(link.peer().nodeId(), link.peer().incarnation(), roundTrip));
        }

        @Override
        public void onPoll(Link link) {
            try {
                statisticsThread.execute(() -> {
                    link.sendHeartbeat(monitor.encodeHeartbeat());
                    link.sendStatistics(statisticsSupplier);
                });
            } catch (RejectedExecutionException e) {
                // This node is stopping.
            }
        }

        @Override
        public void onSignal(Signal signal) {
            signalListener.accept(signal);
        }

        @Override
        public void onStatistics(Link link, byte[] received) {
            CompletableFuture<byte[]> awaited = registry.peer(link.peer()).awaitedStatistics();
            if (awaited != null) {
                awaited.complete(received);
            }
        }
    }
}

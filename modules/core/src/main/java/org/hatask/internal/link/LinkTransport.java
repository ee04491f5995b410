package org.hatask.internal.link;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.DaemonThreads;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.link.PeerLinks.Failure;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The built-in transport: a WebSocket between two processes that talk, opened by whoever has something to say first and used
 * both ways. A process that itself calls the other opens one of its own if it can: the answers are then read by threads that
 * the application's requests cannot use up.
 *
 * <p>The futures it returns complete on the thread that reads the connection: what is chained to them must not block. Own
 * threads open and close connections, and write to those that are busy, one to each; one more is the timer of all links.
 * {@link #goAway()} comes before {@link #close()} where the process stops in order.
 */
public final class LinkTransport implements TaskTransport {

    private static final Logger log = LoggerFactory.getLogger(LinkTransport.class);

    /**
     * Threads that open connections, which blocks: so many that machines which do not answer, each of which holds one up for
     * the time to connect, do not keep this node from the others.
     */
    private static final int MAX_DIALS = 64;

    /** Threads that close accepted ones. */
    private static final int MAX_CLOSES = 4;

    private final String cluster;
    private final Supplier<Node> self;
    private final ClusterKeys keys;
    private final ArgumentCodec codec;
    private final TaskReceiver receiver;
    private final Supplier<NodeReport> report;
    private final LinkSettings settings;
    private final Supplier<ClientTls> tls;
    private final Connector connector;

    private final Map<Handshake.Peer, PeerLinks> peers = new ConcurrentHashMap<>();
    private final ServedCalls served = new ServedCalls();
    private final AtomicLong callIds = new AtomicLong();
    private final Set<AcceptingEndpoint> handshakes = ConcurrentHashMap.newKeySet();
    private final Admission admission;
    private final Backlog backlog;
    private final List<ReportListener> reportListeners = new CopyOnWriteArrayList<>();
    private final OncePerSecond warnings = new OncePerSecond();
    private final Complaints complaints = new Complaints();
    private final ThreadPoolExecutor dialers;
    private final ThreadPoolExecutor closers;
    private final ThreadPoolExecutor writers;
    private final ScheduledThreadPoolExecutor timer;
    private final Heartbeats heartbeats;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean leaving;
    private volatile boolean acceptsNone;
    private volatile Supplier<byte[]> statistics = () -> new byte[0];
    private volatile @Nullable Map<Handshake.Peer, Node> members;
    private volatile Attended attended = new Attended(Map.of(), null);

    private final AcceptingEndpoint.Host host = new AcceptingEndpoint.Host() {

        @Override
        public Link established(AcceptingEndpoint endpoint, Handshake.Agreement agreement, Wire wire) {
            Link link = link(agreement, false, wire);
            register(link);
            handshakeOver(endpoint);
            return link;
        }

        @Override
        public void failed(AcceptingEndpoint endpoint, String reason) {
            handshakeOver(endpoint);
            refused(endpoint.client(), reason);
        }
    };

    private final Link.Listener linkListener = new Link.Listener() {

        @Override
        public void closed(Link link, boolean silent) {
            PeerLinks known = peers.get(link.peer());
            if (known != null) {
                known.remove(link);
                if (silent) {
                    long now = System.nanoTime();
                    known.silent(now);
                    // What the peer opened itself is as dead, for all the patience one has with it otherwise.
                    known.links().forEach(other -> other.closeIfSilentToo(now));
                } else {
                    look(link.peer(), true);
                }
            }
            log.debug("Closed {}", link);
        }

        @Override
        public void leaving(Link link) {
            peer(link.peer()).leaving();
        }

        @Override
        public void reported(Link link, NodeReport received) {
            for (ReportListener listener : reportListeners) {
                listener.reported(link.peer().nodeId(), link.peer().incarnation(), received);
            }
        }

        @Override
        public void polled(Link link) {
            try {
                writers.execute(() -> {
                    link.beat(beat());
                    link.answerPoll(statistics);
                });
            } catch (RejectedExecutionException e) {
                log.trace("this node is stopping");
            }
        }

        @Override
        public void counted(Link link, byte[] received) {
            CompletableFuture<byte[]> awaited = peer(link.peer()).awaitedStatistics();
            if (awaited != null) {
                awaited.complete(received);
            }
        }

        @Override
        public void measured(Link link, Duration roundTrip) {
            for (ReportListener listener : reportListeners) {
                listener.measured(link.peer().nodeId(), link.peer().incarnation(), roundTrip);
            }
        }
    };

    /**
     * @param cluster name of the cluster
     * @param self this node
     * @param keys the cluster's keys
     * @param codec for arguments, results and errors
     * @param receiver takes the calls of others
     * @param report what to say of this node with every heartbeat; called on any thread, must not block
     * @param settings how links behave
     * @param tls asked before every dial, since certificates are renewed
     */
    public LinkTransport(
            String cluster,
            Supplier<Node> self,
            ClusterKeys keys,
            ArgumentCodec codec,
            TaskReceiver receiver,
            Supplier<NodeReport> report,
            LinkSettings settings,
            Supplier<ClientTls> tls) {
        this(cluster, self, keys, codec, receiver, report, settings, tls, new LinkClient(settings.connectTimeout()));
    }

    /**
     * Among nodes of one process.
     *
     * @param port by which this node and others reach each other
     */
    public LinkTransport(
            String cluster,
            Supplier<Node> self,
            ClusterKeys keys,
            ArgumentCodec codec,
            TaskReceiver receiver,
            Supplier<NodeReport> report,
            LinkSettings settings,
            MemoryPort port) {
        this(cluster, self, keys, codec, receiver, report, settings, ClientTls::ofPlatform, port);
        port.serve(this);
    }

    private LinkTransport(
            String cluster,
            Supplier<Node> self,
            ClusterKeys keys,
            ArgumentCodec codec,
            TaskReceiver receiver,
            Supplier<NodeReport> report,
            LinkSettings settings,
            Supplier<ClientTls> tls,
            Connector connector) {
        this.cluster = cluster;
        this.self = self;
        this.keys = keys;
        this.codec = codec;
        this.receiver = receiver;
        this.report = report;
        this.settings = settings;
        this.tls = tls;
        this.admission = new Admission(settings.maxHandshakes());
        this.backlog = new Backlog(settings.maxWaiting());
        this.dialers = DaemonThreads.whileNeeded(MAX_DIALS, "ha-link-dial-");
        this.connector = connector;
        this.dialers.execute(connector::prepare);
        this.closers = DaemonThreads.whileNeeded(MAX_CLOSES, "ha-link-close-");
        this.writers = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                new DaemonThreads("ha-link-write-"));
        this.timer = new GuardedScheduler(1, new DaemonThreads("ha-link-timer-"));
        this.timer.setRemoveOnCancelPolicy(true);
        this.heartbeats = new Heartbeats(settings.heartbeatInterval(), System.nanoTime());
        long period = heartbeats.periodNanos();
        this.timer.scheduleWithFixedDelay(() -> tick(System.nanoTime()), period, period, TimeUnit.NANOSECONDS);
    }

    // --- calls

    @Override
    public CompletableFuture<Outcome> send(Node target, Attempt attempt, byte[] arguments) {
        return start(
                target,
                PendingCall.of(callIds.incrementAndGet(), attempt, arguments).to(target));
    }

    @Override
    public CompletableFuture<Outcome> ask(Node target, Attempt attempt, long callId) {
        return start(target, PendingCall.question(callId, attempt));
    }

    private CompletableFuture<Outcome> start(Node target, PendingCall call) {
        PeerLinks peer = peer(Handshake.Peer.of(target));
        PeerLinks.Route route = closed.get()
                ? new PeerLinks.NotNow("this node is stopping", false)
                : peer.route(call, target.id(), System.nanoTime());
        if (route instanceof PeerLinks.Over over) {
            over.link().call(call);
            if (over.dial()) {
                startDial(target, peer);
            }
        } else if (route instanceof PeerLinks.NotNow notNow) {
            call.notSent(notNow.reason(), notNow.gone());
        } else if (route instanceof PeerLinks.Waits waits && waits.dial()) {
            startDial(target, peer);
        }
        return call.outcome();
    }

    @Override
    public boolean isReachable(Node target) {
        PeerLinks peer = peers.get(Handshake.Peer.of(target));
        return peer == null || peer.isReachable(System.nanoTime());
    }

    @Override
    public boolean isGone(Node target) {
        PeerLinks peer = peers.get(Handshake.Peer.of(target));
        return peer != null && peer.isGone();
    }

    private PeerLinks peer(Handshake.Peer process) {
        PeerLinks known = peers.get(process);
        return known != null ? known : peers.computeIfAbsent(process, p -> new PeerLinks());
    }

    // --- statistics

    /**
     * Asks a node for what it has counted, and opens a link for that where there is none. Returns at once.
     *
     * @return completes with its answer, and never when none comes; until then, to ask again returns the same future
     */
    public CompletableFuture<byte[]> poll(Node target) {
        PeerLinks peer = peer(Handshake.Peer.of(target));
        CompletableFuture<byte[]> answer = peer.awaitStatistics();
        Link open = peer.firstOpen();
        if (open != null) {
            open.send(new Frame.Poll());
        } else if (target.listens()) {
            look(target, false);
        }
        return answer;
    }

    /** What this node answers to a {@link #poll}; called on a thread of the links. */
    public void answerPollsWith(Supplier<byte[]> ownStatistics) {
        statistics = ownStatistics;
    }

    // --- opening links

    private void startDial(Node target, PeerLinks peer) {
        Dial dial = new Dial(target, peer);
        try {
            timer.schedule(
                    () -> dial.fail(
                            "no answer within " + settings.connectTimeout().toMillis() + " ms", Failure.OTHER),
                    settings.connectTimeout().toMillis(),
                    TimeUnit.MILLISECONDS);
            dialers.execute(dial);
        } catch (RejectedExecutionException e) {
            dial.fail("this node is stopping", Failure.OTHER);
        }
    }

    /** One try to open a link. It ends once: with a link, an error, or the time-out, whichever is first. */
    private final class Dial implements Runnable {

        private final Node target;
        private final PeerLinks peer;
        private final AtomicBoolean ended = new AtomicBoolean();
        private final Object connectingLock = new Object();
        private @Nullable Thread connecting;
        private volatile @Nullable DiallingEndpoint endpoint;

        Dial(Node target, PeerLinks peer) {
            this.target = target;
            this.peer = peer;
        }

        @Override
        public void run() {
            if (ended.get()) {
                return;
            }
            synchronized (connectingLock) {
                connecting = Thread.currentThread();
            }
            try {
                URI uri = linkUri(target.uri());
                if (peer.wasConnected()) {
                    // Before all else: callers wait for it when a process has died.
                    connector.knock(uri);
                }
                connect(uri);
            } catch (Exception e) {
                DialProblem problem = DialProblem.of(e, target);
                if (!problem.expected()) {
                    complain(problem.reason());
                }
                fail(problem.reason(), problem.failure());
            } finally {
                synchronized (connectingLock) {
                    connecting = null;
                }
            }
        }

        private void connect(URI uri) throws Exception {
            ClientTls secured = tls.get();
            if (secured.required() && !"https".equals(target.uri().getScheme())) {
                handshakeFailed(
                        "its address is without TLS, and ha.link.ssl.bundle is set here: set server.ssl there, too");
                return;
            }
            DiallingEndpoint created = new DiallingEndpoint(
                    new Handshake.Dialler(keys.own(), cluster, self.get(), target),
                    this::established,
                    this::handshakeFailed);
            endpoint = created;
            // Should it be given up before it is open: then the endpoint knows, and closes it.
            if (!ended.get()) {
                connector.connect(uri, secured, created);
            }
        }

        /** Whoever answers there may take as long as he likes for the parts of an answer. */
        private void stopConnecting() {
            synchronized (connectingLock) {
                if (connecting != null && connecting != Thread.currentThread()) {
                    connecting.interrupt();
                }
            }
        }

        private Link established(Handshake.Agreement agreement, Wire wire) {
            ended.set(true);
            complaints.forget(agreement.peer());
            Link link = link(agreement, true, wire);
            register(link);
            // Not before it is registered: a call in between would open a second one.
            peer.dialled();
            // Had this process been forgotten in between, other calls would wait for ever.
            peer.takeWaiting().stream().filter(call -> !call.outcome().isDone()).forEach(link::call);
            tell(target, true);
            return link;
        }

        private void handshakeFailed(String reason) {
            complain(reason);
            fail(reason, Failure.OTHER);
        }

        private void complain(String reason) {
            if (!ended.get()
                    && !peer.isLeaving()
                    && complaints.isNew(Handshake.Peer.of(target), reason, System.nanoTime())) {
                log.warn("No link to {}: {}", target, reason);
            }
        }

        void fail(String reason, Failure failure) {
            if (!ended.compareAndSet(false, true)) {
                return;
            }
            DiallingEndpoint current = endpoint;
            if (current != null) {
                current.abandon(CloseCode.GOING_AWAY);
            }
            stopConnecting();
            log.debug("No link to {}: {}", target, reason);
            boolean refused = failure == Failure.REFUSED;
            if (refused) {
                tell(target, false);
            }
            String message = "no connection to " + target + ": " + reason;
            List<PendingCall> waiting = peer.dialFailed(reason, failure, System.nanoTime());
            lookAgain(target, peer);
            // Where this node cannot reach the other one, but was reached by it.
            Link accepted = peer.firstOpen();
            waiting.forEach(call -> {
                if (accepted == null) {
                    call.notSent(message, refused);
                } else {
                    accepted.call(call);
                }
            });
        }
    }

    /** Where this node accepts links. */
    URI uri() {
        return linkUri(self.get().uri());
    }

    static URI linkUri(URI node) {
        String scheme = String.valueOf(node.getScheme());
        if (!scheme.equals("http") && !scheme.equals("https")) {
            throw new IllegalArgumentException("a node's address begins with http: or https:");
        }
        String base = node.toString();
        String trimmed = base.endsWith("/") ? base.substring(0, base.length() - 1) : base;
        // http becomes ws, https becomes wss.
        return URI.create("ws" + trimmed.substring("http".length()) + LinkServer.PATH);
    }

    // --- a process that is never let out of sight

    /** Hears of an attended process; called on threads of the links, must not block. */
    public interface Attendant {

        /** A fresh connection was refused: nobody listens at its address any more. Told as often as it is tried. */
        void gone(Node target);

        /** It was reached. */
        void reached(Node target);
    }

    private record Attended(
            Map<Handshake.Peer, Node> targets, @Nullable Attendant attendant) {}

    /**
     * Keeps links to these processes from now on, and to no others, and looks for one at once when its link breaks: a process that
     * dies closes its links. Returns at once.
     *
     * @param targets the most important first: when their order changes, missing links are tried without a pause
     */
    public void attend(Collection<Node> targets, Attendant attendant) {
        Map<Handshake.Peer, Node> before = attended.targets();
        Map<Handshake.Peer, Node> now = targets.stream()
                .collect(Collectors.toMap(Handshake.Peer::of, target -> target, (a, b) -> a, LinkedHashMap::new));
        attended = new Attended(now, attendant);
        if (!List.copyOf(now.values()).equals(List.copyOf(before.values()))) {
            now.values().forEach(target -> look(target, true));
        }
    }

    /**
     * Opens a link to the process if it is attended and there is none.
     *
     * @param atOnce whether to try although the last try was a moment ago
     */
    private void look(Handshake.Peer process, boolean atOnce) {
        Node target = attended.targets().get(process);
        if (target != null) {
            look(target, atOnce);
        }
    }

    private void look(Node target, boolean atOnce) {
        PeerLinks peer = peer(Handshake.Peer.of(target));
        if (!closed.get() && peer.wantsDial(atOnce, System.nanoTime())) {
            startDial(target, peer);
        }
    }

    /** After the pause, and not at the next tick: a process that is just dying shall be found dead at once. */
    private void lookAgain(Node target, PeerLinks peer) {
        try {
            timer.schedule(
                    () -> look(Handshake.Peer.of(target), false),
                    peer.pauseLeft(System.nanoTime()).toNanos(),
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            log.trace("this node is stopping");
        }
    }

    private void tell(Node target, boolean reached) {
        Attended current = attended;
        Attendant attendant = current.attendant();
        if (attendant == null || !current.targets().containsKey(Handshake.Peer.of(target))) {
            return;
        }
        if (reached) {
            attendant.reached(target);
        } else {
            attendant.gone(target);
        }
    }

    /**
     * An endpoint for a connection that asks to be upgraded.
     *
     * @param greeting what it has in {@link Handshake#HEADER}
     * @param secured whether the connection is under TLS that ends in this process
     */
    AcceptingEndpoint accept(ClientAddress client, @Nullable String greeting, boolean secured) throws RefusedException {
        if (closed.get() || acceptsNone) {
            throw RefusedException.stopping();
        }
        Handshake.Acceptor acceptor;
        try {
            acceptor = Handshake.Acceptor.greeted(greeting, keys.all(), cluster, self.get(), secured);
        } catch (Handshake.FailedException e) {
            refused(client, String.valueOf(e.getMessage()));
            throw RefusedException.stranger();
        }
        switch (admission.enter(acceptor.id())) {
            case REPEATED -> {
                refused(client, "it repeats what another node has said");
                throw RefusedException.stranger();
            }
            case FULL -> throw RefusedException.tooMany();
            case WELCOME -> {}
        }
        AcceptingEndpoint endpoint = new AcceptingEndpoint(
                acceptor, client, System.nanoTime() + settings.connectTimeout().toNanos(), host);
        handshakes.add(endpoint);
        if (acceptsNone) { // In between, so that nobody would wait for it.
            handshakeOver(endpoint);
            throw RefusedException.stopping();
        }
        return endpoint;
    }

    private void refused(ClientAddress client, String reason) {
        long now = System.nanoTime();
        if (warnings.allows(client.group(), now)
                && complaints.isNew(new Handshake.Peer(client.group(), ""), reason, now)) {
            log.warn("Refused a link from {}: {}", client.text(), reason);
        }
    }

    /** Threads that close accepted connections, which may block. */
    Executor closers() {
        return closers;
    }

    /** Connections that have not proved anything yet. */
    int undecided() {
        return handshakes.size();
    }

    /** The container refused to upgrade after all. */
    void notUpgraded(AcceptingEndpoint endpoint) {
        handshakeOver(endpoint);
    }

    private void handshakeOver(AcceptingEndpoint endpoint) {
        if (handshakes.remove(endpoint)) {
            admission.leave();
        }
    }

    private Link link(Handshake.Agreement agreement, boolean dialled, Wire wire) {
        return new Link(
                agreement,
                dialled,
                wire,
                backlog.of(agreement.peer()),
                writers,
                settings,
                codec,
                receiver,
                served,
                linkListener,
                System::nanoTime);
    }

    /** A link is there: what waited for one goes over it. */
    private void register(Link link) {
        List<PendingCall> waiting = peer(link.peer()).add(link);
        if (waiting == null || closed.get()) {
            link.close(CloseCode.GOING_AWAY, "this node is stopping");
            return;
        }
        log.debug("Established {}", link);
        if (leaving) {
            link.send(new Frame.GoAway());
        }
        if (peer(link.peer()).awaitedStatistics() != null) {
            link.send(new Frame.Poll());
        }
        waiting.stream().filter(call -> !call.outcome().isDone()).forEach(link::call);
    }

    // --- the timer

    /** Runs a few times per heartbeat, on the timer's thread. */
    void tick(long now) {
        try {
            List<Link> links = allLinks();
            if (heartbeats.wasPaused(now)) {
                log.info(
                        "This process was not running for a while; other nodes get another {} ms to speak",
                        settings.silenceLimit().toMillis());
                links.forEach(link -> link.forgive(now));
            }
            if (heartbeats.isDue(now) && !links.isEmpty()) {
                byte[] beat = beat();
                links.forEach(link -> link.beat(beat));
            }
            links.forEach(link -> link.judge(now));
            for (AcceptingEndpoint endpoint : handshakes) {
                if (endpoint.isOverdue(now)) {
                    handshakeOver(endpoint);
                    if (endpoint.abandon(CloseCode.VIOLATED_POLICY)) {
                        endpoint.failed("it did not prove who it is in time");
                    }
                }
            }
            followMembers(now);
            served.expire(now);
            attended.targets().values().forEach(target -> look(target, false));
        } catch (RuntimeException e) {
            log.error("Unexpected error while links were looked after; trying again in a moment", e);
        }
    }

    /** A sign of life, with a report if there is one, and still without a pulse. */
    private byte[] beat() {
        try {
            return FrameCodec.beat(report.get());
        } catch (RuntimeException e) {
            log.error(
                    "This node cannot tell others of its load and its long tasks: they go by what they see themselves",
                    e);
            return FrameCodec.beat(NodeReport.ofThisProcess(0, List.of(), null, List.of()));
        }
    }

    private void followMembers(long now) {
        Map<Handshake.Peer, Node> current = members;
        if (current == null) {
            return;
        }
        peers.forEach((process, peer) -> {
            Node member = current.get(process);
            if (member != null) {
                if (peer.isLost()) {
                    look(member, false); // Else it would be taken for unreachable until somebody calls it.
                }
                return;
            }
            for (Link link : peer.links()) {
                if (link.isIdle(now, settings.departedIdle())) {
                    link.close(CloseCode.NORMAL_CLOSURE, process.nodeId() + " is no member any more");
                }
            }
            if (peer.isUnused()) {
                peers.remove(process, peer);
            }
        });
        served.callers().stream()
                .filter(process -> !current.containsKey(process) && !isConnected(process))
                .forEach(process -> receiver.callerGone(served.underWay(process)));
    }

    private boolean isConnected(Handshake.Peer process) {
        PeerLinks known = peers.get(process);
        return known != null && known.firstOpen() != null;
    }

    private List<Link> allLinks() {
        List<Link> links = new ArrayList<>();
        peers.values().forEach(peer -> links.addAll(peer.links()));
        return links;
    }

    // --- life

    /**
     * Tells who the members are now: a link to one of them that breaks is opened anew, and links to other processes are closed once
     * nothing is under way on them, so that a node that leaves in order can still answer. What runs here for a process that is no
     * member and has no link is told to stop: it was killed, or it is cut off from all. A broken link alone stops nothing, as its
     * process comes back and asks; and one that leaves in order waits for its last answers when its record is gone. Returns at once.
     */
    public void retainOnly(Collection<Node> currentMembers) {
        Map<Handshake.Peer, Node> before = members;
        Map<Handshake.Peer, Node> now =
                currentMembers.stream().collect(Collectors.toUnmodifiableMap(Handshake.Peer::of, node -> node));
        members = now;
        // To dial a frozen master takes seconds, in which the next one could answer.
        peers.forEach((process, peer) -> {
            if (before != null && before.containsKey(process) && !now.containsKey(process)) {
                peer.takeWaiting().forEach(call -> call.notSent(process.nodeId() + " has left the cluster"));
            }
        });
    }

    /**
     * Notifies all peers, now and when they connect, to send no more calls. A stopping node calls this after its drain. The executor
     * refuses calls that still arrive.
     */
    public void goAway() {
        leaving = true;
        allLinks().forEach(link -> link.send(new Frame.GoAway()));
    }

    /** Has the listener told of every heartbeat, and what it measures, from now on. */
    public void addReportListener(ReportListener listener) {
        reportListeners.add(listener);
    }

    /** What this node tells others of itself at this moment. */
    public NodeReport report() {
        return report.get();
    }

    /** The links of this moment, for operators. */
    public List<LinkInfo> links() {
        return allLinks().stream().map(Link::info).toList();
    }

    /**
     * Takes no more links, and closes those that other nodes opened, once what is ready has been sent. Calls of this node go on
     * over those that it opened itself. Waits for a moment at the most.
     */
    public void closeAccepted() {
        acceptsNone = true;
        awaitLastCalls();
        List<Link> accepted =
                allLinks().stream().filter(link -> !link.isDialled()).toList();
        awaitFlush(accepted);
        accepted.forEach(link -> link.close(CloseCode.GOING_AWAY, "this node is stopping"));
    }

    @Override
    public void close() {
        goAway();
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        peers.values().forEach(peer -> peer.close().forEach(call -> call.notSent("this node is stopping")));
        List<Link> links = allLinks();
        awaitFlush(links);
        links.forEach(link -> link.close(CloseCode.GOING_AWAY, "this node is stopping"));
        handshakes.forEach(endpoint -> endpoint.abandon(CloseCode.GOING_AWAY));
        timer.shutdownNow();
        writers.shutdown();
        List<ThreadPoolExecutor> pools = List.of(dialers, closers);
        pools.forEach(ThreadPoolExecutor::shutdown);
        long deadline = System.nanoTime() + settings.flushTimeout().toNanos();
        try {
            for (ThreadPoolExecutor pool : pools) {
                pool.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        pools.forEach(ThreadPoolExecutor::shutdownNow);
        connector.close();
    }

    /** A call that crosses {@link #goAway()} must be refused: left without an answer, nobody would know that it did not run. */
    private void awaitLastCalls() {
        long deadline = System.nanoTime() + settings.flushTimeout().toNanos();
        while (leaving
                && deadline - System.nanoTime() > 0
                && !(handshakes.isEmpty() && allLinks().stream().allMatch(Link::isDrained))) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    /** Answers that are ready shall still arrive. */
    private void awaitFlush(List<Link> links) {
        CompletableFuture<?>[] flushed = links.stream().map(Link::flushed).toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(flushed).get(settings.flushTimeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            log.debug("Not everything could be sent before closing");
        }
    }
}

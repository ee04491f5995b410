package org.hatask.internal.node;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.membership.CrashWitnesses;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.lifecycle.CrashTakeover;
import org.hatask.internal.lifecycle.MembershipMonitor;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.supervision.Supervisor;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.util.function.SingletonSupplier;

/**
 * Joins the cluster at startup and leaves the cluster at shutdown. This bean starts last and stops first, so the web
 * server is running during both phases.
 *
 * <p>The order of the actions hides a graceful shutdown from callers. This node's member record, its entry in the
 * coordination store, first shows {@code DRAINING}, which keeps new work away. The running tasks then finish, and each
 * mastership (of the cluster or of a partition) is handed over to another node once its own tasks have finished; see
 * {@link Drains}. The record is removed last, because other nodes take over the tasks of a node that is not a member.
 * All actions share one deadline.
 */
public final class NodeLifecycle
        implements EngineLifecycle, SmartInitializingSingleton, ApplicationListener<ContextRefreshedEvent> {

    private static final Logger log = LoggerFactory.getLogger(NodeLifecycle.class);

    /** The time after the drain for releasing the masterships and the unfinished tasks. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(1);

    /** The extra time for removing the member record, granted even after the deadline. */
    private static final Duration MIN_LEAVE_TIMEOUT = Duration.ofMillis(500);

    /**
     * The time that nodes that stop together need to see each other's {@code DRAINING} state; see
     * {@link #delayResignation}.
     */
    private static final Duration RESIGNATION_DELAY = Duration.ofSeconds(1);

    /** The upper limit of the resignation delay while the cluster has no master. */
    private static final Duration MAX_RESIGNATION_DELAY = Duration.ofSeconds(3);

    /** The shortest time that other nodes get to read the {@code DRAINING} state from the store. */
    private static final Duration MIN_ANNOUNCEMENT_TIME = Duration.ofSeconds(1);

    private static final Duration STANDALONE_PROMOTION_TIMEOUT = Duration.ofSeconds(10);

    private final Engine engine;
    private final ClusterParts parts;
    private final ClusterState cluster;
    private final LinkTransport transport;
    private final ApplicationContext context;

    /** Looked up lazily, because that bean depends on this one in order to start later. */
    private final Supplier<DurableWork> durable;

    private volatile boolean running;

    public NodeLifecycle(Engine engine, ApplicationContext context) {
        this.engine = engine;
        this.parts = engine.cluster();
        this.cluster = parts.state();
        this.transport = engine.transport();
        this.context = context;
        this.durable = SingletonSupplier.of(() -> context.getBean(DurableWork.class));
    }

    /** Connects to the store in the background, so that the connection is ready when the web server has started. */
    @Override
    public void afterSingletonsInstantiated() {
        ShutdownDeadline deadline = context.getBean(ShutdownDeadline.class);
        deadline.onClose(durable.get()::stop);
        deadline.failCallsWith(durable.get()::failResultWaits);
        new MembershipMonitor(parts.store(), cluster, transport::links, Clock.systemUTC(), parts.readiness::update)
                .start();
        if (parts.settings.crashTakeover()) {
            watchForCrashes();
        }
        // On a busy machine, loading the JSON library can take so long that an open session would expire.
        RecordCodec.readNode(RecordCodec.writeMember(cluster.view().self(), null));
        parts.coordination().start();
    }

    private void watchForCrashes() {
        // Frequent polls shorten the wait for the answer to witnesses, so stored tasks restart sooner.
        cluster.addListener((before, after) -> {
            if (after.isJoined() && durable.get().hasTasks()) {
                parts.store().pollOften();
            }
        });
        Predicate<String> isLinked = incarnation ->
                transport.links().stream().anyMatch(link -> link.incarnation().equals(incarnation));
        DurableWork work = durable.get();
        CrashWitnesses witnesses = new CrashWitnesses(parts.store(), cluster, isLinked, incarnation -> {
            work.onProcessDied(incarnation);
            parts.groups().onProcessDied(incarnation);
        });
        Predicate<Node> hasOutgoingLink = node -> transport.links().stream()
                .anyMatch(link -> link.dialled() && link.incarnation().equals(node.incarnation()));
        new CrashTakeover(cluster, parts.election(), witnesses::report, transport::watch, hasOutgoingLink, isLinked);
    }

    @Override
    public void start() {
        if (cluster.view().self().state() == NodeState.DRAINING) {
            throw new IllegalStateException("This node has left cluster '" + parts.name()
                    + "', and cannot be started again. Close the application context, and create a new one.");
        }
        Node node = engine.describeSelf(engine.openLinks())
                .withTaskStore(durable.get().hasStore());
        cluster.setSelf(node);
        engine.marks().start();
        log.info("Node {} (incarnation {}) joins cluster '{}'", node, node.incarnation(), parts.name());
        parts.store().admit();
        parts.membership().start();
        parts.election().start();
        parts.groups().start();
        running = true;
        if (parts.settings.standalone()) {
            log.info(
                    "ha.standalone=true (the default in a @SpringBootTest): this node is a cluster of its own. {}",
                    node.isClient()
                            ? "It is a client, so no node executes the imported tasks"
                            : "It is the master and runs all schedules, regardless of other instances of the application");
            // The application must never see a standalone node without a master, unless the node is a client.
            CompletableFuture<Void> settled = new CompletableFuture<>();
            checkSettled(settled);
            Timeouts.completeAfter(settled, null, STANDALONE_PROMOTION_TIMEOUT.toNanos())
                    .join();
        }
    }

    private void checkSettled(CompletableFuture<Void> settled) {
        ClusterView view = cluster.view();
        boolean isPromoted = parts.role.isActive() && view.masterNode().isPresent();
        if (isPromoted || (view.self().isClient() && view.isJoined())) {
            settled.complete(null);
        } else if (!settled.isDone()) {
            parts.store().loop().schedule(Duration.ofMillis(1), () -> checkSettled(settled));
        }
    }

    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (event.getApplicationContext() != context) {
            if (event.getApplicationContext() instanceof ConfigurableApplicationContext child) {
                engine.checkChildContext(child);
            }
            return;
        }
        // Not earlier, because the application's listeners also receive the events of the balancer's context.
        engine.checkLoadBalancer();
        if (parts.settings.standalone()) {
            // The @MasterOnly beans then run when the startup has finished, as ordinary beans do.
            engine.components().awaitStart();
        }
    }

    /** Creates the supervisor, which ends this lifecycle if the coordination or one of the given parts fails permanently. */
    public Supervisor newSupervisor(List<Supervised> others) {
        List<Supervised> supervised =
                new ArrayList<>(List.of(parts.store().loop(), parts.role, this::stopComponentsIfStalled));
        supervised.addAll(others);
        // These actions follow the order of a shutdown. Each has a time limit, because the failed part may not respond.
        List<Runnable> leaveActions = List.of(
                durable.get()::onEngineFailure,
                this::closeSessionIfStalled,
                this::leave,
                engine.components()::stop,
                durable.get()::close,
                parts.coordination()::close);
        Runnable reportBroken = () -> {
            publish(context, LivenessState.BROKEN);
            publish(context, ReadinessState.REFUSING_TRAFFIC);
        };
        return new Supervisor(supervised, leaveActions, reportBroken, Duration.ofSeconds(1));
    }

    /**
     * Returns whether the coordination has stalled for so long that its leases have expired, for example in a log appender that
     * blocks. If the coordination continues, it reports the loss of its masterships before any new gain.
     */
    private boolean isStalled() {
        Duration sessionTimeout = parts.coordination().status().sessionTimeout();
        return parts.store().loop().stalledFor().compareTo(sessionTimeout) >= 0;
    }

    private @Nullable String stopComponentsIfStalled() {
        if (isStalled()) {
            engine.components().stopWithoutMastership();
        }
        return null;
    }

    /** Lets other nodes take over at once. A stalled coordination hands nothing over, but ZooKeeper's client keeps the session. */
    private void closeSessionIfStalled() {
        if (isStalled()) {
            engine.components().stop();
            parts.coordination().close();
        }
    }

    /**
     * Publishes the state unless it is already in effect. The supervisor repeats this call, because Spring Boot
     * overwrites the state at the end of startup.
     */
    public static void publish(ApplicationContext context, AvailabilityState state) {
        ApplicationAvailability availability =
                context.getBeanProvider(ApplicationAvailability.class).getIfUnique();
        if (availability != null && availability.getState(state.getClass()) != state) {
            AvailabilityChangeEvent.publish(context, state);
        }
    }

    @Override
    public void stop() {
        String id = cluster.view().self().id();
        log.info(
                "Node {} is draining; {} tasks are still in flight",
                id,
                engine.executor().inFlight());
        durable.get().stop(); // Stopping the context publishes no ContextClosedEvent.
        leave();
        log.info("Node {} has left cluster '{}'", id, parts.name());
    }

    /** Drains this node and leaves the cluster. Logs no progress, because a blocked appender may have made the engine fail. */
    private void leave() {
        TaskExecutor executor = engine.executor();
        Drains.DrainLimits limits = parts.drainLimits;
        Node node = cluster.view().self().withState(NodeState.DRAINING);
        long startNanos = System.nanoTime();
        long drainDeadline = startNanos + limits.timeout().toNanos();
        long deadline = startNanos + limits.total().plus(RELEASE_TIMEOUT).toNanos();

        // Check now, because other nodes stop reporting link problems of a draining node.
        boolean linksFail = hasFailingLinks(cluster.view());

        // Start the drain before the state change triggers the hand-overs,
        // so that the hand-overs share the shutdown deadline.
        CompletableFuture<Boolean> nodeDrain = executor.drains().shutDown(node.id(), limits, new OtherMembers());
        cluster.setSelf(node);
        parts.membership().publishSelf();
        if (cluster.view().members().size() > 1
                && (executor.inFlight() > 0 || linksToBusyNodes().findAny().isPresent())) {
            delayResignation(drainDeadline);
        }
        CompletableFuture<Void> groupsHandedOver = parts.groups().resign();
        parts.election().resign(node.id() + " began to shut down", timeUntil(deadline));
        await(groupsHandedOver, timeUntil(deadline));
        await(nodeDrain, timeUntil(deadline));
        transport.goAway();
        engine.dispatcher().awaitCalls(timeUntil(drainDeadline));

        await(inBackground(durable.get()::finish), timeUntil(deadline));
        if (linksFail || hasMemberWithoutLink(cluster.view())) {
            // A member without a link sees the shutdown only in the member record, and would otherwise report a crash.
            Duration twoPolls = parts.store().pollInterval().multipliedBy(2);
            Duration announcement = Collections.max(List.of(MIN_ANNOUNCEMENT_TIME, twoPolls));
            await(new CompletableFuture<>(), timeUntil(startNanos + announcement.toNanos()));
        }
        await(inBackground(parts.membership()::leave), timeUntil(deadline).plus(MIN_LEAVE_TIMEOUT));
        running = false;
    }

    /**
     * Delays the resignation, after which this node never accepts a mastership again. Nodes that stop at the same
     * moment at first regard each other as successors. If they all resigned at once, their running tasks would have no
     * master to call. Hand-overs to a node that is not stopping are not delayed.
     */
    private void delayResignation(long drainDeadline) {
        long deadline = System.nanoTime()
                + Math.min(
                        MAX_RESIGNATION_DELAY.toNanos(),
                        timeUntil(drainDeadline).toNanos() / 4);
        // This future never completes, so the call only waits.
        await(new CompletableFuture<>(), Collections.min(List.of(RESIGNATION_DELAY, timeUntil(deadline))));
        for (ClusterView view = cluster.view();
                view.master() == null && !timeUntil(deadline).isZero();
                view = cluster.view()) {
            await(view.changed(), timeUntil(deadline));
        }
    }

    /** Links open on demand, so a single missing link is no sign of a failure. */
    private boolean hasFailingLinks(ClusterView view) {
        return view.otherMembers().anyMatch(member -> member.state() != NodeState.DRAINING)
                && (transport.links().isEmpty()
                        || !engine.reachability().problems().isEmpty());
    }

    private static boolean hasMemberWithoutLink(ClusterView view) {
        return view.members().stream().anyMatch(member -> !member.canCall(view.self()));
    }

    /** Returns the links to the nodes that have reported running tasks in their last heartbeat. */
    private Stream<LinkInfo> linksToBusyNodes() {
        return transport.links().stream()
                .filter(link -> link.report() != null && link.report().inFlight() > 0);
    }

    private static Duration timeUntil(long deadline) {
        return Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    }

    /** Runs an action that may block on an unreachable store. */
    private static CompletableFuture<Void> inBackground(Runnable action) {
        return CompletableFuture.runAsync(
                action, work -> EngineThreads.create("ha-leave", work).start());
    }

    private static void await(CompletableFuture<?> action, Duration atMost) {
        CompletableFuture<Boolean> finished = action.handle((result, error) -> {
            if (error != null) {
                log.error(
                        "An action of the shutdown failed. The node leaves the cluster anyway"
                                + ", and other nodes take over its remaining work. The stack trace shows the action",
                        error);
            }
            return true;
        });
        Timeouts.completeAfter(finished, false, atMost.toNanos()).join();
    }

    private final class OtherMembers implements Drains.DrainPeers {

        @Override
        public boolean canExecute(TaskDefinition task) {
            return RoleRouter.anotherNodeCanExecute(cluster.view(), task);
        }

        @Override
        public boolean hasSuccessor() {
            ClusterView view = cluster.view();
            OperatorCommands.Appointment appointment = view.commands().appointment();
            return view.otherMembers()
                    .filter(Node::mayBecomeMaster)
                    .anyMatch(node ->
                            !parts.settings.manualElection() || (appointment != null && appointment.appoints(node)));
        }

        @Override
        public boolean areStopping() {
            return stopping().findAny().isPresent();
        }

        @Override
        public boolean areStoppingWithTasks() {
            return stopping()
                    .anyMatch(node -> linksToBusyNodes()
                            .anyMatch(link -> link.incarnation().equals(node.incarnation())));
        }

        private Stream<Node> stopping() {
            return cluster.view().otherMembers().filter(node -> node.state() == NodeState.DRAINING);
        }
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /** Returns the highest phase, which is above the phase of {@code WebServerGracefulShutdownLifecycle}. */
    @Override
    public int getPhase() {
        return SmartLifecycle.DEFAULT_PHASE;
    }
}

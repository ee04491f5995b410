package org.hatask.internal.lifecycle;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Membership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.groups.StoreGroups;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.link.Reachability;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.SmartLifecycle;

/**
 * Joins the cluster at startup and leaves the cluster at shutdown. This bean starts last and stops first, so the web
 * server is running during both steps.
 *
 * <p>The order of the steps hides a graceful shutdown from callers. This node's member record, its entry in the
 * coordination store, first shows {@code DRAINING}, which keeps new work away. The running tasks then finish, and each
 * mastership (of the cluster or of a partition) is handed over to another node once its own tasks have finished; see
 * {@link Drains}. The record is removed last, because other nodes take over the tasks of a node that is not a member.
 * All steps share one deadline.
 */
public final class NodeLifecycle implements EngineLifecycle, SmartInitializingSingleton {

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

    /** The time that other nodes need to read the {@code DRAINING} state from a store that they poll. */
    private static final Duration ANNOUNCEMENT_TIME = Duration.ofSeconds(1);

    private final String clusterName;
    private final ClusterState cluster;
    private final Supplier<Node> self;
    private final Coordination coordination;
    private final Runnable awaitJoinPermission;
    private final Membership membership;
    private final MasterElection election;
    private final StoreGroups groups;
    private final TaskExecutor executor;
    private final LinkTransport transport;
    private final Reachability reachability;
    private final Consumer<Duration> awaitCalls;
    private final Predicate<TaskDefinition> runsElsewhere;
    private final Drains.DrainLimits limits;
    private final boolean manualElection;
    private volatile Runnable beforeLeaving = () -> {};
    private volatile boolean running;

    /**
     * Creates the lifecycle.
     *
     * @param self describes this node; called at startup, when the port is known
     * @param awaitJoinPermission waits until this node may join, and fails the startup if joining is not allowed
     * @param awaitCalls blocks until the calls that this node has made have finished, at most for the given time
     * @param runsElsewhere tests whether another node is up and can execute a task
     * @param manualElection whether only an operator chooses the master
     */
    public NodeLifecycle(
            String clusterName,
            ClusterState cluster,
            Supplier<Node> self,
            Coordination coordination,
            Runnable awaitJoinPermission,
            Membership membership,
            MasterElection election,
            StoreGroups groups,
            TaskExecutor executor,
            LinkTransport transport,
            Reachability reachability,
            Consumer<Duration> awaitCalls,
            Predicate<TaskDefinition> runsElsewhere,
            Drains.DrainLimits limits,
            boolean manualElection) {
        this.clusterName = clusterName;
        this.cluster = cluster;
        this.self = self;
        this.coordination = coordination;
        this.awaitJoinPermission = awaitJoinPermission;
        this.membership = membership;
        this.election = election;
        this.groups = groups;
        this.executor = executor;
        this.transport = transport;
        this.reachability = reachability;
        this.awaitCalls = awaitCalls;
        this.runsElsewhere = runsElsewhere;
        this.limits = limits;
        this.manualElection = manualElection;
    }

    /**
     * Sets a step that runs before this node leaves the cluster, after which other nodes take over this node's remaining tasks.
     *
     * @param step called at shutdown after the tasks have finished or the drain has timed out; must return quickly
     */
    public void setBeforeLeaving(Runnable step) {
        beforeLeaving = step;
    }

    /** Connects to the store in the background, so that the connection is ready when the web server has started. */
    @Override
    public void afterSingletonsInstantiated() {
        coordination.start();
    }

    @Override
    public void start() {
        Node node = self.get();
        cluster.setSelf(node);
        log.info("Node {} (incarnation {}) joins cluster '{}'", node, node.incarnation(), clusterName);
        awaitJoinPermission.run();
        membership.start();
        election.start();
        groups.start();
        running = true;
    }

    @Override
    public void stop() {
        Node node = cluster.view().self().withState(NodeState.DRAINING);
        long startNanos = System.nanoTime();
        log.info("Node {} is draining; {} tasks are still in flight", node.id(), executor.inFlight());
        long drainDeadline = startNanos + limits.timeout().toNanos();
        long deadline = startNanos + limits.total().plus(RELEASE_TIMEOUT).toNanos();

        // Check now, because other nodes stop reporting link problems of a draining node.
        boolean linksFail = hasFailingLinks(cluster.view());

        // Start the drain before the state change triggers the hand-overs, so that the hand-overs share the shutdown
        // deadline.
        CompletableFuture<Boolean> nodeDrain = executor.drains().shutDown(node.id(), limits, new OtherMembers());
        cluster.setSelf(node);
        membership.publishSelf();
        if (cluster.view().members().size() > 1
                && (executor.inFlight() > 0 || linksToBusyNodes().findAny().isPresent())) {
            delayResignation(drainDeadline);
        }
        CompletableFuture<Void> groupsHandedOver = groups.resign();
        election.resign("shutdown of " + node.id(), timeUntil(deadline));
        await(groupsHandedOver, timeUntil(deadline));
        long handedOverNanos = System.nanoTime();
        await(nodeDrain, timeUntil(deadline));
        transport.goAway();
        awaitCalls.accept(timeUntil(drainDeadline));

        await(inBackground(beforeLeaving), timeUntil(deadline));
        if (linksFail || hasMemberWithoutLink(cluster.view())) {
            // A member without a link sees the shutdown only in the member record, and would otherwise report a crash.
            await(new CompletableFuture<>(), timeUntil(startNanos + ANNOUNCEMENT_TIME.toNanos()));
        }
        await(inBackground(membership::leave), timeUntil(deadline).plus(MIN_LEAVE_TIMEOUT));
        running = false;
        log.info(
                "Node {} has left cluster '{}': mastership handed over after {}, drained after {}"
                        + " (both measured from the start of the shutdown)",
                node.id(),
                clusterName,
                Durations.format(Duration.ofMillis((handedOverNanos - startNanos) / 1_000_000)),
                Durations.format(Duration.ofMillis((System.nanoTime() - startNanos) / 1_000_000)));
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
        return view.members().stream()
                        .anyMatch(
                                member -> member.state() != NodeState.DRAINING && !member.isSameProcessAs(view.self()))
                && (transport.links().isEmpty() || !reachability.problems().isEmpty());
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

    /** Runs a step that may block on an unreachable store. */
    private static CompletableFuture<Void> inBackground(Runnable step) {
        return CompletableFuture.runAsync(
                step, work -> EngineThreads.create("ha-leave", work).start());
    }

    private static void await(CompletableFuture<?> step, Duration atMost) {
        CompletableFuture<Boolean> finished = step.handle((result, error) -> {
            if (error != null) {
                log.error(
                        "A step of the shutdown failed. The node leaves the cluster anyway"
                                + ", and other nodes take over its remaining work. The stack trace shows the step",
                        error);
            }
            return true;
        });
        Timeouts.completeAfter(finished, false, atMost.toNanos()).join();
    }

    private final class OtherMembers implements Drains.DrainPeers {

        @Override
        public boolean canExecute(TaskDefinition task) {
            return runsElsewhere.test(task);
        }

        @Override
        public boolean hasSuccessor() {
            ClusterView view = cluster.view();
            OperatorCommands.Appointment appointment = view.commands().appointment();
            return view.members().stream()
                    .filter(node -> node.mayBecomeMaster() && !node.isSameProcessAs(view.self()))
                    .anyMatch(node -> !manualElection || appointment != null && appointment.appoints(node));
        }

        @Override
        public boolean areStopping() {
            return stopping().findAny().isPresent();
        }

        @Override
        public boolean areStoppingWithTasks() {
            return stopping().anyMatch(node -> linksToBusyNodes()
                    .anyMatch(link -> link.incarnation().equals(node.incarnation())));
        }

        private Stream<Node> stopping() {
            ClusterView view = cluster.view();
            return view.members().stream()
                    .filter(node -> node.state() == NodeState.DRAINING && !node.isSameProcessAs(view.self()));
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

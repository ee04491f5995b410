package org.hatask.internal.health;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallCounts;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.health.ExclusionGuard.ExclusionCandidate;
import org.hatask.internal.health.ExclusionGuard.ExclusionDecision;
import org.hatask.internal.health.NodeBreaker.StatusWithReason;
import org.hatask.internal.supervision.IdleSleep;
import org.jspecify.annotations.Nullable;

/**
 * Keeps calls away from unhealthy nodes. Tracks the health of all cluster members, including this node, by the outcomes
 * of calls, the members' own reports and their reachability.
 *
 * <p>The {@linkplain org.hatask.internal.health package} defines the terms. The circuit breakers count this node's lost calls and timeouts,
 * and {@link SlowNodes} compares the counts in the members' heartbeats.
 *
 * <p>The health timer calls {@link #tick} several times a second. A call in flight or a member that is not up prevents the {@link
 * IdleSleep} of that timer.
 *
 * <p>Each {@link NodeBreaker} owns the status of one node. The monitor of this object guards the set of known nodes
 * and the exclusions. A calling thread takes the monitor only for an unknown node, or
 * when its call changes the state of a node. Lock order: this object, then a {@link NodeBreaker}.
 */
public final class NodeHealth implements NodeHealthGate {

    /** An attempt that times out at most this much too early still counts as having used its full timeout. */
    private static final Duration TIMEOUT_TOLERANCE = Duration.ofSeconds(1);

    private final FailureSettings settings;
    private final NodeBreakers registry;
    private final Supplier<ClusterView> view;
    private final Predicate<Node> reachabilityTest;
    private final Supplier<? extends Collection<HealthReport>> reports;
    private final HealthListener listener;
    private final LongSupplier nanoTime;
    private final Clock clock;
    private final IdleSleep idleSleep;
    private final SlowNodes slowNodes;
    private final Overloads overloads;

    private final Set<TrackedCall> callsInFlight = ConcurrentHashMap.newKeySet();

    /** The circuit breaker of each member, by incarnation. */
    private final Map<String, NodeBreaker> breakers = new ConcurrentHashMap<>();

    /** The conditions that the listener has been notified of, by incarnation. */
    private final Map<String, NodeCondition> publishedConditions = new ConcurrentHashMap<>();

    /** The reports at the last tick, by incarnation. */
    private volatile Map<String, HealthReport> lastReports = Map.of();

    /** The incarnations of the slow nodes that calls avoid. */
    private volatile Set<String> avoided = Set.of();

    private volatile boolean panic;

    /**
     * Creates the health tracker.
     *
     * @param registry holds the nodes' circuit breakers
     * @param view returns the current cluster view
     * @param reachabilityTest tests whether another node was reachable recently
     * @param reports returns the latest report of each node that has sent one, including this node
     * @param nanoTime the monotonic clock of the attempts' deadlines
     * @param clock the wall clock for the timestamps of conditions
     */
    public NodeHealth(
            FailureSettings settings,
            NodeBreakers registry,
            Supplier<ClusterView> view,
            Predicate<Node> reachabilityTest,
            Supplier<? extends Collection<HealthReport>> reports,
            HealthListener listener,
            LongSupplier nanoTime,
            Clock clock,
            IdleSleep idleSleep) {
        this.settings = settings;
        this.registry = registry;
        this.view = view;
        this.reachabilityTest = reachabilityTest;
        this.reports = reports;
        this.listener = listener;
        this.nanoTime = nanoTime;
        this.clock = clock;
        this.idleSleep = idleSleep;
        this.slowNodes = new SlowNodes(settings, listener, clock, nanoTime.getAsLong());
        this.overloads = new Overloads(settings.window(), clock, nanoTime.getAsLong());
    }

    // --- dispatch

    @Override
    public List<Node> admitNodes(List<Node> nodes) {
        return filter(onlyReachable(nodes), node -> breaker(node).admitsCall());
    }

    @Override
    public List<Node> preferReachable(List<Node> nodes) {
        List<Node> usable = onlyReachable(nodes);
        return usable.isEmpty() ? nodes : usable;
    }

    @Override
    public boolean isFull(Node node, String task) {
        HealthReport report = lastReports.get(node.incarnation());
        return report != null && report.full().contains(task);
    }

    /** Returns whether calls of the task were waiting on the node at its last heartbeat. */
    public boolean hasQueue(TaskDefinition task, Node node) {
        HealthReport report = lastReports.get(node.incarnation());
        return report != null && report.overloaded().contains(task.name());
    }

    @Override
    public void onRejection(Node node, String task, long now) {
        overloads.onRejection(node, task, now);
        idleSleep.wake();
    }

    /** Returns whether calls should prefer other nodes, because the node is slow, and not too many nodes are slow or sick. */
    public boolean isAvoided(Node node) {
        return avoided.contains(node.incarnation());
    }

    private List<Node> onlyReachable(List<Node> nodes) {
        Node self = view.get().self();
        return filter(nodes, node -> isReachable(node, self));
    }

    private static List<Node> filter(List<Node> nodes, Predicate<Node> condition) {
        List<Node> matching = new ArrayList<>(nodes);
        matching.removeIf(condition.negate());
        return matching;
    }

    private boolean isReachable(Node node, Node self) {
        return node.isSameProcessAs(self) || reachabilityTest.test(node);
    }

    @Override
    public @Nullable AttemptPermit startAttempt(
            Node node, Attempt attempt, @Nullable SlotUse slotUse, boolean anyway, long now) {
        NodeBreaker breaker = breaker(node);
        int generation = breaker.acquire(anyway);
        if (generation == NodeBreaker.DENIED) {
            return null;
        }
        TrackedCall call = new TrackedCall(breaker, attempt, slotUse, generation, now);
        callsInFlight.add(call);
        idleSleep.wake();
        return call;
    }

    private NodeBreaker breaker(Node node) {
        NodeBreaker known = breakers.get(node.incarnation());
        return known != null ? known : breakerForUnknownNode(node);
    }

    /**
     * Handles a node that joined after the last tick, or left after the caller chose it. A node that has left gets a
     * temporary breaker that is not registered.
     */
    private synchronized NodeBreaker breakerForUnknownNode(Node node) {
        syncMembers();
        NodeBreaker member = breakers.get(node.incarnation());
        return member != null ? member : new NodeBreaker(node, registry.createUnregistered(node), settings, nanoTime);
    }

    /** A call in flight. */
    private final class TrackedCall implements AttemptPermit {

        private final NodeBreaker breaker;
        private final Attempt attempt;
        private final @Nullable SlotUse slotUse;
        private final int generation;
        private final long startNanos;

        TrackedCall(NodeBreaker breaker, Attempt attempt, @Nullable SlotUse slotUse, int generation, long startNanos) {
            this.breaker = breaker;
            this.attempt = attempt;
            this.slotUse = slotUse;
            this.generation = generation;
            this.startNanos = startNanos;
        }

        @Override
        public void complete(Outcome outcome, long now) {
            if (!callsInFlight.remove(this)) {
                return;
            }
            long tookNanos = now - startNanos;
            HealthSignal signal = rate(outcome, tookNanos);
            boolean timedOut = outcome instanceof Outcome.Unknown unknown && unknown.timedOut();
            if (signal == HealthSignal.BAD && !timedOut) {
                breaker.onLostCall();
            }
            boolean changed = breaker.record(generation, signal, tookNanos);
            if (signal == HealthSignal.BAD && timedOut && hasUsedUpLongTimeout(tookNanos)) {
                // Long calls are too rare to fill the window of a circuit breaker.
                breaker.quarantine("task " + attempt.task().name() + " (" + attempt.taskId()
                        + ") has not finished within its timeout");
                changed = true;
            }
            if (changed) {
                excludeAndPublish();
            }
        }

        /** Counts an exception as a response, because it comes from the task. */
        private HealthSignal rate(Outcome outcome, long tookNanos) {
            return switch (outcome) {
                case Outcome.Succeeded _, Outcome.Failed _ -> HealthSignal.GOOD;
                case Outcome.Unknown unknown ->
                    switch (unknown.cause()) {
                        case LOST -> HealthSignal.BAD;
                        case TIMED_OUT ->
                            isCutShort() || isOverloaded() || hangsElsewhere(tookNanos)
                                    ? HealthSignal.NONE
                                    : HealthSignal.BAD;
                        case INTERRUPTED -> HealthSignal.NONE;
                    };
                case Outcome.NotSent _,
                        Outcome.Refused _,
                        Outcome.Cancelled _,
                        Outcome.Snoozed _,
                        Outcome.Undecoded _ -> HealthSignal.NONE;
            };
        }

        /** Returns whether the caller had so little time left for the attempt that a timeout proves nothing. */
        private boolean isCutShort() {
            return attempt.deadlineNanos() - startNanos < attempt.timeout().toNanos() / 2;
        }

        /** Returns whether the node has more calls of the task than it can run. A node on which the task hangs has no successes. */
        private boolean isOverloaded() {
            Node node = breaker.node();
            TaskDefinition task = attempt.task();
            HealthReport report = lastReports.get(node.incarnation());
            return report != null
                    && (hasQueue(task, node) || overloads.hasRejected(node, task.name()))
                    && report.hasSuccess(task.name());
        }

        /**
         * Returns whether at least half of the other nodes with calls of the task have one that has not succeeded in half of this time. The
         * task is then the cause. Otherwise a hanging partner would cost each node the calls of its other tasks.
         */
        private boolean hangsElsewhere(long tookNanos) {
            List<CallCounts> elsewhere = lastReports.values().stream()
                    .filter(report ->
                            !report.incarnation().equals(breaker.node().incarnation()))
                    .flatMap(report -> report.calls().stream())
                    .filter(counts -> counts.task().equals(attempt.task().name()))
                    .filter(counts -> counts.calls() > 0 || counts.longestUnsuccessfulNanos() >= tookNanos / 2)
                    .toList();
            long hanging = elsewhere.stream()
                    .filter(counts -> counts.longestUnsuccessfulNanos() >= tookNanos / 2)
                    .count();
            return hanging > 0 && 2 * hanging >= elsewhere.size();
        }

        private boolean hasUsedUpLongTimeout(long tookNanos) {
            Duration timeout = attempt.timeout();
            return timeout.compareTo(TaskDefinition.LONG_TIMEOUT) >= 0
                    && tookNanos + TIMEOUT_TOLERANCE.toNanos() >= timeout.toNanos();
        }

        @Override
        public void abandon() {
            if (callsInFlight.remove(this)) {
                breaker.record(generation, HealthSignal.NONE, 0);
            }
        }

        /** Returns for how long this call, or the calls behind it, have been waiting for a slot or a thread; 0 if they do not wait. */
        long waitingFor(long now) {
            if (slotUse != null) {
                return slotUse.waitingFor(now);
            }
            return hasQueue(attempt.task(), breaker.node()) ? now - startNanos : 0;
        }
    }

    // --- evaluation

    /** Re-evaluates all nodes. Called by the health timer. */
    public synchronized void tick() {
        long now = nanoTime.getAsLong();
        syncMembers();
        Map<String, HealthReport> latest = new LinkedHashMap<>();
        reports.get().forEach(report -> latest.put(report.incarnation(), report));
        lastReports = latest;
        overloads.update(view.get().members(), latest, findLongWaits(now), now);
        slowNodes.update(view.get().members(), latest, now);
        breakers.values().forEach(this::updateReachability);
        breakers.values().forEach(NodeBreaker::tick);
        excludeAndPublish();
        if (!callsInFlight.isEmpty()
                || !overloads.isEmpty()
                || publishedConditions.values().stream()
                        .anyMatch(condition -> condition.status() != BreakerStatus.UP)) {
            idleSleep.wake();
        }
    }

    /** Keeps the sleep of the health timer from counting as time in which a node was unreachable. All nodes were reachable before it. */
    synchronized void resumeAfterSleep() {
        breakers.values().forEach(NodeBreaker::markReachable);
    }

    /** Describes the long waits of this node's calls, by incarnation. */
    private Map<String, String> findLongWaits(long now) {
        Map<String, String> found = new HashMap<>();
        for (TrackedCall call : callsInFlight) {
            String incarnation = call.breaker.node().incarnation();
            TaskDefinition task = call.attempt.task();
            if (!found.containsKey(incarnation)
                    && call.waitingFor(now) > task.direct().slowAfter().toNanos()) {
                String awaited = call.slotUse == null ? "thread" : "free slot";
                found.put(incarnation, Overloads.describeWait(task.name(), awaited));
            }
        }
        return found;
    }

    private void syncMembers() {
        List<Node> members = view.get().members();
        for (NodeBreaker breaker : breakers.values()) {
            if (members.stream().anyMatch(breaker.node()::isSameProcessAs)) {
                registry.ensureRegistered(breaker.circuitBreaker());
            } else {
                onDeparture(breaker);
            }
        }
        // Departures come first, because the breaker of a new incarnation takes the name of its predecessor.
        members.forEach(node -> breakers.computeIfAbsent(node.incarnation(), incarnation -> newBreaker(node)));
    }

    private void onDeparture(NodeBreaker breaker) {
        Node node = breaker.node();
        registry.remove(breaker.circuitBreaker());
        publish(breaker);
        publishedConditions.remove(node.incarnation());
        breakers.remove(node.incarnation());
    }

    private NodeBreaker newBreaker(Node node) {
        CircuitBreaker circuitBreaker = registry.add(node);
        // An operator can change the state at any time.
        circuitBreaker.getEventPublisher().onStateTransition(event -> idleSleep.wake());
        return new NodeBreaker(node, circuitBreaker, settings, nanoTime);
    }

    /** Updates whether a node is reachable. A draining node is expected to disconnect, and never counts as unreachable. */
    private void updateReachability(NodeBreaker breaker) {
        ClusterView current = view.get();
        boolean leaving = current.members().stream()
                .anyMatch(node -> node.isSameProcessAs(breaker.node()) && node.state() == NodeState.DRAINING);
        if (!isReachable(breaker.node(), current.self()) && !leaving) {
            breaker.markUnreachable();
            idleSleep.wake();
        } else {
            breaker.markReachable();
        }
    }

    /** Decides which sick nodes get no calls and which slow ones are avoided, and notifies the listener of all changes. */
    private synchronized void excludeAndPublish() {
        List<ExclusionCandidate> living = new ArrayList<>();
        for (Node node : view.get().members()) {
            NodeBreaker breaker = breakers.get(node.incarnation());
            if (breaker != null && node.canReceiveTasks() && !breaker.isUnreachable()) {
                Long sickSince = breaker.isSick() ? Long.valueOf(breaker.sickSince()) : null;
                living.add(new ExclusionCandidate(
                        node.incarnation(), sickSince, slowNodes.slowSince(node), slowness(node)));
            }
        }
        ExclusionDecision decision = ExclusionGuard.decide(living, settings.maxExcluded());
        breakers.forEach((incarnation, breaker) ->
                breaker.setExcluded(decision.excluded().contains(incarnation)));
        avoided = decision.avoided();
        if (decision.panic() != panic) {
            panic = !panic;
            listener.panicChanged(panic, decision.badNodes(), living.size());
        }
        breakers.values().forEach(this::publish);
    }

    private void publish(NodeBreaker breaker) {
        String incarnation = breaker.node().incarnation();
        for (StatusWithReason next : breaker.drainStatuses()) {
            NodeCondition before = publishedConditions.computeIfAbsent(
                    incarnation, key -> new NodeCondition(BreakerStatus.UP, null, clock.instant()));
            boolean changed = before.status() != next.status();
            NodeCondition after =
                    new NodeCondition(next.status(), next.reason(), changed ? clock.instant() : before.since());
            publishedConditions.put(incarnation, after);
            if (changed) {
                listener.healthChanged(breaker.node(), before, after);
            }
        }
    }

    // --- queries

    @Override
    public NodeCondition condition(Node node) {
        NodeCondition known = publishedConditions.get(node.incarnation());
        return known != null ? known : new NodeCondition(BreakerStatus.UP, null, Instant.EPOCH);
    }

    @Override
    public @Nullable Slowness slowness(Node node) {
        return slowNodes.slowness(node);
    }

    /** Returns the reason and the start of the node's overload, or null. */
    public @Nullable NodeCondition overload(Node node) {
        return overloads.condition(node);
    }

    /** Returns the sorted ids of the nodes whose overload has been failing this node's calls for two windows. */
    public List<String> overloadedNodes() {
        return view.get().members().stream()
                .filter(overloads::isLasting)
                .map(Node::id)
                .sorted()
                .toList();
    }

    /** Returns whether so many nodes look sick or slow that none is excluded. */
    public boolean isPanic() {
        return panic;
    }

    /** Returns the sorted ids of the sick and the slow nodes that the status reports. Timeouts alone do not show that a node is the cause. */
    public List<String> faultyNodes() {
        return breakers.values().stream()
                .filter(breaker -> breaker.hasOwnFault() || slowNodes.isReported(breaker.node()))
                .map(breaker -> breaker.node().id())
                .sorted()
                .toList();
    }
}

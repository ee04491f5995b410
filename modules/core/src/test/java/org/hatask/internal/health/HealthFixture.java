package org.hatask.internal.health;

import static org.hatask.internal.cluster.NodeBuilder.aNode;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.TaskKey;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.hatask.internal.supervision.IdleSleep;
import org.jspecify.annotations.Nullable;

/** Runs the failure detection of node n1 on a clock that the test advances. Each node counts the calls that it gets. */
final class HealthFixture implements HealthListener {

    static final Outcome SUCCEEDED = new Outcome.Succeeded("x");
    static final Outcome TIMED_OUT = new Outcome.Unknown("no answer", true);
    static final Outcome BROKE = new Outcome.Unknown("the connection broke", false);

    /** The default values of the properties. */
    static final FailureSettings DEFAULTS =
            new FailureSettings(80, Duration.ofSeconds(60), 10, Duration.ofSeconds(30), Duration.ofMinutes(5), 50);

    @SuppressWarnings("unused")
    static class SampleTasks {

        /** Needs no calls to other nodes for a comparison. {@link SlowerThanElsewhereTest} tests the default. */
        @HaTask(slowAfter = "1s")
        public void quote() {}

        @HaTask(timeout = "10m")
        public void batch() {}

        @HaTask(timeout = "600ms")
        public void brief() {}

        @HaTask(balance = Balance.CONSISTENT_HASH, slowAfter = "1s")
        public void byKey(@TaskKey String key) {}

        @HaTask(slots = 4)
        public void part() {}

        @HaTask(slots = 4, slowAfter = "1s")
        public void urgentPart() {}
    }

    static final TaskDefinition QUOTE = Tasks.of(SampleTasks.class, "quote");
    static final TaskDefinition BATCH = Tasks.of(SampleTasks.class, "batch");
    static final TaskDefinition BRIEF = Tasks.of(SampleTasks.class, "brief");

    final Set<String> unreachable = new HashSet<>();

    /** The tasks that the heartbeats list, by node id. */
    final Map<String, List<String>> overloaded = new HashMap<>();

    final Map<String, List<String>> full = new HashMap<>();

    /** The changes of the circuit breakers. */
    final List<String> changes = new ArrayList<>();

    /** The ids of all nodes that have been slow, and of those that the status has reported. */
    final Set<String> everSlow = new TreeSet<>();

    final Set<String> everReported = new TreeSet<>();
    final CircuitBreakerRegistry registry;
    final NodeHealth health;
    List<Node> members;
    boolean panic;
    long nanos = -5_000_000_000L;

    final IdleSleep idleSleep = new IdleSleep(() -> nanos, Duration.ZERO);
    private Runnable meanwhile = () -> {};
    private int tasks;
    private final Duration window;

    /** By incarnation. */
    private final Map<String, Executor> executors = new HashMap<>();

    private final class Executor {

        final Set<ExecutedCall> calls = new LinkedHashSet<>();
        final CallCounter counter = new CallCounter(
                window, () -> calls.stream().map(call -> call.timesAt(nanos)).toList(), nanos);
    }

    /** Passes the outcome of a call to its node's counter, and then to the caller's permit. */
    private final class ExecutedCall implements AttemptPermit {

        private final long start = nanos;
        private final Executor executor;
        private final TaskDefinition task;
        private final AttemptPermit permit;

        ExecutedCall(Executor executor, TaskDefinition task, AttemptPermit permit) {
            this.executor = executor;
            this.task = task;
            this.permit = permit;
            executor.calls.add(this);
        }

        OpenAttempt timesAt(long now) {
            Duration time = Duration.ofNanos(now - start);
            return new OpenAttempt(task, task.direct().timeout(), time, time);
        }

        @Override
        public void complete(Outcome outcome, long now) {
            if (executor.calls.remove(this)) {
                executor.counter.record(timesAt(now), outcome, now);
            }
            permit.complete(outcome, now);
        }

        @Override
        public void abandon() {
            executor.calls.remove(this);
            permit.abandon();
        }
    }

    HealthFixture(int nodes) {
        this(nodes, DEFAULTS);
    }

    HealthFixture(int nodes, FailureSettings settings) {
        this(nodes, settings, CircuitBreakerRegistry.ofDefaults());
    }

    HealthFixture(int nodes, FailureSettings settings, CircuitBreakerRegistry registry) {
        this.registry = registry;
        this.window = settings.window();
        members = new ArrayList<>();
        for (int i = 1; i <= nodes; i++) {
            members.add(node("n" + i, "a"));
        }
        health = new NodeHealth(
                settings,
                new NodeBreakers(registry, settings, () -> nanos, Clock.fixed(Instant.EPOCH, ZoneOffset.UTC)),
                this::view,
                node -> !unreachable.contains(node.id()),
                this::heartbeats,
                this,
                () -> nanos,
                Clock.fixed(Instant.EPOCH, ZoneOffset.UTC),
                idleSleep);
        health.tick();
    }

    private Executor executor(Node node) {
        return executors.computeIfAbsent(node.incarnation(), incarnation -> new Executor());
    }

    private List<HealthReport> heartbeats() {
        return members.stream()
                .filter(node -> !unreachable.contains(node.id()))
                .map(node -> new HealthReport(
                        node.incarnation(),
                        overloaded.getOrDefault(node.id(), List.of()),
                        full.getOrDefault(node.id(), List.of()),
                        executor(node).counter.counts(nanos)))
                .toList();
    }

    /** Runs the action once at the next read of the cluster view, which precedes the publishing of changes. Simulates another thread. */
    void onNextViewRead(Runnable action) {
        meanwhile = () -> {
            meanwhile = () -> {};
            action.run();
        };
    }

    private ClusterView view() {
        meanwhile.run();
        return new ClusterView(
                members.get(0),
                members,
                null,
                null,
                null,
                0,
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());
    }

    static Node node(String id, String incarnation) {
        return aNode(id, id + "-" + incarnation).build();
    }

    Node node(String id) {
        return members.stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
    }

    void restart(String id) {
        members = new ArrayList<>(members);
        Node old = node(id);
        members.remove(old);
        health.tick();
        members.add(node(id, "b"));
        health.tick();
    }

    /** Advances the clock and then runs one tick of the health timer. */
    HealthFixture advance(Duration time) {
        nanos += time.toNanos();
        health.tick();
        everReported.addAll(health.faultyNodes());
        return this;
    }

    HealthFixture advanceSeconds(long seconds) {
        return advance(Duration.ofSeconds(seconds));
    }

    Attempt attempt(TaskDefinition task) {
        return new Attempt(
                task, "t" + ++tasks, 1, 0, nanos + task.direct().timeout().toNanos(), "n1");
    }

    /** Starts an attempt. Returns null if the node is not admitted. */
    AttemptPermit startAttempt(String id, TaskDefinition task) {
        return execute(node(id), task, health.startAttempt(node(id), attempt(task), null, false, nanos));
    }

    /** Starts the method of an attempt on its node, unless the permit is null. */
    AttemptPermit execute(Node node, TaskDefinition task, @Nullable AttemptPermit permit) {
        return permit == null ? null : new ExecutedCall(executor(node), task, permit);
    }

    /** Simulates a call of the given duration, without a timer tick during the call. */
    void call(String id, TaskDefinition task, Duration time, Outcome outcome) {
        AttemptPermit trial = startAttempt(id, task);
        if (trial == null) {
            throw new AssertionError(id + " takes no call");
        }
        nanos += time.toNanos();
        trial.complete(outcome, nanos);
    }

    void calls(int count, String id, Duration time, Outcome outcome) {
        for (int i = 0; i < count; i++) {
            call(id, QUOTE, time, outcome);
        }
    }

    /** Makes a node sick without advancing the clock. */
    HealthFixture makeSick(String id) {
        calls(10, id, Duration.ZERO, BROKE);
        return this;
    }

    BreakerStatus status(String id) {
        return health.condition(node(id)).status();
    }

    String reason(String id) {
        return String.valueOf(health.condition(node(id)).reason());
    }

    /** Returns the ids of the nodes that may get the next call. */
    List<String> admittedIds() {
        return health.admitNodes(members).stream().map(Node::id).toList();
    }

    /** Returns the ids of the nodes that calls avoid. */
    List<String> avoidedIds() {
        return members.stream().filter(health::isAvoided).map(Node::id).toList();
    }

    List<String> ids() {
        return members.stream().map(Node::id).toList();
    }

    @Override
    public void slownessChanged(Node node, @Nullable String reason) {
        everSlow.add(node.id());
    }

    @Override
    public void healthChanged(Node node, NodeCondition before, NodeCondition after) {
        changes.add(node.id() + " " + before.status() + " -> " + after.status());
    }

    @Override
    public void panicChanged(boolean panic, int sick, int living) {
        this.panic = panic;
    }
}

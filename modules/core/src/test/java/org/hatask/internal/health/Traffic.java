package org.hatask.internal.health;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.balance.AvoidingChooser;
import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;

/**
 * Runs calls without slots on the nodes of a {@link HealthFixture}. They stand for the calls of all callers, which read the same
 * heartbeats. A method ends at its timeout.
 */
final class Traffic {

    static final Duration TICK = Duration.ofMillis(250);

    private record Running(AttemptPermit permit, long end, boolean timesOut) {}

    /** How many calls each node has got, by id. */
    final Map<String, Integer> calls = new HashMap<>();

    private final HealthFixture fixture;
    private final NodeChooser chooser;
    private final Map<String, Integer> turns = new HashMap<>();
    private final Queue<Running> running = new PriorityQueue<>(Comparator.comparingLong(Running::end));

    /** Lets the nodes take turns. */
    Traffic(HealthFixture fixture) {
        this(fixture, null);
    }

    /** Chooses the nodes at random, as many callers do together. */
    Traffic(HealthFixture fixture, Random random) {
        this.fixture = fixture;
        this.chooser = new AvoidingChooser(
                (task, key, nodes) -> Optional.of(nodes.get(
                        random == null
                                ? turns.merge(task.name(), 1, Integer::sum) % nodes.size()
                                : random.nextInt(nodes.size()))),
                (task, node) -> fixture.health.isAvoided(node));
    }

    /** Sends a call to one of the candidates. */
    void dispatch(TaskDefinition task, List<Node> candidates, ToDoubleFunction<String> millisOnNode) {
        List<Node> admitted = fixture.health.admitNodes(candidates);
        Node node = chooser.choose(task, null, admitted.isEmpty() ? candidates : admitted)
                .orElseThrow();
        start(1, task, node, millisOnNode.applyAsDouble(node.id()));
    }

    /** Starts calls on this node, whatever its health is. */
    void start(int count, TaskDefinition task, Node node, double millis) {
        long timeout = task.direct().timeout().toNanos();
        long nanos = (long) (millis * 1_000_000);
        for (int i = 0; i < count; i++) {
            AttemptPermit permit = fixture.health.startAttempt(node, fixture.attempt(task), null, true, fixture.nanos);
            running.add(new Running(
                    fixture.execute(node, task, permit), fixture.nanos + Math.min(nanos, timeout), nanos >= timeout));
        }
        calls.merge(node.id(), count, Integer::sum);
    }

    /** Dispatches calls to all nodes at a steady rate. */
    void load(int seconds, TaskDefinition task, double callsPerSecondAndNode, ToDoubleFunction<String> millisOnNode) {
        double due = 0;
        for (long left = ticksIn(seconds); left > 0; left--) {
            for (due += callsPerSecondAndNode * fixture.members.size() / ticksIn(1); due >= 1; due--) {
                dispatch(task, fixture.members, millisOnNode);
            }
            tick();
        }
    }

    void passSeconds(int seconds) {
        for (long left = ticksIn(seconds); left > 0; left--) {
            tick();
        }
    }

    void tick() {
        while (!running.isEmpty() && running.peek().end() <= fixture.nanos + TICK.toNanos()) {
            Running call = running.remove();
            call.permit().complete(call.timesOut() ? HealthFixture.TIMED_OUT : HealthFixture.SUCCEEDED, call.end());
        }
        fixture.advance(TICK);
    }

    static long ticksIn(int seconds) {
        return Duration.ofSeconds(seconds).dividedBy(TICK);
    }
}

package org.hatask.internal.health;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.QueuedCalls;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;

/** Runs the calls of one task with slots on the nodes of a {@link HealthFixture}. A method ends at its timeout, and frees its slot. */
final class SlotSimulation {

    private static final Duration TICK = Duration.ofMillis(250);

    private record Running(QueuedCalls.Started call, AttemptPermit permit, long end) {}

    final int slots;

    /** Returns how long the next call takes on the node with this id. */
    ToDoubleFunction<String> millis;

    /** How many calls each node has got, by id. */
    final Map<String, Integer> started = new HashMap<>();

    private final HealthFixture fixture;
    private final TaskDefinition task;
    private final QueuedCalls calls;
    private final Queue<Running> running = new PriorityQueue<>(Comparator.comparingLong(Running::end));

    SlotSimulation(HealthFixture fixture, TaskDefinition task) {
        this.fixture = fixture;
        this.task = task;
        this.slots =
                new ExecutorSettings(8, null, false).callSlots(List.of(task)).get(task.name());
        this.calls = new QueuedCalls(task, fixture.health, () -> fixture.nanos);
        fixture.members = fixture.members.stream()
                .map(node -> node.withSlots(Map.of(task.name(), slots)))
                .toList();
    }

    void call(int count) {
        for (int i = 0; i < count; i++) {
            calls.add(fixture.nanos);
            startCalls();
        }
    }

    /** Makes all calls at once, and waits for them. */
    void fanOut(int count) {
        call(count);
        while (!running.isEmpty() || !calls.isEmpty()) {
            tick();
        }
    }

    /** Makes calls at random times. */
    void load(int seconds, double callsPerSecond, Random random) {
        double perTick = callsPerSecond * TICK.toMillis() / 1000;
        for (long left = Duration.ofSeconds(seconds).dividedBy(TICK); left > 0; left--) {
            call((int) (perTick + random.nextDouble()));
            tick();
        }
    }

    private void tick() {
        long end = fixture.nanos + TICK.toNanos();
        while (!running.isEmpty() && running.peek().end() <= end) {
            Running next = running.remove();
            fixture.nanos = Math.max(fixture.nanos, next.end());
            boolean inTime = next.end() < next.call().deadline();
            next.permit().complete(inTime ? HealthFixture.SUCCEEDED : HealthFixture.TIMED_OUT, fixture.nanos);
            startCalls();
        }
        fixture.nanos = end;
        fixture.members.forEach(this::report);
        fixture.advance(Duration.ZERO);
        startCalls();
    }

    private void report(Node node) {
        long taken =
                running.stream().filter(each -> each.call().node().equals(node)).count();
        List<String> full = taken < slots ? List.of() : List.of(task.name());
        fixture.full.put(node.id(), full);
    }

    private void startCalls() {
        QueuedCalls.Started call;
        while ((call = calls.startNext(fixture.members, fixture.nanos)) != null) {
            started.merge(call.node().id(), 1, Integer::sum);
            long nanos = (long) (millis.applyAsDouble(call.node().id()) * 1_000_000);
            running.add(new Running(
                    call,
                    fixture.execute(call.node(), task, call.permit()),
                    Math.min(fixture.nanos + nanos, call.deadline())));
        }
    }
}

package org.hatask.internal.health;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.WorkMarks;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;

/** Runs the {@link ThrowingTasks} of several nodes in simulated time. The marks of a node reach the others after a second. */
final class ThrowingSimulation {

    static final Outcome THREW = Outcome.Failed.of(new IllegalStateException("broken"));

    final Set<String> everReported = new HashSet<>();
    Duration skewOfFirstNode = Duration.ZERO;
    int second;

    private final List<ThrowingTasks> nodes;
    private List<WorkMarks> marks;
    private int calls;

    ThrowingSimulation(int size) {
        nodes = IntStream.range(0, size)
                .mapToObj(node -> new ThrowingTasks(
                        () -> Instant.EPOCH.plusNanos(nanos()).plus(node == 0 ? skewOfFirstNode : Duration.ZERO)))
                .toList();
        marks = Collections.nCopies(size, WorkMarks.NONE);
    }

    /** Each call takes a nanosecond, so that the calls of one second have an order. */
    private long nanos() {
        return second * 1_000_000_000L + calls;
    }

    int size() {
        return nodes.size();
    }

    void run(int node, TaskDefinition task, int attempt, Outcome outcome) {
        calls++;
        nodes.get(node).recordRun(new Attempt(task, "call" + calls, attempt, 0, 0, "n1"), outcome, nanos());
    }

    void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            second++;
            marks = IntStream.range(0, size()).mapToObj(this::nextMarks).toList();
            everReported.addAll(reported());
        }
    }

    private WorkMarks nextMarks(int node) {
        List<WorkMarks> others = new ArrayList<>(marks);
        others.remove(node);
        return nodes.get(node).next(others, List.of(), nanos());
    }

    List<String> reported() {
        return WorkMarks.throwingEverywhere(marks).stream()
                .map(WorkMarks.Throwing::task)
                .toList();
    }
}

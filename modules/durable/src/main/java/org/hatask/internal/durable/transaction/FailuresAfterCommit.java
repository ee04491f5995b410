package org.hatask.internal.durable.transaction;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Keeps for the status the latest exception that each task has thrown on this node after its success had committed. Thread-safe. */
public final class FailuresAfterCommit {

    private static final Duration REPORTED_FOR = Duration.ofHours(1);

    public record Failure(String task, String taskId, String error, Instant at) {}

    private final Map<String, Failure> failuresByTask = new TreeMap<>();
    private final Clock clock;

    public FailuresAfterCommit(Clock clock) {
        this.clock = clock;
    }

    synchronized void add(String task, String taskId, String error) {
        failuresByTask.put(task, new Failure(task, taskId, error, clock.instant()));
    }

    public synchronized List<Failure> recent() {
        failuresByTask
                .values()
                .removeIf(failure -> failure.at().plus(REPORTED_FOR).isBefore(clock.instant()));
        return List.copyOf(failuresByTask.values());
    }
}

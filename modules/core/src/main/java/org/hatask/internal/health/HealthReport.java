package org.hatask.internal.health;

import java.util.List;
import org.hatask.internal.attempt.CallCounts;

/**
 * The health data from the latest heartbeat of a node with an open link.
 *
 * @param incarnation the incarnation of the node
 * @param overloaded the tasks whose calls wait for a thread on the node
 * @param full the tasks without a free slot on the node
 * @param calls the node's recent direct calls, for each task
 */
public record HealthReport(String incarnation, List<String> overloaded, List<String> full, List<CallCounts> calls) {

    public HealthReport {
        overloaded = List.copyOf(overloaded);
        full = List.copyOf(full);
        calls = List.copyOf(calls);
    }

    /** Returns whether a recent call of the task has succeeded on the node. */
    boolean hasSuccess(String task) {
        return calls.stream().anyMatch(counts -> counts.task().equals(task) && counts.successes() > 0);
    }
}

package org.hatask.internal.cluster;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The evidence against tasks that a node publishes with its {@link NodeMarks}. It changes no routing, and only the status reports it.
 *
 * @param throwing the tasks that have thrown on the node since their last known success
 * @param succeeded the tasks that have succeeded on the node since they began to throw on another member
 * @param notStopping the tasks of which an attempt keeps running on the node long after its stop
 */
public record WorkMarks(List<Throwing> throwing, List<String> succeeded, List<String> notStopping) {

    /** So many different calls are unlikely to be single cases of bad input. */
    public static final int MANY_CALLS = 10;

    public static final WorkMarks NONE = new WorkMarks(List.of(), List.of(), List.of());

    /**
     * The first attempts of one task that have thrown on one node.
     *
     * @param how a phrase that follows the name of the task
     * @param since the time of the first exception, by the clock of the node
     * @param calls the hash codes of the ids of at most {@link #MANY_CALLS} calls or stored tasks
     * @param lasting whether the first exception is at least a minute old, and the last one less than an hour
     */
    public record Throwing(String task, String how, Instant since, List<Integer> calls, boolean lasting) {

        public Throwing {
            Objects.requireNonNull(task);
            Objects.requireNonNull(how);
            Objects.requireNonNull(since);
            calls = List.copyOf(calls);
        }
    }

    public WorkMarks {
        // A stored record may lack a list.
        throwing = throwing == null ? List.of() : List.copyOf(throwing);
        succeeded = succeeded == null ? List.of() : List.copyOf(succeeded);
        notStopping = notStopping == null ? List.of() : List.copyOf(notStopping);
    }

    /** Returns the entry of the task in {@link #throwing}, if there is one. */
    public Stream<Throwing> throwingOf(String task) {
        return throwing.stream().filter(entry -> entry.task().equals(task));
    }

    /** Returns one entry for each task that throws wherever it runs, given the marks of all nodes. */
    public static List<Throwing> throwingEverywhere(Collection<WorkMarks> nodes) {
        return nodes.stream()
                .flatMap(node -> node.throwing.stream().map(Throwing::task))
                .distinct()
                .filter(task -> nodes.stream().noneMatch(node -> node.succeeded.contains(task)))
                .map(task ->
                        nodes.stream().flatMap(node -> node.throwingOf(task)).toList())
                .filter(entries -> entries.stream()
                                .flatMap(entry -> entry.calls().stream())
                                .distinct()
                                .count()
                        >= MANY_CALLS)
                .flatMap(entries -> entries.stream().filter(Throwing::lasting).limit(1))
                .toList();
    }
}

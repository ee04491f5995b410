package org.hatask.campaign.check;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * All that is known after a run.
 *
 * @param processes every process of every node
 * @param unfenced the unfenced log, in its own order
 * @param fenced rows of the register, in the order of their commits
 * @param refusals when living nodes refused all connections
 * @param sessionTimeout of the nodes' ZooKeeper sessions
 * @param epochNanos what monotonic time was in 1970, by the wall clock that stores have and no fault shifts
 * @param health from the end of the faults to full health, or null when that never came
 */
public record History(
        List<ProcessLog> processes,
        List<Append> unfenced,
        List<Row> fenced,
        List<Refusal> refusals,
        Duration sessionTimeout,
        long epochNanos,
        @Nullable Duration health) {

    /**
     * A line of the unfenced log.
     *
     * @param checkedNanos when the mastership was asked for, right before
     * @param process which wrote it
     * @param partition whose master wrote it; empty for the cluster's
     */
    public record Append(long checkedNanos, String process, String id, long epoch, String partition) {}

    /**
     * A committed write.
     *
     * @param partition whose master wrote it; empty for the cluster's
     */
    public record Row(long number, String id, long epoch, String partition, String node) {}

    /** A time in which a living node looked as if its process were gone. */
    public record Refusal(long from, long to) {}

    /** All that had a master; the cluster is the empty one. */
    Set<String> partitions() {
        Set<String> partitions = new TreeSet<>(Set.of(""));
        processes.stream()
                .flatMap(process -> process.events().stream())
                .filter(event -> event.is("begin"))
                .forEach(event -> partitions.add(Event.partition(event.fields().get(1))));
        return partitions;
    }

    /** The same without what the masters of all others did. */
    History of(String partition) {
        return new History(
                processes.stream()
                        .map(process -> new ProcessLog(
                                process.name(),
                                process.events().stream()
                                        .filter(event -> event.concerns(partition))
                                        .toList()))
                        .toList(),
                unfenced.stream()
                        .filter(line -> line.partition().equals(partition))
                        .toList(),
                fenced.stream().filter(row -> row.partition().equals(partition)).toList(),
                // Of the cluster's masters it is written down why they were elected.
                partition.isEmpty() ? List.of() : refusals,
                sessionTimeout,
                epochNanos,
                health);
    }
}

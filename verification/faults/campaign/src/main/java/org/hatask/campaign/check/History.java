package org.hatask.campaign.check;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Contains everything that a campaign recorded.
 *
 * @param processes the events of every process of every node
 * @param unfenced the unfenced log, in file order
 * @param fenced the rows of the register, in commit order
 * @param refusals the periods in which live nodes refused all connections
 * @param sessionTimeout the session timeout of the nodes
 * @param unixEpochNanos the monotonic time that corresponds to 1970 on the stores' wall clock, which no fault shifts
 * @param recoveryTime the time from the end of the faults to full health, or null if the cluster did not recover
 */
public record History(
        List<ProcessLog> processes,
        List<Append> unfenced,
        List<Row> fenced,
        List<Refusal> refusals,
        Duration sessionTimeout,
        long unixEpochNanos,
        @Nullable Duration recoveryTime) {

    /**
     * A line of the unfenced log.
     *
     * @param checkedNanos the time of the mastership check just before the write
     * @param process the process that wrote the line
     * @param partition the writer's partition; empty for the master of the cluster
     */
    public record Append(long checkedNanos, String process, String id, long epoch, String partition) {}

    /**
     * A committed write.
     *
     * @param partition the writer's partition; empty for the master of the cluster
     */
    public record Row(long number, String id, long epoch, String partition, String node) {}

    /** A period in which a live node refused connections and therefore appeared to be dead. */
    public record Refusal(long from, long to) {}

    /** Returns all partitions that had a master. The empty partition stands for the cluster. */
    Set<String> partitions() {
        Set<String> partitions = new TreeSet<>(Set.of(""));
        processes.stream()
                .flatMap(process -> process.events().stream())
                .filter(event -> event.is("begin"))
                .forEach(event -> partitions.add(Event.partition(event.fields().get(1))));
        return partitions;
    }

    /** Returns this history without the actions of the masters of other partitions. */
    History forPartition(String partition) {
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
                // The cluster needs no refusals, because the events record why each of its masters was elected.
                partition.isEmpty() ? List.of() : refusals,
                sessionTimeout,
                unixEpochNanos,
                recoveryTime);
    }
}

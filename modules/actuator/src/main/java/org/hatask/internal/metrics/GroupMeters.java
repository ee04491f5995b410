package org.hatask.internal.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Partition;

/** What this node leads of each group, and how often masters change there. Its monitor guards which groups there are. */
public final class GroupMeters implements MeterBinder, ClusterListener {

    private final Supplier<ClusterView> view;
    private final Mastership mastership;
    private final List<MeterRegistry> registries = new ArrayList<>();
    private final Map<String, LongAdder> changes = new TreeMap<>();

    /**
     * @param view the cluster as it is now
     * @param mastership this node's own
     */
    public GroupMeters(Supplier<ClusterView> view, Mastership mastership) {
        this.view = view;
        this.mastership = mastership;
    }

    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        registries.add(registry);
        changes.forEach((group, counted) -> bind(group, counted, registry));
    }

    @Override
    public synchronized void viewChanged(ClusterView before, ClusterView after) {
        after.assignment().groups().forEach((group, states) -> {
            LongAdder counted = changes.computeIfAbsent(group, added -> {
                LongAdder none = new LongAdder();
                registries.forEach(registry -> bind(added, none, registry));
                return none;
            });
            counted.add(IntStream.range(0, states.size())
                    .filter(number ->
                            isChange(before.assignment().state(new Partition(group, number)), states.get(number)))
                    .count());
        });
    }

    /** As for the cluster's master: the first one is none. */
    private static boolean isChange(PartitionState before, PartitionState after) {
        return before.epoch() != 0 && after.master() != null && !after.master().equals(before.master());
    }

    private void bind(String group, LongAdder counted, MeterRegistry registry) {
        Gauge.builder("ha.group.partitions", () -> countOwnedPartitions(group))
                .description("Partitions of a group that this node leads while its lease certainly holds")
                .tag("group", group)
                .register(registry);
        FunctionCounter.builder("ha.group.master.changes", counted, LongAdder::sum)
                .description("Changes of master in a group that this node has seen, each partition by itself")
                .tag("group", group)
                .register(registry);
    }

    private long countOwnedPartitions(String group) {
        int partitions =
                view.get().assignment().groups().getOrDefault(group, List.of()).size();
        return IntStream.range(0, partitions)
                .filter(number -> mastership.heldEpoch(new Partition(group, number)) != 0)
                .count();
    }
}

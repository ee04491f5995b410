package org.hatask.internal.coordination;

import static org.hatask.internal.cluster.Placements.NO_MASTER;
import static org.hatask.internal.cluster.Placements.placement;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.Placements;
import org.jspecify.annotations.Nullable;

/** The versions of the simulated application, and the rules that must hold between their nodes. */
final class SimulatedVersions {

    static final Placements FIRST = new Placements(
            Map.of(
                    "book", placement("accounts", 0),
                    "load", "imports",
                    "report", "reports",
                    "close", "",
                    "price", NO_MASTER),
            Map.of("accounts", 12, "imports", 1, "reports", 1));

    /** The second and the third version agree with {@link #FIRST}. The other versions conflict with the first. */
    static final List<Placements> ALL = List.of(
            FIRST,
            with("export", "exports", "exports", 1),
            new Placements(Map.of("price", NO_MASTER), Map.of()),
            with("book", placement("accounts", 0), "accounts", 9),
            with("book", placement("accounts", 1), "accounts", 12),
            with("close", "imports", "imports", 1),
            with("close", NO_MASTER, "imports", 1),
            with("price", "reports", "reports", 1));

    /** The highest epoch in which a node of each version was master of each partition. */
    private final Map<Placements, Map<Partition, Long>> used = new HashMap<>();

    private static Placements with(String task, String placement, String group, int partitions) {
        Map<String, String> tasks = new HashMap<>(FIRST.tasks());
        Map<String, Integer> groups = new HashMap<>(FIRST.groups());
        tasks.put(task, placement);
        groups.put(group, partitions);
        return new Placements(tasks, groups);
    }

    /** Returns the partitions of all groups of the version. */
    static List<Partition> partitions(Placements version) {
        return version.groups().keySet().stream()
                .flatMap(group -> partitions(version, group).stream())
                .toList();
    }

    private static List<Partition> partitions(Placements version, String placement) {
        String group = placement.replaceFirst("#.*", "");
        int count = placement.equals(NO_MASTER) ? 0 : version.groups().getOrDefault(group, 1);
        return IntStream.range(0, count)
                .mapToObj(number -> new Partition(group, number))
                .toList();
    }

    /** Returns the partitions on which {@code one} executes a task that {@code other} executes elsewhere. */
    private static List<Partition> disputed(Placements one, Placements other) {
        return one.tasks().entrySet().stream()
                .filter(task -> {
                    String there = other.tasks().get(task.getKey());
                    return there != null
                            && !(there.equals(task.getValue())
                                    && partitions(one, there).equals(partitions(other, there)));
                })
                .flatMap(task -> partitions(one, task.getValue()).stream())
                .toList();
    }

    /** Clears the recorded epochs, because the store has lost its records. */
    void forget() {
        used.clear();
    }

    /**
     * Checks a node that has become master of a partition.
     *
     * @return the rule that is broken, or null
     */
    @Nullable
    String gained(SimulatedNode master, Partition partition, long epoch, List<SimulatedNode> processes) {
        for (SimulatedNode other : processes) {
            for (Partition old : disputed(other.version, master.version)) {
                if (other.mayWrite(old)) {
                    return master.node.id() + " is master of " + partition + " while " + other.node.id()
                            + " of a conflicting version writes for " + old;
                }
            }
            if (epoch < floor(other, partition)) {
                return master.node.id() + " is master of " + partition + " in epoch " + epoch + ", below the floor "
                        + floor(other, partition) + " to which " + other.node.id() + " raises the fence";
            }
        }
        for (Map.Entry<Placements, Map<Partition, Long>> earlier : used.entrySet()) {
            for (Partition old : disputed(earlier.getKey(), master.version)) {
                long frozen = earlier.getValue().getOrDefault(old, -1L);
                if (frozen >= floor(master, old)) {
                    return master.node.id() + " writes while the fence of " + old
                            + " accepts a conflicting version with epoch " + frozen;
                }
            }
        }
        used.computeIfAbsent(master.version, any -> new HashMap<>()).merge(partition, epoch, Math::max);
        return null;
    }

    /**
     * Checks that the floors of a node do not reject a living master.
     *
     * @return the rule that is broken, or null
     */
    static @Nullable String fencesOut(SimulatedNode writer, List<SimulatedNode> processes, Partition partition) {
        for (SimulatedNode master : processes) {
            if (master.mayWrite(partition) && master.epoch(partition) < floor(writer, partition)) {
                return writer.node.id() + " raises the fence of " + partition + " above its master " + master.node.id();
            }
        }
        return null;
    }

    private static long floor(SimulatedNode node, Partition partition) {
        List<Long> floors = node.state.fenceFloors().groups().getOrDefault(partition.group(), List.of());
        return partition.number() < floors.size() ? floors.get(partition.number()) : 0;
    }
}

package org.hatask.internal.cluster;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Who is master of which {@link Partition}, as it stands in one record of the coordination service. All partitions that change hands
 * in the same write get the same epoch, which is higher than any before. Immutable.
 *
 * @param groups by name, the state of each partition in the order of their numbers
 * @param changes by epoch: when and why masters changed; those that still count and the newest
 * @param drained by group: ids of the nodes that are not to lead it, by an operator's order
 * @param revision one more after each write
 */
public record Assignment(
        Map<String, List<PartitionState>> groups,
        SortedMap<Long, EpochChange> changes,
        Map<String, Set<String>> drained,
        long revision) {

    public Assignment {
        Map<String, List<PartitionState>> copy = new TreeMap<>();
        groups.forEach((group, states) -> copy.put(group, List.copyOf(states)));
        groups = Collections.unmodifiableMap(copy);
        changes = Collections.unmodifiableSortedMap(new TreeMap<>(changes));
        drained = Map.copyOf(drained);
    }

    /** Nothing was ever assigned. */
    public static final Assignment NONE = new Assignment(Map.of(), new TreeMap<>(), Map.of(), 0);

    /**
     * A node that leads partitions, for the time of one session: with another one it begins with nothing.
     *
     * @param session from 1, one more with each session of the process
     */
    public record Leader(String nodeId, String incarnation, int session) {

        /** Between the parts of its name, of which none has one. */
        public static final char SEPARATOR = '~';

        public boolean is(Node node) {
            return nodeId.equals(node.id()) && incarnation.equals(node.incarnation());
        }

        /** The name of its record. */
        @Override
        public String toString() {
            return nodeId + SEPARATOR + incarnation + SEPARATOR + session;
        }
    }

    /**
     * Of a partition.
     *
     * @param master null when nobody could be it
     * @param epoch in which it is so
     * @param next to whom the master is to hand it over, or null
     * @param operatorReason why an operator wants it where it is, or where it goes next: it does not move only to spread the work. Null where
     *     none does
     */
    public record PartitionState(
            @Nullable Leader master,
            long epoch,
            @Nullable Leader next,
            @Nullable String operatorReason) {

        /** Never assigned. */
        public static final PartitionState NONE = new PartitionState(null, 0, null, null);

        public PartitionState withNext(@Nullable Leader newNext, @Nullable String newOrder) {
            return new PartitionState(master, epoch, newNext, newOrder);
        }

        /** With a new master. */
        public PartitionState withMaster(@Nullable Leader newMaster, long newEpoch) {
            boolean asOrdered = newMaster != null && newMaster.equals(next);
            return new PartitionState(newMaster, newEpoch, null, asOrdered ? operatorReason : null);
        }
    }

    /**
     * @param at by the clock of the node that wrote it; for display only
     */
    public record EpochChange(Instant at, String cause) {}

    /** Of a partition that may not be there. */
    public PartitionState state(Partition partition) {
        List<PartitionState> states = groups.getOrDefault(partition.group(), List.of());
        return partition.number() < states.size() ? states.get(partition.number()) : PartitionState.NONE;
    }

    /** The newest epoch, 0 before the first. */
    public long lastEpoch() {
        return changes.isEmpty() ? 0 : changes.lastKey();
    }

    /** Whether it was written after the other: also where that was lost, as epochs never come back. */
    public boolean isNewerThan(Assignment other) {
        return lastEpoch() != other.lastEpoch() ? lastEpoch() > other.lastEpoch() : revision > other.revision;
    }

    /** All that are named as master or next. */
    public Set<Leader> leaders() {
        Set<Leader> leaders = new HashSet<>();
        for (List<PartitionState> states : groups.values()) {
            for (PartitionState state : states) {
                if (state.master() != null) {
                    leaders.add(state.master());
                }
                if (state.next() != null) {
                    leaders.add(state.next());
                }
            }
        }
        return leaders;
    }

    /** The partitions of which it is master. */
    public List<Partition> partitionsOf(Leader leader) {
        List<Partition> led = new ArrayList<>();
        groups.forEach((group, states) -> {
            for (int number = 0; number < states.size(); number++) {
                if (leader.equals(states.get(number).master())) {
                    led.add(new Partition(group, number));
                }
            }
        });
        return led;
    }

    /** The next one, in which other nodes are drained. */
    public Assignment withDrained(Map<String, Set<String>> newDrained) {
        return new Assignment(groups, changes, newDrained, revision + 1);
    }

    public boolean isDrained(String group, String nodeId) {
        return drained.getOrDefault(group, Set.of()).contains(nodeId);
    }

    /** The next one, in which nobody else is master. */
    public Assignment with(Map<String, List<PartitionState>> newGroups) {
        return new Assignment(newGroups, changes, drained, revision + 1);
    }

    /**
     * The next one.
     *
     * @param newest what was changed in {@code newGroups}, under the epoch that it has there
     */
    public Assignment with(Map<String, List<PartitionState>> newGroups, long newEpoch, EpochChange newest) {
        SortedMap<Long, EpochChange> counting = new TreeMap<>(changes);
        counting.put(newEpoch, newest);
        Set<Long> epochs = new HashSet<>();
        newGroups.values().forEach(states -> states.forEach(state -> epochs.add(state.epoch())));
        long last = counting.lastKey();
        counting.keySet().removeIf(epoch -> epoch != last && !epochs.contains(epoch));
        return new Assignment(newGroups, counting, drained, revision + 1);
    }
}

package org.hatask.internal.cluster;

import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Names the master of every {@link Partition}. A group of MASTER tasks has masters of its own, apart from the master of the cluster, so
 * that the work spreads over the nodes. The coordination store holds the assignment in one record. All partitions that get a new master in
 * the same write share one epoch, a number that is higher than all earlier epochs and lets the database reject the writes of an earlier
 * master. Immutable.
 *
 * @param groups the states of each group's partitions, by group name and indexed by partition number
 * @param changes when and why masters changed, by epoch; contains the epochs that are still in use, and the newest epoch
 * @param drained the ids of the nodes that an operator has drained for a group, by group name
 * @param revision increases by one with each write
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

    /** The assignment before the first write. */
    public static final Assignment NONE = new Assignment(Map.of(), new TreeMap<>(), Map.of(), 0);

    /**
     * Identifies one registration of a node as a possible master of partitions. A leader does not have to be master of any partition yet. A
     * node that registers again, for example with a new session, starts without partitions.
     *
     * @param session counts the registrations of the process, starting at 1; not the id of a store session
     */
    public record Leader(String nodeId, String incarnation, int session) {

        /** Separates the parts of the name. No part contains this character. */
        public static final char SEPARATOR = '~';

        public boolean is(Node node) {
            return nodeId.equals(node.id()) && incarnation.equals(node.incarnation());
        }

        /** Returns the name of the leader's record in the store. */
        @Override
        public String toString() {
            return nodeId + SEPARATOR + incarnation + SEPARATOR + session;
        }
    }

    /**
     * The master and the planned move of one partition.
     *
     * @param master the current master, or null if no node was available
     * @param epoch the epoch in which the master was assigned
     * @param next the node to which the master must hand the partition over, or null
     * @param operatorReason describes the operator command that placed the partition, or null. A partition with a reason is not moved for
     *     load balancing
     */
    public record PartitionState(
            @Nullable Leader master,
            long epoch,
            @Nullable Leader next,
            @Nullable String operatorReason) {

        /** The state of a partition that was never assigned. */
        public static final PartitionState NONE = new PartitionState(null, 0, null, null);

        public PartitionState withNext(@Nullable Leader newNext, @Nullable String newReason) {
            return new PartitionState(master, epoch, newNext, newReason);
        }

        /** Returns the state with a new master. The operator's reason is kept only if the planned successor becomes master. */
        public PartitionState withMaster(@Nullable Leader newMaster, long newEpoch) {
            boolean isPlannedSuccessor = newMaster != null && newMaster.equals(next);
            return new PartitionState(newMaster, newEpoch, null, isPlannedSuccessor ? operatorReason : null);
        }
    }

    /**
     * Describes the write that started an epoch.
     *
     * @param at the time on the writing node's clock; for display only
     */
    public record EpochChange(Instant at, String cause) {}

    /** Returns the state of a partition, or {@link PartitionState#NONE} if the partition is unknown. */
    public PartitionState state(Partition partition) {
        List<PartitionState> states = groups.getOrDefault(partition.group(), List.of());
        return partition.number() < states.size() ? states.get(partition.number()) : PartitionState.NONE;
    }

    /** Returns the newest epoch, or 0 before the first epoch. */
    public long lastEpoch() {
        return changes.isEmpty() ? 0 : changes.lastKey();
    }

    /** Returns whether this assignment was written later. Epochs are compared first, because revisions restart if the store loses data. */
    public boolean isNewerThan(Assignment other) {
        return lastEpoch() != other.lastEpoch() ? lastEpoch() > other.lastEpoch() : revision > other.revision;
    }

    /** Returns all current masters and planned successors. */
    public Set<Leader> leaders() {
        return groups.values().stream()
                .flatMap(List::stream)
                .flatMap(state -> Stream.of(state.master(), state.next()))
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    /** Returns the partitions of which the leader is master. */
    public List<Partition> partitionsOf(Leader leader) {
        return partitions()
                .filter(partition -> leader.equals(state(partition).master()))
                .toList();
    }

    /** Returns the masters that differ from those of the earlier assignment. */
    public Map<Partition, Leader> newMastersSince(Assignment earlier) {
        Map<Partition, Leader> masters = new HashMap<>();
        partitions().forEach(partition -> {
            Leader master = state(partition).master();
            if (master != null && !master.equals(earlier.state(partition).master())) {
                masters.put(partition, master);
            }
        });
        return masters;
    }

    private Stream<Partition> partitions() {
        return groups.entrySet().stream()
                .flatMap(group -> IntStream.range(0, group.getValue().size())
                        .mapToObj(number -> new Partition(group.getKey(), number)));
    }

    /** Returns the next revision, with a new set of drained nodes. */
    public Assignment withDrained(Map<String, Set<String>> newDrained) {
        return new Assignment(groups, changes, newDrained, revision + 1);
    }

    public boolean isDrained(String group, String nodeId) {
        return drained.getOrDefault(group, Set.of()).contains(nodeId);
    }

    /** Returns the next revision, for a change that leaves all masters in place. */
    public Assignment with(Map<String, List<PartitionState>> newGroups) {
        return new Assignment(newGroups, changes, drained, revision + 1);
    }

    /**
     * Returns the next revision, for a change of masters.
     *
     * @param newEpoch the epoch of the partitions that have a new master in {@code newGroups}
     * @param newest describes that change
     */
    public Assignment with(Map<String, List<PartitionState>> newGroups, long newEpoch, EpochChange newest) {
        SortedMap<Long, EpochChange> relevant = new TreeMap<>(changes);
        relevant.put(newEpoch, newest);
        Set<Long> epochs = new HashSet<>();
        newGroups.values().forEach(states -> states.forEach(state -> epochs.add(state.epoch())));
        long last = relevant.lastKey();
        relevant.keySet().removeIf(epoch -> epoch != last && !epochs.contains(epoch));
        return new Assignment(newGroups, relevant, drained, revision + 1);
    }
}

package org.hatask.internal.coordination.groups;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.EpochChange;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.store.RecordCodec;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the store's records for groups: the {@link Assignment}, and the {@link Registration} of each possible master (leader).
 * The format is compact, because every node reads one record with thousands of partitions.
 */
final class GroupRecordCodec {

    private static final int NO_MASTER = -1;

    private GroupRecordCodec() {}

    /**
     * The stored form of an {@link Assignment}, which contains the name of each leader only once.
     *
     * @param leaders the names of the leaders
     * @param groups the groups by name
     */
    private record StoredAssignment(
            Long revision,
            List<String> leaders,
            Map<String, StoredGroup> groups,
            TreeMap<Long, EpochChange> changes,
            @Nullable Map<String, Set<String>> drained) {}

    /**
     * The stored form of one group.
     *
     * @param masters the index of each partition's master in the list of leaders
     * @param epochs the epoch of each partition
     * @param next the index of the planned successor, for the partitions that have one
     * @param orders the operator's reason, for the partitions that an operator has placed
     */
    private record StoredGroup(
            int[] masters,
            long[] epochs,
            @Nullable Map<Integer, Integer> next,
            @Nullable Map<Integer, String> orders) {}

    static byte[] write(Assignment assignment) {
        List<Leader> leaders = List.copyOf(assignment.leaders());
        Map<Leader, Integer> indexes = new HashMap<>();
        leaders.forEach(leader -> indexes.put(leader, indexes.size()));
        Map<String, StoredGroup> groups = new TreeMap<>();
        assignment.groups().forEach((group, states) -> groups.put(group, write(states, indexes)));
        return RecordCodec.write(new StoredAssignment(
                assignment.revision(),
                leaders.stream().map(Leader::toString).toList(),
                groups,
                new TreeMap<>(assignment.changes()),
                assignment.drained().isEmpty() ? null : assignment.drained()));
    }

    private static StoredGroup write(List<PartitionState> states, Map<Leader, Integer> indexes) {
        int[] masters = new int[states.size()];
        long[] epochs = new long[states.size()];
        Map<Integer, Integer> next = new TreeMap<>();
        Map<Integer, String> orders = new TreeMap<>();
        for (int number = 0; number < masters.length; number++) {
            PartitionState state = states.get(number);
            masters[number] = state.master() == null ? NO_MASTER : Objects.requireNonNull(indexes.get(state.master()));
            epochs[number] = state.epoch();
            if (state.next() != null) {
                next.put(number, indexes.get(state.next()));
            }
            if (state.operatorReason() != null) {
                orders.put(number, state.operatorReason());
            }
        }
        return new StoredGroup(masters, epochs, next.isEmpty() ? null : next, orders.isEmpty() ? null : orders);
    }

    /** Reads an assignment. Returns empty if the record is invalid. */
    static Optional<Assignment> read(byte[] json) {
        return RecordCodec.read(json, StoredAssignment.class).flatMap(written -> {
            try {
                return Optional.of(read(written));
            } catch (IllegalArgumentException | IndexOutOfBoundsException | NullPointerException e) {
                return Optional.empty();
            }
        });
    }

    /** Converts the stored form. Missing or invalid parts cause one of the exceptions that the caller catches. */
    private static Assignment read(StoredAssignment written) {
        List<Leader> leaders = written.leaders().stream()
                .map(name -> parseLeader(name).orElseThrow(IllegalArgumentException::new))
                .toList();
        Map<String, List<PartitionState>> groups = new TreeMap<>();
        written.groups().forEach((group, states) -> groups.put(group, read(states, leaders)));
        for (EpochChange change : written.changes().values()) {
            Objects.requireNonNull(change.at());
            Objects.requireNonNull(change.cause());
        }
        return new Assignment(
                groups,
                written.changes(),
                written.drained() == null ? Map.of() : written.drained(),
                written.revision());
    }

    private static List<PartitionState> read(StoredGroup group, List<Leader> leaders) {
        int[] masters = group.masters();
        long[] epochs = group.epochs();
        if (masters.length != epochs.length || masters.length > Partition.MAX_COUNT) {
            throw new IllegalArgumentException();
        }
        Map<Integer, Integer> next = group.next() == null ? Map.of() : group.next();
        Map<Integer, String> orders = group.orders() == null ? Map.of() : group.orders();
        List<PartitionState> states = new ArrayList<>();
        for (int number = 0; number < masters.length; number++) {
            Integer successor = next.get(number);
            states.add(new PartitionState(
                    masters[number] == NO_MASTER ? null : leaders.get(masters[number]),
                    epochs[number],
                    successor == null ? null : leaders.get(successor),
                    orders.get(number)));
        }
        return states;
    }

    static Optional<Leader> parseLeader(String name) {
        String[] parts = name.split(String.valueOf(Leader.SEPARATOR), -1);
        boolean isValid = parts.length == 3
                && RecordCodec.isValidName(parts[0])
                && RecordCodec.isValidName(parts[1])
                && parts[2].matches("[1-9][0-9]{0,8}");
        return isValid ? Optional.of(new Leader(parts[0], parts[1], Integer.parseInt(parts[2]))) : Optional.empty();
    }

    /**
     * The content of a leader's registration record.
     *
     * @param groups the groups that the node declares, with their partition counts
     */
    private record StoredRegistration(@Nullable Map<String, @Nullable Integer> groups) {}

    static byte[] write(Map<String, Integer> groups) {
        return RecordCodec.write(new StoredRegistration(new TreeMap<>(groups)));
    }

    static Map<String, Integer> readGroups(byte[] json) {
        Map<String, Integer> groups = new TreeMap<>();
        RecordCodec.read(json, StoredRegistration.class)
                .map(StoredRegistration::groups)
                .ifPresent(known -> known.forEach((group, size) -> {
                    if (size != null && size > 0 && size <= Partition.MAX_COUNT) {
                        groups.put(group, size);
                    }
                }));
        return groups;
    }
}

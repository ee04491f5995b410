package org.hatask.internal.coordination.groups;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.text.Phrases;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next {@link Assignment} from the current assignment and the candidates: the nodes that are registered as possible masters of
 * partitions, each identified by a {@link Leader}. For a planned move the assignment only names a successor, and the master hands over when
 * its tasks have finished. A partition only moves for these reasons:
 *
 * <ol>
 *   <li>A partition without a living master gets a master immediately.
 *   <li>A partition is handed over if an operator has requested the move, or if the master may no longer lead the partition.
 *   <li>A node with more than its share hands over the surplus, a few partitions at a time.
 * </ol>
 *
 * <p>A node's load is its number of partitions in a balancing pool. Each partitioned group is a pool of its own, and all groups with a
 * single partition share one pool. An instance computes one result and is then discarded.
 */
final class PartitionAllocator {

    /** The maximum number of partitions in a balancing pool that are moved at the same time for load balancing. */
    static final int MAX_CONCURRENT_MOVES = 8;

    /** The name of the balancing pool that all groups with a single partition share. */
    private static final String SHARED_POOL = "";

    private final Assignment current;
    private final Map<Leader, GroupCandidate> candidatesByLeader;
    private final Map<String, List<PartitionState>> groups = new TreeMap<>();

    /** The number of partitions of each leader after the planned moves, by balancing pool: a group name or {@link #SHARED_POOL}. */
    private final Map<String, Map<Leader, Integer>> loads = new HashMap<>();

    /** Why masters change, for the history. Empty as long as no master changes. */
    private final Set<String> causes = new TreeSet<>();
    /** The epoch of every partition that gets a new master. */
    private final long epoch;

    /**
     * @param candidates all registered nodes; a leader in {@code current} that is not a candidate must be confirmed as gone
     * @param firstEpoch the lowest epoch that a new master may get
     */
    PartitionAllocator(Assignment current, Collection<GroupCandidate> candidates, long firstEpoch) {
        this.current = current;
        this.epoch = Math.max(current.lastEpoch() + 1, firstEpoch);
        this.candidatesByLeader =
                candidates.stream().collect(Collectors.toMap(GroupCandidate::leader, candidate -> candidate));
        current.groups().forEach((group, states) -> groups.put(group, new ArrayList<>(states)));
    }

    private void countLoads() {
        groups.forEach((group, states) -> states.forEach(state -> addLoad(group, target(state), 1)));
        candidatesByLeader.values().stream()
                .filter(GroupCandidate::isClusterMaster)
                .forEach(candidate -> loads.computeIfAbsent(SHARED_POOL, any -> new HashMap<>())
                        .merge(candidate.leader(), 1, Integer::sum));
    }

    /** Returns the assignment to write, or the current instance if nothing has to change. */
    Assignment next(Instant at) {
        adaptGroups();
        countLoads();
        groups.forEach((group, states) -> states.replaceAll(state -> withMaster(group, state)));
        groups.forEach((group, states) -> states.replaceAll(state -> withSuccessor(group, state)));
        Set<String> pools = new TreeSet<>();
        groups.keySet().forEach(group -> pools.add(poolOf(group)));
        pools.forEach(this::balance);
        if (groups.equals(current.groups())) {
            return current;
        }
        return causes.isEmpty() ? current.with(groups) : changed(Phrases.list(causes), at);
    }

    /**
     * Returns the assignment after a master has drained the given partitions. Each partition goes to the planned successor, or else to the
     * least loaded node. If no other node is available, the master keeps the partition in a new epoch.
     *
     * @param leaves whether the master is leaving, and must therefore not get the partitions back
     */
    Assignment handOver(Collection<Partition> partitions, Leader master, boolean leaves, Instant at) {
        countLoads();
        for (Partition partition : partitions) {
            List<PartitionState> states = Objects.requireNonNull(groups.get(partition.group()));
            PartitionState state = states.get(partition.number());
            boolean hasSuccessor = state.next() != null && isValidSuccessor(partition.group(), state.next());
            if (state.operatorReason() != null) {
                causes.add(state.operatorReason());
            }
            Leader successor = hasSuccessor ? state.next() : leastLoaded(partition.group(), master);
            Leader next = successor == null && !leaves ? master : successor;
            states.set(partition.number(), moveLoad(partition.group(), state, state.withMaster(next, epoch)));
        }
        return changed(master.nodeId() + " handed over" + (causes.isEmpty() ? "" : ": " + Phrases.list(causes)), at);
    }

    private Assignment changed(String cause, Instant at) {
        return current.with(groups, epoch, new Assignment.EpochChange(at, cause));
    }

    /**
     * Adds, resizes and removes groups to match the living candidates. The {@link DeclarationGate} admits only one partition count per
     * group at a time.
     */
    private void adaptGroups() {
        Map<String, TreeSet<Integer>> sizes = new TreeMap<>();
        candidatesByLeader
                .values()
                .forEach(candidate -> candidate
                        .groups()
                        .forEach((group, size) -> sizes.computeIfAbsent(group, any -> new TreeSet<>())
                                .add(size)));
        groups.keySet().retainAll(sizes.keySet());
        sizes.forEach((group, declared) -> {
            List<PartitionState> states = groups.get(group);
            if (states == null || !declared.contains(states.size())) {
                groups.put(group, new ArrayList<>(Collections.nCopies(declared.first(), PartitionState.NONE)));
            }
        });
    }

    private String poolOf(String group) {
        return size(group) == 1 ? SHARED_POOL : group;
    }

    private int size(String group) {
        return Objects.requireNonNull(groups.get(group)).size();
    }

    private static @Nullable Leader target(PartitionState state) {
        return state.next() != null ? state.next() : state.master();
    }

    private void addLoad(String group, @Nullable Leader leader, int delta) {
        if (leader != null) {
            loads.computeIfAbsent(poolOf(group), any -> new HashMap<>()).merge(leader, delta, Integer::sum);
        }
    }

    private int load(String pool, GroupCandidate candidate) {
        return loads.getOrDefault(pool, Map.of()).getOrDefault(candidate.leader(), 0);
    }

    private PartitionState moveLoad(String group, PartitionState before, PartitionState after) {
        addLoad(group, target(before), -1);
        addLoad(group, target(after), 1);
        return after;
    }

    /** Returns whether a planned successor is still valid. A move can wait long for a task, and the successor may leave or be drained. */
    private boolean isValidSuccessor(String group, Leader successor) {
        GroupCandidate candidate = candidatesByLeader.get(successor);
        return candidate != null && !candidate.mustLeave(group, size(group));
    }

    /** Cancels an invalid planned move, and replaces a master that is missing or no longer registered. */
    private PartitionState withMaster(String group, PartitionState state) {
        Leader next = state.next();
        PartitionState known = next == null || isValidSuccessor(group, next)
                ? state
                : moveLoad(group, state, state.withNext(null, null));
        Leader master = known.master();
        if (master != null && candidatesByLeader.containsKey(master)) {
            return known;
        }
        Leader successor = known.next() != null ? known.next() : leastLoaded(group, null);
        if (successor == null && master == null) {
            return known;
        }
        causes.add(master == null ? "there was no master" : master.nodeId() + " is gone");
        return moveLoad(group, known, known.withMaster(successor, epoch));
    }

    /**
     * Returns the assignment with a move that an operator has requested.
     *
     * @param node the id of the new master, or null for any other node
     * @param operatorReason describes the command, for the history
     * @return the next assignment, or null if no suitable node exists
     */
    @Nullable
    Assignment move(Partition partition, @Nullable String node, String operatorReason) {
        countLoads();
        String group = partition.group();
        List<PartitionState> states = Objects.requireNonNull(groups.get(group));
        PartitionState state = states.get(partition.number());
        Leader next = node == null
                ? leastLoaded(group, state.master())
                : candidatesByLeader.values().stream()
                        .filter(candidate -> candidate.leader().nodeId().equals(node)
                                && candidate.mayBecomeMaster(group, states.size()))
                        .map(GroupCandidate::leader)
                        .findFirst()
                        .orElse(null);
        if (next == null) {
            return null;
        }
        states.set(partition.number(), state.withNext(next.equals(state.master()) ? null : next, operatorReason));
        return current.with(groups);
    }

    /** Returns whether any node other than the given one could lead the group. */
    boolean canAnotherNodeBecomeMaster(String group, String nodeId) {
        return candidatesByLeader.values().stream()
                .anyMatch(candidate ->
                        !candidate.leader().nodeId().equals(nodeId) && candidate.mayBecomeMaster(group, size(group)));
    }

    /** Plans a move if the master must give up the partition. */
    private PartitionState withSuccessor(String group, PartitionState state) {
        Leader master = state.master();
        GroupCandidate candidate = master == null ? null : candidatesByLeader.get(master);
        if (candidate == null || state.next() != null || !candidate.mustLeave(group, size(group))) {
            return state;
        }
        Leader successor = leastLoaded(group, master);
        return successor == null ? state : moveLoad(group, state, state.withNext(successor, null));
    }

    /** Returns the node that would have the lowest load relative to its weight after receiving one more partition. */
    private @Nullable Leader leastLoaded(String group, @Nullable Leader excluded) {
        String pool = poolOf(group);
        return candidatesByLeader.values().stream()
                .filter(candidate ->
                        !candidate.leader().equals(excluded) && candidate.mayBecomeMaster(group, size(group)))
                .min(Comparator.comparing((GroupCandidate candidate) ->
                                candidate.avoidedGroups().contains(group))
                        .thenComparingDouble(candidate -> (load(pool, candidate) + 1.0) / candidate.weight())
                        .thenComparing(candidate -> candidate.leader().nodeId()))
                .map(GroupCandidate::leader)
                .orElse(null);
    }

    private void balance(String pool) {
        List<String> poolGroups = groups.keySet().stream()
                .filter(group -> poolOf(group).equals(pool))
                .toList();
        long moving = poolGroups.stream()
                .flatMap(group -> groups.getOrDefault(group, List.of()).stream())
                .filter(state -> state.next() != null)
                .count();
        while (moving < MAX_CONCURRENT_MOVES && moveOne(pool, poolGroups)) {
            moving++;
        }
    }

    /** Plans one move from a node with a high relative load to a node with a low one, if the move improves the balance. */
    private boolean moveOne(String pool, List<String> poolGroups) {
        List<GroupCandidate> byLoad = candidatesByLeader.values().stream()
                .sorted(Comparator.<GroupCandidate>comparingDouble(
                                candidate -> (double) load(pool, candidate) / candidate.weight())
                        .thenComparing(candidate -> candidate.leader().nodeId()))
                .toList();
        for (int index = byLoad.size() - 1; index > 0; index--) {
            GroupCandidate from = byLoad.get(index);
            for (GroupCandidate to : byLoad) {
                // Compares load(from) / weight(from) with (load(to) + 1) / weight(to), without dividing.
                boolean improvesBalance = (long) load(pool, from) * to.weight() > (load(pool, to) + 1L) * from.weight();
                for (String group : improvesBalance ? poolGroups : List.<String>of()) {
                    if (to.mayBecomeMaster(group, size(group))
                            && !to.avoidedGroups().contains(group)
                            && moveOne(group, from.leader(), to.leader())) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /** Plans to move the partition that the source node has received most recently. */
    private boolean moveOne(String group, Leader from, Leader to) {
        List<PartitionState> states = Objects.requireNonNull(groups.get(group));
        int newest = -1;
        for (int number = 0; number < states.size(); number++) {
            PartitionState state = states.get(number);
            boolean movable = from.equals(state.master()) && state.next() == null && state.operatorReason() == null;
            if (movable && (newest < 0 || state.epoch() >= states.get(newest).epoch())) {
                newest = number;
            }
        }
        if (newest >= 0) {
            PartitionState state = states.get(newest);
            states.set(newest, moveLoad(group, state, state.withNext(to, null)));
        }
        return newest >= 0;
    }
}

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
import org.jspecify.annotations.Nullable;

/**
 * Decides who is to be master of which partition, from what is so now and who could be it:
 *
 * <ol>
 *   <li>what has no master, or one that is gone, gets one at once;
 *   <li>what an operator wants elsewhere, or has a master that may not lead it any more, is to be handed over;
 *   <li>a node that has more than its share hands over what is too much, a few partitions at a time.
 * </ol>
 *
 * <p>Each group with keys is spread by itself; those without are spread together. Nothing moves but for these reasons. Used once.
 */
final class PartitionAllocator {

    /** So many partitions of a group are handed over at the same time to spread the work. */
    static final int MAX_CONCURRENT_MOVES = 8;

    /** What groups without keys are spread as. */
    private static final String TOGETHER = "";

    private final Assignment now;
    private final Map<Leader, GroupCandidate> present;
    private final Map<String, List<PartitionState>> groups = new TreeMap<>();

    /** By name of a group with keys, or {@link #TOGETHER}: what each is to lead. */
    private final Map<String, Map<Leader, Integer>> loads = new HashMap<>();

    private final Set<String> causes = new TreeSet<>();
    private final long epoch;

    /**
     * @param candidates all that are there; who is named in {@code now} and is none of them is certainly gone
     * @param firstEpoch that a new master may have
     */
    PartitionAllocator(Assignment now, Collection<GroupCandidate> candidates, long firstEpoch) {
        this.now = now;
        this.epoch = Math.max(now.lastEpoch() + 1, firstEpoch);
        this.present = candidates.stream().collect(Collectors.toMap(GroupCandidate::leader, candidate -> candidate));
        now.groups().forEach((group, states) -> groups.put(group, new ArrayList<>(states)));
    }

    private void countLoads() {
        groups.forEach((group, states) -> states.forEach(state -> count(group, target(state), 1)));
        present.values().stream().filter(GroupCandidate::leadsCluster).forEach(candidate -> loads.computeIfAbsent(
                        TOGETHER, any -> new HashMap<>())
                .merge(candidate.leader(), 1, Integer::sum));
    }

    /** What is to be written, which is {@code now} itself when nothing is to change. */
    Assignment next(Instant at) {
        adaptGroups();
        countLoads();
        groups.forEach((group, states) -> states.replaceAll(state -> withMaster(group, state)));
        groups.forEach((group, states) -> states.replaceAll(state -> withHeir(group, state)));
        Set<String> spreads = new TreeSet<>();
        groups.keySet().forEach(group -> spreads.add(spreadAs(group)));
        spreads.forEach(this::spread);
        if (groups.equals(now.groups())) {
            return now;
        }
        return causes.isEmpty() ? now.with(groups) : changed(String.join(", ", causes), at);
    }

    /**
     * What is to be written when a master gives partitions away in which nothing runs any more: to whom it was told, or who has the
     * least to do, or itself when there is nobody else.
     *
     * @param leaves whether it is not to have them again
     */
    Assignment handOver(Collection<Partition> partitions, Leader master, boolean leaves, Instant at) {
        countLoads();
        for (Partition partition : partitions) {
            List<PartitionState> states = Objects.requireNonNull(groups.get(partition.group()));
            PartitionState state = states.get(partition.number());
            boolean named = state.next() != null && mayInherit(partition.group(), state.next());
            if (state.operatorReason() != null) {
                causes.add(state.operatorReason());
            }
            Leader heir = named ? state.next() : lightest(partition.group(), master);
            Leader next = heir == null && !leaves ? master : heir;
            states.set(partition.number(), change(partition.group(), state, state.withMaster(next, epoch)));
        }
        return changed(
                "hand-over by " + master.nodeId() + (causes.isEmpty() ? "" : ": " + String.join(", ", causes)), at);
    }

    private Assignment changed(String cause, Instant at) {
        return now.with(groups, epoch, new Assignment.EpochChange(at, cause));
    }

    /** Adds, resizes and removes groups to match the living candidates. The {@link DeclarationGate} admits one count at a time. */
    private void adaptGroups() {
        Map<String, TreeSet<Integer>> sizes = new TreeMap<>();
        present.values().forEach(candidate -> candidate.groups().forEach((group, size) -> sizes.computeIfAbsent(
                        group, any -> new TreeSet<>())
                .add(size)));
        groups.keySet().retainAll(sizes.keySet());
        sizes.forEach((group, declared) -> {
            List<PartitionState> states = groups.get(group);
            if (states == null || !declared.contains(states.size())) {
                groups.put(group, new ArrayList<>(Collections.nCopies(declared.first(), PartitionState.NONE)));
            }
        });
    }

    private String spreadAs(String group) {
        return size(group) == 1 ? TOGETHER : group;
    }

    private int size(String group) {
        return Objects.requireNonNull(groups.get(group)).size();
    }

    private static @Nullable Leader target(PartitionState state) {
        return state.next() != null ? state.next() : state.master();
    }

    private void count(String group, @Nullable Leader leader, int more) {
        if (leader != null) {
            loads.computeIfAbsent(spreadAs(group), any -> new HashMap<>()).merge(leader, more, Integer::sum);
        }
    }

    private int load(String spread, GroupCandidate candidate) {
        return loads.getOrDefault(spread, Map.of()).getOrDefault(candidate.leader(), 0);
    }

    private PartitionState change(String group, PartitionState before, PartitionState after) {
        count(group, target(before), -1);
        count(group, target(after), 1);
        return after;
    }

    /** A move may wait long for a task, while its heir goes or is drained. */
    private boolean mayInherit(String group, Leader heir) {
        GroupCandidate candidate = present.get(heir);
        return candidate != null && !candidate.mustLeave(group, size(group));
    }

    private PartitionState withMaster(String group, PartitionState state) {
        Leader next = state.next();
        PartitionState known =
                next == null || mayInherit(group, next) ? state : change(group, state, state.withNext(null, null));
        Leader master = known.master();
        if (master != null && present.containsKey(master)) {
            return known;
        }
        Leader heir = known.next() != null ? known.next() : lightest(group, null);
        if (heir == null && master == null) {
            return known;
        }
        causes.add(master == null ? "there was no master" : master.nodeId() + " is gone");
        return change(group, known, known.withMaster(heir, epoch));
    }

    /**
     * What is to be written when an operator wants another master.
     *
     * @param node who is to be it; null for anybody else
     * @param order why, for people
     * @return null when nobody could be it
     */
    @Nullable
    Assignment move(Partition partition, @Nullable String node, String order) {
        countLoads();
        String group = partition.group();
        List<PartitionState> states = Objects.requireNonNull(groups.get(group));
        PartitionState state = states.get(partition.number());
        Leader next = node == null
                ? lightest(group, state.master())
                : present.values().stream()
                        .filter(candidate ->
                                candidate.leader().nodeId().equals(node) && candidate.mayLead(group, states.size()))
                        .map(GroupCandidate::leader)
                        .findFirst()
                        .orElse(null);
        if (next == null) {
            return null;
        }
        states.set(partition.number(), state.withNext(next.equals(state.master()) ? null : next, order));
        return now.with(groups);
    }

    /** Whether a node other than this one could lead the group. */
    boolean canAnotherNodeLead(String group, String nodeId) {
        return present.values().stream()
                .anyMatch(candidate ->
                        !candidate.leader().nodeId().equals(nodeId) && candidate.mayLead(group, size(group)));
    }

    private PartitionState withHeir(String group, PartitionState state) {
        Leader master = state.master();
        GroupCandidate candidate = master == null ? null : present.get(master);
        if (candidate == null || state.next() != null || !candidate.mustLeave(group, size(group))) {
            return state;
        }
        Leader heir = lightest(group, master);
        return heir == null ? state : change(group, state, state.withNext(heir, null));
    }

    /** Who has the least to do for its weight, with one more. */
    private @Nullable Leader lightest(String group, @Nullable Leader but) {
        String spread = spreadAs(group);
        return present.values().stream()
                .filter(candidate -> !candidate.leader().equals(but) && candidate.mayLead(group, size(group)))
                .min(Comparator.<GroupCandidate>comparingDouble(
                                candidate -> (load(spread, candidate) + 1.0) / candidate.weight())
                        .thenComparing(candidate -> candidate.leader().nodeId()))
                .map(GroupCandidate::leader)
                .orElse(null);
    }

    private void spread(String spread) {
        List<String> members = groups.keySet().stream()
                .filter(group -> spreadAs(group).equals(spread))
                .toList();
        long moving = members.stream()
                .flatMap(group -> groups.getOrDefault(group, List.of()).stream())
                .filter(state -> state.next() != null)
                .count();
        while (moving < MAX_CONCURRENT_MOVES && moveOne(spread, members)) {
            moving++;
        }
    }

    /** From who has the most for its weight to who has the least, if that is better for both. */
    private boolean moveOne(String spread, List<String> members) {
        List<GroupCandidate> byLoad = present.values().stream()
                .sorted(Comparator.<GroupCandidate>comparingDouble(
                                candidate -> (double) load(spread, candidate) / candidate.weight())
                        .thenComparing(candidate -> candidate.leader().nodeId()))
                .toList();
        for (int most = byLoad.size() - 1; most > 0; most--) {
            GroupCandidate from = byLoad.get(most);
            for (GroupCandidate to : byLoad) {
                boolean better = (long) load(spread, from) * to.weight() > (load(spread, to) + 1L) * from.weight();
                for (String group : better ? members : List.<String>of()) {
                    if (to.mayLead(group, size(group)) && moveOne(group, from.leader(), to.leader())) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /** The one that has been there for the shortest time. */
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
            states.set(newest, change(group, state, state.withNext(to, null)));
        }
        return newest >= 0;
    }
}

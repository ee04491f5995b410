package org.hatask.internal.durable.claim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.StoredSettings;
import org.hatask.internal.durable.flow.LimitUsage;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.health.Verdict;

/**
 * Decides which names the next claim requests, and how many tasks. The <em>capacity</em> of a name is the number of its tasks that this
 * node can use: its free slots and its prefetch. The planner has no thread and does no I/O. The thread of the {@link TaskPoller} owns it.
 */
final class ClaimPlanner {

    /** One claim can fill a run. */
    private static final int MAX_CLAIM_SIZE = StoredSettings.MAX_BULK;

    /** After this many claims by priority, one claim first takes the overdue tasks, so that low priorities get starts too. */
    private static final int CLAIMS_BY_PRIORITY = 4;

    /**
     * The pending names that a claim requests. A claim may return any mix of its names, so their least capacity limits its size. Other
     * names join the claim unless they would make it smaller, so that their priorities count.
     */
    enum Selection {
        /** The names with the most capacity, unless those are all names. */
        LARGEST,
        /** All names that have capacity. */
        ALL
    }

    /**
     * Describes a name that this node may execute.
     *
     * @param freeSlots how many more tasks could start at once; negative if tasks wait for a slot
     * @param prefetch how many further tasks the name could start soon, by its recent speed
     * @param mayWait whether the declaration of the task allows it to wait for a slot
     * @param fillsSharedSlots whether the tasks that could start would leave no shared slot for another name
     * @param limits the limits in the cluster that apply to the name
     * @param verdict the verdict on this node's health for the name
     */
    record Demand(
            String name,
            int freeSlots,
            int prefetch,
            boolean mayWait,
            boolean fillsSharedSlots,
            List<TaskLimit> limits,
            Verdict.Answer verdict) {}

    /**
     * Describes a claim.
     *
     * @param prefetches whether some of the tasks may have to wait for a slot
     */
    record Plan(Set<String> names, int atMost, boolean prefetches, boolean overdueFirst) {}

    /** The number of claims that have returned tasks. */
    private long successfulClaims;

    /** The most tasks that the next claim requests. The store would lock and measure further large tasks in vain. */
    private int maxSize = MAX_CLAIM_SIZE;

    /**
     * Returns the next claim; empty if the selection has no capacity.
     *
     * @param isPending whether a name is a reason for a claim
     * @param ceiling how many more tasks this node can take, whatever their names
     */
    Optional<Plan> plan(List<Demand> demands, Predicate<String> isPending, Selection selection, int ceiling) {
        Map<String, Integer> capacity = capacities(demands);
        IntSummaryStatistics pending = capacity.entrySet().stream()
                .filter(entry -> isPending.test(entry.getKey()))
                .mapToInt(Map.Entry::getValue)
                .summaryStatistics();
        boolean onlyLargest = selection == Selection.LARGEST;
        if (pending.getCount() == 0 || ceiling <= 0 || (onlyLargest && pending.getMin() == pending.getMax())) {
            return Optional.empty();
        }
        int least = onlyLargest ? pending.getMax() : pending.getMin();
        capacity.values().removeIf(count -> count < least);
        int atMost = Math.min(least, Math.min(maxSize, ceiling));
        boolean prefetches =
                demands.stream().anyMatch(demand -> capacity.containsKey(demand.name()) && demand.freeSlots() < atMost);
        boolean overdueFirst = successfulClaims % (CLAIMS_BY_PRIORITY + 1) == CLAIMS_BY_PRIORITY;
        return Optional.of(new Plan(capacity.keySet(), atMost, prefetches, overdueFirst));
    }

    /** Records how many tasks a claim has returned, and their {@linkplain ClaimRequest#payloadLength length}. */
    void onClaimed(int tasks, long payloadLength) {
        if (tasks > 0) {
            successfulClaims++;
            maxSize = maxSizeFor(payloadLength / tasks);
        }
    }

    /** Returns how many tasks of this {@linkplain ClaimRequest#payloadLength length} one claim can return. */
    static int maxSizeFor(long payloadLength) {
        return Math.clamp(ClaimRequest.MAX_BYTES / Math.max(1, payloadLength) + 1, 1, MAX_CLAIM_SIZE);
    }

    /** Returns the capacity of each name that has any. */
    private static Map<String, Integer> capacities(List<Demand> demands) {
        Map<String, List<Demand>> byLimit = new TreeMap<>();
        for (Demand demand : demands) {
            demand.limits()
                    .forEach(limit -> byLimit.computeIfAbsent(limit.name(), name -> new ArrayList<>())
                            .add(demand));
        }
        Map<String, Integer> capacity = new HashMap<>();
        for (Demand demand : demands) {
            int usable = demand.freeSlots() + prefetch(demand, byLimit);
            if (usable > 0 && demand.verdict() != Verdict.Answer.YIELD) {
                capacity.put(demand.name(), demand.verdict() == Verdict.Answer.TRIAL ? 1 : usable);
            }
        }
        byLimit.values().forEach(sharing -> equalize(capacity, sharing));
        return capacity;
    }

    private static int prefetch(Demand demand, Map<String, List<Demand>> byLimit) {
        if (!demand.mayWait()
                || !demand.limits().stream()
                        .allMatch(limit -> limit.holdsOnlyTheKey() || LimitUsage.allowsWait(limit))) {
            // A task that waits for a slot may hold back its own key, but must not use up the concurrency of all keys.
            return 0;
        } else if (demand.fillsSharedSlots()) {
            // Prefetched tasks would take the last slot whenever it becomes free, even from a higher priority.
            return 0;
        } else if (demand.freeSlots() <= 0) {
            return demand.prefetch();
        }
        // The names of a limit are in the same claim, which a name without tasks would otherwise keep small.
        return demand.limits().stream()
                .flatMap(limit -> byLimit.getOrDefault(limit.name(), List.of()).stream())
                .mapToInt(Demand::prefetch)
                .reduce(demand.prefetch(), Math::max);
    }

    /**
     * Gives the names of a limit their lowest capacity, so that they are in the same claim. Otherwise the name with the fewest running
     * tasks would get each free place in the limit, whatever its priority.
     */
    private static void equalize(Map<String, Integer> capacity, List<Demand> sharing) {
        List<String> names =
                sharing.stream().map(Demand::name).filter(capacity::containsKey).toList();
        int lowest = names.stream().mapToInt(capacity::get).min().orElse(0);
        names.forEach(name -> capacity.put(name, lowest));
    }
}

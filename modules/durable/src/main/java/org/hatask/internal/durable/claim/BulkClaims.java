package org.hatask.internal.durable.claim;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.JoinKey;

/**
 * Adds tasks to a full claim until they fill the runs of a method with {@code bulk}. The first claim counts slots, as for any other name,
 * so that priorities decide which name gets a slot. Further tasks are claimed only while the tasks do join, because those of
 * many interleaved tenants would each wait for a slot.
 */
final class BulkClaims {

    /** A claim doubles until it shows whether tasks join, but only while it has fewer groups than this. */
    private static final int MANY_GROUPS = 8;

    private BulkClaims() {}

    /**
     * Claims further tasks.
     *
     * @param first the tasks of one name from a full claim
     * @param claim claims at most this many tasks of that name
     */
    static void fillRuns(List<ClaimedTask> first, IntFunction<List<ClaimedTask>> claim) {
        long payloadLength =
                first.stream().mapToLong(task -> task.record().payloadLength()).sum();
        int wanted = Math.min(
                ClaimPlanner.maxSizeFor(payloadLength / first.size()),
                first.size() * first.getFirst().task().stored().bulk());
        List<ClaimedTask> claimed = new ArrayList<>(first);
        boolean mayFindMore = first.stream().anyMatch(task -> task.joinKey() != null);
        while (mayFindMore && claimed.size() < wanted) {
            int groups = groups(claimed).size();
            boolean joins = claimed.size() >= 2 * groups;
            if (!joins && groups >= MANY_GROUPS) {
                return;
            }
            int missing = wanted - claimed.size();
            int count = joins ? missing : Math.min(missing, claimed.size());
            List<ClaimedTask> found = claim.apply(count);
            claimed.addAll(found);
            mayFindMore = found.size() == count;
        }
    }

    /** Returns the groups of tasks that can join each other, in the order of their first tasks. */
    static Collection<List<ClaimedTask>> groups(List<ClaimedTask> tasks) {
        Map<Object, List<ClaimedTask>> groups = new LinkedHashMap<>();
        for (ClaimedTask task : tasks) {
            JoinKey key = task.joinKey();
            groups.computeIfAbsent(key == null ? task : key, _ -> new ArrayList<>())
                    .add(task);
        }
        return groups.values();
    }
}

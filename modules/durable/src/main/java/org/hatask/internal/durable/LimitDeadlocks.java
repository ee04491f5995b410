package org.hatask.internal.durable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the <em>parents</em> that wait for a durable child task which their own limit keeps from starting. The deadlock is certain if the
 * waiting parents on this node use up the limit. Otherwise parents on other nodes may complete a deadlock, which is only reported. One
 * thread at a time uses an instance.
 */
final class LimitDeadlocks {

    private static final Logger log = LoggerFactory.getLogger(LimitDeadlocks.class);

    /** Holds the summaries of a running task and of a task for which it waits. */
    record Wait(TaskRecord parent, TaskRecord child) {}

    /** Identifies what the tasks compete for: a whole limit, or one key of it. */
    private record Share(TaskLimit limit, @Nullable String key, int size) {}

    private final Set<String> reportedLimits = new HashSet<>();

    /** Returns the waits that can never end, each with the name of the limit that causes the deadlock. */
    Map<Wait, String> find(List<Wait> waits, List<TaskLimit> limits) {
        Map<Share, List<Wait>> byShare = new HashMap<>();
        for (Wait wait : waits) {
            limits.forEach(limit -> commonShares(wait, limit)
                    .forEach(share -> byShare.computeIfAbsent(share, unused -> new ArrayList<>())
                            .add(wait)));
        }
        Map<Wait, String> deadlocked = new HashMap<>();
        byShare.forEach((share, competing) -> {
            String limit = share.limit().name();
            if (competing.stream().map(wait -> wait.parent().id()).distinct().count() >= share.size()) {
                competing.forEach(wait -> deadlocked.put(wait, limit));
            } else if (reportedLimits.add(limit)) {
                log.warn(
                        "Task {} waits for the durable task {}, and both have the limit '{}'. If waiting tasks on several"
                                + " nodes use up the limit, none of them continues before its timeout. Submit the task"
                                + " without waiting for its result, or give the two tasks different limits",
                        competing.get(0).parent(),
                        competing.get(0).child(),
                        limit);
            }
        });
        return deadlocked;
    }

    private static List<Share> commonShares(Wait wait, TaskLimit limit) {
        List<Share> shares = new ArrayList<>();
        TaskRecord child = wait.child();
        if (!Transitions.isWaiting(child)
                || !limit.tasks().containsAll(List.of(wait.parent().task(), child.task()))) {
            return shares;
        }
        String key = child.flow().key();
        boolean sameKey = Objects.equals(key, wait.parent().flow().key());
        if (limit.ordered() && sameKey) {
            shares.add(new Share(limit, key, 1));
        }
        if (limit.concurrency() > 0 && (sameKey || !limit.perKey())) {
            shares.add(new Share(limit, limit.perKey() ? key : null, limit.concurrency()));
        }
        return shares;
    }
}

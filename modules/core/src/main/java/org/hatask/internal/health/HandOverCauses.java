package org.hatask.internal.health;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.Role;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the failures of {@code MASTER} tasks are the fault of this node, so that it should hand over. That is assumed in two
 * cases: a task hangs while no other succeeds, or the tasks fail and so does an {@code ANY} task that works on another node. Times are
 * monotonic nanoseconds. Not thread-safe.
 */
final class HandOverCauses {

    /** How long a hand-over waits for the attempts of other tasks, whose success would show that the node works. */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

    private final Verdict verdict;
    private final MasterTaskWatch masterTasks;

    /** Since when this node has seen another member's mark for a task, by task name and incarnation. */
    private final Map<String, Map<String, Long>> markSeenAt = new HashMap<>();

    private @Nullable Long hangingSince;
    private Map<String, String> hanging = Map.of();
    private @Nullable String failingTask;

    HandOverCauses(Verdict verdict, MasterTaskWatch masterTasks) {
        this.verdict = verdict;
        this.masterTasks = masterTasks;
    }

    /**
     * Returns how each task hangs that is a cause to hand over.
     *
     * @param handsOver whether a hand-over has begun, which the other tasks then neither delay nor cancel
     */
    Map<String, String> nextHangingTasks(List<OpenAttempt> attempts, boolean handsOver, long now) {
        Map<String, String> found = masterTasks.hangingTasks(handsOver ? hanging.keySet() : Set.of(), now);
        if (found.isEmpty()) {
            hangingSince = null;
        } else if (hangingSince == null) {
            hangingSince = now;
        }
        boolean waits = !handsOver
                && hangingSince != null
                && now - hangingSince < LONGEST_WAIT.toNanos()
                && attempts.stream().anyMatch(attempt -> masterTasks.maySucceed(attempt, now));
        hanging = waits ? Map.of() : found;
        return hanging;
    }

    /**
     * Returns a clause if {@code MASTER} tasks and an {@code ANY} task fail here, or null. A former master has no more {@code MASTER}
     * attempts, so the cause lasts until the {@code ANY} task works here. Otherwise the partitions would return to a broken node.
     */
    @Nullable
    String nextFailure(ClusterView view, Collection<TaskDefinition> tasks, boolean handsOver, long now) {
        String known = handsOver ? failingTask : null;
        if (known == null && !masterTasks.keepsFailing(now)) {
            failingTask = null;
            return null;
        }
        TaskDefinition found = tasks.stream()
                .filter(task -> verdict.keepsFailing(view.self(), task))
                .filter(task -> task.name().equals(known)
                        || view.otherMembers()
                                .anyMatch(node -> node.marks().succeeding().contains(task.name())))
                .findFirst()
                .orElse(null);
        failingTask = found == null ? null : found.name();
        return found == null
                ? null
                : "its MASTER tasks keep failing, and so does task " + found + ", which works on another node";
    }

    /** Returns the {@code ANY} tasks that have succeeded here since the newest mark of another member, and have not just failed. */
    List<String> nextSucceedingTasks(ClusterView view, Collection<TaskDefinition> tasks, long now) {
        List<Node> marked = view.otherMembers()
                .filter(node -> !node.marks().failing().isEmpty())
                .toList();
        if (marked.isEmpty()) {
            markSeenAt.clear();
            return List.of();
        }
        List<String> succeeding = new ArrayList<>();
        for (TaskDefinition task : tasks) {
            Collection<Long> marks = task.placement().role() == Role.ANY ? nextMarkTimes(marked, task, now) : List.of();
            if (!marks.isEmpty()
                    && marks.stream().allMatch(seenAt -> verdict.hasSucceededHereSince(task, seenAt))
                    && !verdict.hasFailedLast(view.self(), task)
                    && verdict.failure(view.self(), task) == null) {
                succeeding.add(task.name());
            }
        }
        return succeeding;
    }

    /** Returns when this node first saw each mark that another member has for the task. */
    private Collection<Long> nextMarkTimes(List<Node> marked, TaskDefinition task, long now) {
        Map<String, Long> before = markSeenAt.getOrDefault(task.name(), Map.of());
        Map<String, Long> current = new HashMap<>();
        marked.stream()
                .filter(node -> node.marks().fails(task.name()))
                .forEach(node -> current.put(node.incarnation(), before.getOrDefault(node.incarnation(), now)));
        markSeenAt.put(task.name(), current);
        return current.values();
    }
}

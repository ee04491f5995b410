package org.hatask.internal.health;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.Role;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/** Derives the {@link NodeMarks} of this node, and decides when the node hands its masterships over. Not thread-safe. */
public final class OwnMarks {

    /** Outlasts a short dip, and lets the other nodes report a common cause first. */
    private static final Duration HAND_OVER_AFTER = Duration.ofSeconds(5);

    private static final Duration FIRST_BACKOFF = Duration.ofSeconds(10);
    private static final Duration LONGEST_BACKOFF = Duration.ofMinutes(5);

    /** After this time without a cause to hand over, the next backoff is short again. */
    private static final Duration CALM_PERIOD = Duration.ofMinutes(15);

    /** These limits keep the member record small. The node and its callers still act on the marks that are left out. */
    private static final int MAX_TASKS = 100;

    private static final int MAX_REASON = 300;

    private final Verdict verdict;
    private final MasterTaskWatch masterTasks;
    private final HandOverCauses causes;
    private Map<String, String> hanging = Map.of();
    private boolean handsOver;
    private @Nullable Long unfitSince;
    private @Nullable Long lastCauseAt;
    private boolean hadCause;
    private Duration backoff = FIRST_BACKOFF;

    public OwnMarks(Verdict verdict, MasterTaskWatch masterTasks) {
        this.verdict = verdict;
        this.masterTasks = masterTasks;
        causes = new HandOverCauses(verdict, masterTasks);
    }

    /**
     * Returns the current marks.
     *
     * @param attempts the open attempts of {@code MASTER} tasks
     * @param unfit why this node should get no work, or null
     * @param isolated whether this node is cut off from most of its peers
     * @param now the time in monotonic nanoseconds
     */
    public NodeMarks next(
            ClusterView view,
            Collection<TaskDefinition> tasks,
            List<OpenAttempt> attempts,
            boolean starting,
            @Nullable String unfit,
            boolean isolated,
            long now) {
        String reason = unfit == null ? null : OneLine.of(unfit, MAX_REASON);
        if (reason == null) {
            unfitSince = null;
        } else if (unfitSince == null) {
            unfitSince = now;
        }
        hanging = causes.nextHangingTasks(attempts, handsOver, now);
        String failure = causes.nextFailure(view, tasks, handsOver, now);
        String cause = unfitSince != null && now - unfitSince >= HAND_OVER_AFTER.toNanos()
                ? reason
                : hanging.entrySet().stream()
                        .map(task -> "task " + task.getKey() + " " + task.getValue())
                        .findFirst()
                        .orElse(failure);
        boolean backingOff = updateBackoff(cause != null, now) || isolated;
        handsOver = cause != null
                && view.members().stream()
                        .filter(node -> node.mayBecomeMaster() && !node.marks().avoidsMastership())
                        .anyMatch(node -> !node.isSameProcessAs(view.self()) && verdict.isReachable(node));
        return new NodeMarks(
                starting,
                reason,
                failingTasks(view.self(), tasks),
                handsOver ? view.self().id() + " cannot do its work: " + cause : null,
                backingOff,
                masterTasks.blockingTasks(attempts, now),
                causes.nextSucceedingTasks(view, tasks, now).stream()
                        .limit(MAX_TASKS)
                        .toList());
    }

    private Map<String, String> failingTasks(Node self, Collection<TaskDefinition> tasks) {
        Map<String, String> failing = new HashMap<>();
        String howAll = verdict.markOfAllTasks(self);
        if (howAll != null) {
            failing.put(NodeMarks.ALL_TASKS, howAll);
        }
        for (TaskDefinition task : tasks) {
            String how =
                    task.placement().role() == Role.MASTER ? hanging.get(task.name()) : verdict.markOfTask(self, task);
            if (how != null && failing.size() < MAX_TASKS) {
                failing.put(task.name(), how);
            }
        }
        return failing;
    }

    /** Returns the hanging {@code MASTER} tasks for which the latest marks ask for a hand-over. */
    public Set<String> tasksToHandOver() {
        return handsOver ? hanging.keySet() : Set.of();
    }

    /** Doubles the backoff for each new cause, and returns whether the node is backing off. */
    private boolean updateBackoff(boolean hasCause, long now) {
        if (hasCause && !hadCause) {
            backoff = hadCauseWithin(CALM_PERIOD, now)
                    ? Durations.min(backoff.plus(backoff), LONGEST_BACKOFF)
                    : FIRST_BACKOFF;
        }
        hadCause = hasCause;
        if (hasCause) {
            lastCauseAt = now;
        }
        return hadCauseWithin(backoff, now);
    }

    private boolean hadCauseWithin(Duration period, long now) {
        return lastCauseAt != null && now - lastCauseAt < period.toNanos();
    }
}

package org.hatask.internal.health;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.hatask.Role;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/** Derives the {@link NodeMarks} of this node, and decides when the node hands its masterships over. Not thread-safe. */
public final class OwnMarks {

    /** Outlasts a short dip, and lets the other nodes report a common cause first. */
    private static final Duration HAND_OVER_AFTER = Duration.ofSeconds(5);

    private static final Duration FIRST_REST = Duration.ofSeconds(10);
    private static final Duration LONGEST_REST = Duration.ofMinutes(5);

    /** After this time without a cause to hand over, the next rest is short again. */
    private static final Duration CALM_PERIOD = Duration.ofMinutes(15);

    /** These limits keep the member record small. The node and its callers still act on the marks that are left out. */
    private static final int MAX_TASKS = 100;

    private static final int MAX_REASON = 300;

    private final Verdict verdict;
    private @Nullable Long unfitSince;
    private @Nullable Long lastCauseAt;
    private boolean hadCause;
    private Duration rest = FIRST_REST;

    public OwnMarks(Verdict verdict) {
        this.verdict = verdict;
    }

    /**
     * Returns the current marks.
     *
     * @param unfit why this node should get no work, or null
     * @param now the time in monotonic nanoseconds
     */
    public NodeMarks next(
            ClusterView view, Collection<TaskDefinition> tasks, boolean starting, @Nullable String unfit, long now) {
        String reason = unfit == null ? null : OneLine.of(unfit, MAX_REASON);
        if (reason == null) {
            unfitSince = null;
        } else if (unfitSince == null) {
            unfitSince = now;
        }
        String cause = unfitSince != null && now - unfitSince >= HAND_OVER_AFTER.toNanos() ? reason : null;
        Map<String, String> failing = new HashMap<>();
        for (TaskDefinition task : tasks) {
            String failure = verdict.failure(view.self(), task);
            if (failure != null && failing.size() < MAX_TASKS) {
                failing.put(task.name(), failure);
            }
            if (failure != null && cause == null && task.role() == Role.MASTER) {
                cause = "task " + task + " " + failure;
            }
        }
        boolean resting = updateRest(cause != null, now);
        boolean handsOver = cause != null
                && view.members().stream()
                        .anyMatch(node -> !node.isSameProcessAs(view.self()) && verdict.isReachable(node));
        return new NodeMarks(
                starting,
                reason,
                failing,
                handsOver ? view.self().id() + " cannot do its work: " + cause : null,
                resting);
    }

    /** Doubles the rest for each new cause, and returns whether the node is resting. */
    private boolean updateRest(boolean hasCause, long now) {
        if (hasCause && !hadCause) {
            rest = hadCauseWithin(CALM_PERIOD, now) ? Durations.min(rest.plus(rest), LONGEST_REST) : FIRST_REST;
        }
        hadCause = hasCause;
        if (hasCause) {
            lastCauseAt = now;
        }
        return hadCauseWithin(rest, now);
    }

    private boolean hadCauseWithin(Duration period, long now) {
        return lastCauseAt != null && now - lastCauseAt < period.toNanos();
    }
}

package org.hatask.internal.health;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.execute.RunningAttempts.Overrun;
import org.jspecify.annotations.Nullable;

/**
 * Detects task executions (attempts) on this node that keep running although they were interrupted at their timeout.
 * Five seconds after the timeout, such an attempt is <em>overdue</em>, and its task appears in the member record. Ten seconds after
 * the timeout, the attempt is <em>stuck</em>. It then makes this node unfit, unless the task has been overdue on another member too.
 * Otherwise one faulty task would take every node out of use in turn.
 *
 * <p>The caller of {@link #check} owns all state. Other threads read an immutable snapshot.
 */
public final class StuckTaskWatchdog {

    public static final Duration OVERDUE_AFTER = Duration.ofSeconds(5);
    private static final Duration STUCK_AFTER = Duration.ofSeconds(10);

    /** The tasks that have also been overdue on another member since they became overdue here. */
    private final Set<String> excused = new HashSet<>();

    private volatile WatchdogStatus state = WatchdogStatus.HEALTHY;

    /**
     * A snapshot of the overdue attempts on this node.
     *
     * @param unfit the reason why a stuck attempt makes this node unfit, or null
     * @param tasks the sorted names of the tasks with an overdue attempt
     * @param overdue the number of overdue attempts
     * @param stuck the number of overdue attempts that are stuck
     */
    public record WatchdogStatus(@Nullable String unfit, List<String> tasks, int overdue, int stuck) {

        static final WatchdogStatus HEALTHY = new WatchdogStatus(null, List.of(), 0, 0);
    }

    /** Returns the result of the last check. */
    public WatchdogStatus state() {
        return state;
    }

    /** Updates the state from the attempts that still run {@link #OVERDUE_AFTER} their timeout. */
    public void check(List<Overrun> overruns, ClusterView view) {
        if (overruns.isEmpty()) {
            excused.clear();
            state = WatchdogStatus.HEALTHY;
            return;
        }
        List<String> tasks = overruns.stream()
                .map(overrun -> overrun.attempt().task().name())
                .distinct()
                .sorted()
                .toList();
        view.otherMembers().forEach(node -> excused.addAll(node.work().overdue()));
        excused.retainAll(tasks);
        List<Attempt> stuck = overruns.stream()
                .filter(overrun -> overrun.excess().compareTo(STUCK_AFTER) >= 0)
                .map(Overrun::attempt)
                .toList();
        String known = state.unfit();
        String unfit = stuck.stream()
                .filter(attempt -> !excused.contains(attempt.task().name()))
                .findFirst()
                // Keep the first reason, even if further attempts get stuck.
                .map(attempt -> known != null ? known : describe(attempt))
                .orElse(null);
        state = new WatchdogStatus(unfit, tasks, overruns.size(), stuck.size());
    }

    private static String describe(Attempt stuck) {
        return "task " + stuck.task().name() + " (" + stuck.taskId() + ") has not finished after "
                + stuck.deadlineText() + ", although it was interrupted";
    }
}

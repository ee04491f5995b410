package org.hatask.internal.health;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.RunningAttempts.Overrun;
import org.hatask.internal.execute.TaskExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Detects task executions (attempts) on this node that keep running although they were interrupted at their timeout.
 * Five seconds after the timeout, such an attempt is <em>overdue</em> and is reported in heartbeats. Ten seconds after
 * the timeout, the attempt is <em>stuck</em>, and makes this node unfit if the node is responsible.
 *
 * <p>The health timer calls {@link #tick} and owns all state. Other threads read an immutable snapshot.
 */
public final class StuckTaskWatchdog {

    private static final Duration OVERDUE_AFTER = Duration.ofSeconds(5);
    private static final Duration STUCK_AFTER = Duration.ofSeconds(10);

    private final TaskExecutor executor;
    private final Supplier<String> nodeId;
    private final BiPredicate<String, String> nodeResponsible;

    private volatile WatchdogStatus state = WatchdogStatus.HEALTHY;

    /**
     * A snapshot of the overdue tasks on this node.
     *
     * @param unfit the reason why a stuck task makes this node unfit, or null
     * @param overdue the overdue tasks
     * @param stuck the number of overdue tasks that are stuck
     */
    public record WatchdogStatus(@Nullable String unfit, List<OverdueTask> overdue, int stuck) {

        static final WatchdogStatus HEALTHY = new WatchdogStatus(null, List.of(), 0);

        public WatchdogStatus {
            overdue = List.copyOf(overdue);
        }
    }

    /**
     * Creates a watchdog.
     *
     * @param nodeId returns the id of this node
     * @param nodeResponsible tests, for a task name and a node id, whether the node is responsible for the task being overdue
     */
    public StuckTaskWatchdog(
            TaskExecutor executor, Supplier<String> nodeId, BiPredicate<String, String> nodeResponsible) {
        this.executor = executor;
        this.nodeId = nodeId;
        this.nodeResponsible = nodeResponsible;
    }

    /** Returns the result of the last check. */
    public WatchdogStatus state() {
        return state;
    }

    /** Checks the running attempts. Called by the health timer several times a second. */
    @SuppressWarnings("ReferenceEquality") // The constant is a marker.
    public void tick() {
        List<Overrun> overruns = executor.attempts().overruns(OVERDUE_AFTER);
        WatchdogStatus before = state;
        if (overruns.isEmpty() && before == WatchdogStatus.HEALTHY) {
            return;
        }
        String ownNodeId = nodeId.get();
        List<OverdueTask> overdue = new ArrayList<>();
        String unfit = null;
        int stuck = 0;
        for (Overrun overrun : overruns) {
            Attempt attempt = overrun.attempt();
            overdue.add(new OverdueTask(
                    attempt.task().name(),
                    attempt.taskId(),
                    ownNodeId,
                    overrun.runningFor().toMillis()));
            if (overrun.excess().compareTo(STUCK_AFTER) < 0) {
                continue;
            }
            stuck++;
            if (unfit == null && nodeResponsible.test(attempt.task().name(), ownNodeId)) {
                unfit = "task " + attempt.task().name() + " (" + attempt.taskId()
                        + ") has not finished after its timeout of "
                        + attempt.timeoutText() + ", although it was interrupted";
            }
        }
        if (unfit != null && before.unfit() != null) {
            // Keep the first reason, even if further tasks get stuck.
            unfit = before.unfit();
        }
        state = overdue.isEmpty() ? WatchdogStatus.HEALTHY : new WatchdogStatus(unfit, overdue, stuck);
    }
}

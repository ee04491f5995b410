package org.hatask.internal.failure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskExecutor.Overrun;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the attempts that ignore the interrupt at their timeout. After 5 seconds such an attempt is overdue, and the heartbeat
 * reports it. After 10 seconds the attempt is stuck and this node is suspect: the node refuses new work and gives up its mastership
 * until the attempt has ended. A node that no other node can replace continues to work.
 *
 * <p>{@link #tick} is called by one timer, whose thread owns everything here; the rest reads a snapshot.
 */
public final class StuckTaskWatchdog {

    private static final Logger log = LoggerFactory.getLogger(StuckTaskWatchdog.class);

    private static final Duration OVERDUE_AFTER = Duration.ofSeconds(5);
    private static final Duration STUCK_AFTER = Duration.ofSeconds(10);

    private final TaskExecutor executor;
    private final Supplier<String> nodeId;
    private final BiPredicate<String, String> nodeResponsible;
    private final BooleanSupplier replaceable;
    private final Consumer<@Nullable String> yieldMastership;

    private boolean yielding;
    private volatile WatchdogStatus state = WatchdogStatus.HEALTHY;

    /**
     * @param suspect why this node is suspect, or null
     * @param overdue what is overdue on it
     * @param stuck how many of these still run after their time of grace, although they were interrupted
     */
    public record WatchdogStatus(@Nullable String suspect, List<OverdueTask> overdue, int stuck) {

        static final WatchdogStatus HEALTHY = new WatchdogStatus(null, List.of(), 0);

        public WatchdogStatus {
            overdue = List.copyOf(overdue);
        }
    }

    /**
     * @param nodeId id of this node
     * @param blamed whether a task's being overdue on a node is the fault of the node
     * @param replaceable whether other nodes can do the work of this one
     * @param standAside leaves the mastership to another node, with the cause; null when it need not any more; must not block
     */
    public StuckTaskWatchdog(
            TaskExecutor executor,
            Supplier<String> nodeId,
            BiPredicate<String, String> blamed,
            BooleanSupplier replaceable,
            Consumer<@Nullable String> standAside) {
        this.executor = executor;
        this.nodeId = nodeId;
        this.nodeResponsible = blamed;
        this.replaceable = replaceable;
        this.yieldMastership = standAside;
    }

    /** How this node is. */
    public WatchdogStatus state() {
        return state;
    }

    /** Looks at what runs. Called by one timer, a few times a second. */
    public void tick() {
        List<Overrun> overruns = executor.overruns(OVERDUE_AFTER);
        WatchdogStatus before = state;
        if (overruns.isEmpty() && before == WatchdogStatus.HEALTHY) {
            return;
        }
        String self = nodeId.get();
        List<OverdueTask> overdue = new ArrayList<>();
        String suspect = null;
        int stuck = 0;
        for (Overrun overrun : overruns) {
            Attempt attempt = overrun.attempt();
            overdue.add(new OverdueTask(
                    attempt.task().name(),
                    attempt.taskId(),
                    self,
                    overrun.runningFor().toMillis()));
            if (overrun.excess().compareTo(STUCK_AFTER) < 0) {
                continue;
            }
            stuck++;
            if (suspect == null && nodeResponsible.test(attempt.task().name(), self)) {
                suspect = "task " + attempt.task().name() + " (" + attempt.taskId()
                        + ") has not ended after its timeout of "
                        + attempt.task().timeoutText() + ", although it was interrupted";
            }
        }
        if (suspect != null && before.suspect() != null) {
            // The first reason stays, whatever else gets stuck.
            suspect = before.suspect();
        }
        state = overdue.isEmpty() ? WatchdogStatus.HEALTHY : new WatchdogStatus(suspect, overdue, stuck);
        applySuspicion(before.suspect(), suspect);
    }

    private void applySuspicion(@Nullable String before, @Nullable String suspect) {
        if (suspect == null) {
            executor.setSuspect(null);
            stopYielding();
            if (before != null) {
                log.info("Node {} takes tasks again: what was stuck on it has ended", nodeId.get());
            }
            return;
        }
        boolean resting = replaceable.getAsBoolean();
        executor.setSuspect(resting ? suspect : null);
        if (before == null) {
            log.info(
                    "Node {} is suspect and {}: {}",
                    nodeId.get(),
                    resting ? "takes no tasks" : "takes tasks all the same, as no other node can",
                    suspect);
        }
        if (!resting) {
            // Were all others suspect as well, all would leave the mastership to each other.
            stopYielding();
        } else if (!yielding) {
            yielding = true;
            yieldMastership.accept("node " + nodeId.get() + " is suspect: " + suspect);
        }
    }

    private void stopYielding() {
        if (yielding) {
            yielding = false;
            yieldMastership.accept(null);
        }
    }
}

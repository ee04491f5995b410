package org.hatask.internal.actuator.status;

import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Logs a warning with reason and remedy when tasks cannot run for longer than an election takes, and logs the recovery.
 * An outage is thus visible even if the endpoint is not monitored. Outages of the task store are logged by the durable
 * module instead. Each check also publishes the {@link ConcernEvents}, and passes the status to the alerts.
 *
 * <p>The status is checked every five seconds on a dedicated thread, which owns the mutable state. The checks stop while Spring pauses
 * the context of a test, because the work that waits then is no outage.
 */
public final class OutageLog implements SmartLifecycle {

    private static final long PERIOD_SECONDS = 5;

    /** The number of consecutive checks that may find blocked tasks during an ordinary election. */
    private static final int TOLERATED_CHECKS = 2;

    private static final Logger log = LoggerFactory.getLogger(OutageLog.class);

    private final Supplier<Status> status;
    private final ConcernEvents events;
    private final Consumer<Status> alerts;
    private volatile @Nullable ScheduledExecutorService timer;

    private int failedChecks;
    private final Set<TaskCategory> loggedOutages = EnumSet.noneOf(TaskCategory.class);

    /** @param alerts must not block */
    public OutageLog(Supplier<Status> status, ConcernEvents events, Consumer<Status> alerts) {
        this.status = status;
        this.events = events;
        this.alerts = alerts;
    }

    void check() {
        Status currentStatus = status.get();
        alerts.accept(currentStatus);
        events.publishChanges(currentStatus);
        if (!currentStatus.isComplete()) {
            return;
        }
        boolean tasksAreStalled = currentStatus.has(finding -> finding.runbook() == Runbook.TASKS_STALLED);
        Set<TaskCategory> blocked = EnumSet.noneOf(TaskCategory.class);
        currentStatus.canRun().forEach((category, runnable) -> {
            if (!runnable && (category != TaskCategory.DURABLE || tasksAreStalled)) {
                blocked.add(category);
            }
        });
        failedChecks = blocked.isEmpty() ? 0 : failedChecks + 1;
        String recovered = loggedOutages.stream()
                .filter(category -> !blocked.contains(category))
                .map(TaskCategory::name)
                .collect(Collectors.joining(" and "));
        if (!recovered.isEmpty()) {
            log.info("{} tasks can run again", recovered);
            loggedOutages.retainAll(blocked);
        }
        if (failedChecks > TOLERATED_CHECKS && !blocked.equals(loggedOutages)) {
            log.warn("Task outage in the cluster: {}. {}", currentStatus.summary(), reasons(currentStatus));
            loggedOutages.addAll(blocked);
        }
    }

    private static String reasons(Status status) {
        return status.findings().stream()
                .filter(finding -> StatusEvaluator.rank(finding) == Severity.CRITICAL)
                .map(finding -> finding.textWithNode() + ". " + finding.remedy())
                .collect(Collectors.joining(". "));
    }

    @Override
    public void start() {
        ScheduledExecutorService scheduler = new GuardedScheduler(1, EngineThreads.numbered("ha-status-"));
        scheduler.scheduleWithFixedDelay(this::check, PERIOD_SECONDS, PERIOD_SECONDS, TimeUnit.SECONDS);
        timer = scheduler;
    }

    @Override
    public void stop() {
        ScheduledExecutorService scheduler = timer;
        if (scheduler != null) {
            scheduler.shutdownNow();
            timer = null;
        }
    }

    @Override
    public boolean isRunning() {
        return timer != null;
    }
}

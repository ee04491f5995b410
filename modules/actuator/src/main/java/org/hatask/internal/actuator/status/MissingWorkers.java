package org.hatask.internal.actuator.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.durable.watch.DurableStatus;
import org.jspecify.annotations.Nullable;

/**
 * Combines the findings that missing workers cause into one, in a cluster that {@linkplain StatusInput#mayScaleToZero may scale its
 * workers to zero}. That finding only informs until work has waited or kept failing for {@link #PATIENCE}. The monitor of this object
 * guards the state.
 */
final class MissingWorkers {

    /** The time that an autoscaler gets to start a worker. */
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Calls keep failing as long as no more than this time passes between two failures. */
    private static final Duration MAX_GAP = Duration.ofMinutes(5);

    private record Period(Instant first, Instant last) {}

    private @Nullable Instant missingSince;

    /** When calls have waited or failed since the workers went missing; null if they have not recently. */
    private @Nullable Period unservedCalls;

    private Map<String, Long> failedCalls = Map.of();

    synchronized List<Finding> combine(List<Finding> findings, StatusInput input) {
        List<Finding> effects = input.mayScaleToZero()
                ? findings.stream().filter(finding -> isEffect(finding, input)).toList()
                : List.of();
        recordCalls(input.demand(), input.now());
        if (effects.isEmpty()) {
            missingSince = null;
            unservedCalls = null;
            return findings;
        }
        Instant since = missingSince == null ? input.now() : missingSince;
        missingSince = since;
        List<Finding> combined = new ArrayList<>(findings);
        combined.removeAll(effects);
        Finding finding = isWorkOverdue(effects, since, input) ? overdue(effects, since) : idle(effects, since);
        combined.add(finding.causedBy(Cause.NO_WORKER));
        return combined;
    }

    private static boolean isEffect(Finding finding, StatusInput input) {
        return switch (finding.runbook()) {
            // If the running workers lack a task, more of them do not help.
            case NO_NODE_FOR_TASKS ->
                finding.cause() != Cause.MISSING_IMPORT
                        || input.members().stream().noneMatch(HaReport.MemberInfo::acceptsTasks);
            case NO_MASTER -> finding.node() == null && !input.hasCandidate();
            case TASKS_STALLED -> finding.cause() == Cause.NO_WORKER;
            default -> false;
        };
    }

    private void recordCalls(WorkerDemand demand, Instant now) {
        boolean hasNewFailure = demand.failedCalls().entrySet().stream()
                .anyMatch(task -> task.getValue() > failedCalls.getOrDefault(task.getKey(), Long.MAX_VALUE));
        failedCalls = demand.failedCalls();
        if (unservedCalls != null && unservedCalls.last().plus(MAX_GAP).isBefore(now)) {
            unservedCalls = null;
        }
        if (hasNewFailure || demand.hasWaitingCalls()) {
            unservedCalls = new Period(unservedCalls == null ? now : unservedCalls.first(), now);
        }
    }

    private boolean isWorkOverdue(List<Finding> effects, Instant since, StatusInput input) {
        DurableStatus durable = input.durable();
        if (durable != null && !durable.stalledSchedules().isEmpty()) {
            return true; // A schedule that was created at run time starts no worker either.
        }
        // A backlog is older than the lack of workers, which is then what counts.
        boolean tasksWait = outlastsPatience(since, input.now())
                && effects.stream()
                        .anyMatch(finding -> finding.runbook() == Runbook.TASKS_STALLED
                                && finding.since() != null
                                && outlastsPatience(finding.since(), input.now()));
        return tasksWait || (unservedCalls != null && outlastsPatience(unservedCalls.first(), unservedCalls.last()));
    }

    private static boolean outlastsPatience(Instant from, Instant to) {
        return !from.plus(PATIENCE).isAfter(to);
    }

    private static Finding idle(List<Finding> effects, Instant since) {
        String imports = effects.stream()
                .filter(finding -> finding.cause() == Cause.MISSING_IMPORT)
                .map(finding -> finding.text() + ". ")
                .collect(Collectors.joining());
        return Finding.of(
                Severity.INFO,
                Runbook.NO_NODE_FOR_TASKS,
                null,
                "Workers are missing. " + imports
                        + "That becomes a problem when work has waited or kept failing for two minutes",
                since,
                null);
    }

    private static Finding overdue(List<Finding> effects, Instant since) {
        Severity severity = effects.stream()
                .map(Finding::severity)
                .max(Comparator.naturalOrder())
                .orElseThrow();
        String text = effects.stream().map(Finding::text).collect(Collectors.joining(". "));
        return Finding.of(
                        severity,
                        Runbook.NO_NODE_FOR_TASKS,
                        null,
                        "Work waits or fails, because workers are missing. " + text,
                        since,
                        "Check the autoscaler, or start or resume a node that may run the tasks. Durable tasks are not lost")
                .blocking(effects.stream()
                        .flatMap(finding -> finding.blocks().stream())
                        .collect(Collectors.toSet()));
    }
}

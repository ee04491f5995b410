package org.hatask.internal.actuator.status;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.internal.actuator.report.HaReport.Severity;

/**
 * Runs the checks, and adds a start time to each finding that has none. Every evaluation creates the findings anew, so this class stores
 * when this node first saw each one. That time is accurate to a few seconds, because {@link OutageLog} evaluates the status
 * periodically. The monitor of this object guards the state.
 */
public final class StatusEvaluator {

    /** The status lists the findings of one {@linkplain #rank rank} in this order, so that causes precede their effects. */
    private static final List<Check> CHECKS = List.of(
            new OwnNodeCheck(),
            new StoreCheck(),
            new MasterCheck(),
            new RoleCheck(),
            new BacklogCheck(),
            new FailureCheck(),
            new WorkCheck(),
            new NodeCheck(),
            new ComponentCheck(),
            new SetupCheck());

    private final MissingWorkers missingWorkers = new MissingWorkers();
    private Map<String, Instant> firstSeenTimes = Map.of();

    public Status evaluate(StatusInput input) {
        List<Finding> checked =
                CHECKS.stream().flatMap(check -> check.run(input).stream()).toList();
        List<Finding> combined = missingWorkers.combine(checked, input);
        Map<String, Instant> firstSeen = recordFirstSeenTimes(combined, input.now());
        List<Finding> findings = combined.stream()
                .map(finding -> withAge(finding, Objects.requireNonNull(firstSeen.get(finding.id())), input))
                .sorted(Comparator.comparing(StatusEvaluator::rank).reversed())
                .toList();
        Set<String> sickNodesInUse = input.withoutAlternative(node -> findings.stream()
                .filter(finding -> finding.runbook() == Runbook.NODE_SICK && finding.severity() != Severity.INFO)
                .anyMatch(finding -> node.equals(finding.node())));
        Status status = new Status(input.categories(), findings, input.phase(), input.diagnosis(), sickNodesInUse);
        return status.isComplete() ? status : status.ownPart(input.self().id());
    }

    /** An unreachable coordination store is only a warning, but is the cause of critical findings such as a missing master. */
    static Severity rank(Finding finding) {
        return finding.runbook() == Runbook.COORDINATION_LOST ? Severity.CRITICAL : finding.severity();
    }

    private static Finding withAge(Finding finding, Instant firstSeen, StatusInput input) {
        Finding dated = finding.since() != null ? finding : finding.startedAt(firstSeen);
        return MasterCheck.isHarmlessElection(finding, firstSeen, input) ? dated.asInfo() : dated;
    }

    private synchronized Map<String, Instant> recordFirstSeenTimes(List<Finding> findings, Instant now) {
        Map<String, Instant> times = new HashMap<>();
        findings.forEach(finding -> times.put(finding.id(), firstSeenTimes.getOrDefault(finding.id(), now)));
        firstSeenTimes = times;
        return times;
    }
}

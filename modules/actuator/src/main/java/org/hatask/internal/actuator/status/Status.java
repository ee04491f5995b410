package org.hatask.internal.actuator.status;

import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.StatusLevel;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.cluster.Diagnosis;
import org.jspecify.annotations.Nullable;

/**
 * The result of one evaluation. The level, the summary and the report are derived here. The level depends only on the findings.
 *
 * @param categories the categories of tasks that the application has
 * @param findings all findings with their start times, in the order of the report
 * @param phase the phase of this node
 * @param diagnosis the table behind the findings about failing tasks and nodes
 * @param sickNodesInUse the ids of the nodes that a finding blames, and whose work no other node takes
 */
public record Status(
        Set<TaskCategory> categories,
        List<Finding> findings,
        NodePhase phase,
        Diagnosis diagnosis,
        Set<String> sickNodesInUse) {

    /** Returns false while this node reports only its own concerns. */
    public boolean isComplete() {
        return phase == NodePhase.RUNNING;
    }

    /** Returns the findings about the tasks and nodes that have stopped failing, but have not yet shown that the fault is over. */
    public List<Finding> subsidedFindings() {
        return WorkCheck.findings(diagnosis.accounts().stream()
                .filter(account -> account.state() == Diagnosis.State.RECOVERED
                        // The concern of a node also has other causes, whose alerts a dormant account must not hide.
                        || (account.state() == Diagnosis.State.DORMANT
                                && account.owner().node() == null)));
    }

    /** Keeps the node's own findings. A category that only other findings block is left out, because it is not known to be able to run. */
    Status ownPart(String self) {
        Status own = new Status(
                categories,
                findings.stream().filter(finding -> finding.isOwn(self)).toList(),
                phase,
                diagnosis,
                sickNodesInUse);
        Set<TaskCategory> known = categories.stream()
                .filter(category -> own.blocks(category) || !blocks(category))
                .collect(Collectors.toSet());
        return new Status(known, own.findings, phase, diagnosis, sickNodesInUse);
    }

    public HaReport.ClusterStatus toReport() {
        Severity highest = findings.stream()
                .map(Finding::severity)
                .max(Comparator.naturalOrder())
                .orElse(Severity.INFO);
        StatusLevel level = switch (highest) {
            case INFO -> StatusLevel.OK;
            case WARNING -> StatusLevel.DEGRADED;
            case CRITICAL -> StatusLevel.OUTAGE;
        };
        return new HaReport.ClusterStatus(
                level,
                level == StatusLevel.OK ? null : earliest(highest),
                summary(),
                canRun(),
                findings.stream().map(Finding::toConcern).toList());
    }

    public Map<TaskCategory, Boolean> canRun() {
        Map<TaskCategory, Boolean> canRun = new EnumMap<>(TaskCategory.class);
        for (TaskCategory category : categories) {
            canRun.put(category, !blocks(category));
        }
        return canRun;
    }

    private boolean blocks(TaskCategory category) {
        return has(finding -> finding.blocks().contains(category));
    }

    String summary() {
        String runnableCategories = formatCategories(true);
        String blockedCategories = formatCategories(false);
        if (!blockedCategories.isEmpty()) {
            return runnableCategories.isEmpty()
                    ? "No task can run"
                    : blockedCategories + " tasks cannot run, " + runnableCategories + " tasks can";
        }
        if (!isComplete()) {
            return "This node " + phase.explanation();
        }
        if (!sickNodesInUse.isEmpty()) {
            return "Tasks may fail, because they must run on the unhealthy "
                    + (sickNodesInUse.size() == 1 ? "node " : "nodes ")
                    + String.join(", ", new TreeSet<>(sickNodesInUse));
        }
        if (has(finding -> finding.cause() == Cause.MISSING_LABEL)) {
            return "Tasks that require a missing label cannot run";
        }
        if (has(finding -> finding.runbook() == Runbook.NO_NODE_FOR_TASKS && finding.cause() == Cause.NO_WORKER)) {
            return "Some tasks can run only after a worker has started";
        }
        if (has(finding -> finding.cause() == Cause.MISSING_IMPORT)) {
            return "Imported tasks that no node has cannot run";
        }
        String waiting = findings.stream()
                .filter(finding -> finding.cause() == Cause.STORED_ROLE)
                .map(Finding::name)
                .collect(Collectors.joining(" and "));
        boolean callsFail =
                has(finding -> finding.runbook() == Runbook.CALLS_WITHOUT_LINK || finding.cause() == Cause.OWN_CALLS);
        if (!waiting.isEmpty()) {
            return "Durable or scheduled " + waiting + " tasks wait for a node, other tasks can run"
                    + (callsFail ? ", but some direct calls from this node fail" : "");
        }
        if (has(Finding::holdsUpWork)) {
            return "Some work waits or fails, other tasks can run";
        }
        if (callsFail) {
            return "The cluster can run all tasks, but some direct calls from this node fail";
        }
        return diagnosis.accounts().stream().anyMatch(Status::isBeginningToFail)
                ? "Tasks can start, but the latest attempts of some have failed"
                : "All tasks can run";
    }

    /** Returns whether a task fails, but not yet long enough for a concern. */
    private static boolean isBeginningToFail(Diagnosis.Account account) {
        return account.owner().node() == null
                && account.state() == Diagnosis.State.SUSPECT
                && account.points() > 0
                && !account.falling();
    }

    public boolean has(Predicate<Finding> condition) {
        return findings.stream().anyMatch(condition);
    }

    private String formatCategories(boolean runnable) {
        List<String> names = canRun().entrySet().stream()
                .filter(category -> category.getValue() == runnable)
                .map(category -> category.getKey().name())
                .toList();
        int last = names.size() - 1;
        return last < 1
                ? String.join("", names)
                : String.join(", ", names.subList(0, last)) + " and " + names.get(last);
    }

    private @Nullable Instant earliest(Severity severity) {
        return findings.stream()
                .filter(finding -> finding.severity() == severity)
                .map(Finding::since)
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(null);
    }
}

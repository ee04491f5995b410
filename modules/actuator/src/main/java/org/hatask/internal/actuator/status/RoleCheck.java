package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.critical;
import static org.hatask.internal.actuator.status.Finding.quote;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.Role;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.balance.MissingLinks;
import org.hatask.internal.cluster.Labels;

/** Checks that a node has each task, its role and its labels, and that a link leads there. {@link MasterCheck} covers the masters. */
final class RoleCheck implements Check {

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        if (!input.missingImports().isEmpty()) {
            found.add(missingImports(input.missingImports()));
        }
        for (Role role : List.of(Role.WORKER, Role.ANY)) {
            if (input.roles().contains(role) && !input.hasNodeForCalls(role)) {
                found.add(noNodeForCalls(input, role));
            }
            if (input.storedRoles().contains(role) && !input.hasNodeForStoredTasks(role)) {
                found.add(noNodeForStoredTasks(input, role));
            }
        }
        checkLabels(input, found);
        MissingLinks.BlockedCalls blocked = input.blockedCalls();
        if (blocked != null) {
            found.add(Finding.of(
                    blocked.intended() ? Severity.INFO : Severity.WARNING,
                    Runbook.CALLS_WITHOUT_LINK,
                    input.self().id(),
                    "cannot make direct calls of " + quote(String.join(", ", blocked.tasks())) + ": "
                            + blocked.reason(),
                    null,
                    blocked.remedy()));
        }
        return found;
    }

    private static Finding missingImports(List<String> tasks) {
        return warning(
                        Runbook.NO_NODE_FOR_TASKS,
                        "No node has the " + (tasks.size() == 1 ? "task " : "tasks ") + quote(String.join(", ", tasks)),
                        "Start a worker that implements the imported interface, with the same ha.cluster. A client"
                                + " reaches only one cluster. Durable tasks wait and are not lost")
                .causedBy(Cause.MISSING_IMPORT);
    }

    private static Finding noNodeForCalls(StatusInput input, Role role) {
        String otherRemedy = input.linkProblems().isEmpty() ? "" : ", or fix the connection to an unreachable node";
        return critical(
                        Runbook.NO_NODE_FOR_TASKS,
                        null,
                        "No node accepts " + role + " tasks",
                        null,
                        remedy(role) + otherRemedy)
                .named(role.name())
                .blocking(Set.of(TaskCategory.valueOf(role.name())));
    }

    private static Finding noNodeForStoredTasks(StatusInput input, Role role) {
        boolean noneCanRun = input.noStoredRoleHasANode();
        // Without a task store, this only informs until a schedule has a problem, such as a missed time.
        Severity severity = input.durable() == null ? Severity.INFO : noneCanRun ? Severity.CRITICAL : Severity.WARNING;
        return Finding.of(
                        severity,
                        Runbook.NO_NODE_FOR_TASKS,
                        null,
                        "No node executes durable or scheduled " + role + " tasks",
                        null,
                        remedy(role) + ". The tasks wait and are not lost")
                .causedBy(Cause.STORED_ROLE)
                .named(role.name())
                .blocking(noneCanRun ? Set.of(TaskCategory.DURABLE) : Set.of());
    }

    private static String remedy(Role role) {
        return "Start or resume a node" + (role == Role.WORKER ? " other than the master" : "");
    }

    /** Adds one finding for each set of missing labels. */
    private static void checkLabels(StatusInput input, List<Finding> found) {
        Map<String, List<String>> workByLabels = new TreeMap<>();
        Map.of(
                        "task ",
                        input.missingLabels().tasks(),
                        "group ",
                        input.missingLabels().groups())
                .forEach((kind, missing) -> missing.forEach((name, labels) -> workByLabels
                        .computeIfAbsent(Labels.describe(labels), any -> new ArrayList<>())
                        .add(kind + name)));
        workByLabels.forEach((labels, work) -> found.add(warning(
                        Runbook.NO_NODE_FOR_TASKS,
                        "No available node has " + labels + " for "
                                + quote(work.stream().sorted().collect(Collectors.joining(", "))),
                        "Start or resume a node with " + labels + " in ha.node.labels. For a group, that node must be"
                                + " master-eligible; for a WORKER task, it must not be the master")
                .causedBy(Cause.MISSING_LABEL)
                .named(labels)));
    }
}

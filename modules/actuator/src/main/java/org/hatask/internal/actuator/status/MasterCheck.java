package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.critical;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.internal.actuator.report.GroupReporter;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.link.LinkProblem;
import org.jspecify.annotations.Nullable;

/** Checks the masters of the cluster and of its groups. */
final class MasterCheck implements Check {

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        Finding problem = masterProblem(input);
        if (problem != null) {
            found.add(problem.blocking(
                    input.noStoredRoleHasALivingNode()
                            ? Set.of(TaskCategory.MASTER, TaskCategory.DURABLE)
                            : Set.of(TaskCategory.MASTER)));
        }
        groupProblems(input)
                .forEach(finding -> found.add(finding.causedBy(Cause.GROUP).blocking(Set.of(TaskCategory.GROUP))));
        return found;
    }

    /**
     * Returns whether the finding is a short election in an application that needs no master. Such an election can take a session
     * timeout to remove the former master, and some more time to choose the next one.
     *
     * @param since when this node first saw the finding. The master may have been missing for longer, if the cluster had no worker
     */
    static boolean isHarmlessElection(Finding finding, Instant since, StatusInput input) {
        return finding.runbook() == Runbook.NO_MASTER
                && input.electsMaster()
                && !input.needsMaster()
                && !input.isLongerThanAnElection(since.plus(input.coordination().sessionTimeout()));
    }

    /** Returns why MASTER tasks cannot run, or null if they can. */
    private static @Nullable Finding masterProblem(StatusInput input) {
        HaReport.MasterInfo master = input.master();
        HaReport.Masterless masterless = input.masterless();
        // Both are set if the coordination store is unreachable and the lease of the last known master has expired.
        if (master == null || masterless != null) {
            String former = masterless == null || masterless.former() == null
                    ? ""
                    : ". The last one was " + masterless.former() + ", in epoch " + masterless.epoch();
            Instant since = masterless == null ? null : masterless.since();
            return critical(
                    Runbook.NO_MASTER,
                    null,
                    "There is no " + input.masterWord() + former,
                    since,
                    noMasterRemedy(input));
        }
        String role = "is " + input.masterWord();
        HaReport.MemberInfo node =
                input.members().stream().filter(input::isMaster).findFirst().orElse(null);
        if (node == null) {
            return critical(
                    Runbook.NO_MASTER,
                    master.id(),
                    role + " but not a member, so calls cannot reach it",
                    null,
                    "Check the node's log");
        }
        if (input.isUnreachable(node)) {
            return unreachable(input, node, role, noMasterRemedy(input));
        }
        return node.acceptsTasks()
                ? null
                : critical(
                        Runbook.NO_MASTER,
                        node.id(),
                        role + " but does not accept tasks from other nodes",
                        null,
                        "Check the node's log");
    }

    private static Finding unreachable(StatusInput input, HaReport.MemberInfo node, String role, String remedy) {
        LinkProblem link = input.linkProblem(node);
        return critical(
                Runbook.NO_MASTER,
                node.id(),
                role + " and cannot be reached" + (link == null ? "" : " " + link.text()),
                node.health().since(),
                NodeCheck.remedyIfUnreachable(
                        link,
                        remedy,
                        "The node is running, and keeps its role until you promote a node that the others can reach. "));
    }

    private static String noMasterRemedy(StatusInput input) {
        if (!input.isConnected()) {
            String outcome =
                    input.manualElection() ? "The appointed node becomes " + input.masterWord() : "A master is elected";
            return outcome + " when " + (input.isDatabase() ? "the database" : "ZooKeeper") + " is reachable again";
        }
        if (input.manualElection()) {
            return "Promote a node";
        }
        return input.members().stream()
                        .anyMatch(node -> node.masterEligible() && input.isAvailable(node) && !input.isMaster(node))
                ? "Another node is elected automatically within the session timeout"
                : "Start or resume a master-eligible node";
    }

    private static List<Finding> groupProblems(StatusInput input) {
        if (!input.groups().isEmpty() && input.haveLeasesExpired()) {
            Instant since = Objects.requireNonNull(input.masterless()).since();
            return List.of(critical(Runbook.NO_MASTER, null, "No group has a master", since, noMasterRemedy(input)));
        }
        List<Finding> found = new ArrayList<>();
        Map<String, Integer> masterless = new TreeMap<>();
        Instant since = input.now();
        for (HaReport.GroupInfo group : input.groups()) {
            HaReport.MasterlessPartitions partitions = group.masterless();
            if (partitions != null && input.isLongerThanAnElection(partitions.since())) {
                masterless.put(group.name(), partitions.partitions());
                since = partitions.since().isBefore(since) ? partitions.since() : since;
            }
        }
        if (!masterless.isEmpty()) {
            found.add(critical(
                    Runbook.NO_MASTER,
                    null,
                    "There is no master for " + GroupReporter.formatGroups(masterless),
                    since,
                    input.master() == null || input.masterless() != null
                            ? "Groups are assigned as soon as the cluster has a " + input.masterWord()
                            : "Start or resume a master-eligible node. If a node is drained for the group, resume it "
                                    + "with the parameter 'group'"));
        }
        input.members().stream()
                .filter(input::blocksGroups)
                .forEach(node -> found.add(unreachable(
                        input,
                        node,
                        "is master of " + GroupReporter.formatGroups(node.leads()),
                        NodeCheck.CHECK_ADDRESS)));
        return found;
    }
}

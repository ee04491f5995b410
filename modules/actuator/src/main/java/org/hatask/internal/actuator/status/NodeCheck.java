package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.info;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.cluster.OperatorCommands.DrainCommand;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.link.LinkProblem;
import org.jspecify.annotations.Nullable;

/**
 * Checks the state and the health of the members, and the nodes that have left. The mark {@code FAILING} and a sickness from timeouts only
 * steer the work, so {@link WorkCheck} reports those failures once their cause is known.
 */
final class NodeCheck implements Check {

    static final String CHECK_ADDRESS = "Check that the node is running and that its address is correct";

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        checkDrains(input, found);
        input.members().forEach(node -> checkHealth(input, node, found));
        for (LinkProblem link : input.linkProblems()) {
            boolean isReported = input.members().stream()
                    .anyMatch(node -> node.id().equals(link.nodeId())
                            && (isUnreachableWorker(input, node) || input.isUnreachableMaster(node)));
            if (link.certainty() == LinkProblem.Certainty.ALIVE && !isReported) {
                // The unreachable node is this node, or calls use a link that the unreachable node has opened.
                found.add(warning(
                                Runbook.NODE_UNREACHABLE,
                                link.nodeId(),
                                "cannot be reached " + link.text(),
                                null,
                                link.remedy())
                        .causedBy(causeOf(link)));
            }
        }
        input.departed().stream()
                .filter(node -> node.how() == HaReport.Departure.VANISHED)
                .forEach(node -> found.add(warning(
                        Runbook.NODE_GONE,
                        node.id(),
                        "left the cluster unexpectedly",
                        node.at(),
                        "Restart or replace the node, or dismiss it if it is no longer needed")));
        checkPanic(input.failureDetection(), found);
        return found;
    }

    private static void checkDrains(StatusInput input, List<Finding> found) {
        for (HaReport.GroupInfo group : input.groups()) {
            for (String node : group.drained()) {
                found.add(info(Runbook.NODE_DRAINED, node, "is drained for group " + group.name(), null)
                        .causedBy(Cause.GROUP)
                        .named(group.name()));
            }
        }
        for (HaReport.MemberInfo node : input.members()) {
            DrainCommand drained = node.drained();
            if (drained != null) {
                String why = drained.why() == null ? "" : ": " + drained.why();
                found.add(info(Runbook.NODE_DRAINED, node.id(), "was drained by " + drained.by() + why, drained.at()));
            } else if (node.state().equals("DRAINING")
                    && !node.incarnation().equals(input.self().incarnation())) {
                found.add(info(Runbook.NODE_DRAINED, node.id(), "is about to stop", null)
                        .causedBy(Cause.STOPPING));
            }
        }
    }

    private static void checkHealth(StatusInput input, HaReport.MemberInfo node, List<Finding> found) {
        HaReport.HealthInfo health = node.health();
        String text = "is " + health.status() + (health.reason() == null ? "" : ": " + health.reason());
        input.failureDetection().findings().stream()
                .filter(mark -> mark.node().equals(node.id()) && mark.kind() == VisibleMark.Kind.UNFIT)
                .forEach(mark -> found.add(unfit(input, node, mark)));
        switch (health.status()) {
            case UP, STARTING, UNFIT, FAILING -> {}
            case OVERLOADED -> {
                String remedy = "Add nodes, or make fewer calls";
                found.add(
                        input.failureDetection().overloadedNodes().contains(node.id())
                                ? warning(Runbook.NODE_OVERLOADED, node.id(), text, health.since(), remedy)
                                : info(Runbook.NODE_OVERLOADED, node.id(), text, health.since()));
            }
            case UNREACHABLE -> {
                if (isUnreachableWorker(input, node)) {
                    LinkProblem link = input.linkProblem(node);
                    found.add(warning(
                                    Runbook.NODE_UNREACHABLE,
                                    node.id(),
                                    link == null ? text : "is UNREACHABLE " + link.text(),
                                    health.since(),
                                    remedyIfUnreachable(link, CHECK_ADDRESS, "The node is running. "))
                            .causedBy(causeOf(link)));
                }
            }
            case SICK, PROBING, SLOW -> {
                // In a panic, the cause is probably not this node.
                if (!input.failureDetection().panic()
                        && input.failureDetection().faultyNodes().contains(node.id())) {
                    found.add(warning(
                            Runbook.NODE_SICK, node.id(), text, health.since(), "Check the node's log, load and heap"));
                }
            }
        }
    }

    /** {@link MasterCheck} reports the unreachable masters. */
    private static boolean isUnreachableWorker(StatusInput input, HaReport.MemberInfo node) {
        return node.health().status() == HaReport.HealthStatus.UNREACHABLE
                && !input.isMaster(node)
                && !input.blocksGroups(node);
    }

    private static Cause causeOf(@Nullable LinkProblem link) {
        return link != null && link.onlyOwnCalls() ? Cause.OWN_CALLS : Cause.GENERAL;
    }

    /**
     * Returns the remedy that fits the failed connection to a node.
     *
     * @param link null if no connection has failed
     */
    static String remedyIfUnreachable(@Nullable LinkProblem link, String remedyIfFailed, String premiseIfAlive) {
        if (link == null) {
            return remedyIfFailed;
        }
        return switch (link.certainty()) {
            case PROBABLY_FAILED -> "The node has probably failed. " + remedyIfFailed;
            case PROBABLY_ALIVE -> "Check that the node is running. " + link.remedy();
            case ALIVE -> premiseIfAlive + link.remedy();
        };
    }

    private static Finding unfit(StatusInput input, HaReport.MemberInfo node, VisibleMark mark) {
        String remedy = input.manualElection() && input.isMaster(node)
                ? "Fix the cause. Promote another node if MASTER tasks are affected, because they stay on this node"
                : "Check the node's log and fix the cause. The node returns by itself";
        return warning(Runbook.NODE_SICK, node.id(), "is UNFIT: " + mark.reason(), mark.since(), remedy)
                .causedBy(Cause.MARK);
    }

    private static void checkPanic(HaReport.FailureDetectionInfo detection, List<Finding> found) {
        if (detection.panic() && !detection.faultyNodes().isEmpty()) {
            found.add(warning(
                            Runbook.NODE_SICK,
                            "Too many nodes are sick to exclude them, so all nodes receive tasks",
                            "Check for a common cause, such as a database, the network or a release. If a task normally takes this long, set its slowAfter")
                    .causedBy(Cause.MANY_NODES));
        }
    }
}

package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.quote;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.actuator.report.HaReport.ComponentInfo;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.actuator.report.NodeStatistics.ComponentOnNode;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.masteronly.StandbyStatus;

/** Checks the {@code @MasterOnly} beans, also those of a cold standby. */
final class ComponentCheck implements Check {

    private static final Set<String> WITHOUT_CONCERN = Set.of("RUNNING", "UNKNOWN");

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        StandbyStatus standby = input.standby();
        if (standby != null && standby.state() == StandbyStatus.StandbyState.FAILED) {
            found.add(warning(
                            Runbook.COMPONENT_FAILED,
                            input.self().id(),
                            "could not start the beans of the primary: " + standby.problem(),
                            standby.since(),
                            "Fix the cause. The node tries again while it is appointed; otherwise promote a node")
                    .causedBy(Cause.STANDBY));
        }
        ComponentReporter reporter = new ComponentReporter(input);
        for (ComponentInfo component : reporter.components()) {
            Subject subject = new Subject(null, null, null, null, component.name());
            check(input, component, reporter.statesByNode(component.name()))
                    .forEach(finding -> found.add(finding.about(subject)));
        }
        return found;
    }

    private static List<Finding> check(
            StatusInput input, ComponentInfo component, Map<String, ComponentOnNode> statesByNode) {
        List<Finding> found = new ArrayList<>();
        boolean isDown = !WITHOUT_CONCERN.contains(component.state());
        statesByNode.forEach((node, state) -> {
            if (state.state().equals("STUCK")) {
                found.add(warning(
                        Runbook.COMPONENT_STUCK,
                        node,
                        "has not stopped component " + state.name() + " in time, so the component may still be working",
                        state.since(),
                        "Take a thread dump with jcmd Thread.dump_to_file, then restart the process"));
            } else if (state.problem() != null && (isDown || node.equals(component.node()))) {
                // A component that fails repeatedly keeps its problem during the short runs in between.
                // The time of a running component is that of its start, and not that of its problem.
                found.add(warning(
                        Runbook.COMPONENT_FAILED,
                        node,
                        "has a failure in component " + state.name() + ": " + quote(state.problem()),
                        state.state().equals("RUNNING") ? null : state.since(),
                        "Fix the cause in the node's log. The component is tried again automatically"));
            }
        });
        if (isDown && found.isEmpty() && input.isLongerThanAnElection(component.since())) {
            String reason = switch (component.state()) {
                case "NO_MASTER" -> "it has no master";
                case "MISSING" -> "its master " + component.node() + " has no such bean";
                default -> "it is " + component.state() + " on " + component.node();
            };
            found.add(warning(
                    Runbook.COMPONENT_FAILED,
                    null,
                    "Component " + component.name() + " runs on no node: " + reason,
                    component.since(),
                    "Make a node that has the bean its master, and check the log of that node"));
        }
        return found;
    }
}
